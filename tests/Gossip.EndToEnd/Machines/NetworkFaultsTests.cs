using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Gossip.EndToEnd.Machines;

/// <summary>What goes wrong on machines while people call a service at its address. Each test leaves the machines whole.</summary>
[SystemTest]
public sealed class NetworkFaultsTests : IClassFixture<FaultyMachines>
{
    readonly FaultyMachines machines;

    public NetworkFaultsTests(FaultyMachines machines)
    {
        Assert.SkipWhen(FaultyMachines.Obstacle is not null, FaultyMachines.Obstacle ?? "");
        this.machines = machines;
    }

    /// <summary>Calls a second.</summary>
    static int Rate => Rounds.Of("GOSSIP_CALLS", 50);

    MachineCluster Cluster => machines.Cluster;

    [Fact]
    public async Task No_call_fails_while_a_node_starts_again_and_while_every_pod_is_replaced()
    {
        var began = Stopwatch.GetTimestamp();
        await using var callers = new Callers(machines[0], machines.Address, 80, Rate);
        await callers.MoreAsync(20);
        await Cluster.RestartAsync(2, words => words);
        await callers.MoreAsync(20);
        Assert.Empty(callers.FailedSince(began));
        await Cluster.KubectlAsync(0, "rollout", "restart", "daemonset", "web");
        await Cluster.KubectlAsync(0, "rollout", "status", "daemonset", "web", "--timeout=50s");
        await callers.MoreAsync(20);
        Assert.Empty(callers.FailedSince(began));
        await machines.UntilWholeAsync();
    }

    /// <summary>GOSSIP_FAILOVERS says how often. The times are printed, not judged.</summary>
    [Fact]
    public async Task Callers_are_led_past_what_died()
    {
        List<TimeSpan> failing = [];
        for (var round = Rounds.Of("GOSSIP_FAILOVERS", 1); round > 0; round--)
        {
            var callers = new Callers(machines[0], machines.Address, 80, Rate);
            long began = Stopwatch.GetTimestamp(), dead, known;
            await using (callers)
            {
                await callers.MoreAsync(Rate);
                dead = Stopwatch.GetTimestamp();
                await Cluster.Nodes[2].LoseAsync();
                await machines.UntilLedToAsync(2, 0, 1);
                known = Stopwatch.GetTimestamp();
                await callers.MoreAsync(2 * Rate);
                Say($"{callers.Answered / Stopwatch.GetElapsedTime(began).TotalSeconds:F0} answers a second");
            }
            await Cluster.RestartAsync(2);
            await machines.UntilWholeAsync();
            Assert.Empty(callers.FailedSince(known));
            failing.Add(callers.LastFailureAfter(dead));
        }
        Say("kill -9 to the last call that failed", failing);
    }

    /// <summary>The pod's page is the time of its start.</summary>
    [Fact]
    public async Task A_new_pod_is_reached_from_every_machine()
    {
        await Cluster.KubectlAsync(0, "create", "service", "clusterip", "new", "--tcp=80:8080");
        var page = $"http://{await machines.AddressOfAsync("new")}/";
        List<TimeSpan> took = [];
        for (var round = Rounds.Of("GOSSIP_FAILOVERS", 1); round > 0; round--)
        {
            await Cluster.CreateAsync("""
                apiVersion: v1
                kind: Pod
                metadata: {name: new, labels: {app: new}}
                spec:
                  runtimeClassName: process
                  terminationGracePeriodSeconds: 1
                  containers: [{name: main, command: [sh, -c, 'date +%s%3N >/tmp/index.html; exec busybox httpd -f -p 8080 -h /tmp']}]
                """);
            var started = 0L;
            await Task.WhenAll(Cluster.Link.Machines.Select(machine =>
                LocalCluster.UntilAsync("it answers", async () => (started = long.Parse(await machine.Browser.GetStringAsync(page))) > 0)));
            took.Add(DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeMilliseconds(started));
            await Cluster.KubectlAsync(0, "delete", "pod", "new");
        }
        await Cluster.KubectlAsync(0, "delete", "service", "new");
        Say("start of a pod to an answer on every machine", took);
    }

    static void Say(string what, List<TimeSpan> times) =>
        Say($"{what}, s: {string.Join(' ', times.Order().Select(time => $"{time.TotalSeconds:F2}"))}");

    static void Say(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);

