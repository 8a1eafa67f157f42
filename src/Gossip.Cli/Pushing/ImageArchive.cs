using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Pushing;

/// <summary>The images of an archive in either format. They can be read until it is disposed.</summary>
sealed class ImageArchive(ArchiveFiles files, IReadOnlyList<LocalImage> images) : IDisposable
{
    public IReadOnlyList<LocalImage> Images => images;

    /// <param name="source">What the user calls it.</param>
    /// <exception cref="CliFailure">It cannot be read, or holds no image.</exception>
    public static async Task<ImageArchive> OpenAsync(string source, Func<Task<ArchiveFiles>> open, CancellationToken cancel)
    {
        ArchiveFiles? files = null;
        try
        {
            files = await open();
            var archive = Read(files, cancel) is { Count: > 0 } images
                ? new ImageArchive(files, images)
                : throw new InvalidDataException("it lists no image");
            files = null;
            return archive;
        }
        catch (Exception invalid) when (invalid is InvalidDataException or JsonException or InvalidOperationException or ArgumentException)
        {
            throw new CliFailure($"{source} is not a usable image archive: {invalid.Message.TrimEnd('.')}", 2,
                "Make one with 'docker save', 'skopeo copy', or 'dotnet publish -t:PublishContainer -p:ContainerArchiveOutputPath=FILE'");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"cannot read {source}: {unreadable.Message}");
        }
        finally
        {
            files?.Dispose();
        }
    }

    public void Dispose() => files.Dispose();

    /// <summary>Docker 25 and later write both formats. The layout has the digests that Docker shows, and all platforms.</summary>
    static List<LocalImage> Read(ArchiveFiles files, CancellationToken cancel)
    {
        if (Parse("index.json") is JsonObject index && index["manifests"] is JsonArray { Count: > 0 })
            return new OciLayout(files).Read(index);
        if (Parse("manifest.json") is JsonArray entries) return DockerArchive.Read(files, entries, cancel);
        throw new InvalidDataException("it has no index.json or manifest.json that lists images");

        JsonNode? Parse(string name) => files.Find(name) is { } file ? JsonNode.Parse(file.ReadAll()) : null;
    }
}
