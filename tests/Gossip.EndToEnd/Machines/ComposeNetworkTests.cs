using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>Names, addresses and ports of Compose services on three machines: with the OCI runtime, Docker and Podman.</summary>
[SystemTest]
[Costly("ComposeComparisonTests, ComposeOverMachinesTests")]
public sealed class ComposeNetworkTests
{
    static readonly int[] Apps = [1, 2, 3];

    /// <summary>Service i runs on machine i. No key declares its port 7000, and the first publishes 7150 in a range.</summary>
    static string Project(string version) => "name: net\nservices:\n" + string.Concat(Apps.Select(i => $$"""
          app{{i}}:
            image: gossip.internal/box:1
            command: sh -c 'serve 7000 & serve 7150 & exec serve 80'
            environment: {VERSION: {{version}} }
            networks: {default: {aliases: [alias{{i}}.test]} }
            extra_hosts: ["machine:host-gateway"]
            hostname: host{{i}}.example.org
            init: true
            ulimits: {nofile: 999}
            tmpfs: /cache:uid=5,mode=750
            ports: ["800{{i}}:80", "800{{i}}:80/udp", {target: 80, published: 810{{i}}, mode: host}, {{(i == 1 ? Unusual : "")}}]
            deploy: {placement: {constraints: [node.hostname == node-{{i}}]} }

        """)) + """
          vpn: {image: gossip.internal/box:1, environment: [ROLE=vpn]}
          guest: {image: gossip.internal/box:1, environment: [ROLE=guest], command: serve 81, network_mode: service:vpn}
        """;

    const string Unusual = "7100-7370:7100-7370/udp, 53:80/udp";

    [Fact]
    public async Task Addresses_outlive_pods_and_pods_see_their_clients_on_every_runtime()
    {
        var obstacle = Link.Obstacle ?? DockerEngine.Obstacle ?? PodmanEngine.CurrentObstacle;
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        await using var docker = new DockerEngine(link.Machines[1].Enter);
        await using var podman = new PodmanEngine(link.Machines[2].Enter) { IsCurrent = true };
        await Task.WhenAll(docker.StartAsync(), podman.StartAsync());
        string[][] runtimes =
            [["--docker", "none"], ["--docker", $"{docker.Endpoint}"], ["--docker", "none", "--podman", $"{podman.Endpoint}"]];
        await using var cluster = await MachineCluster.StartAsync(link, node => runtimes[node]);
        var (image, file) = (Path.Combine(cluster.Folder, "box.tar"), Path.Combine(cluster.Folder, "compose.yaml"));
        await BoxImage.WriteAsync(image, "gossip.internal/box:1");
        await GossipAsync("image", "push", image, "box:1");

        await ApplyAsync("one");
        var addresses = await Task.WhenAll(Apps.Select(async i => (await InAsync(i % 3 + 1, $"resolve app{i}")).Trim()));
        Assert.All(addresses, address => Assert.StartsWith("10.96.", address, StringComparison.Ordinal));
        await ApplyAsync("two");

        foreach (var from in Apps)
        {
            var own = (await InAsync(from, "hostname -i")).Trim();
            await ExpectAsync(from, $"resolve app{from}", own);
            await ExpectAsync(from, "echo $(hostname -f; ulimit -n; stat -c %u:%a /cache)", $"host{from}.example.org 999 5:750");
            await ExpectAsync(from, $"wget -qO- {addresses[from - 1]}:7000/cgi-bin/version", "two");
            await ExpectAsync(from, $"wget -qO- machine:800{from}/cgi-bin/version", "two");
            foreach (var to in Apps.Except([from]))
            {
                var at = addresses[to - 1];
                await ExpectAsync(
                    from, $"resolve alias{to}.test; wget -qO- {at}:7000/cgi-bin/version {at}:7000/cgi-bin/client; udp {at} 7000",
                    $"{at}\ntwo\n{own}\n{own}");
            }
            var (machine, client) = (link.Machines[from - 1], link.Machines[from % 3]);
            foreach (var port in (int[])[8000 + from, 8100 + from])
                await UntilAsync(client, $"http://{machine.Address}:{port}/cgi-bin/client", client.Address);
            await UntilAsync(client, $"http://127.0.0.1:800{from}/cgi-bin/version", "two");
            await UntilAsync(machine, $"http://{client.Address}:800{from}/cgi-bin/version", "two");
            await ExpectAsync(from % 3 + 1, $"udp {machine.Address} 800{from}", client.Address);
        }
        await ExpectAsync(2, $"udp {link.Machines[0].Address} 7150", link.Machines[1].Address);
        await ExpectAsync(2, $"udp {link.Machines[0].Address} 53", link.Machines[1].Address);
        await GossipAsync("net", "check");
        await ExpectAsync(2, "cat /proc/1/comm", "docker-init");
        Assert.Equal("vpn\n", await GossipAsync("exec", "-n", "net", "vpn", "--", "sh", "-c", "echo $ROLE"));
        Assert.Equal("guest\n", await GossipAsync("exec", "-n", "net", "guest", "--", "sh", "-c", "echo $ROLE"));

        Task<string> GossipAsync(params string[] words) =>
            link.Machines[0].RunAsync(["env", "GOSSIP_SERVER=http://127.0.0.1:8080", GossipProgram.Executable, .. words]);

        async Task ApplyAsync(string version)
        {
            await File.WriteAllTextAsync(file, Project(version));
            await GossipAsync("apply", "--wait", "-f", file);
        }

        Task<string> InAsync(int app, string script) =>
            cluster.KubectlAsync(0, "-n", "net", "exec", $"deploy/app{app}", "--", "timeout", "5", "sh", "-c", script);

        Task ExpectAsync(int app, string script, string output) =>
            LocalCluster.UntilAsync($"in app{app}, '{script}' prints {output}", async () => (await InAsync(app, script)).Trim() == output);
    }

