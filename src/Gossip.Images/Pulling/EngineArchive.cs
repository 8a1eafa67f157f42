using System.Formats.Tar;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Images.Formats;
using Gossip.Images.Storage;

namespace Gossip.Images.Pulling;

/// <summary>Streams an image as <c>docker save</c> writes it, the one form that every Docker and Podman loads.</summary>
static class EngineArchive
{
    /// <param name="layers">Plain or compressed with gzip.</param>
    /// <param name="load">Reads the archive.</param>
    public static async Task LoadAsync(
        BlobStore blobs, string name, Digest config, IReadOnlyList<Digest> layers, Func<Stream, Task> load, CancellationToken cancel)
    {
        var pipe = new Pipe();
        var writing = Task.Run(async () =>
        {
            try
            {
                await WriteAsync(blobs, name, config, layers, pipe.Writer.AsStream(leaveOpen: true), cancel).ConfigureAwait(false);
            }
            finally
            {
                await pipe.Writer.CompleteAsync().ConfigureAwait(false);
            }
        }, CancellationToken.None);
        try
        {
            await load(pipe.Reader.AsStream(leaveOpen: true)).ConfigureAwait(false);
        }
        finally
        {
            await pipe.Reader.CompleteAsync().ConfigureAwait(false);
            await writing.ConfigureAwait(false); // its error is the cause of a short archive, so it takes the place of the engine's
        }
    }

    static async Task WriteAsync(
        BlobStore blobs, string name, Digest config, IReadOnlyList<Digest> layers, Stream output, CancellationToken cancel)
    {
        var index = new JsonObject
        {
            ["Config"] = config.Hex,
            ["RepoTags"] = new JsonArray((JsonNode)name),
            ["Layers"] = new JsonArray([.. layers.Select(layer => (JsonNode)layer.Hex)]),
        };
        await using var tar = new TarWriter(output);
        await AddAsync("manifest.json", new MemoryStream(Encoding.UTF8.GetBytes($"[{index.ToJsonString()}]"))).ConfigureAwait(false);
        foreach (var digest in layers.Prepend(config).Distinct())
            await AddAsync(digest.Hex, blobs.Open(digest) ?? throw new IOException($"{digest} is gone")).ConfigureAwait(false);

        async Task AddAsync(string path, Stream content)
        {
            await using (content.ConfigureAwait(false))
                await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, path) { DataStream = content }, cancel)
                    .ConfigureAwait(false);
        }
    }
}
