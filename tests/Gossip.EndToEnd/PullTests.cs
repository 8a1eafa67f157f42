using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Cli.Demo;
using Gossip.Tests.Images;

namespace Gossip.EndToEnd;

/// <summary>What only a node's own process shows about pulling: its environment, and a kill.</summary>
[SystemTest]
public sealed class PullTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("gossip-pull-").FullName;
    readonly NodeSetup setup;

    public PullTests()
    {
        var (key, port) = (Path.Combine(directory, "key"), FreePorts.Take());
        OwnerOnly.Write(key, Convert.ToBase64String(Enumerable.Repeat((byte)1, 32).ToArray()));
        setup = new NodeSetup("node", Path.Combine(directory, "data"), key, port, port, ["--oci", "on"]);
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Theory]
    [InlineData("SSL_CERT_FILE")]
    [InlineData("SSL_CERT_DIR")]
    public async Task A_node_pulls_through_a_proxy_and_trusts_the_systems_authorities(string variable)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "it needs root");
        var authorities = Path.Combine(Directory.CreateDirectory(Path.Combine(directory, "certs")).FullName, "system.pem");
        await using var registry = await FakeRegistry.StartAsync(certificate: FakeRegistry.IssueCertificate("registry.test", authorities));
        registry.Add("app", "1", BuiltImage.Of(BuiltLayer.Random(100)));
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var tunnels = new ConcurrentQueue<string>();
        _ = ServeProxyAsync(proxy, IPEndPoint.Parse(registry.Host), tunnels);
        await using var node = NodeProcess.Launch(setup, start =>
        {
            start.Environment[variable] = variable == "SSL_CERT_DIR" ? Path.GetDirectoryName(authorities) : authorities;
            foreach (var name in (string[])["https_proxy", "no_proxy", "NO_PROXY"]) start.Environment.Remove(name);
            start.Environment["HTTPS_PROXY"] = $"http://ann:p%40ss@{proxy.LocalEndpoint}";
            return start;
        });

        await CreatePodAsync(node, "registry.test/app:1");

        await UntilPulledAsync(node);
        Assert.Equal(["CONNECT registry.test:443 HTTP/1.1"], tunnels.Distinct());
    }

    [Fact]
    public async Task A_node_that_is_killed_while_it_unpacks_starts_over_and_removes_the_rest()
    {
        const int Files = 5000;
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "it needs root");
        var tar = new TarBuilder();
        for (var file = 0; file < Files; file++) tar.File($"{file}", "whole");
        await using var registry = await FakeRegistry.StartAsync();
        var (image, layers) = (registry.Add("app", "1", BuiltImage.Of(BuiltLayer.Of(tar))), Path.Combine(setup.Data, "images", "layers"));
        await using var killed = NodeProcess.Launch(setup);
        await CreatePodAsync(killed, image);
        Assert.True(SpinWait.SpinUntil(() => Directory.Exists(layers) && Directory.GetDirectories(layers).Length > 0, 60_000));

        await killed.KillAsync();
        await using var node = NodeProcess.Launch(setup);
        await node.UntilReadyAsync();

        await UntilPulledAsync(node);
        await LocalCluster.UntilAsync("one layer is left", () => Task.FromResult(Directory.GetDirectories(layers).Length == 1));
        Assert.Equal(Files, Directory.GetFiles(Directory.GetDirectories(layers)[0]).Count(file => File.ReadAllText(file) == "whole"));
    }

    /// <summary>The images have no program, so the container never starts.</summary>
    static async Task CreatePodAsync(NodeProcess node, string image)
    {
        await node.UntilReadyAsync();
        using var response = await node.Api.PostAsync("/api/v1/namespaces/default/pods", new StringContent($$$"""
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"},
             "spec": {"containers": [{"name": "main", "image": "{{{image}}}", "command": ["/none"]}]}}
            """, Encoding.UTF8, "application/json"));
        response.EnsureSuccessStatusCode();
    }

    static Task UntilPulledAsync(NodeProcess node) => LocalCluster.UntilAsync("the image is pulled", async () =>
        (await node.GetAsync("/api/v1/namespaces/default/events"))["items"]!.AsArray().Any(seen => (string?)seen!["reason"] == "Pulled"));

    /// <summary>Demands a login, and then connects every tunnel to the one target.</summary>
    static async Task ServeProxyAsync(TcpListener proxy, IPEndPoint target, ConcurrentQueue<string> tunnels)
    {
        while (true) _ = ServeAsync(await proxy.AcceptTcpClientAsync());

        async Task ServeAsync(TcpClient accepted)
        {
            using TcpClient client = accepted, server = new();
            var (stream, head) = (client.GetStream(), new List<string>());
            using var reader = new StreamReader(stream);
            while (await reader.ReadLineAsync() is { Length: > 0 } line) head.Add(line);
            if (!head.Contains($"Proxy-Authorization: {FakeRegistry.Basic("ann:p@ss")}"))
            {
                await stream.WriteAsync("HTTP/1.1 407 Login\r\nProxy-Authenticate: Basic\r\nConnection: close\r\n\r\n"u8.ToArray());
                return;
            }
            tunnels.Enqueue(head[0]);
            await server.ConnectAsync(target);
            await stream.WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
            await Task.WhenAny(stream.CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(stream));
        }
    }
}