    [Fact]
    public async Task Callers_are_led_past_a_node_that_is_paused()
    {
        await using var callers = new Callers(machines[0], machines.Address, 80, Rate);
        await callers.MoreAsync(20);
        var paused = Stopwatch.GetTimestamp();
        var process = Cluster.Nodes[1].ProcessId.ToString(System.Globalization.CultureInfo.InvariantCulture);
        await Command.OkAsync("kill", "-STOP", process);
        await machines.UntilLedToAsync(2, 0, 2);
        var known = Stopwatch.GetTimestamp();
        await callers.MoreAsync(100);
        Assert.Empty(callers.FailedSince(known));
        await Command.OkAsync("kill", "-CONT", process);
        await machines.UntilWholeAsync();
        TestContext.Current.TestOutputHelper?.WriteLine($"while paused: {string.Join(", ", callers.FailedSince(paused))}");
    }

    [Fact]
    public async Task Callers_avoid_a_node_whose_large_packets_are_dropped_and_it_is_not_ready()
    {
        Task ReadyAsync(params string[] expected) => LocalCluster.UntilAsync($"Ready is {string.Join(' ', expected)}", async () =>
            (await Cluster.GetAsync(0, "api/v1/nodes"))["items"]!.AsArray()
                .Select(node => node!["status"]!["conditions"]!.AsArray().First(one => (string?)one!["type"] == "Ready"))
                .Select(ready => (string?)ready!["status"]).SequenceEqual(expected));

        await machines[2].RunAsync("nft", "add table inet mtu; add chain inet mtu c { type filter hook prerouting priority -400; }; "
            + $"add rule inet mtu c ip saddr {{ {machines[0].Address}, {machines[1].Address} }} meta length > 1420 drop");
        await Cluster.KubectlAsync(0, "create", "configmap", "large", $"--from-literal=v={new string('x', 5000)}");
        await machines.UntilLedToAsync(2, 0, 1);
        await ReadyAsync("True", "True", "False");
        await LocalCluster.UntilAsync("the write arrives all the same", async () =>
            (await Cluster.KubectlAsync(2, "get", "configmaps", "-o", "name")).Contains("large", StringComparison.Ordinal));
        await machines[2].RunAsync("nft", "delete table inet mtu");
        await ReadyAsync("True", "True", "True");
        await machines.UntilWholeAsync();
    }

    [Fact]
    public async Task Partitions_and_hands_that_meddle_leave_no_rule_route_or_name_that_the_tables_do_not_have()
    {
        // What somebody does to a machine by hand, and a program that is killed whenever it is to write rules.
        await machines[1].RunAsync("sh", "-c", "nft flush ruleset && ip route flush proto 73 && ip link delete gossip0");
        var broken = Path.Combine(Cluster.Folder, "nft");
        await File.WriteAllTextAsync(broken, "#!/bin/sh\nkill -KILL $$\n");
        await machines[2].RunAsync("sh", "-c", $"chmod 755 {broken} && mount --bind {broken} /usr/sbin/nft");
        await Command.RunAsync("pkill", "-KILL", "--parent", $"{Cluster.Nodes[2].ProcessId}", "-x", "nft");

        for (var i = 0; i < 3; i++)
        {
            await Cluster.Link.PlugAsync(i, isIn: false);
            var side = i == 0 ? 1 : 0;
            await Cluster.KubectlAsync(i, "create", "service", "clusterip", $"alone-{i}", "--tcp=80");
            await Cluster.KubectlAsync(side, "create", "service", "clusterip", $"both-{i}", "--tcp=80");
            if (i > 0) await Cluster.KubectlAsync(side, "delete", "service", $"both-{i - 1}");
            if (i < 2) await machines.UntilLedToAsync(2, side);
            await Cluster.Link.PlugAsync(i, isIn: true);
            foreach (var machine in (int[])[0, 1, 2]) // the next round deletes one of them behind a cut
                await LocalCluster.UntilAsync("both sides' services are known", async () =>
                    await machines.KnowsAsync(machine, $"alone-{i}") && await machines.KnowsAsync(machine, $"both-{i}"));
        }
        await machines[2].RunAsync("umount", "/usr/sbin/nft");
        await machines.UntilWholeAsync();
        await Cluster.KubectlAsync(0, "delete", "service", "alone-0", "alone-1", "alone-2", "both-2");
        await machines.UntilWholeAsync();
    }

