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
    readonly SimNode[] lasting;

    /// <param name="joins">The nodes start a millisecond apart and join through the first. Otherwise they know each other.</param>
    /// <param name="spareHosts">Machines for <see cref="Age"/>.</param>
    public GossipCluster(int nodes, ulong seed, bool joins, int spareHosts = 0)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = spareHosts > 0 };
        var timings = spareHosts > 0 ? AgingScenario.Timings : NodeTimings.Lan;
        world = new World(
            nodes + spareHosts, seed, timings, index => Manifests.Node(index, PodsPerNode), () => $"seed {seed}", faults, !joins);
        world.Check([rows = new RowCounter(world)]);
        lasting = world.Nodes[..nodes];
        foreach (var node in lasting) After(TimeSpan.FromMilliseconds(joins ? node.Index : 0), node.Start);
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

    public int PodsOfFirstNodeOn(int node) => world.Nodes[node].Machine!.Slots.AdmissionsOf(world.Nodes[0].Id).Count();

    public void Age()
    {
        var aging = new AgingScenario(world, lasting);
        aging.Deploy();
        aging.Age(world.Nodes[lasting.Length..]);
        Array.Clear(rows.Objects);
    }

    /// <summary>Cordons all other nodes first.</summary>
    public void FillFirstNode(int pods)
    {
        var pause = TimeSpan.FromSeconds(10);
        RunFor(pause);
        foreach (var name in OtherNodes())
            Ask(0, new CreateObject(name, "v1", [new ObjectField("spec.unschedulable", "true"u8.ToArray())]));
        RunFor(pause);
        Ask(0, Manifests.Deployment("web", pods, 100 * PodsPerNode / pods, shape: PodShape.Movable));
        RunFor(pause);
        if (PodsOfFirstNodeOn(0) != pods) throw new InvalidOperationException($"the first node has {PodsOfFirstNodeOn(0)} of {pods} pods");
    }

    public void Uncordon()
    {
        foreach (var name in OtherNodes()) world.Nodes[0].Ask(new DeleteObject(name, null), _ => { });
    }

    IEnumerable<ObjectName> OtherNodes() => lasting.Skip(1).Select(node => NodeBook.NameOf(node.Config.Card.Name));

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
