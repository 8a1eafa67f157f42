using System.Net;
using System.Net.Http.Headers;
using Gossip.Cli.Client;
using Gossip.Images.Formats;

namespace Gossip.Cli.Pushing;

/// <summary>Pushes images to a node by the distribution protocol, and sends only the blobs that the cluster lacks.</summary>
sealed class ImagePusher : IDisposable
{
    /// <summary>One request carries a whole layer, and the last one waits until a second node has the image.</summary>
    static readonly TimeSpan RequestTimeout = TimeSpan.FromHours(2);

    readonly NodeClient node;

    ImagePusher(NodeClient node) => this.node = node;

    /// <summary>Fails before an image is built or read if the node cannot take one.</summary>
    public static async Task<ImagePusher> ConnectAsync(NodeClient node, CancellationToken cancel)
    {
        await CheckRegistryAsync(node, cancel);
        return new ImagePusher(new NodeClient(node.Server, RequestTimeout, node.Credentials));
    }

    public static async Task CheckRegistryAsync(NodeClient node, CancellationToken cancel)
    {
        using var response = await node.SendAsync(new HttpRequestMessage(HttpMethod.Get, "v2/"), cancel);
        if (!response.Headers.Contains("Docker-Distribution-API-Version"))
            throw new CliFailure($"the node at {node.Server} has no registry: choose another with --server");
        if (response.StatusCode == HttpStatusCode.Unauthorized)
            throw new CliFailure($"the node at {node.Server} rejects your credentials: ask an administrator for a new kubeconfig");
        await NodeClient.ReadAsync(response, cancel);
    }

    /// <summary>Null if there is no such image, or the user may not see it.</summary>
    public static async Task<string?> FindDigestAsync(NodeClient node, PushedName name, CancellationToken cancel)
    {
        using var response = await node.SendAsync(
            new HttpRequestMessage(HttpMethod.Head, $"v2/{name.Repository}/manifests/{name.Reference}"), cancel);
        return response.IsSuccessStatusCode && response.Headers.TryGetValues("Docker-Content-Digest", out var digests)
            ? Digest.TryParse(digests.First())?.ToString()
            : null;
    }

    /// <param name="progress">Takes the number of bytes that were just sent or skipped.</param>
    /// <returns>The number of bytes sent.</returns>
    public async Task<long> PushAsync(LocalImage image, PushedName name, Action<long> progress, CancellationToken cancel)
    {
        long sent = 0;
        foreach (var (digest, blob) in image.Blobs)
        {
            if (await StartUploadAsync(name.Repository, digest, cancel) is not { } location)
            {
                progress(blob.Length);
                continue;
            }
            var content = new PartContent(blob, progress, cancel) { Headers = { ContentType = new("application/octet-stream") } };
            (await SendAsync(HttpMethod.Put, $"{location}?digest={digest}", content, cancel)).Dispose();
            sent += blob.Length;
        }
        foreach (var manifest in image.Manifests)
        {
            var reference = manifest.Digest == image.Root.Digest ? name.Reference : manifest.Digest.ToString();
            var content = new ReadOnlyMemoryContent(manifest.Bytes);
            content.Headers.ContentType = new MediaTypeHeaderValue(manifest.Descriptor.MediaType);
            (await SendAsync(HttpMethod.Put, $"v2/{name.Repository}/manifests/{reference}", content, cancel)).Dispose();
        }
        return sent;
    }

    public void Dispose() => node.Dispose();

    /// <summary>Null if the repository has the blob, or got it from another one that the user may pull.</summary>
    async Task<string?> StartUploadAsync(string repository, Digest digest, CancellationToken cancel)
    {
        using var known = await node.SendAsync(new HttpRequestMessage(HttpMethod.Head, $"v2/{repository}/blobs/{digest}"), cancel);
        if (known.IsSuccessStatusCode) return null;
        using var started = await SendAsync(
            HttpMethod.Post, $"v2/{repository}/blobs/uploads/?mount={digest}&digest-algorithm={digest.Algorithm}", null, cancel);
        if (started.StatusCode == HttpStatusCode.Created) return null;
        // Relative to the server's URL, which has a path behind some proxies.
        return started.Headers.Location is { IsAbsoluteUri: false } location
            ? location.OriginalString.TrimStart('/')
            : throw new CliFailure($"the server at {node.Server} is not a Gossip node: it did not say where to upload");
    }

    async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, HttpContent? content, CancellationToken cancel)
    {
        // Otherwise a refusal is read only after the whole layer was sent, or is lost with the connection.
        using var request = new HttpRequestMessage(method, path) { Content = content };
        request.Headers.ExpectContinue = content is PartContent;
        var response = await node.SendAsync(request, cancel);
        if (!response.IsSuccessStatusCode) await NodeClient.ReadAsync(response, cancel);
        return response;
    }

    sealed class PartContent(FilePart part, Action<long> progress, CancellationToken cancel) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => part.CopyAsync(async bytes =>
        {
            await stream.WriteAsync(bytes, cancel);
            progress(bytes.Length);
        }, cancel);

        protected override bool TryComputeLength(out long length) => (length = part.Length) >= 0;
    }
}
