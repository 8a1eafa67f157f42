using System.Net.Http.Json;
using System.Text.Json.Nodes;
using static Gossip.EndToEnd.Machines.LinkedNodes;

namespace Gossip.EndToEnd.Machines;

/// <summary>Nodes behind NAT. With Lidgren, their firewalls drop everything but UDP port 7373.</summary>
[SystemTest]
public sealed class NatTests
{
    const string Pods = "api/v1/namespaces/default/pods";

    string? transport = "lidgren";

    public NatTests() => Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");

    [Theory]
    [InlineData("lidgren")]
    [InlineData(null)]
    public async Task Membership_writes_pods_logs_and_exec_work_through_a_symmetric_NAT_between_equal_private_addresses(string? chosen)
    {
        transport = chosen;
        await using var link = await Link.CreateAsync(3, Link.Internet);
        await using var nodes = await CreateAsync(link);
        var (home, office) = (await nodes.AddBehindNatAsync(1, isSymmetric: false), await nodes.AddBehindNatAsync(2, isSymmetric: true));

        await Task.WhenAll(
            StartAsync(nodes, "seed", link.Machines[0]), StartAsync(nodes, "home", home), StartAsync(nodes, "office", office));

        await UntilAliveAsync(3, link.Machines[0], home, office);
        await PlaceAsync(home, "office");
        Assert.Equal(3, (await AliveAsync(home)).DistinctBy(member => (string?)member["address"]).Count());
        await AssertLogsAndExecAsync(home, "office");
    }

    [Fact]
    public async Task Nodes_outlast_a_new_public_address_and_the_loss_of_their_relay_and_introduced_ones_need_none()
    {
        await using var link = await Link.CreateAsync(5, Link.Internet);
        await using var nodes = await CreateAsync(link);
        var (a, b) = (await nodes.AddBehindNatAsync(2, isSymmetric: false), await nodes.AddBehindNatAsync(3, isSymmetric: false));
        var office = await nodes.AddBehindNatAsync(4, isSymmetric: true);
        var seed = await StartAsync(nodes, "seed", link.Machines[0]);
        await Task.WhenAll(StartAsync(nodes, "a", a), StartAsync(nodes, "b", b), StartAsync(nodes, "office", office));
        await UntilAliveAsync(4, a, b, office);
        await PlaceAsync(a, "b");
        await PlaceAsync(a, "office");

        // This stream begins through the only relay that there is, and is still read after that one has died.
        using var follow = await a.Browser.GetStreamAsync($"{Api}/{Pods}/on-office/log?follow=true&tailLines=1", Cancel);
        using var lines = new StreamReader(follow);
        Assert.NotNull(await lines.ReadLineAsync(Cancel));
        var second = await StartAsync(nodes, "second", link.Machines[1]);
        await UntilAliveAsync(5, a, office, link.Machines[1]);
        await seed.KillAsync();
        await UntilFollowedAsync("relay-lost");

        await link.Machines[2].MoveAsync("192.0.2.99", isAlone: false); // drops every mapping of that router
        await UntilFollowedAsync("address-changed");
        await UntilAliveAsync(4, a, b, office, link.Machines[1]);
        await UntilExecWorksAsync(a, "b", "true");

        await second.KillAsync();
        await UntilAliveAsync(2, a, b);
        await UntilExecWorksAsync(a, "b", "true");

        async Task UntilFollowedAsync(string marker)
        {
            await UntilExecWorksAsync(a, "office", $"echo {marker} >>/proc/$(cat $POD_PID)/fd/1");
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            while (await lines.ReadLineAsync(timeout.Token) is var line && line != marker) Assert.NotNull(line);
        }
    }

    [Fact]
    public async Task By_default_two_homes_outlast_a_new_public_address_and_need_no_member_for_their_streams()
    {
        transport = null;
        await using var link = await Link.CreateAsync(3, Link.Internet);
        await using var nodes = await CreateAsync(link);
        var (a, b) = (await nodes.AddBehindNatAsync(1, isSymmetric: false), await nodes.AddBehindNatAsync(2, isSymmetric: false));
        var seed = await StartAsync(nodes, "seed", link.Machines[0]);
        await Task.WhenAll(StartAsync(nodes, "a", a), StartAsync(nodes, "b", b));
        await UntilAliveAsync(3, link.Machines[0], a, b);
        await PlaceAsync(a, "b");

        await link.Machines[2].MoveAsync("192.0.2.99", isAlone: false);
        await UntilExecWorksAsync(link.Machines[0], "b", "true");
        await UntilExecWorksAsync(a, "b", "true");

        await seed.KillAsync();
        await UntilAliveAsync(2, a, b);
        await AssertLogsAndExecAsync(a, "b");
    }

