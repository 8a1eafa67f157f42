using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using Gossip.EndToEnd.Machines;
using Gossip.Node.Sealing;

namespace Gossip.Node.Tests.Processes;

/// <summary>Three hosts on machines of their own. By default, a singleton moves early only if its process has provably ended.</summary>
[SystemTest]
public sealed class FailoverNetworkTests : IAsyncLifetime
{
    const int Port = 7373, ProxyPort = 7000, Shards = 6;
    const string Reset = "meta l4proto tcp reject with tcp reset; reject";

    /// <summary>The lease of 15 s is renewed every 3 s, so a move that takes less has not waited for it.</summary>
    static readonly TimeSpan BeforeExpiry = TimeSpan.FromSeconds(8);

    readonly ConcurrentQueue<(AppProcess Host, long Token, long At)> steps = [];
    readonly ConcurrentDictionary<long, AppProcess> shards = [];
    readonly List<AppProcess> hosts = [];
    Link link = null!;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        link = await Link.CreateAsync(3);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in hosts) host.Dispose();
        if (link is not null) await link.DisposeAsync();
    }

    [Fact]
    public async Task After_a_kill_the_singleton_and_the_shards_move_before_the_lease_expires()
    {
        var holder = await StartAsync();

        var took = await MoveAsync(holder, () => hosts[holder].SignalAsync("KILL"));

        Assert.InRange(took, TimeSpan.Zero, BeforeExpiry);
        await UntilAsync(() => !shards.Values.Contains(hosts[holder]), BeforeExpiry - took);
    }

    [Theory]
    [InlineData("drop", "nowhere")]
    [InlineData("reject", "nowhere")]
    [InlineData(Reset, "nowhere")]
    [InlineData(Reset, "on the holder")]
    [InlineData(Reset, "on the voters")]
    public async Task A_live_holder_behind_a_firewall_is_waited_for(string rule, string aborted)
    {
        var holder = await StartAsync();
        var machine = link.Machines[holder];

        await MoveAsync(holder, async () =>
        {
            await FilterAsync(machine, rule);
            if (aborted == "on the holder") await machine.RunAsync("ss", "--kill", "--tcp");
            if (aborted != "on the voters") return;
            foreach (var other in link.Machines.Except([machine])) await other.RunAsync("ss", "--kill", "--tcp", "dst", machine.Address);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Behind_NAT_the_lease_is_waited_for(bool isKilled)
    {
        foreach (var one in link.Machines)
            await NatAsync(one, "postrouting", $"tcp dport {Port} snat to {one.Address}:20000-29999");
        var holder = await StartAsync();

        var took = await MoveAsync(holder, async () =>
        {
            if (isKilled) await hosts[holder].SignalAsync("KILL");
            else await FilterAsync(link.Machines[holder], Reset);
            foreach (var one in link.Machines) await one.RunAsync("conntrack", "--flush");
        });

        if (isKilled) Assert.True(took > BeforeExpiry);
    }

    [Fact]
    public async Task A_live_holder_whose_proxy_ends_is_waited_for()
    {
        using var all = new CancellationTokenSource();
        var proxies = link.Machines.Select(_ => CancellationTokenSource.CreateLinkedTokenSource(all.Token)).ToArray();
        foreach (var (machine, stop) in link.Machines.Zip(proxies))
        {
            await NatAsync(machine, "prerouting", $"tcp dport {Port} redirect to {ProxyPort}");
            _ = ProxyAsync(machine, stop.Token);
        }
        try
        {
            var holder = await StartAsync();

            await MoveAsync(holder, async () =>
            {
                await FilterAsync(link.Machines[holder], $"meta l4proto udp drop; iifname eth0 tcp sport {Port} drop");
                await proxies[holder].CancelAsync();
            });
        }
        finally
        {
            await all.CancelAsync();
        }
    }

    /// <returns>The index of the singleton's host.</returns>
    async Task<int> StartAsync()
    {
        string[] settings =
        [
            $"Keyring={Keyring.Generate().Reveal()}", $"Port={Port}", $"Seeds:0={link.Machines[0].Address}:{Port}", "ExpectedHosts=3",
            "TemporaryData=true",
        ];
        foreach (var (index, machine) in link.Machines.Index())
            hosts.Add(new AppProcess($"h{index}", [.. settings, $"BindAddress={machine.Address}"], OnReport, around: machine.Around));
        await UntilAsync(() => !steps.IsEmpty && shards.Count == Shards && shards.Values.Distinct().Count() == 3, TestTimeout.Hang);

        // Each voter must have had a renewal, and have connected.
        var count = steps.Count;
        await UntilAsync(() => steps.Count > count + 100, TestTimeout.Hang);
        return hosts.IndexOf(steps.Last().Host);
    }

    void OnReport(AppProcess host, string word, long[] numbers)
    {
        if (word == "shard") shards[numbers[0]] = host;
        if (word != "read") return;
        steps.Enqueue((host, numbers[0], Stopwatch.GetTimestamp()));
        host.Send("value", 0);
    }

    /// <summary>Fails if the old run takes a step after the first one of its successor.</summary>
    async Task<TimeSpan> MoveAsync(int holder, Func<Task> fault)
    {
        var token = steps.Last().Token;
        var began = Stopwatch.GetTimestamp();
        await fault();
        await UntilAsync(() => steps.Count(IsOfSuccessor) > 20, TestTimeout.Hang);
        Assert.DoesNotContain(steps.SkipWhile(step => !IsOfSuccessor(step)), step => step.Host == hosts[holder]);
        var took = Stopwatch.GetElapsedTime(began, steps.First(IsOfSuccessor).At);
        TestContext.Current.TestOutputHelper?.WriteLine($"moved after {took.TotalSeconds:0.00} s");
        return took;

        bool IsOfSuccessor((AppProcess Host, long Token, long At) step) => step.Host != hosts[holder] && step.Token > token;
    }

    async Task UntilAsync(Func<bool> holds, TimeSpan timeout)
    {
        for (var waited = Stopwatch.StartNew(); !holds(); await Task.Delay(50))
            if (waited.Elapsed > timeout) Assert.Fail(string.Join('\n', hosts.Select(host => host.Log)));
    }

    static Task<string> FilterAsync(NetworkNamespace machine, string rule) =>
        machine.RunAsync("nft", $"table inet wall {{ chain input {{ type filter hook input priority 0; {rule}; }}; }}");

    static Task<string> NatAsync(NetworkNamespace machine, string hook, string rule) =>
        machine.RunAsync("nft", $"table ip nat {{ chain {hook} {{ type nat hook {hook} priority 0; {rule}; }}; }}");

    /// <summary>It ends as a process does: its connections are closed in order, and new ones are refused.</summary>
    static async Task ProxyAsync(NetworkNamespace machine, CancellationToken stop)
    {
        using var listener = machine.Listen(ProxyPort);
        await using var closing = stop.Register(listener.Dispose);
        while (true) _ = PassOnAsync(await listener.AcceptAsync(stop));

        async Task PassOnAsync(Socket accepted)
        {
            await using var outside = new NetworkStream(accepted, ownsSocket: true);
            await using var inside = new NetworkStream(await machine.ConnectAsync(machine.Address, Port, cancel: stop), ownsSocket: true);
            await Task.WhenAny(outside.CopyToAsync(inside, stop), inside.CopyToAsync(outside, stop));
        }
    }
}