    [Fact]
    public async Task A_load_balancer_answers_at_each_address_of_its_status()
    {
        await Cluster.KubectlAsync(0, "expose", "service/web", "--name=shop", "--type=LoadBalancer", "--port=81", "--target-port=8080");
        var told = await Cluster.KubectlAsync(0, "get", "service/shop", "-o", "jsonpath={.status.loadBalancer.ingress[*].ip}");
        Assert.Equal("10.0.2.1 10.0.2.2 10.0.2.3", told);
        foreach (var address in told.Split(' '))
            await LocalCluster.UntilAsync($"{address} answers", async () =>
                (await machines[1].Browser.GetStringAsync($"http://{address}:81/")).StartsWith("web-", StringComparison.Ordinal));
        await Cluster.KubectlAsync(0, "delete", "service/shop");
    }

    [Fact]
    public async Task A_firewall_that_drops_pods_is_a_condition_of_its_node_with_the_command_that_mends_it()
    {
        async Task<string> TroubleAsync() => (string?)(await Cluster.GetAsync(0, "api/v1/nodes/node-2"))["status"]!["conditions"]!.AsArray()
            .FirstOrDefault(condition => (string?)condition!["type"] == "NetworkUnavailable")?["message"] ?? "";
        await machines[1].RunAsync("nft", "table inet wall { chain pass { type filter hook forward priority 0; policy drop; }; }");
        await Cluster.GetAsync(0, "gossip/v1/network/check"); // looks now, and not within 30 s
        await LocalCluster.UntilAsync("it is told", async () => (await TroubleAsync()).Contains("wall", StringComparison.Ordinal));
        await machines[1].RunAsync("sh", "-c", (await TroubleAsync()).Split(": ")[^1]);
        await machines.UntilWholeAsync();
        await LocalCluster.UntilAsync("it is told no more", async () => await TroubleAsync() == "");
        await machines[1].RunAsync("nft", "delete table inet wall");
    }

    [SystemTest]
    [Fact]
    public async Task A_caller_by_datagrams_finds_its_service_again_after_there_was_nobody()
    {
        const string Python = "/usr/bin/python3";
        Assert.SkipUnless(File.Exists(Python), $"needs {Python}");
        await Cluster.CreateAsync($$"""
            apiVersion: v1
            kind: Service
            metadata: {name: echo}
            spec: {selector: {app: echo}, ports: [{port: 53, protocol: UDP, targetPort: 5353}]}
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: echo}
            spec:
              selector: {matchLabels: {app: echo} }
              template:
                metadata: {labels: {app: echo} }
                spec:
                  runtimeClassName: process
                  terminationGracePeriodSeconds: 1
                  containers:
                  - name: main
                    command:
                    - {{Python}}
                    - -c
                    - |
                      import socket
                      s = socket.socket(type=socket.SOCK_DGRAM)
                      s.bind(("", 5353))
                      while True: s.sendto(*s.recvfrom(99))
            """);
        using var caller = await machines[0].ConnectAsync(await machines.AddressOfAsync("echo"), 53, ProtocolType.Udp);
        await LocalCluster.UntilAsync("it answers", () => AnswersAsync(caller));
        await Cluster.KubectlAsync(0, "scale", "deployment", "echo", "--replicas=0");
        await LocalCluster.UntilAsync("nobody answers", async () => !await AnswersAsync(caller));
        await Cluster.KubectlAsync(0, "scale", "deployment", "echo", "--replicas=1");
        await LocalCluster.UntilAsync("it answers again, and at the same port", () => AnswersAsync(caller));
        await Cluster.KubectlAsync(0, "delete", "service/echo", "deployment/echo");
    }

