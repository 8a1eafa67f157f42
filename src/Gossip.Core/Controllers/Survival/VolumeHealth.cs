using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;
using Gossip.Core.View;

namespace Gossip.Core.Survival;

/// <summary>
/// Stores the measurements of this node's volumes in their claims. The response is <see cref="OwnVolumes"/>, to measure next.
/// </summary>
sealed record ReportVolumeUsage(ImmutableArray<(Uid Claim, VolumeUsage Usage)> Measured) : Request;

sealed record OwnVolumes(ImmutableArray<LocalVolume> Volumes) : Reply;

/// <summary>Records how full this node's volumes are, and reports the problems of volumes that their stored status does not show.</summary>
sealed class VolumeHealth(IMemberList members, Catalog objects, ClaimBook claims, ViewBuilder views, IRowWriter writer) : INodePart
{
    /// <summary>A check places the pods of whole nodes, so it is repeated only for another view.</summary>
    (ClusterView? View, List<HealthProblem> Problems) last = (null, []);

    public ReadOnlySpan<Type> Questions => new[] { typeof(ReportVolumeUsage) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var own = claims.LocalTo(members.Self);
        foreach (var (uid, usage) in ((ReportVolumeUsage)question).Measured)
            if (objects.Find(uid) is { } claim && own.Contains(claim) && usage.IsWorthStoring(VolumeUsage.Of(claim.Row)))
                writer.Edit(uid, [usage.ToCell()], turn);
        turn.Reply(id, new OwnVolumes([.. own.Select(LocalVolume.Of).OfType<LocalVolume>()]));
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        var own = claims.LocalTo(members.Self).Where(claim => VolumeUsage.Of(claim.Row) is { IsNearlyFull: true } or { HasErrors: true });
        List<Uid> concerned = [.. claims.Replicated.Where(IsReporter).Select(volume => volume.Uid).Union(own.Select(claim => claim.Uid))];
        var view = concerned.Count > 0 ? views.Build(now) : null;
        if (!ReferenceEquals(view, last.View)) last = (view, view is null ? [] : Check(concerned, view));
        problems.AddRange(last.Problems);
    }

    /// <summary>One node reports each volume: its owner, or else its replica's node, or else the first that runs.</summary>
    bool IsReporter(LocalVolume volume)
    {
        var holders = ((string[])[volume.Node, volume.Replica?.Node ?? ""]).Select(name => members.Find(NodeId.Of(name)));
        var first = holders.FirstOrDefault(holder => holder is { IsLive: true }) ?? members.Live.ToArray().FirstOrDefault();
        return first?.Id == members.Self;
    }

    static List<HealthProblem> Check(List<Uid> concerned, ClusterView view)
    {
        var (nodes, survival) = (new NodeStates(view), new SurvivalCheck(view));
        List<HealthProblem> found = [];
        foreach (var claim in concerned.Select(view.ObjectIndex.Find).OfType<ObjectView>())
        {
            var name = $"claim {claim.Name.Namespace}/{claim.Name.Name}";
            foreach (var problem in ClaimReport.Of(claim, nodes).Problems)
                if (TypeOf(problem.Reason) is { } type) found.Add(new HealthProblem(type, $"{name}: {problem.Message}"));

            // A missing copy has problems of its own. This one is for what a second copy does not cure.
            var risks = claim.LocalVolume is { IsReplicated: true } ? survival.OfClaim(claim) : null;
            if (risks?.FirstOrDefault(risk => risk.Reason != LossReason.OneCopy) is { } risk)
                found.Add(new HealthProblem("FailoverBlocked",
                    $"{name} is replicated, but its pods would not survive the loss of node {risk.Node}: {risk.Message}"));
        }
        return [.. found.GroupBy(problem => problem.Type).Select(Summarize)];
    }

    static string? TypeOf(VolumeTrouble trouble) => trouble switch
    {
        VolumeTrouble.NodeDown => "VolumeOwnerDown",
        VolumeTrouble.WritesBlocked or VolumeTrouble.ReplicaDown => "VolumeReplicaDown",
        VolumeTrouble.Faulty => "VolumeFaulty",
        VolumeTrouble.NearlyFull => "VolumeNearlyFull",
        _ => null,
    };

    /// <summary>A node has one condition of each type.</summary>
    static HealthProblem Summarize(IGrouping<string, HealthProblem> alike) => alike.Count() is > 1 and var count
        ? new HealthProblem(alike.Key, FormattableString.Invariant($"{alike.First().Message} ({count} claims: see 'gossip volume list')"))
        : alike.First();
}
