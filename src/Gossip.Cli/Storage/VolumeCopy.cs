using System.Formats.Tar;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Streams;
using Gossip.Volumes.Files;
using Gossip.Volumes.Peers;
using Libc = Gossip.Images.Layers.Libc;

namespace Gossip.Cli.Storage;

/// <summary>Copies between this machine and a volume. The local path <c>-</c> is a tar archive on standard input or output.</summary>
/// <param name="claim">See <see cref="ClaimInfo.PathOf"/>.</param>
/// <param name="progress">Takes the bytes so far.</param>
sealed class VolumeCopy(NodeClient client, string claim, string path, string local, Action<long> progress)
{
    public const string Standard = "-";

    string Files => $"{claim}/files?path={Uri.EscapeDataString(path)}";

    /// <summary>Keeps a last <c>/.</c> or <c>/</c>, which change what the path means.</summary>
    string FullLocal => Path.GetFullPath(local).Replace(Path.DirectorySeparatorChar, '/')
        + (Path.GetFileName(Path.TrimEndingDirectorySeparator(local)) is "." or ".." ? "/." : "");

    public async Task<JsonObject> DownloadAsync(CancellationToken cancel)
    {
        await using var body = await client.StreamAsync(Files, cancel);
        var result = new Extracted(0, 0, []);
        try
        {
            await ChannelStream.ReceiveAsync(
                new VolumeChannel(body, Stream.Null), stream => result = Extract(new Counted(stream, progress), cancel), cancel);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"the copy is incomplete: {error.Message}");
        }
        if (result.Cleared > 0)
            Output.Note($"warning: cleared the setuid and setgid bits of {result.Cleared} of the files. To keep them, copy to -");
        return new JsonObject
        {
            ["files"] = result.Files,
            ["bytes"] = result.Bytes,
            ["skipped"] = new JsonArray([.. result.Skipped.Select(name => (JsonNode)name)]),
        };
    }

    /// <param name="node">For a claim that has no volume yet; null for any.</param>
    public async Task<JsonObject> UploadAsync(string? node, CancellationToken cancel)
    {
        if (local != Standard && !Path.Exists(local)) throw new CliFailure($"{local} does not exist");
        var top = local == Standard ? "." : ArchiveWriter.TopOf(FullLocal);
        using var content = new Archive(stream => Write(top, new Counted(stream, progress)));
        content.Headers.ContentType = new("application/x-tar");
        var query = $"&top={Uri.EscapeDataString(top)}&node={Uri.EscapeDataString(node ?? "")}";
        using var request = new HttpRequestMessage(HttpMethod.Put, Files + query) { Content = content };
        request.Headers.ExpectContinue = true;
        try
        {
            using var response = await client.SendAsync(request, cancel);
            return (await NodeClient.ReadAsync(response, cancel)).Fields();
        }
        catch (Exception) when (content.Error is { } error && !cancel.IsCancellationRequested)
        {
            throw new CliFailure($"the copy is incomplete: {error.Message}");
        }
    }

    Extracted Extract(Counted archive, CancellationToken cancel)
    {
        var top = ArchiveWriter.TopOf(path);
        if (local == Standard)
        {
            archive.CopyTo(StandardStream.Output);
            return new Extracted(0, archive.Bytes, []);
        }
        if (OperatingSystem.IsLinux() && Libc.IsSupported)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(FullLocal) ?? "/");
            return ArchiveExtractor.Extract(archive, top, "/", FullLocal, clearsSetId: true);
        }
        return new Extracted(Unpacking.UnpackAsync(archive, local, Output.Note, cancel).GetAwaiter().GetResult(), archive.Bytes, []);
    }

    void Write(string top, Stream archive)
    {
        if (local == Standard) Console.OpenStandardInput().CopyTo(archive);
        else if (Libc.IsSupported) ArchiveWriter.Write("/", FullLocal, archive);
        else if (Directory.Exists(local)) TarFile.CreateFromDirectory(local, archive, includeBaseDirectory: top != ".");
        else
        {
            using var writer = new TarWriter(archive, leaveOpen: true);
            writer.WriteEntry(local, top);
        }
    }

    sealed class Archive(Action<Stream> write) : HttpContent
    {
        /// <summary>The client would report it as an error of the network.</summary>
        public Exception? Error { get; private set; }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        /// <summary>An interrupt does not wait for standard input.</summary>
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
            ChannelStream.OnThreadAsync(() =>
            {
                try
                {
                    var buffered = new BufferedStream(stream, 256 << 10);
                    write(buffered);
                    buffered.Flush();
                }
                catch (Exception error) when (error is IOException or UnauthorizedAccessException)
                {
                    Error = error;
                    throw;
                }
            }).WaitAsync(cancellationToken);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }

    sealed class Counted(Stream inner, Action<long> progress) : SequentialStream
    {
        public long Bytes { get; private set; }

        public override bool CanRead => inner.CanRead;

        public override bool CanWrite => inner.CanWrite;

        public override int Read(Span<byte> buffer) => Count(inner.Read(buffer));

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            Count(await inner.ReadAsync(buffer, cancellationToken));

        public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, Count(count));

        int Count(int bytes)
        {
            progress(Bytes += bytes);
            return bytes;
        }
    }
}
