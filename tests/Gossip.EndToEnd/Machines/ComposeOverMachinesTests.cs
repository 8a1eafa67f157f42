using System.Text.Json.Nodes;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>Compose files on three machines, each with a node and a Docker Engine of its own.</summary>
[SystemTest]
public sealed class ComposeOverMachinesTests
{
    /// <summary>Keeps redis on the machine that survives, and the web replicas on the others.</summary>
    const string Apart = """
        services:
          redis: {deploy: {placement: {constraints: [node.hostname == node-1]}}}
          web: {deploy: {placement: {constraints: [node.hostname != node-1], max_replicas_per_node: 1}}}
        """;

    const string Details = """
        name: details
        x-tools: &tools {image: "busybox:1.37", stop_signal: SIGKILL}
        services:
          My_Store:
            <<: *tools
            command: httpd -f -p 7000 -h /tmp
            user: "65534"
            networks: {back: {aliases: [store.local]}}
            volumes: [shared:/tmp, settings:/etc]
            healthcheck: {test: nc 127.0.0.1 7000 </dev/null, interval: 1s}
            deploy: {placement: {constraints: [node.hostname == node-1]}}
          seed:
            <<: *tools
            command: [sh, -ec, 'echo "$$(cat /run/secrets/word) $$VALUE" > /shared/index.html']
            environment: {VALUE: '$$(HOME) $$$$'}
            secrets: [word]
            volumes: [shared:/shared]
            depends_on: [My_Store]
          check:
            <<: *tools
            restart: "no"
            networks: [back]
            command:
              - sh
              - -exc
              - |
                for name in My_Store store.local; do test "$$(wget -qO- http://$$name:7000)" = 'hello $$(HOME) $$$$'; done
                env | grep -v -c _SERVICE_ | grep -x "$$(env | wc -l)"
            depends_on: {My_Store: {condition: service_healthy}, seed: {condition: service_completed_successfully}}
            deploy: {placement: {constraints: [node.hostname == node-2]}}
          outsider:
            <<: *tools
            restart: "no"
            command: [sh, -c, "wget -qO- http://my-store:7000 2>&1 | grep 'No route to host'"]
            depends_on: {My_Store: {condition: service_healthy}}
            deploy: {placement: {constraints: [node.hostname == node-3]}}
          local:
            <<: *tools
            command: httpd -f -h /etc
            ports: ["127.0.0.1:7001:80"]
            volumes: [/etc]
            deploy: {placement: {constraints: [node.hostname == node-2]}}
        networks: {back: {internal: true}}
        volumes: {shared: , settings: }
        secrets: {word: {file: word.txt}}
        """;

    /// <summary>Its new pod listens late, so a visitor who got it too early would fail.</summary>
    const string Site = """
        name: site
        services:
          web:
            image: busybox:1.37
            stop_signal: SIGKILL
            hostname: "{{.Node.Hostname}}"
            environment: {NODE: "{{.Node.Hostname}}"}
            command: sh -c 'echo $$NODE on $$(cat /etc/hostname) > /tmp/index.html; sleep 2; httpd -p 8001 -h /tmp; httpd -fp 8000 -h /tmp'
            healthcheck: {test: nc 127.0.0.1 8000 </dev/null, interval: 1s}
            deploy:
              placement: {constraints: [node.hostname == node-2]}
              labels:
                traefik.http.routers.shop.rule: Host(`shop.example`)
                traefik.http.services.shop.loadbalancer.server.port: 8000
        """;

    [Fact]
    public Task The_example_answers_on_every_node_also_after_the_machine_of_a_web_replica_died() => RunAsync(async (cluster, engines) =>
    {
        var machines = cluster.Link.Machines;
        var apart = Path.Combine(cluster.Folder, "compose.apart.yaml");
        await File.WriteAllTextAsync(apart, Apart);
        string[] files = ["-f", Path.Combine(Releases.Repository, "examples", "compose", "compose.yaml"), "-f", apart];
        await GossipAsync(cluster, ["apply", "--wait", .. files]);
        var visits = 0;
        foreach (var machine in machines) visits = await VisitAsync(machine, visits, times: 1);
        Assert.DoesNotMatch("created|replaced|configured", await GossipAsync(cluster, ["apply", .. files]));

        await cluster.Link.PlugAsync(2, isIn: false);
        await cluster.Nodes[2].KillAsync();
        await engines[2].DisposeAsync();
        foreach (var machine in machines.Take(2)) visits = await VisitAsync(machine, visits, times: 10);
    });

    [Fact]
    public Task Names_networks_volumes_and_start_order_work_as_in_Compose() => RunAsync(async (cluster, _) =>
    {
        var (machines, file) = (cluster.Link.Machines, Path.Combine(cluster.Folder, "compose.yaml"));
        await File.WriteAllTextAsync(file, Details);
        await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "word.txt"), "hello");
        await GossipAsync(cluster, "apply", "--wait", "-f", file);

        Task<string> InStoreAsync(string script) =>
            cluster.KubectlAsync(0, "-n", "details", "exec", "deploy/my-store", "--", "sh", "-c", script);
        Assert.Equal("1777 2", (await InStoreAsync("echo $(stat -c %a /tmp) $(wc -l < /etc/passwd)")).Trim());
        await LocalCluster.UntilAsync("the port is open on loopback", async () =>
            (await machines[1].Browser.GetStringAsync("http://127.0.0.1:7001/passwd")).Contains("nobody", StringComparison.Ordinal));
        await Assert.ThrowsAsync<HttpRequestException>(() =>
            machines[0].Browser.GetStringAsync($"http://{machines[1].Address}:7001/passwd"));

