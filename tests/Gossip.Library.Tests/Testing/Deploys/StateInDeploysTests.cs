using System.Text.RegularExpressions;
using Gossip.Matrix;

namespace Gossip.Testing.Tests.Deploys;

public sealed class StateInDeploysTests
{
    const string Sleepers = "sleepers";

    [Fact]
    public async Task Sleeping_state_outlives_all_its_hosts_and_the_last_ones_say_what_is_lost()
    {
        await using var hosts = await FillAsync();
        await hosts.Run.RunAsync(RoutineEvent.AllReplacedTogether);

        Assert.True(await hosts.StopAsync(3, 4, 5));
        Assert.True(hosts.Log.Has("Error", "only copy of the state of", "the keys and arguments of 30 instances"));
    }

    [Fact]
    public async Task Health_reports_missing_copies_without_a_read_and_serving_hosts_stay_ready()
    {
        await using var hosts = await FillAsync();
        await hosts.KillAsync(0);
        await hosts.KillAsync(1);
        await hosts.WaitAsync(TimeSpan.FromSeconds(40));

        Assert.Contains("partitions of state lack a confirmed second copy", await hosts.CallAsync(2, "gossip"));
        Assert.Equal("", await hosts.CallAsync(2, "gossip-ready"));
    }

    [Fact]
    public async Task The_first_voter_may_be_killed_as_soon_as_the_third_host_is_ready()
    {
        await using var hosts = new VirtualHosts(VirtualHosts.Small, "locks");
        await hosts.Run.AddAsync(2);
        await hosts.StartAsync(2, TimeSpan.Zero);
        while (await hosts.CallAsync(2, "gossip-ready") != "") await hosts.WaitAsync(TimeSpan.FromMilliseconds(5));
        await hosts.KillAsync(0);

        Assert.NotNull(await hosts.Cluster.RunAsync(hosts.Cluster.Hosts[2].Get<IGossipLocks>().AcquireAsync("after")));
    }

    [Theory]
    [InlineData("exclusive-instances")]
    [InlineData("exclusive-shards")]
    public async Task Readiness_waits_for_the_state_of_a_crashed_owner(string row)
    {
        await using var hosts = new VirtualHosts(VirtualHosts.Small, row);
        await hosts.Run.FillAsync();
        for (var host = 0; host < 3; host++)
        {
            await hosts.KillAsync(host);
            await hosts.StartAsync(host, TimeSpan.Zero);
            while (await hosts.CallAsync(host, "gossip-ready") != "") await hosts.WaitAsync(TimeSpan.FromMilliseconds(250));
        }

        await hosts.Run.VerifyAsync();
    }

    [Fact]
    [SystemTest]
    public async Task Health_names_the_loss_while_the_code_keeps_throwing_on_it()
    {
        await using var hosts = new VirtualHosts(VirtualHosts.Small, "exclusive-instances");
        await hosts.Run.FillAsync();
        await hosts.Run.AddAsync(2);
        for (var host = 0; host < 4; host++) await hosts.KillAsync(host);
        for (var host = 0; host < 4; host++) await hosts.StartAsync(host, TimeSpan.Zero);
        await hosts.WaitAsync(TimeSpan.FromSeconds(60));

        Assert.Matches("StateLost: .*AcceptStateLoss=", await HealthOfAllAsync(hosts));
    }

    [Fact]
    [SystemTest]
    public async Task A_code_accepts_one_loss_and_no_later_one()
    {
        await using var hosts = await FillAsync();
        await hosts.Run.AddAsync(2);
        // The older three and the newer two each have a copy of everything.
        var code = await LoseAsync(0, 3);

        hosts.Configure = gossip => gossip.AcceptStateLoss = code;
        foreach (var host in (int[])[0, 1, 2, 3, 4])
        {
            await hosts.StartAsync(host, TimeSpan.Zero);
            await hosts.WaitAsync(TimeSpan.FromSeconds(15));
        }
        await hosts.Run.UntilHealthyAsync();

        Assert.NotEqual(code, await LoseAsync(1, 3));

        async Task<string> LoseAsync(int first, int second)
        {
            await hosts.KillAsync(first);
            await hosts.KillAsync(second);
            await hosts.WaitAsync(TimeSpan.FromSeconds(60));
            var health = await HealthOfAllAsync(hosts);
            var match = Regex.Match(health, @"StateLost: .*?AcceptStateLoss=(\S+)");
            Assert.True(match.Success, health);
            return match.Groups[1].Value;
        }
    }