    [Fact]
    public async Task A_project_keeps_its_addresses_through_an_apply_while_a_node_still_runs_the_release_that_made_it()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        var release = await Releases.DirectoryAsync(Releases.Latest);
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await MachineCluster.StartAsync(link, earlier: setup => setup with { Release = release });
        var (image, file) = (Path.Combine(cluster.Folder, "box.tar"), Path.Combine(cluster.Folder, "compose.yaml"));
        await BoxImage.WriteAsync(image, "gossip.internal/box:1");
        await File.WriteAllTextAsync(file, "name: net\nservices:\n" + string.Concat(Apps.Take(2).Select(i => $$"""
              app{{i}}: {image: gossip.internal/box:1, deploy: {placement: {constraints: [node.hostname == node-{{i}}]} } }

            """)));
        await RunAsync(Path.Combine(release, "gossip"), "image", "push", image, "box:1");
        await RunAsync(Path.Combine(release, "gossip"), "apply", "--wait", "-f", file);
        await cluster.UpgradeAsync(0);
        await RunAsync(GossipProgram.Executable, "apply", "--wait", "-f", file);

        await CallsAsync("app1", "app2", "(10.96.");
        await CallsAsync("app2", "app1", "(10.96.");
        await cluster.UpgradeAsync(1);
        await CallsAsync("app2", "app1", "(10.96.");

        Task RunAsync(params string[] command) => link.Machines[0].RunAsync([.. command, "--server", "http://127.0.0.1:8080"]);

        Task CallsAsync(string from, string to, string address) => LocalCluster.UntilAsync($"{from} calls {to} {address}", async () =>
            (await cluster.KubectlAsync(0, "-n", "net", "exec", $"deploy/{from}", "--", "sh", "-c", $"timeout 5 wget -O- {to} 2>&1"))
            .Contains($"Connecting to {to} {address}", StringComparison.Ordinal));
    }

    static Task UntilAsync(NetworkNamespace client, string url, string page) => LocalCluster.UntilAsync(
        $"{client.Address} gets {page} from {url}", async () => (await client.Browser.GetStringAsync(url)).Trim() == page);
}
