using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Gossip.Tests.Engines;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>A registry on loopback with one image of one layer, behind a user and a password.</summary>
sealed class RegistryStub : IDisposable
{
    readonly StubServer server;
    readonly Dictionary<string, (string Type, byte[] Content)> blobs = new(StringComparer.Ordinal);
    readonly string authorization, layer, diffId;
    byte[] manifest = [];

    public RegistryStub(TestMachine machine, string user, string password, Stream tree)
    {
        authorization = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"));
        var plain = new MemoryStream();
        tree.CopyTo(plain);
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true)) gzip.Write(plain.ToArray());
        (layer, diffId) = (Add("application/vnd.docker.image.rootfs.diff.tar.gzip", packed.ToArray()), Digest(plain.ToArray()));
        Publish("{}");
        server = new StubServer(machine.OpenSocket(), (request, _) => Task.FromResult(Respond(request)), PodmanEngine.RegistryPort);
    }

    const string ManifestType = "application/vnd.docker.distribution.manifest.v2+json";

    public string Host => server.Host;

    /// <summary>Moves every tag to an image with these settings, and returns its digest. Earlier images stay.</summary>
    public string Publish(string settings)
    {
        var config = Add("application/vnd.docker.container.image.v1+json", Encoding.UTF8.GetBytes(
            $$$"""{"architecture":"amd64","os":"linux","config":{{{settings}}},"rootfs":{"type":"layers","diff_ids":["{{{diffId}}}"]}}"""));
        manifest = Encoding.UTF8.GetBytes($$"""
            {"schemaVersion":2,"mediaType":"{{ManifestType}}","config":{{config}},"layers":[{{layer}}]}
            """);
        Add(ManifestType, manifest);
        return Digest(manifest);
    }

    public void Dispose() => server.Dispose();

    string Add(string type, byte[] content)
    {
        var digest = Digest(content);
        blobs[digest] = (type, content);
        return $$"""{"mediaType":"{{type}}","size":{{content.Length}},"digest":"{{digest}}"}""";
    }

    static string Digest(byte[] content) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(content));

    StubResponse Respond(StubRequest request)
    {
        if (request.Headers.GetValueOrDefault("Authorization") != authorization)
            return new StubResponse(401, [], "WWW-Authenticate: Basic realm=\"gossip\"\r\n");
        if (blobs.TryGetValue(Uri.UnescapeDataString(request.Path.Split('/')[^1]), out var blob)) return Content(blob.Type, blob.Content);
        return request.Path.Contains("/manifests/", StringComparison.Ordinal)
            ? Content(ManifestType, manifest)
            : new StubResponse(request.Path == "/v2/" ? 200 : 404, []);
    }

    static StubResponse Content(string type, byte[] content) =>
        new(200, content, $"Content-Type: {type}\r\nDocker-Content-Digest: {Digest(content)}\r\n");
}
