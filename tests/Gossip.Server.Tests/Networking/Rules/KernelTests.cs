using System.Diagnostics;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Networking.Machine;
using Gossip.Networking.Rules;

namespace Gossip.Networking.Tests.Rules;

/// <summary>What the real nft makes of our scripts, in a network namespace that lives as long as the shell.</summary>
[SystemTest]
public class KernelTests
{
    static string? Obstacle { get; } = Environment.UserName != "root" ? "network namespaces need root"
        : File.Exists("/usr/sbin/nft") ? null : "'nft' is not installed";

    [Fact]
    public async Task The_kernel_has_what_was_written_and_a_change_by_hand_is_seen()
    {
        Assert.SkipWhen(Obstacle is not null, Obstacle ?? "");
        var (before, now) = (RuleSet.Of(RuleSetTests.Plan(1, 2, 0)), RuleSet.Of(RuleSetTests.Plan(0, 2, 1, 3)));
        var script = FixedRules.Script(before.Ranges) + before.Since(new RuleSet());
        Assert.True(ReadRules.Match(await ListAsync(script), before));
        Assert.True(ReadRules.Match(await ListAsync(script + now.Since(before)), now));
        Assert.False(ReadRules.Match(await ListAsync(script + now.Since(before)), before));
        Assert.False(ReadRules.Match(await ListAsync($"{script}flush chain ip gossip {before.Chains.Keys.First()}\n"), before));
        Assert.False(ReadRules.Match(await ListAsync(script + "flush chain ip gossip leave\n"), before));
        Assert.False(ReadRules.Match(await ListAsync(script + "flush map ip gossip services\n"), before));
    }

    [Fact]
    public async Task Rules_for_host_ports_and_the_Ingress_are_written_and_removed()
    {
        Assert.SkipWhen(Obstacle is not null, Obstacle ?? "");
        var (open, pod) = (RuleSetTests.Plan(1), Interval.Of(0x6440_0001));
        var plan = open with
        {
            HostPorts =
            [
                new(null, PortProtocol.Tcp, 80, [pod], []), new("192.0.2.1", PortProtocol.Udp, 53, null, [pod]),
                new("2001:db8::1", PortProtocol.Udp, 53, null, [pod]),
            ],
            IngressCalls = [new([pod], new Interval(80, 90), new Ipv4(0x6440_0300))],
        };
        var (with, without) = (RuleSet.Of(plan, tunnelPort: 51820), RuleSet.Of(open));
        var script = Ipv6HostPorts.Script(plan) + FixedRules.Script(with.Ranges) + with.Since(new RuleSet());
        Assert.Contains("ip6 daddr 2001:db8::1 ip6 saddr fe80::/10 udp dport 53 reject", script, StringComparison.Ordinal);
        Assert.True(ReadRules.Match(await ListAsync(script), with));
        Assert.True(ReadRules.Match(await ListAsync(script + without.Since(with)), without));
    }

    [Fact]
    public async Task Rules_for_all_ports_ranges_and_pods_that_see_their_caller_are_written_and_removed()
    {
        Assert.SkipWhen(Obstacle is not null, Obstacle ?? "");
        var usual = RuleSetTests.Plan(3).Balancers[0];
        var whole = usual with { At = [usual.At[0] with { Port = 0 }], KeepsPort = true };
        var mixed = usual with { Name = "mixed", ShowsCaller = false, To = usual.To.SetItem(0, usual.To[0] with { SeesCaller = true }) };
        var range = mixed with { Name = "range", At = [new(null, 7001), new(null, 7002)], KeepsPort = true };
        var served = RuleSet.Of(new([whole, mixed, range], [], [], []));
        var unserved = RuleSet.Of(new([whole with { To = [] }, range with { To = [] }], [], [], []));
        var script = FixedRules.Script(served.Ranges) + served.Since(new RuleSet());
        Assert.True(ReadRules.Match(await ListAsync(script), served));
        Assert.True(ReadRules.Match(await ListAsync(script + unserved.Since(served)), unserved));
        Assert.Equal(["unservedaddresses"], unserved.Elements.Keys);
    }

