using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A pod is shown from its own state, its owner's template, its node's address, and its diagnosis while it waits.</summary>
static class PodChanges
{
    /// <summary>The pods that may be shown differently, some more than once.</summary>
    public static IEnumerable<PodView> Of(ClusterChange change) =>
        change.Pods.Concat(OfOwners(change)).Concat(OfAccounts(change)).Concat(change.MovesNodes ? OfNodes(change) : [])
            .Concat(Rediagnosed(change));

    static IEnumerable<PodView> OfAccounts(ClusterChange change) =>
        from account in change.Objects(ServiceAccountKind.Instance.Kind)
        where TokenVolume.OptsOut(account)
        from pod in change.After.View.PodIndex.InNamespace(account.Name.Namespace)
        where pod.Template.ServiceAccount == account.Name.Name
        select pod;

    static IEnumerable<PodView> OfOwners(ClusterChange change) =>
        from pair in change.After.View.ObjectIndex.Since(change.Before.View.ObjectIndex)
        let owner = (pair.Before ?? pair.After)!
        where ObjectKinds.RoleOf(owner.Name) == KindRole.Workload
            && (owner.Name.Kind == PodKind.Instance.Kind || pair is not ({ } before, { } after) || !HasSameTemplates(before, after))
        from pod in change.After.View.PodIndex.OfOwner(owner.Uid)
        select pod;

    static bool HasSameTemplates(ObjectView before, ObjectView after) => before.Deletion == after.Deletion
        && before.Revisions.Select(revision => revision.Template).SequenceEqual(after.Revisions.Select(revision => revision.Template))
        && before[Core.Replication.Fields.Template].GetValueOrDefault().Span
            .SequenceEqual(after[Core.Replication.Fields.Template].GetValueOrDefault().Span);

    static IEnumerable<PodView> OfNodes(ClusterChange change) => change.After.View.PodIndex.Placed.Where(pod =>
        pod.Admissions.Any(held => WhereIs(change.Before.Node(held.Node)) != WhereIs(change.After.Node(held.Node))));

    static (NodeAddress?, bool?) WhereIs(NodeView? node) => (node?.Member.Address, node?.Member.IsLive);

    /// <summary>Pods of one template get one diagnosis, unless each has a node of its own.</summary>
    static IEnumerable<PodView> Rediagnosed(ClusterChange change)
    {
        if (change.Before.Diagnoses.SharesResultsWith(change.After.Diagnoses)) yield break;
        var hasSameInputs = !change.Before.Diagnoses.IsReusable && !change.After.Diagnoses.IsReusable
            && Diagnoses.HaveSameInputs(change.Before.Diagnosed, change.After.Diagnosed);
        var pods = change.After.View.PodIndex;
        if (hasSameInputs && pods == change.Before.View.PodIndex) yield break;
        var (last, agrees) = (default(PodView), true);
        // Whether the neighbour that a pod needs can ever come depends on the other Pending pods.
        foreach (var pod in pods.Get(hasSameInputs ? Diagnoses.NeedNeighbours : Diagnoses.Waiting))
        {
            var isLikeLast = last is not null && last.Id.IsLike(pod.Id) && !HasOwnNode(pod)
                && last.HasFailedScheduling == pod.HasFailedScheduling;
            if (isLikeLast && agrees) continue;
            // A pod that has changed is shown anew anyway, and its diagnosis may never be read.
            if (!ReferenceEquals(pod, change.Before.View.PodIndex.Find(pod.Id))) continue;
            if (!isLikeLast) agrees = change.After.Diagnoses.Agrees(change.Before.Diagnoses, pod);
            last = pod;
            if (!agrees && change.After.WhyPending(pod) != change.Before.WhyPending(pod)) yield return pod;
        }
    }

    static bool HasOwnNode(PodView pod) =>
        pod.Owner.Kind == DaemonSetKind.Instance.Kind || pod.Template.Volumes.Any(volume => volume is ClaimVolume);
}
