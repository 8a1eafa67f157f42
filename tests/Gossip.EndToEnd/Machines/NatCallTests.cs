using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using static Gossip.EndToEnd.Machines.LinkedNodes;

namespace Gossip.EndToEnd.Machines;

/// <summary>A server and two homes with the same private address, none of which has the kernel network.</summary>
[SystemTest]
public sealed class NatCallTests
{
    public NatCallTests() => Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");

    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_Ingress_reaches_a_pod_behind_NAT_and_not_a_stranger_at_its_address_and_a_condition_names_what_fails()
    {
        await using var link = await Link.CreateAsync(3, Link.Internet);
        await using var nodes = await CreateAsync(link);
        var server = link.Machines[0];
        var (home, office) = (await nodes.AddBehindNatAsync(1, isSymmetric: false), await nodes.AddBehindNatAsync(2, isSymmetric: true));
        Task StartAsync(string name, NetworkNamespace machine) =>
            nodes.StartAsync(name, machine, "--bind", machine.Address, "--join", server.Address, "--ingress", "127.0.0.1:8000");
        await Task.WhenAll(StartAsync("server", server), StartAsync("home", home), StartAsync("office", office));
        await UntilAliveAsync(3, server, home, office);
        using Socket stranger = home.Listen(9000), pod = office.Listen(9000);
        _ = RespondAsync(stranger, "stranger");
        _ = RespondAsync(pod, "pod");

        await PostAsync(server, "api/v1/namespaces/default/pods", """
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "labels": {"app": "web"}}, "spec": {
              "runtimeClassName": "process", "nodeName": "office", "containers": [{"name": "main", "command": ["sleep", "3600"]}]}}
            """);
        await PostAsync(server, "api/v1/namespaces/default/services", """
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
             "spec": {"selector": {"app": "web"}, "ports": [{"port": 9000}]}}
            """);
        await PostAsync(server, "apis/networking.k8s.io/v1/namespaces/default/ingresses", """
            {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": {"name": "web"},
             "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 9000}}}}}
            """);

        foreach (var machine in (NetworkNamespace[])[server, home])
            await LocalCluster.UntilAsync($"the Ingress of {machine.Name} reaches the pod", async () =>
            {
                using var response = await machine.Browser.GetAsync("http://127.0.0.1:8000/", Cancel);
                var body = await response.Content.ReadAsStringAsync(Cancel);
                Assert.NotEqual("stranger", body);
                return body == "pod";
            });
        await LocalCluster.UntilAsync("the condition is set", async () =>
            (await GetAsync(server, "api/v1/nodes/home"))["status"]!["conditions"]!.AsArray().Any(condition =>
                (string?)condition!["type"] == "PodsUnreachable"
                && $"{condition["message"]}".StartsWith("calls from home do not reach the pods of office", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task The_server_rotates_the_key_of_two_homes_and_resumes_after_a_failure()
    {
        await using var link = await Link.CreateAsync(3, Link.Internet);
        await using var nodes = await CreateAsync(link);
        nodes.HasTls = true;
        var server = link.Machines[0];
        var (home, office) = (await nodes.AddBehindNatAsync(1, isSymmetric: false), await nodes.AddBehindNatAsync(2, isSymmetric: true));
        string KeyOf(string name) => Path.Combine(Path.GetDirectoryName(nodes.KeyFile)!, $"key-of-{name}", "key");
        Task StartAsync(string name, NetworkNamespace machine)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(KeyOf(name))!);
            File.Copy(nodes.KeyFile, KeyOf(name));
            return nodes.StartAsync(
                name, machine, "--bind", machine.Address, "--join", server.Address, "--api", "0.0.0.0:6443", "--key-file", KeyOf(name));
        }
        await Task.WhenAll(StartAsync("server", server), StartAsync("home", home), StartAsync("office", office));
        string[] access = ["--key-file", nodes.KeyFile, "--server", $"https://{server.Address}:6443"];
        var old = await File.ReadAllTextAsync(nodes.KeyFile, Cancel);

        // The office cannot save a key, so the rotation breaks off in its first step.
        var folder = Path.GetDirectoryName(KeyOf("office"))!;
        Directory.Move(folder, $"{folder}.away");
        await File.WriteAllTextAsync(folder, "", Cancel);
        await LocalCluster.UntilAsync("all have joined", async () =>
        {
            // The command stops at the first name that is no member's, and changes nothing.
            var joined = await GossipProgram.RunAsync(server.Around(GossipProgram.With(
                ["key", "rotate", .. access, "--without", "home", "--without", "office", "--without", "nobody"])));
            return joined.Error.Contains("--without 'nobody'", StringComparison.Ordinal);
        });
        var broken = await GossipProgram.RunAsync(server.Around(GossipProgram.With(["key", "rotate", .. access])));
        Assert.Contains("office: the node could not save the new key", broken.Error, StringComparison.Ordinal);
        File.Delete(folder);
        Directory.Move($"{folder}.away", folder);

        var output = await server.RunAsync([GossipProgram.Executable, "key", "rotate", .. access]);

        Assert.Contains("resuming", output, StringComparison.Ordinal);
        var next = await File.ReadAllTextAsync(nodes.KeyFile, Cancel);
        Assert.NotEqual(old, next);
        Assert.All((string[])["server", "home", "office"], name => Assert.Equal(next.Trim(), File.ReadAllText(KeyOf(name)).Trim()));
    }

    static async Task PostAsync(NetworkNamespace at, string path, string json)
    {
        using var created = await at.Browser.PostAsJsonAsync($"{Api}/{path}", JsonNode.Parse(json), Cancel);
        created.EnsureSuccessStatusCode();
    }

    /// <summary>Until the listener is disposed.</summary>
    static async Task RespondAsync(Socket listener, string body)
    {
        while (true)
        {
            using var caller = await listener.AcceptAsync(Cancel);
            using var request = new StreamReader(new NetworkStream(caller));
            while (await request.ReadLineAsync(Cancel) is { Length: > 0 }) { }
            var response = $"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}";
            await caller.SendAsync(Encoding.ASCII.GetBytes(response), Cancel);
        }
    }
}