    [Fact]
    public async Task A_node_whose_seed_has_the_other_transport_says_so_and_so_does_the_seed()
    {
        await using var link = await Link.CreateAsync(2, Link.Internet);
        await using var nodes = await CreateAsync(link);
        var both = await Task.WhenAll(
            nodes.StartAsync("a", link.Machines[0], "--bind", "192.0.2.1", "--join", "192.0.2.2", "--transport", "lidgren"),
            nodes.StartAsync("b", link.Machines[1], "--bind", "192.0.2.2", "--join", "192.0.2.1"));

        await LocalCluster.UntilAsync("both name the cause", () => Task.FromResult(
            both[0].Said().Contains("it uses the transport sockets, and this node uses lidgren", StringComparison.Ordinal)
            && both[1].Said().Contains("it uses the transport lidgren, and this node uses sockets", StringComparison.Ordinal)));
        Assert.All(both, node => Assert.Contains("OtherTransport: that node uses another", node.Said(), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("lidgren")]
    [InlineData(null)]
    public async Task A_clone_with_the_same_name_and_address_behind_another_NAT_does_not_start(string? chosen)
    {
        transport = chosen;
        await using var link = await Link.CreateAsync(3, Link.Internet);
        await using var nodes = await CreateAsync(link);
        var (home, office) = (await nodes.AddBehindNatAsync(1, isSymmetric: false), await nodes.AddBehindNatAsync(2, isSymmetric: false));
        await Task.WhenAll(StartAsync(nodes, "seed", link.Machines[0]), StartAsync(nodes, "pi", home));
        await UntilAliveAsync(2, link.Machines[0], home);

        var clone = await GossipProgram.RunAsync(office.Around(GossipProgram.With(
        [
            "run", "--name", "pi", .. TransportFlags, "--bind", office.Address, "--join", "192.0.2.1", "--key-file", nodes.KeyFile,
            "--network", "none", "--docker", "none", "--data", $"{nodes.KeyFile}.clone",
        ])));

        Assert.Contains("a node named 'pi' is already running at 192.168.1.2:7373", clone.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_meet_on_a_machine_that_has_only_loopback()
    {
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var nodes = await CreateAsync(link);
        var machine = link.Machines[0];
        await machine.RunAsync("ip", "link", "delete", "eth0");

        await nodes.StartAsync("a", machine, "--transport", "lidgren");
        await nodes.StartAsync("b", machine, "--transport", "lidgren", "--port", "0", "--api", "127.0.0.1:0", "--join", "127.0.0.1");

        await UntilAliveAsync(2, machine);
    }

    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    string[] TransportFlags => transport is null ? [] : ["--transport", transport];

    async Task<NodeProcess> StartAsync(LinkedNodes nodes, string name, NetworkNamespace machine)
    {
        if (transport is not null)
            await machine.RunAsync("nft", """
                add table ip wall
                add chain ip wall in { type filter hook input priority 0; policy drop; }
                add rule ip wall in iifname lo accept
                add rule ip wall in udp dport 7373 accept
                """);
        return await nodes.StartAsync(
            name, machine, [.. TransportFlags, "--bind", machine.Address, "--join", "192.0.2.1", "--label", $"site={name}"]);
    }

    /// <summary>Writes a pod at one node that an auction must place on another.</summary>
    static async Task PlaceAsync(NetworkNamespace at, string site)
    {
        using var created = await at.Browser.PostAsJsonAsync($"{Api}/{Pods}", JsonNode.Parse($$$"""
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "on-{{{site}}}"}, "spec": {
              "runtimeClassName": "process", "nodeSelector": {"site": "{{{site}}}"}, "terminationGracePeriodSeconds": 1,
              "containers": [{"name": "main", "env": [{"name": "POD_PID", "value": "pid"}],
                "command": ["sh", "-c", "read pid rest </proc/self/stat; echo $pid >$POD_PID; seq 30000; exec sleep 3600"]}]}}
            """), Cancel);
        created.EnsureSuccessStatusCode();
        await LocalCluster.UntilAsync($"the pod runs on {site}", async () =>
            await GetAsync(at, $"{Pods}/on-{site}") is var pod
            && (string?)pod["status"]?["phase"] == "Running" && (string?)pod["spec"]!["nodeName"] == site);
    }

    static async Task AssertLogsAndExecAsync(NetworkNamespace at, string site)
    {
        var expected = string.Concat(Enumerable.Range(1, 30000).Select(number => $"{number}\n"));
        await LocalCluster.UntilAsync(
            "the whole log arrives", async () => await at.Browser.GetStringAsync($"{Api}/{Pods}/on-{site}/log") == expected);
        Assert.Equal(expected, await ExecAsync(at, site, "seq 30000"));
    }

    static Task UntilExecWorksAsync(NetworkNamespace at, string site, string script) =>
        LocalCluster.UntilAsync($"exec reaches {site}", async () => await ExecAsync(at, site, $"{script}; echo done") == "done\n");

    static Task<string> ExecAsync(NetworkNamespace at, string site, string script) =>
        at.RunAsync(GossipProgram.Executable, "exec", $"on-{site}", "--server", Api, "--", "sh", "-c", script);
}
