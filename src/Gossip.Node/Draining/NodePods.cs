using System.Text.Json.Serialization;
using Gossip.Core.KindPods;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Survival;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Node.Draining;

/// <param name="Name">Also of a terminating run that shares its name with the next one, and is therefore listed as NAME-runN.</param>
/// <param name="Stays">It belongs to the node.</param>
/// <param name="Leaves">It is terminating.</param>
/// <param name="Needs">The workloads that are tied to the node, and that its replacement would wait for.</param>
/// <param name="NextNode">Has its next run; empty if none is placed.</param>
sealed record PlacedPod(
    string Uid, string Namespace, string Name, string SlotName, bool Stays, bool Leaves, bool IgnoresCordon, bool HasEmptyDir,
    bool HasReplacement, bool Ready = false, bool IsPinned = false, bool MustNotRepeat = false, string Owner = "",
    string[]? Needs = null, string NextNode = "", string Phase = "", bool IsWarm = false);

/// <summary>A sleeping workload that no other node could wake.</summary>
sealed record StrandedSleeper(string Namespace, string Name, bool IsPinned, string Why);

/// <summary>The pods of a node that have not run to their end, also those on their way out, in order of namespace and name.</summary>
sealed record NodePods(
    string State, PlacedPod[] Pods, bool HasSleepers = false, StrandedSleeper[]? StrandedSleepers = null, string Node = "",
    bool Unschedulable = false)
{
    [JsonIgnore]
    public bool IsDown => State is "Dead" or "Left";

    /// <summary>Null if there is no such node.</summary>
    public static NodePods? Of(ClusterView view, string name)
    {
        if (view.Nodes.FirstOrDefault(node => node.Member.Name == name) is not { } node) return null;
        var tied = VolumeTies.SleepersOn(name, view).Select(sleeper => sleeper.Name).ToHashSet();
        ObjectName[] pinned = [.. view.Pods.Where(pod => IsPinned(pod) && pod.NodeName == name).Select(pod => pod.Owner), .. tied];
        return new NodePods(
            node.Member.State.ToString(), [.. view.Pods.SelectMany(pod => RunsOn(node.Member.Id, pod, pinned, view))],
            view.Sleepers.All.Any(sleeper => sleeper.HasPlacementOn(name)), [.. Stranded(name, tied, view)], name, node.Unschedulable);
    }

    static IEnumerable<StrandedSleeper> Stranded(string node, HashSet<ObjectName> tied, ClusterView view)
    {
        var sleepers = view.Sleepers.All.Where(one => one.State.Phase == SleepPhase.Asleep && one.HasPlacementOn(node)).ToList();
        if (sleepers.Count == 0) return [];
        var pods = sleepers.SelectMany(sleeper => SleepingPods.Of(sleeper.Uid, view).Take(1)).ToList();
        var objectionTo = new Evacuations(view).ObjectionsToWaking(node, pods);
        return
            from pod in pods
            let isPinned = tied.Contains(pod.Owner)
            let why = isPinned ? "its volumes are on this node" : objectionTo(pod)
            where why is not null
            select new StrandedSleeper(pod.Namespace, pod.Owner.Name, isPinned, why);
    }

    /// <param name="pinned">The owners of pods that can run only on this node.</param>
    static IEnumerable<PlacedPod> RunsOn(NodeId node, PodView pod, ObjectName[] pinned, ClusterView view) =>
        from held in pod.Admissions
        where held.Node == node
        // An evicted pod's containers exit before its files and mounts are removed.
        where held.Phase is PodPhase.Pending or PodPhase.Running || held.IsDraining
            || held.Status.Reason is PodReasons.Evicted or PodReasons.Rebalanced
        let other = pod.Others.FirstOrDefault(run => run.Placement.Uid == held.Uid)
        let needs = IsPinned(pod) ? [] : DependenciesOf(pod, view).Intersect(pinned)
        select new PlacedPod(
            Uid: other?.Uid ?? held.Identity.Uid,
            Namespace: pod.Namespace,
            Name: other is { IsTerminating: false } ? other.Name : held.Identity.NameIn(pod.SlotName),
            SlotName: pod.SlotName,
            Stays: ObjectKinds.WorkloadOf(pod.Owner) is { IsOnEveryNode: true },
            Leaves: other?.IsTerminating ?? (pod.Deleting || pod.Standing?.Uid != held.Uid),
            IgnoresCordon: pod.Template.NamesNode || pod.Template.Tolerates(Taint.Cordon),
            HasEmptyDir: pod.Template.Volumes.Any(volume => volume is EmptyDirVolume),
            HasReplacement: pod.Admissions.Any(run => run.IsReplacing(held) && !run.HasEnded),
            Ready: held.IsReady,
            IsPinned: pod.IsPinned,
            MustNotRepeat: pod.MustNotRepeat,
            IsWarm: KindPod.IsWarm(pod.Template) && PodIds.Of(pod, view) is (_, ""),
            Owner: pod.Owner.ToString(),
            Needs: [.. needs.Select(owner => owner.ToString())],
            NextNode: NextNodeOf(pod, held, view),
            Phase: held.Phase.ToString());

    static string NextNodeOf(PodView pod, Admission held, ClusterView view)
    {
        var next = pod.Admissions.LastOrDefault(run => run.Run.Epoch > held.Run.Epoch && run.Node != held.Node && !run.HasEnded);
        return view.Nodes.FirstOrDefault(node => node.Member.Id == next?.Node)?.Member.Name ?? "";
    }

    /// <summary>The workloads and bare pods that a replacement of this pod would wait for.</summary>
    static IEnumerable<ObjectName> DependenciesOf(PodView pod, ClusterView view)
    {
        foreach (var name in pod.Template.DependsOn.Union(pod.Template.AfterStarted))
        {
            var service = new ObjectName(ServiceKind.Kind, pod.Namespace, name);
            foreach (var sleeper in view.Sleepers.Behind(service)) yield return sleeper.Name;
            foreach (var endpoint in view.EndpointIndex.Find(service)?.Ready ?? [])
                foreach (var serving in view.PodIndex.Named(pod.Namespace, endpoint.PodName))
                    yield return serving.Owner;
        }
    }

    static bool IsPinned(PodView pod) => pod.IsPinned || pod.Template.NamesNode;
}
