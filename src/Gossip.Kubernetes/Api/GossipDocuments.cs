using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.KindPods;
using Gossip.Core.Kinds;
using Gossip.Core.Moves;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Plans;

namespace Gossip.Kubernetes.Api;

/// <summary>What Kubernetes has no word for, under <c>/gossip/v1</c>: the documents that the <c>gossip</c> tool reads.</summary>
static class GossipDocuments
{
    /// <summary><c>GET /gossip/v1/members</c>: every member this node knows, dead ones too, in order of name. Memory in bytes.</summary>
    public static JsonObject Members(ClusterView view, Load? ownUse) => new()
    {
        ["members"] = new JsonArray(
            [.. view.Nodes.OrderBy(node => node.Member.Name, StringComparer.Ordinal).Select(node => Member(node, view, ownUse))]),
    };

    static JsonNode Member(NodeView node, ClusterView view, Load? ownUse) => new JsonObject
    {
        ["name"] = node.Member.Name,
        ["state"] = node.Member.State.ToString(),
        ["version"] = node.Member.Release,
        ["address"] = node.Member.Address.ToString(),
        ["incarnation"] = node.Member.Incarnation.ToString(),
        ["apiUrl"] = node.Member.Card.ApiUrl,
        ["witness"] = node.Member.IsWitness,
        ["guest"] = node.Member.IsGuest,
        ["self"] = node.Member.Id == view.Self,
        ["pods"] = view.PodIndex.Placed.Count(pod => pod.Standing is { } standing && standing.Node == node.Member.Id),
        ["freeMilliCpu"] = node.Member.Capacity.Free.Cpu.Value,
        ["freeMemory"] = node.Member.Capacity.Free.Memory.Value,
        ["used"] = MoveDocuments.Amount(node.Member.Id == view.Self ? ownUse : node.Member.IsLive ? node.Member.Capacity.Load.Used : null),
        ["conditions"] = new JsonArray([.. NodeConditions.Troubles(node, view).Select(trouble => (JsonNode)trouble)]),
        ["runtimes"] = new JsonArray([.. node.Member.Card.Runtimes.Select(runtime => (JsonNode)runtime)]),
    };

    /// <summary>
    /// <c>GET /gossip/v1/nodes/NODE/pods</c>: everything that the node has admitted and that has not run to its end, what is on its way
    /// out too, in order of namespace and name. Null when there is no such node.
    /// </summary>
    public static JsonObject? PodsOn(ClusterView view, string name)
    {
        if (view.Nodes.FirstOrDefault(node => node.Member.Name == name) is not { } node) return null;
        ObjectName[] pinned =
        [
            .. view.Pods.Where(pod => IsPinned(pod) && pod.NodeName == name).Select(pod => pod.Owner),
            .. NodeSleepers.TiedTo(name, view).Select(sleeper => sleeper.Name),
        ];
        return new JsonObject
        {
            ["node"] = name,
            ["state"] = node.Member.State.ToString(),
            ["unschedulable"] = node.Unschedulable,
            ["hasSleepers"] = view.Sleepers.All.Any(sleeper => sleeper.HasPlacementOn(name)),
            ["strandedSleepers"] = new JsonArray([.. StrandedSleepers(name, view)]),
            ["pods"] = new JsonArray([.. view.Pods.SelectMany(pod => RunsOn(node.Member.Id, pod, pinned, view))]),
        };
    }

    /// <summary>The sleeping workloads that no other node could wake.</summary>
    static IEnumerable<JsonNode> StrandedSleepers(string node, ClusterView view)
    {
        var tied = NodeSleepers.TiedTo(node, view).Select(sleeper => sleeper.Name).ToHashSet();
        var hasOther = view.Nodes.Any(other => other is { Unschedulable: false, Member: { IsLive: true, IsWitness: false } }
            && other.Member.Name != node);
        return
            from sleeper in view.Sleepers.All
            where sleeper.State.Phase == SleepPhase.Asleep && sleeper.HasPlacementOn(node) && (tied.Contains(sleeper.Name) || !hasOther)
            select new JsonObject
            {
                ["namespace"] = sleeper.Name.Namespace,
                ["name"] = sleeper.Name.Name,
                ["isPinned"] = tied.Contains(sleeper.Name),
            };
    }

