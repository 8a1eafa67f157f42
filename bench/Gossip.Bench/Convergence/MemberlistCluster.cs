using Gossip.Bench.Baseline;
using Gossip.Simulation.Network;

namespace Gossip.Bench.Convergence;

/// <summary>
/// SWIM and gossip with memberlist's defaults. It has no scheduler, so its first node places all pods as soon as it hears of them, at no
/// cost, and gossips one binding for each.
/// </summary>
sealed class MemberlistCluster : ISimulatedCluster
{
    const int BindingBytes = 100;

    readonly BaselineCluster cluster;

    /// <inheritdoc cref="GossipCluster(int, ulong, bool, int)"/>
    public MemberlistCluster(int nodes, ulong seed, bool joins)
    {
        cluster = new BaselineCluster(nodes, seed, BaselineOptions.Memberlist);
        _ = joins ? cluster.JoinThroughOneSeed() : cluster.StartAcquainted();
    }

    public SimNetwork Network => cluster.Network;
    public TimeSpan Elapsed => cluster.Elapsed;
    public int SealOverhead => BaselineOptions.SealOverhead;

    public void RunFor(TimeSpan time) => cluster.RunFor(time);
    public void After(TimeSpan after, Action what) => cluster.After(after, what);
    public void LosePower(int node) => cluster.LosePower(node);
    public void Cut(Range side) => cluster.Cut(side);
    public void Write(int node, int key) => cluster.Nodes[node].Write(key, ISimulatedCluster.ValueBytes);

    public void CreatePods(int node, int count)
    {
        var scheduler = cluster.Nodes[0];
        scheduler.Learned = _ =>
        {
            scheduler.Learned = null;
            for (var pod = 1; pod <= count; pod++) scheduler.Write(pod, BindingBytes);
        };
        Write(node, 0);
    }

    public int MembersOn(int node) => cluster.Nodes[node].Host.IsUp ? cluster.Nodes[node].Members.LiveCount : 0;
    public int WritesOn(int node) => cluster.Nodes[node].Keys;
    public int PlacementsOn(int node) => WritesOn(node) - Math.Min(1, cluster.Nodes[node].VersionOf(0));
}
