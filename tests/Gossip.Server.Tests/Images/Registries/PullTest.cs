using System.Security.Cryptography.X509Certificates;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Images.Formats;
using Gossip.Images.Registries;
using Gossip.Tests.Images;
using Microsoft.AspNetCore.Http;

namespace Gossip.Images.Tests.Registries;

/// <summary>A client, a store, and a registry that has one image.</summary>
public abstract class PullTest : IAsyncLifetime
{
    private protected static readonly BuiltImage Image = BuiltImage.Of(BuiltLayer.Random(200_000));
    private protected static readonly BuiltLayer Layer = Image.Layers[0];
    private protected static readonly RegistryCredential Alice = new("", "alice", "p@ss:wörd");
    private protected const string AliceLogin = "alice:p@ss:wörd";

    readonly List<FakeRegistry> servers = [];
    RegistryClient? client;

    private protected TestStore Store { get; } = new();
    private protected FastTime Time { get; } = new(new ImageOptions().StallTimeout);
    private protected FakeRegistry Registry { get; private set; } = null!;
    private protected long Progress { get; private set; }

    public async ValueTask InitializeAsync() => (Registry = await StartAsync()).Add("team/app", "1", Image);

    public async ValueTask DisposeAsync()
    {
        client?.Dispose();
        foreach (var server in servers) await server.DisposeAsync();
        Store.Blobs.DropSuspended(DateTimeOffset.MaxValue);
        Store.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected async Task<FakeRegistry> StartAsync(X509Certificate2Collection? certificate = null)
    {
        servers.Add(await FakeRegistry.StartAsync(certificate: certificate));
        return servers[^1];
    }

    private protected RemoteRepository Open(RegistryCredential? credential = null, string? host = null, string repository = "team/app") =>
        (client ??= new RegistryClient(Store.Options, Time)).Open(new ImageName(host ?? Registry.Host, repository, "", ""), credential);

    private protected async Task PullAsync(RemoteRepository remote)
    {
        var manifest = await remote.GetManifestAsync(await remote.ResolveAsync("1", default), default);
        if (manifest.IsIndex) manifest = await remote.GetManifestAsync(Platform.OfThisMachine.Choose(manifest.Manifests)!.Digest, default);
        await Task.WhenAll(manifest.Blobs.Select(blob => remote.DownloadAsync(blob, Store.Blobs, _ => { }, default)));
        Assert.Equal(Layer.Blob, Store.Blobs.Read(Layer.Descriptor.Digest));
    }

    private protected async Task DownloadAsync(RemoteRepository? remote = null)
    {
        await (remote ?? Open()).DownloadAsync(Layer.Descriptor, Store.Blobs, bytes => Progress = bytes, default);
        Assert.Equal(Layer.Blob, Store.Blobs.Read(Layer.Descriptor.Digest));
    }

    private protected static async Task<RegistryException> FailsAsync(string expected, Task pull)
    {
        var error = await Assert.ThrowsAsync<RegistryException>(() => pull);
        Assert.Contains(expected, error.Message);
        return error;
    }

    /// <summary>The next requests get these responses, and later ones the usual.</summary>
    private protected static void Script(FakeRegistry server, params Func<HttpContext, Task>[] responses)
    {
        var next = -1;
        server.Intercept = async context =>
        {
            if (Interlocked.Increment(ref next) is var index && index >= responses.Length) return false;
            await responses[index](context);
            return true;
        };
    }

    private protected static void Always(FakeRegistry server, Func<HttpContext, Task> response) =>
        Script(server, [.. Enumerable.Repeat(response, 99)]);

    private protected static Func<HttpContext, Task> Respond(int status, string body = "", params (string, string)[] headers) =>
        async context =>
        {
            context.Response.StatusCode = status;
            foreach (var (name, value) in headers) context.Response.Headers.Append(name, value);
            // Under Wine, one write of several megabytes breaks the connection.
            foreach (var part in body.Chunk(1 << 18)) await context.Response.WriteAsync(new string(part));
        };

    private protected static Func<HttpContext, Task> RedirectTo(object origin) => context =>
        Respond(307, "", ("Location", $"{$"{origin}".TrimEnd('/')}{context.Request.Path}"))(context);
}
