using Gossip.Bench.Baseline;
using Gossip.Core.Membership;
using Gossip.Core.Wire;
using Gossip.Simulation;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.Bench.Membership;

/// <summary>A simulated cluster of Gossip or of a baseline, as far as an experiment on membership handles it.</summary>
abstract class MemberRun
{
    /// <summary>Called with the observer and the member whenever one node declares another dead, or hears that it is.</summary>
    public Action<int, int>? Died { get; set; }

    public abstract SimNetwork Network { get; }
    public abstract TimeSpan Elapsed { get; }

    /// <summary>Sent by all, with headers and encryption.</summary>
    public abstract long Bytes { get; }

    /// <summary>How many members the node sees as alive or suspect.</summary>
    public abstract int LiveAt(int node);

    public abstract void RunFor(TimeSpan time);

    /// <summary>Ends a <see cref="SimNetwork.Hold"/>.</summary>
    public virtual void Release(int node) => Network.Release(node);

    /// <param name="baseline">Null for Gossip with its default timings.</param>
    /// <param name="joins">The nodes start a millisecond apart and join through the first. Otherwise they know each other.</param>
    public static MemberRun Start(BaselineOptions? baseline, int nodes, ulong seed, bool joins = false) =>
        baseline is null ? new OfGossip(nodes, seed, joins) : new OfBaseline(new BaselineCluster(nodes, seed, baseline), joins);

    sealed class OfGossip : MemberRun
    {
        readonly World world;

        public OfGossip(int nodes, ulong seed, bool joins)
        {
            world = new World(
                nodes, seed, NodeTimings.Lan, index => Manifests.Node(index, 20), () => $"seed {seed}", WorldFaults.None, large: true);
            world.Check([new Deaths(world, this)]);
            foreach (var node in world.Nodes)
            {
                if (joins) node.Config = node.Config with { Acquainted = [], Seeds = [SimNetwork.AddressOf(0)] };
                world.After(TimeSpan.FromMilliseconds(joins ? node.Index : 0), node.Start);
            }
        }

        public override SimNetwork Network => world.Network;
        public override TimeSpan Elapsed => world.Elapsed;
        public override long Bytes => Network.SentByAll.Bytes(Limits.SealOverhead);
        public override int LiveAt(int node) => world.Nodes[node].Machine?.LiveMembers ?? 0;

        public override void RunFor(TimeSpan time)
        {
            world.RunFor(time);
            if (world.Violations.Count > 0) throw new ScenarioFailed(world.Violations);
        }
    }

    sealed class Deaths(World world, MemberRun run) : Checker(world, "deaths")
    {
        public override void MemberChanged(SimNode node, in MemberChange change)
        {
            if (change is { Before.IsLive: true, After.State: MemberState.Dead })
                run.Died?.Invoke(node.Index, World.NodeOf(change.Node)!.Index);
        }
    }

    sealed class OfBaseline : MemberRun
    {
        readonly BaselineCluster cluster;

        public OfBaseline(BaselineCluster cluster, bool joins)
        {
            this.cluster = joins ? cluster.JoinThroughOneSeed() : cluster.StartAcquainted();
            foreach (var node in cluster.Nodes)
                node.Members.Changed = (member, state) =>
                {
                    if (state == BaselineKind.Dead) Died?.Invoke(node.Host.Index, member);
                };
        }

        public override SimNetwork Network => cluster.Network;
        public override TimeSpan Elapsed => cluster.Elapsed;
        public override long Bytes => Network.SentByAll.Bytes(BaselineOptions.SealOverhead);
        public override int LiveAt(int node) => cluster.Nodes[node].Members.LiveCount;
        public override void RunFor(TimeSpan time) => cluster.RunFor(time);
        public override void Release(int node) => cluster.Resume(node);
    }
}