        await InStoreAsync("echo kept > /tmp/mine");
        await File.WriteAllTextAsync(file, Details.Replace("interval: 1s", "interval: 2s", StringComparison.Ordinal));
        await GossipAsync(cluster, "apply", "--wait", "-f", file);
        Assert.Equal("kept", (await InStoreAsync("cat /tmp/mine")).Trim());
        await GossipAsync(cluster, "delete", "-f", file);
        async Task<JsonArray> ListAsync(string kind) =>
            (await cluster.GetAsync(0, $"api/v1/namespaces/details/{kind}"))["items"]!.AsArray();
        await LocalCluster.UntilAsync("the pods are gone", async () => (await ListAsync("pods")).Count == 0);
        await LocalCluster.UntilAsync("only the named volumes have claims", async () =>
            (await ListAsync("persistentvolumeclaims")).Select(claim => (string?)claim!["metadata"]!["name"]).Order().ToArray()
                is ["details-settings", "details-shared"]);
        await LocalCluster.UntilAsync("its node has released the anonymous volume", async () =>
            (await cluster.GetAsync(0, "api/v1/persistentvolumes"))["items"]!.AsArray()
                .Count(volume => (string?)volume!["status"]!["phase"] == "Released") == 1);
    });

    [Fact]
    public Task A_labelled_site_is_served_from_another_machine_and_loses_no_visit_in_a_restart() => RunAsync(async (cluster, _) =>
    {
        var (front, file) = (cluster.Link.Machines[0], Path.Combine(cluster.Folder, "compose.yaml"));
        await File.WriteAllTextAsync(file, Site);
        async Task<string> VisitSiteAsync(string host = "shop.example")
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{front.Address}/") { Headers = { Host = host } };
            using var response = await front.Browser.SendAsync(request);
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}".Trim();
        }

        await GossipAsync(cluster, "apply", "--wait", "-f", file);
        await LocalCluster.UntilAsync("the site is served", async () => await VisitSiteAsync() == "200 node-2 on node-2");
        var restart = GossipAsync(cluster, "restart", "web", "--wait");
        for (; !restart.IsCompleted; await Task.Delay(50)) Assert.Equal("200 node-2 on node-2", await VisitSiteAsync());
        await restart;

        await cluster.KubectlAsync(0, "-n", "site", "create", "ingress", "own", "--rule=own.example/*=web:8001");
        await cluster.KubectlAsync(0, "-n", "site", "create", "ingress", "typo", "--rule=typo.example/*=web:8002");
        await LocalCluster.UntilAsync("an unpublished port is served", async () =>
            await VisitSiteAsync("own.example") == "200 node-2 on node-2");
        string[] ps = [GossipProgram.Executable, "ps", "--json", "--server", "http://127.0.0.1:8080"];
        await LocalCluster.UntilAsync("ps names the port that nothing listens on, also on a node without an Ingress", async () =>
            (await cluster.Link.Machines[2].RunAsync(ps)).Contains("http://typo.example/ is not served", StringComparison.Ordinal));
        Assert.Contains("no other node serves Ingresses", await front.RunAsync(ps), StringComparison.Ordinal);
    });

    /// <summary>Waits until that many calls in a row succeed, each with a higher count from redis.</summary>
    static async Task<int> VisitAsync(NetworkNamespace machine, int visits, int times)
    {
        await LocalCluster.UntilAsync($"{machine.Address} answers {times} times", async () =>
        {
            for (var i = 0; i < times; i++)
            {
                using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(3));
                using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{machine.Address}:8000/");
                try
                {
                    using var response = await machine.Browser.SendAsync(request, timeout.Token);
                    var page = await response.Content.ReadAsStringAsync();
                    if (page.Split(' ', ',') is not ["Visit", var number, ..] || !int.TryParse(number, out var count)) return false;
                    Assert.True(count > visits, page);
                    visits = count;
                }
                catch (OperationCanceledException)
                {
                    return false;
                }
            }
            return true;
        });
        return visits;
    }

    static Task<string> GossipAsync(MachineCluster cluster, params string[] words) =>
        cluster.Link.Machines[0].RunAsync([GossipProgram.Executable, .. words, "--server", "http://127.0.0.1:8080"]);

    /// <summary>The images are stand-ins, made of this machine's busybox and redis.</summary>
    static async Task RunAsync(Func<MachineCluster, DockerEngine[], Task> test)
    {
        var obstacle = Link.Obstacle ?? DockerEngine.Obstacle ?? Guestbook.Obstacle;
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(3);
        DockerEngine[] engines = [.. link.Machines.Select(machine => new DockerEngine(machine.Enter))];
        try
        {
            var tools = (await TestImage.ToolsTreeAsync()).ToArray();
            using var redis = await TestImage.TreeAsync(
                ["/usr/bin/redis-server", "/usr/bin/redis-cli", "/bin/busybox"], ("bin", "/bin/busybox", ["sh"]));
            await Task.WhenAll(engines.Select(async engine =>
            {
                await engine.StartAsync();
                await engine.Client.ImportAsync("busybox:1.37", new MemoryStream(tools));
            }));
            await engines[0].Client.ImportAsync("redis:7.4", redis);
            string[] ingress = ["--ingress", "0.0.0.0:80"];
            await using var cluster = await MachineCluster.StartAsync(
                link, node => ["--docker", engines[node].Endpoint.ToString(), .. node == 0 ? ingress : []]);
            await test(cluster, engines);
        }
        finally
        {
            await Task.WhenAll(engines.Select(engine => engine.DisposeAsync().AsTask()));
        }
    }
}
