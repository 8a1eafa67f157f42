using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Survival;

/// <summary>
/// Says which machines a service would not survive the loss of, and why. It survives if, without an operator, one of its pods goes on or
/// starts again with its data. The result depends only on the view. A machine that is not listed may be lost. Thread-safe.
/// </summary>
sealed class SurvivalCheck(ClusterView view)
{
    /// <summary>Bounds the stack for a chain of services that wait for each other.</summary>
    const int MaxDependencyDepth = 16;

    readonly Lock gate = new();
    readonly Dictionary<PodId, LossRisk[]> known = []; // looked up only
    readonly Evacuations evacuations = new(view);
    readonly NodeStates nodes = new(view);
    int depth;

    /// <summary>Null if none of its pods has a node or a volume yet.</summary>
    public LossRisk[]? OfWorkload(Uid workload)
    {
        lock (gate) return OfReplicas(view.PodsOf(workload).Concat(SleepingPods.Of(workload, view)));
    }

    /// <summary>Of the volume and of every pod that mounts it. Null for a claim without a volume on a node.</summary>
    public LossRisk[]? OfClaim(ObjectView claim)
    {
        if (PodStorage.NodeOf(claim) is null) return null;
        // Whoever uses a local volume is lost with it, and what else they need is not this claim's concern.
        if (claim.LocalVolume is not { IsReplicated: true } volume) return [OfLocal(claim, null)];
        lock (gate) return InOrder(OfReplicated(volume).Concat(evacuations.PodsOf(claim.Name).SelectMany(OfPod)));
    }

    static LossRisk[] InOrder(IEnumerable<LossRisk> risks) =>
        [.. risks.Distinct().OrderBy(risk => risk.Node, StringComparer.Ordinal).ThenBy(risk => risk.Reason)];

    /// <summary>Replicas stand in for each other, so a loss counts only if it takes all that serve.</summary>
    LossRisk[]? OfReplicas(IEnumerable<PodView> all)
    {
        var pods = all.Where(pod => evacuations.NodeOf(pod) is not null).ToList();
        if (pods.Count == 0) return null;
        bool IsUp(PodView pod) => nodes.HasPods(evacuations.NodeOf(pod)!);
        var serving = pods.FindAll(pod => pod.Ready && IsUp(pod));
        if (serving.Count == 0) serving = pods.FindAll(IsUp);
        if (serving.Count == 0) return InOrder(pods.SelectMany(OfPod));

        // Without trying every node's evacuation: a pod that is tied to nothing is at risk only from its own node.
        if (serving.Where(IsUntied).Select(evacuations.NodeOf).Distinct().Skip(1).Any()) return [];
        var common = OfPod(serving[0]).ToList();
        foreach (var pod in serving.Skip(1).TakeWhile(_ => common.Count > 0))
        {
            var its = OfPod(pod);
            common.RemoveAll(risk => !Array.Exists(its, other => other.Node == risk.Node));
        }
        return InOrder(common);
    }

    static bool IsUntied(PodView pod) => !pod.Template.IsSingleton && !pod.Template.Volumes.Any(volume => volume is ClaimVolume);

    LossRisk[] OfPod(PodView pod)
    {
        if (known.TryGetValue(pod.Id, out var risks)) return risks;
        if (evacuations.NodeOf(pod) is not { } home) return [];
        known[pod.Id] = []; // services may wait for each other
        List<LossRisk> found = [];
        foreach (var (volume, claim) in PodStorage.ClaimsOf(pod, view))
        {
            if (claim.LocalVolume is { IsReplicated: true } replicated) found.AddRange(OfReplicated(replicated));
            else if (PodStorage.NodeOf(claim) is not null) found.Add(OfLocal(claim, PodStorage.PathOf(pod.Template, volume)));
        }
        foreach (var path in PodStorage.DataPaths(pod.Template))
            found.Add(new LossRisk(home, LossReason.LocalVolume, $"the files that it writes to {path} are only on node {home}"));
        if (!found.Exists(risk => risk.Node == home && risk.Reason is LossReason.LocalVolume or LossReason.OneCopy))
            found.AddRange(OfRestart(pod, home));
        if (pod.Template.IsSingleton)
            found.AddRange((view.Voters?.Names ?? []).Union(nodes.VotersRelays).Where(nodes.IsLive).SelectMany(OfMajority));
        return known[pod.Id] = [.. found];
    }

    static LossRisk OfLocal(ObjectView claim, string? path)
    {
        var node = PodStorage.NodeOf(claim)!;
        return new LossRisk(node, LossReason.LocalVolume, $"{PodStorage.Describe(claim, path)} is only on node {node}");
    }

    IEnumerable<LossRisk> OfReplicated(LocalVolume volume)
    {
        var (owner, replica) = (volume.Node, nodes.CurrentReplicaOf(volume));
        if (volume.Replica is { IsInSync: true } second && nodes.SilentHolderOf(volume) == owner) yield return OnlyCopy(second.Node);
        else if (replica is null) yield return OnlyCopy(owner);
        else if (!nodes.HasPods(owner)) yield return OnlyCopy(replica);

        // The replica takes over by a vote, and the owner's writes wait until a vote has dropped the replica.
        // Relays count too, because the copies may reach each other through them.
        foreach (var node in (string[])[owner, volume.Replica?.Node ?? "", .. nodes.VotersRelays])
            foreach (var risk in node.Length > 0 ? OfMajority(node) : [])
                yield return risk;

        LossRisk OnlyCopy(string node) =>
            new(node, LossReason.OneCopy, $"node {node} has the only current copy of the volume {volume.Claim.Name}");
    }

    LossRisk[] OfMajority(string lost) => nodes.WhyNoMajorityWithout(lost) is { } why ? [new(lost, LossReason.NoMajority, why)] : [];

    IEnumerable<LossRisk> OfRestart(PodView pod, string lost)
    {
        if (evacuations.WhyNotReplaced(pod, lost) is { } why)
        {
            yield return new LossRisk(lost, LossReason.CannotRun, why);
            yield break;
        }
        foreach (var problem in ImageSources.WhyUnavailable(pod, view, holder => holder != lost && nodes.IsLive(holder)))
            yield return new LossRisk(lost, LossReason.ImageUnavailable, problem);
        foreach (var service in pod.Template.DependsOn.Union(pod.Template.AfterStarted))
            if (IsLostWith(new ObjectName(ServiceKind.Kind, pod.Namespace, service), lost))
                yield return new LossRisk(lost, LossReason.Dependency, $"it starts only after {service}, which is lost with node {lost}");
    }

    bool IsLostWith(ObjectName service, string lost)
    {
        if (depth >= MaxDependencyDepth || view.EndpointIndex.Find(service) is not { } endpoints) return false;
        depth++;
        var pods = endpoints.Ready.Concat(endpoints.NotReady).SelectMany(one => view.PodIndex.Named(service.Namespace, one.PodName));
        var risks = OfReplicas(pods.Concat(view.Sleepers.Behind(service).SelectMany(one => SleepingPods.Of(one.Uid, view)))) ?? [];
        depth--;
        return Array.Exists(risks, risk => risk.Node == lost);
    }
}
