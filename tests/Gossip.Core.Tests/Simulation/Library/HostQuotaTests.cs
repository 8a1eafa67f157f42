using Gossip.Core.Ports;
using Gossip.Core.State;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

public sealed class HostQuotaTests
{
    readonly HostCluster cluster = HostCluster.Start(3, hasVoters: true);
    int writes;

    SimNode Host => cluster.Nodes[0];

    [Theory, InlineData("singleton/importer"), InlineData("shard/tenants/0")]
    public void The_limit_has_a_reserve_while_a_host_is_gone_and_health_warns_before_both_limits(string group)
    {
        var run = new StateRun(cluster, Host, group);
        run.Write("1");
        AssertAt(run, 200, mayGrow: true, warns: false);
        AssertAt(run, 210, mayGrow: true, warns: true);
        AssertAt(run, 256, mayGrow: false, warns: true);

        cluster.Nodes[2].LosePower();
        cluster.Run(20);
        AssertAt(run, 250, mayGrow: true, warns: false);
        AssertAt(run, 510, mayGrow: true, warns: true);
        AssertAt(run, 512, mayGrow: false, warns: true);

        cluster.Restart(cluster.Nodes[2]);
        cluster.Run(60);
        AssertAt(run, 300, mayGrow: true, warns: true);
        cluster.Run(600);
        AssertAt(run, 300, mayGrow: false, warns: true);
    }

    [Fact]
    public void A_host_whose_disk_hangs_counts_as_gone()
    {
        var run = new StateRun(cluster, Host, "singleton/importer");
        run.Write("1");

        cluster.Nodes[2].SyncDelay = TimeSpan.FromHours(1);
        cluster.Nodes[2].Ask(new ImportState("singleton/other", []), _ => { });
        cluster.Run(20);

        AssertAt(run, 300, mayGrow: true, warns: true);
    }

    [Fact]
    public void A_host_that_gets_its_first_state_while_another_is_gone_has_the_reserve()
    {
        cluster.Nodes[2].LosePower();
        cluster.Run(20);

        var run = new StateRun(cluster, Host, "singleton/importer");
        run.Write("1");

        AssertAt(run, 300, mayGrow: true, warns: true);
    }

    [Fact]
    public void The_reserve_survives_a_restart()
    {
        var first = new StateRun(cluster, Host, "singleton/importer");
        first.Write("1");
        cluster.Cordon(cluster.Nodes[2]);
        cluster.Run(5);

        cluster.Restart(Host);
        cluster.Run(700);

        AssertAt(new StateRun(cluster, Host, first.Group), 300, mayGrow: true, warns: true);
    }

    [Fact]
    public void A_copy_that_has_moved_away_is_no_reason_for_a_compaction_at_once()
    {
        var run = new StateRun(cluster, Host, "singleton/importer");
        run.Write(new string('x', 10_000));
        var holder = Assert.Single(cluster.HoldersOf(run.Group), node => node != Host);

        cluster.Cordon(holder);
        cluster.Run(10);
        Assert.DoesNotContain(holder, cluster.HoldersOf(run.Group));
        var duringMoves = holder.Machine!.LiveBytes(holder.Now.Monotonic);
        cluster.Run(120);

        Assert.InRange(duringMoves - holder.Machine.LiveBytes(holder.Now.Monotonic), 9_000, 11_000);
    }

    void AssertAt(StateRun run, int mebibytes, bool mayGrow, bool warns)
    {
        // The entries share one value and are never saved, so they cost the test no memory.
        var value = new byte[(1 << 20) - StateLimits.EntryBytes - 3];
        StateEntry[] ballast = [.. Enumerable.Range(0, mebibytes).Select(key => new StateEntry($"{key:D3}", value))];
        foreach (var node in cluster.Up()) node.State().Host.Server.CopyOf("singleton/ballast").Replace(ballast, default);

        var failure = run.TryWrite(StateRun.Entry("more", key: $"{++writes}")) as StateFailed;

        Assert.Equal(mayGrow ? null : StateFailure.TooLarge, failure?.Failure);
        Assert.Equal(warns, cluster.Problems(Host).Contains(StateHealth.NearLimit));
    }
}
