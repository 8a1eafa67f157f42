using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using Gossip.Simulation;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.Bench.Convergence;

/// <summary>Whole nodes with default timings. A write creates a ConfigMap as the API does: home nodes, fsync, push.</summary>
sealed class GossipCluster : ISimulatedCluster
{
    const int PodsPerNode = 20;

    static readonly byte[] Value = Encoding.UTF8.GetBytes($"\"{new string('x', ISimulatedCluster.ValueBytes)}\"");

    readonly World world;
    readonly RowCounter rows;

    /// <param name="joins">The nodes start a millisecond apart and join through the first. Otherwise they know each other.</param>
    public GossipCluster(int nodes, ulong seed, bool joins)
    {
        var faults = WorldFaults.None with { Seeds = 1 };
        world = new World(nodes, seed, NodeTimings.Lan, index => Manifests.Node(index, PodsPerNode), () => $"seed {seed}", faults, !joins);
        world.Check([rows = new RowCounter(world)]);
        foreach (var node in world.Nodes) After(TimeSpan.FromMilliseconds(joins ? node.Index : 0), node.Start);
    }

    public World World => world;
    public SimNetwork Network => world.Network;
    public TimeSpan Elapsed => world.Elapsed;
    public int SealOverhead => Limits.SealOverhead;

    public void RunFor(TimeSpan time)
    {
        world.RunFor(time);
        if (world.Violations.Count > 0) throw new InvalidOperationException(world.Violations[0].ToString());
    }

    public void After(TimeSpan after, Action what) => world.After(after, what);
    public void LosePower(int node) => world.Nodes[node].LosePower();
    public void Cut(Range side) => world.Cut(side);

    public void Write(int node, int key) =>
        Ask(node, new CreateObject(new ObjectName("ConfigMap", "default", $"key-{key}"), "v1", [new ObjectField("data.value", Value)]));

    public void CreatePods(int node, int count) => Ask(node, Manifests.Deployment("web", count, 100));
    public int MembersOn(int node) => world.Nodes[node].Machine?.LiveMembers ?? 0;
    public int WritesOn(int node) => rows.Objects[node];
    public int PlacementsOn(int node) => rows.Placed[node].Count;

    void Ask(int node, CreateObject request) => world.Nodes[node].Ask(request, reply =>
    {
        if (reply is not ObjectStored) throw new InvalidOperationException($"{request.Name}: {reply}");
    });

    sealed class RowCounter(World world) : Checker(world, "BENCH")
    {
        public int[] Objects { get; } = new int[world.Nodes.Length];
        public HashSet<PodId>[] Placed { get; } = [.. world.Nodes.Select(_ => new HashSet<PodId>())];

        public override void RowChanged(SimNode node, in RowChange change)
        {
            if (change is not { Before: null, After: { } row }) return;
            if (row.Kind == RowKind.Object) Objects[node.Index]++;
            else if (row.Kind == RowKind.Admission)
                Placed[node.Index].Add(AdmissionCodec.ReadBirth(row[Fields.Birth]!.Value.Value).Run.Pod);
        }
    }
}