    [Fact]
    [SystemTest]
    public async Task A_loss_under_the_old_option_shows_in_health()
    {
        await using var hosts = new VirtualHosts(VirtualHosts.Small, Sleepers) { Configure = gossip => gossip.AcceptLoss = true };
        await hosts.Run.FillAsync();
        Assert.True(hosts.Log.Has("Warning", "AcceptLoss is on"));
        await hosts.Run.AddAsync(2);
        await hosts.KillAsync(0);
        await hosts.KillAsync(3);
        await hosts.WaitAsync(TimeSpan.FromSeconds(30));
        await hosts.CallAsync(4, "verify");
        await hosts.WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Contains("because AcceptLoss is on", await HealthOfAllAsync(hosts));
    }

    [Fact]
    public async Task A_deleted_state_has_no_record_and_does_not_return_with_a_host_that_was_down()
    {
        await using var hosts = await FillAsync(haveDisks: true);
        await hosts.KillAsync(2);
        await hosts.WaitAsync(TimeSpan.FromSeconds(15));
        var instances = hosts.Cluster.Hosts[0].Get<IGossipInstances>();
        Assert.True(await hosts.Cluster.RunAsync(instances.StopAsync(Sleepers, "0")));

        var deletions = Enumerable.Range(0, 29).Select(key => instances.DeleteAsync(Sleepers, $"{key}"));
        Assert.All(await hosts.Cluster.RunAsync(Task.WhenAll(deletions)), Assert.True);
        Assert.False(await hosts.Cluster.RunAsync(instances.DeleteAsync(Sleepers, "0")));
        Assert.Equal(1, await CountStatesAsync(hosts));

        hosts.Ledger.Forget("once");
        await hosts.StartAsync(2, TimeSpan.Zero);
        await hosts.CallAsync(0, "fill");
        Assert.Equal(["29=2"], hosts.Ledger.All("once", Sleepers).Where(count => !count.EndsWith("=1")));
    }

    [Fact]
    public async Task Deleting_running_instances_leaves_no_state_whichever_host_calls()
    {
        await using var hosts = new VirtualHosts(VirtualHosts.Small, "exclusive-instances");
        await hosts.Run.FillAsync();
        var instances = hosts.Cluster.Hosts[0].Get<IGossipInstances>();
        Assert.Single(hosts.Cluster.Hosts[0].Running);

        foreach (var key in "012") Assert.True(await hosts.Cluster.RunAsync(instances.DeleteAsync("exclusive-instances", $"{key}")));

        Assert.Equal(0, await CountStatesAsync(hosts));
    }

    static async Task<long> CountStatesAsync(VirtualHosts hosts)
    {
        await hosts.WaitAsync(TimeSpan.FromSeconds(6));
        return (await hosts.Cluster.RunAsync(hosts.Cluster.Hosts[1].Get<IGossipBackup>().WriteAsync(Stream.Null))).States;
    }

    /// <summary>A lost partition is reported by its owner.</summary>
    static async Task<string> HealthOfAllAsync(VirtualHosts hosts)
    {
        List<string> reports = [];
        foreach (var host in hosts.Cluster.Hosts.Where(host => host.State == TestHostState.Running))
            reports.Add(await hosts.CallAsync(host.Index, "gossip"));
        return string.Join('\n', reports);
    }

    static async Task<VirtualHosts> FillAsync(bool haveDisks = false)
    {
        var hosts = new VirtualHosts(VirtualHosts.Small, Sleepers) { HaveDisks = haveDisks };
        await hosts.Run.FillAsync();
        return hosts;
    }
}
