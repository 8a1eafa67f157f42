using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;
using Gossip.Simulation.Volumes;

namespace Gossip.Simulation.Tests.Volumes;

public class FencingTests
{
    static readonly LocalVolume Volume = new(default, Uid.None, "a", "", 0, FilesState.Used, 1, IsReplicated: true);
    static readonly VolumeRecord Paired = new(1, 5, "a", "b", 3, IsInSync: true);

    [Fact]
    [SystemTest]
    public void No_synced_write_is_lost_and_the_copies_end_equal()
    {
        var steps = new HashSet<VolumeAction>();
        int commits = 0, successions = 0, reversals = 0;
        for (var seed = 1UL; seed <= 500; seed++)
        {
            var run = new FencingRun(seed);
            var error = Record.Exception(() => run.Run(steps: 4000));
            Assert.True(error is null, $"seed {seed}: {error}");
            steps.UnionWith(run.Steps.Keys);
            commits += run.Commits;
            successions += run.Overlaps.Successions;
            reversals += run.Overlaps.Reversals;
        }

        Assert.Equal(Enum.GetValues<VolumeAction>(), steps.Order());
        Assert.InRange(commits, 10_000, int.MaxValue);
        Assert.InRange(successions, 200, int.MaxValue);
        Assert.InRange(reversals, 200, int.MaxValue);
    }

    [Fact]
    public void A_restarted_owner_prefers_a_replica_that_kept_running_to_its_own_disk()
    {
        var copy = new CopyStatus { HasFiles = true, Version = 5 };
        var peers = Peers.None with { Replica = new PeerState { State = ReplicaState.Serving } };

        Assert.Equal("b", VolumeRules.Next("a", Volume, Paired, copy, peers, new VolumeGoals()).Record?.Owner);
    }

    [Fact]
    public void A_replica_that_missed_a_write_is_dropped_before_the_owner_unmounts()
    {
        var copy = new CopyStatus { HasFiles = true, Version = 6, Mount = MountState.Broken, Writer = 3, ReplicaMissedWrite = true };

        var step = VolumeRules.Next("a", Volume, Paired, copy, Peers.None, new VolumeGoals());

        Assert.Equal(new VolumeStep(VolumeAction.Swap, Paired.Alone), step);
    }

    [Fact]
    public void A_successor_is_dropped_before_a_new_writer_starts_without_it()
    {
        var record = Paired.WithSuccessor("c");
        var copy = new CopyStatus { HasFiles = true, Version = 7, Mount = MountState.Mounted };
        var peers = Peers.None with { Replica = new PeerState { State = ReplicaState.Serving, Confirmed = 7 } };

        var step = VolumeRules.Next("a", Volume, record, copy, peers, new VolumeGoals { Replica = "b", Successor = "c" });

        Assert.Equal(new VolumeStep(VolumeAction.Swap, record.WithSuccessor("")), step);
    }

    [Theory]
    [InlineData(4L, true)]
    [InlineData(CopyStatus.None, false)]
    public void A_stale_copy_is_promoted_only_by_an_operator_and_only_if_it_is_whole(long version, bool mayBeForced)
    {
        var copy = new CopyStatus { HasFiles = true, Version = version };

        foreach (var record in (VolumeRecord[])[Paired, Paired.Alone, Paired.Alone.With("b")])
        {
            var step = VolumeRules.Next("b", Volume, record, copy, Peers.None, new VolumeGoals { IsOwnerLost = true });
            Assert.Equal(VolumeAction.Nothing, step.Action);
            Assert.Equal(mayBeForced ? "b" : null, VolumeRules.Force("b", Volume, record, copy)?.Owner);
        }
    }

    [Fact]
    public void A_used_volume_without_files_is_not_created_again()
    {
        var step = VolumeRules.Next("a", Volume, null, new CopyStatus(), Peers.None, new VolumeGoals());

        Assert.Equal(VolumeAction.WaitForOperator, step.Action);
    }

    [Fact]
    public void A_successor_follows_the_six_words_that_release_0_3_reads()
    {
        var record = Paired.WithSuccessor("c");

        Assert.Equal("1 6 a b 3 in-sync c 6", record.ToText());
        Assert.Equal(record, VolumeRecord.Parse(record.ToText()));
        Assert.Equal("1 7 a b 3 in-sync", record.WithSuccessor("").ToText());
    }
}
