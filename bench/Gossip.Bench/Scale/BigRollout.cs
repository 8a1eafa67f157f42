using System.Diagnostics;
using System.Globalization;
using System.Text;
using Gossip.Bench.Placement;
using Gossip.Cli.Client;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Turns;
using Gossip.Core.Workloads;

namespace Gossip.Bench.Scale;

/// <summary>
/// A rollout over more nodes and pods than whole nodes fit in memory, on a <see cref="BurstCluster"/>. The keeper's duty is the real one.
/// A pod is modelled by what it writes: it is ready a second after its admission, and tells that it drains before it goes.
/// </summary>
sealed class BigRollout
{
    static readonly TimeSpan Starts = TimeSpan.FromSeconds(1), Patience = TimeSpan.FromMinutes(20);
    static readonly AdmissionStatus Ready = AdmissionStatus.Admitted with { Phase = PodPhase.Running, Ready = true };

    readonly BurstCluster cluster;
    readonly Dictionary<NodeId, BenchNode> nodes;
    readonly RolloutDuty keeper;

    BigRollout(int size, ulong seed)
    {
        cluster = new BurstCluster(size, seed);
        nodes = cluster.Nodes.ToDictionary(node => node.Config.Card.Id);
        var facts = new WorkloadFacts(cluster.Slots, cluster.Tables, cluster.Tables);
        var keepership = new Keepership(cluster.Nodes[0].Config, cluster.Ring);
        var ownership = new OwnershipKeeper(cluster.Slots, cluster.Ring, keepership, cluster.Tables, cluster.Tables);
        keeper = new RolloutDuty(cluster.Ring, keepership, cluster.Tables, facts, ownership);
        cluster.OnAdmitted = (row, _) => cluster.After(Starts, () => Tell(row, Ready));
    }

    Turn Turn => new(cluster.Now, cluster.Nodes[0]);

    public static IEnumerable<ScaleFigure> Run(int nodes, ulong seed, int pods) => [new BigRollout(nodes, seed).Run(seed, pods)];

    ScaleFigure Run(ulong seed, int pods)
    {
        var wall = Stopwatch.StartNew();
        var template = Workload.All[0].PodTemplate;
        var first = cluster.Want("web", template, pods);
        var workload = cluster.Slots.Objects.Find(first[0].Workload)!;
        cluster.Call(first);
        cluster.RunUntil(() => false, TimeSpan.FromSeconds(30));
        Check.That(cluster.Admitted.Count == pods);
        var (from, messages, rumours) = (cluster.Elapsed, cluster.Messages, cluster.Rumours);

        var json = Encoding.UTF8.GetBytes(template.Replace("100m", "101m", StringComparison.Ordinal));
        var next = WorkloadSpec.ReadTemplate(workload.Name.Kind, [new ObjectField(Fields.Template, json)])!.Template!;
        cluster.Tables.Edit(workload.Uid, [(Fields.Template, json), .. Revisions.Change(workload, next, json, 10)], Turn);
        cluster.After(TimeSpan.Zero, () => Look(workload));
        cluster.RunUntil(() => workload.Rollout is { IsWhole: true }, Patience);
        Check.That(workload.Rollout is { IsWhole: true } && cluster.Admitted.Count == 2 * pods);

        string Cost(double before, long all) => string.Create(
            CultureInfo.InvariantCulture, $"{(all - before) / pods:F1} a pod, {(all - before) / before:F2} x a first placement");
        return ScaleFigure.Of(
            $"rollout of {pods} pods (datagrams of auctions {Cost(messages, cluster.Messages)}; rumours {Cost(rumours, cluster.Rumours)})",
            nodes.Count, seed, cluster.Elapsed - from, cluster.Events, wall.Elapsed);
    }

    /// <summary>Once the last step has come round: here the keeper has no tables of its own that would show it sooner.</summary>
    void Look(CatalogObject workload)
    {
        foreach (var admission in workload.Slots.Where(slot => !slot.IsDesired).SelectMany(slot => slot.Admissions))
        {
            Tell(admission.Uid, Ready with { Draining = true, Ready = false });
            cluster.Evict(admission.Run, nodes[admission.Node]);
        }
        keeper.Look(workload, Turn);
        cluster.After(cluster.Gossip + TimeSpan.FromMilliseconds(50), () => Look(workload));
    }

    void Tell(Uid admission, AdmissionStatus status) =>
        cluster.Tables.Edit(admission, [(Fields.Status, AdmissionCodec.Write(status))], Turn);
}