    static async Task<bool> AnswersAsync(Socket caller)
    {
        try
        {
            await caller.SendAsync("?"u8.ToArray());
            using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(500));
            return await caller.ReceiveAsync(new byte[99], patience.Token) > 0;
        }
        catch (Exception silent) when (silent is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    [Fact]
    public async Task A_pod_that_calls_by_anothers_address_is_not_heard()
    {
        await Cluster.CreateAsync("""
            apiVersion: v1
            kind: Pod
            metadata: {name: liar}
            spec:
              runtimeClassName: process
              nodeName: node-1
              terminationGracePeriodSeconds: 1
              containers: [{name: main, command: [sleep, "1000"], securityContext: {capabilities: {add: [NET_ADMIN]}}}]
            """);
        await LocalCluster.UntilAsync("the pod runs", async () => (await Cluster.ReadyPodsAsync()).Length == 4);
        var ips = (await Cluster.ReadyPodsAsync()).ToDictionary(pod => pod.Name == "liar" ? "liar" : pod.Node, pod => pod.Ip);
        var (own, called) = (ips["liar"], ips["node-3"]);
        string[] sources = [own, ips["node-1"], ips["node-2"], "10.0.2.1", "10.0.2.2"];

        // Counted where the machine sends on what it has let in.
        var counters = sources.Select(source => $"ip daddr {called} udp dport 9 ip saddr {source} counter comment \"{source}\";");
        await machines[0].RunAsync(
            "nft", $"table ip seen {{ chain passing {{ type filter hook forward priority 200; {string.Join(' ', counters)} }}; }}");
        foreach (var source in sources)
            await Cluster.KubectlAsync(0, "exec", "liar", "--", "bash", "-c", $"""
                PATH=$PATH:/usr/sbin:/sbin
                ip address replace {source}/32 dev eth0 &&
                ip route replace {called} via {own[..own.LastIndexOf('.')]}.1 dev eth0 src {source} &&
                echo spoofed >/dev/udp/{called}/9
                """);
        var seen = await machines[0].RunAsync("nft", "list", "table", "ip", "seen");
        await machines[0].RunAsync("nft", "delete", "table", "ip", "seen");
        await Cluster.KubectlAsync(0, "delete", "pod", "liar");
        string[] heard = [.. sources.Where(source => !seen.Contains($"packets 0 bytes 0 comment \"{source}\"", StringComparison.Ordinal))];
        Assert.True(heard is [var only] && only == own, seen);
    }

    /// <summary>The kernel's timers run 240 times faster here, so five seconds are twenty minutes.</summary>
    [Fact]
    public async Task A_connection_that_is_idle_for_twenty_minutes_stays_while_rules_change()
    {
        const string Timers = "/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_*";
        await machines[0].RunAsync(
            "sh", "-ec", $"for f in {Timers}; do s=$(cat $f); echo \"echo $s >$f\"; echo $((s / 240 + 1)) >$f; done >/run/timers");
        using var idle = await machines[0].ConnectAsync(machines.Address, 80);
        await Cluster.KubectlAsync(0, "create", "service", "clusterip", "meanwhile", "--tcp=80");
        await Task.Delay(TimeSpan.FromSeconds(5));
        await Cluster.KubectlAsync(0, "delete", "service", "meanwhile");
        await machines[0].RunAsync("sh", "/run/timers");

        var port = ((IPEndPoint)idle.LocalEndPoint!).Port;
        Assert.Contains("ESTABLISHED", await machines[0].RunAsync("conntrack", "-L", "-p", "tcp", "--sport", $"{port}"));
        await Callers.AskAsync(idle, CancellationToken.None);
    }

    /// <summary>One of 5 s; GOSSIP_PARTITIONS says how many, and they grow to 60 s.</summary>
    [Fact]
    public async Task No_name_or_address_of_a_service_outlives_a_partition()
    {
        var rounds = Rounds.Of("GOSSIP_PARTITIONS", 1);
        for (var round = 0; round < rounds; round++)
        {
            var (cut, other) = (round % 3, (round + 1) % 3);
            await Cluster.KubectlAsync(other, "expose", "service/web", "--name=brief", "--port=80", "--target-port=8080");
            await LocalCluster.UntilAsync("it has a name", () => machines[cut].ResolvesAsync("brief"));
            await Cluster.Link.PlugAsync(cut, isIn: false);
            await Cluster.KubectlAsync(other, "delete", "service", "brief");
            await Task.Delay(TimeSpan.FromSeconds(5 + 55.0 * round / Math.Max(1, rounds - 1)));
            await Cluster.Link.PlugAsync(cut, isIn: true);

            await LocalCluster.UntilAsync("the name is gone", async () => !await machines[cut].ResolvesAsync("brief"));
            await machines.UntilWholeAsync();
            Assert.DoesNotContain("default/brief", await machines[cut].RunAsync("nft", "list", "table", "ip", "gossip"));
        }
    }
}