    [Fact]
    public Task Changes_go_to_one_process_and_none_is_lost_when_it_is_killed() => OnAMachineAsync(async (writer, has) =>
    {
        RuleSet[] steps = [.. Enumerable.Range(0, 4).Select(pods => RuleSet.Of(RuleSetTests.Plan(pods, 3 - pods)))];
        Assert.Equal("", await writer.ReplaceAsync(steps[0]));
        Assert.Equal("", await writer.ChangeAsync(steps[1].Since(steps[0])));
        using var session = Process.GetProcessById(Assert.NotNull(writer.ProcessId));
        Assert.Equal("", await writer.ChangeAsync(steps[2].Since(steps[1])));
        Assert.Equal(session.Id, writer.ProcessId);
        Assert.True(await has(steps[2]));

        session.Kill();
        Assert.Equal("", await writer.ChangeAsync(steps[3].Since(steps[2])));
        Assert.Contains("No such file", await writer.ChangeAsync(steps[0].Since(steps[3]) + "delete chain ip gossip absent\n"));
        Assert.True(await has(steps[3])); // nothing of a change that failed
    });

    [Fact]
    public async Task Clients_keep_their_pod_when_pods_are_added_and_when_the_table_is_replaced()
    {
        Assert.SkipWhen(Obstacle is not null, Obstacle ?? "");
        static RuleSet Sticky(int pods)
        {
            var plan = RuleSetTests.Plan(pods);
            var balancer = plan.Balancers[0] with { KeepsClients = true, Sources = [Ipv4Range.TryParse("192.0.2.0/24")!.Value] };
            return RuleSet.Of(plan with { Balancers = [balancer] }, dnsServers: [plan.Ranges.Resolver]);
        }
        var (one, three, none) = (Sticky(1), Sticky(3), Sticky(0));
        var script = FixedRules.Script(one.Ranges) + one.Since(new RuleSet())
            + $"add element ip gossip {one.Clients.Keys.Single()} {{ 192.0.2.77 }}\n" + three.Since(one);
        var scaled = await ListAsync(script);
        Assert.True(ReadRules.Match(scaled, three));

        var restarted = await ListAsync(
            FixedRules.Script(one.Ranges) + three.Since(new RuleSet()) + Affinity.Restore(scaled, three.Clients));
        Assert.Contains("192.0.2.77", restarted, StringComparison.Ordinal);
        Assert.DoesNotContain("clients-", await ListAsync(script + none.Since(three)), StringComparison.Ordinal);
    }

    [Fact]
    public Task Five_thousand_services_with_fifty_thousand_endpoints_are_written_and_changed() => OnAMachineAsync(async (writer, has) =>
    {
        var plan = RuleSetTests.Plan([.. Enumerable.Repeat(10, 5000)]) with { Isolated = [] };
        var (all, fewer) = (RuleSet.Of(plan), RuleSet.Of(plan with { Balancers = plan.Balancers[1..] }));
        Assert.Equal("", await writer.ReplaceAsync(all));
        Assert.Equal("", await writer.ChangeAsync(fewer.Since(all)));
        Assert.True(await has(fewer));
    });

    /// <summary>The test gets a writer for a network namespace of its own, and a way to ask whether that has some rules.</summary>
    static async Task OnAMachineAsync(Func<RuleWriter, Func<RuleSet, Task<bool>>, Task> test)
    {
        Assert.SkipWhen(Obstacle is not null, Obstacle ?? "");
        const string Script = """
            printf '#!/bin/sh\nexec nsenter -t %s -n /usr/sbin/nft "$@"\n' $$ >$0 && chmod 700 $0 && echo && read end; rm $0
            """;
        var path = Path.GetTempFileName();
        using var machine = Process.Start(new ProcessStartInfo("unshare", ["--net", "sh", "-c", Script, path])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true,
        })!;
        await using var keepsItAlive = machine.StandardInput;
        await machine.StandardOutput.ReadLineAsync();
        var nft = new SystemTool(path);
        using var writer = new RuleWriter(nft);
        await test(writer, async rules => ReadRules.Match((await nft.RunAsync(["-j", "list", "table", "ip", "gossip"])).Output, rules));
    }

    /// <summary>The table as nft lists it after the script.</summary>
    static async Task<string> ListAsync(string script)
    {
        var start = new ProcessStartInfo("unshare", ["--net", "sh", "-c", "nft -f - && nft -j list table ip gossip"])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        await process.StandardInput.WriteAsync(script);
        process.StandardInput.Close();
        var errors = process.StandardError.ReadToEndAsync();
        var listed = await process.StandardOutput.ReadToEndAsync();
        Assert.Equal("", await errors);
        await process.WaitForExitAsync();
        return listed;
    }
}