    /// <param name="pinned">The owners of pods that can run only on this node.</param>
    static IEnumerable<JsonNode> RunsOn(NodeId node, PodView pod, ObjectName[] pinned, ClusterView view) =>
        from held in pod.Admissions
        where held.Node == node
        // An evicted pod's containers exit before its files and mounts are removed.
        where held.Status.Phase is PodPhase.Pending or PodPhase.Running || held.Status.Draining
            || held.Status.Reason is PodReasons.Evicted or PodReasons.Rebalanced
        let other = pod.Others.FirstOrDefault(run => run.Placement.Uid == held.Uid)
        let needs = IsPinned(pod) ? [] : DependenciesOf(pod, view).Intersect(pinned)
        select new JsonObject
        {
            ["namespace"] = pod.Namespace,
            // Also a terminating run that shares its name with the next one, and is therefore listed as NAME-runN.
            ["name"] = other is { IsTerminating: false } ? other.Name : held.Identity.NameIn(pod.SlotName),
            ["slotName"] = pod.SlotName,
            ["uid"] = other?.Uid ?? held.Identity.Uid,
            ["owner"] = pod.Owner.ToString(),
            // It belongs to the node.
            ["stays"] = ObjectKinds.WorkloadOf(pod.Owner) is { IsOnEveryNode: true },
            ["ignoresCordon"] = pod.Template.NamesNode || pod.Template.Tolerates(Taint.Cordon),
            ["isPinned"] = pod.IsPinned,
            ["hasEmptyDir"] = pod.Template.Volumes.Any(volume => volume is EmptyDirVolume),
            ["hasReplacement"] = pod.Admissions.Any(run => run.IsReplacing(held) && !run.Status.HasEnded),
            ["nextNode"] = NextNodeOf(pod, held, view),
            ["mustNotRepeat"] = pod.MustNotRepeat,
            ["phase"] = held.Status.Phase.ToString(),
            ["ready"] = held.Status.Ready,
            ["leaves"] = other?.IsTerminating ?? (pod.Deleting || pod.Standing?.Uid != held.Uid),
            ["needs"] = new JsonArray([.. needs.Select(owner => (JsonNode)owner.ToString())]),
        };

    static string NextNodeOf(PodView pod, Admission held, ClusterView view)
    {
        var next = pod.Admissions.LastOrDefault(run => run.Run.Epoch > held.Run.Epoch && run.Node != held.Node && !run.Status.HasEnded);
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

    /// <summary><c>GET /gossip/v1/why/NAMESPACE/POD</c></summary>
    /// <param name="mobility">Null if the node has not said.</param>
    public static JsonObject Explain(PodView pod, ClusterIndex cluster, MoveExplained? mobility)
    {
        var report = Why.Explain(pod, cluster.View, cluster.FreshDiagnoses) with { Id = PodIds.Of(pod, cluster.View)?.Id };
        if (mobility is { WhyNot: { } why }) report = report with { Remarks = report.Remarks.Add($"it is not rebalanced: {why}") };
        return new JsonObject
        {
            ["pod"] = report.Pod,
            ["owner"] = report.Owner,
            ["phase"] = report.Phase.ToString(),
            ["placed"] = report.Node.Length > 0,
            ["node"] = report.Node,
            ["headline"] = report.Headline,
            ["answers"] = new JsonArray([.. report.Answers.Select(answer => (JsonNode)new JsonObject
            {
                ["node"] = answer.Node,
                ["bid"] = answer.Bid,
                ["score"] = answer.Score,
                ["won"] = answer.Won,
                ["why"] = answer.Why,
            })]),
            ["requested"] = MoveDocuments.Amount(Load.Of(pod.Template.Requests)),
            ["forecast"] = MoveDocuments.Amount(pod.Standing?.Status.Use),
            ["move"] = MoveDocuments.Move(pod, cluster.View),
            ["notRebalancedBecause"] = mobility?.WhyNot,
            ["moveBlockedBecause"] = mobility?.WhyBlocked,
            ["diagnosis"] = report.Diagnosis is { } diagnosis ? ShownPlacement.Of(diagnosis) : null,
            ["remarks"] = new JsonArray([.. report.Remarks.Select(remark => (JsonNode)remark)]),
            ["lines"] = new JsonArray([.. report.ToText().Split('\n').Select(line => (JsonNode)line)]),
        };
    }
}
