using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;

namespace Gossip.Core.Survival;

/// <summary>Worst first. The names are shown in JSON.</summary>
enum VolumeTrouble
{
    Lost,
    NodeDown,

    /// <summary>A restore is running or was interrupted, and keeps pods from starting.</summary>
    Restoring,

    /// <summary>The replica is gone, and there is no majority to drop it.</summary>
    WritesBlocked,

    /// <summary>Its node is down, and the owner has not reported that.</summary>
    ReplicaDown,

    /// <summary>The owner reports that no replica is in sync.</summary>
    NotInSync,

    /// <summary>Its node reports a problem that is not about a missing copy.</summary>
    Faulty,

    NearlyFull,

    /// <summary>Its claim was changed to a replicated class, and it is still local.</summary>
    NotReplicated,

    ResizePending,
}

sealed record VolumeProblem(VolumeTrouble Reason, string Message);

/// <summary>How a claim's volume really is: what its node has stored, corrected by which nodes run. Every status shows this.</summary>
/// <param name="Size">Less than <paramref name="Requested"/> until the volume has grown.</param>
/// <param name="Replica">The running node that has a current second copy; null for none.</param>
sealed record ClaimReport(string Status, long Size, long Requested, VolumeUsage? Usage, string? Replica, VolumeProblem[] Problems)
{
    /// <param name="usage">A newer measurement than the stored one, if there is one.</param>
    public static ClaimReport Of(ObjectView claim, NodeStates nodes, VolumeUsage? usage = null)
    {
        usage ??= claim.Usage;
        var terms = ClaimTerms.Read(path => claim[path] ?? default);
        var requested = terms.Storage;
        var size = Math.Min(requested, usage?.Size ?? requested);
        var (node, volume) = (PodStorage.NodeOf(claim), claim.LocalVolume);
        var replica = volume is null ? null : nodes.CurrentReplicaOf(volume);
        List<VolumeProblem> problems = [];
        if (claim.WhyLost is { } lost) problems.Add(new(VolumeTrouble.Lost, lost));
        if (node is not null && !nodes.HasPods(node)) problems.Add(new(VolumeTrouble.NodeDown, WithoutOwner(node, volume, nodes)));
        if (volume is { AwaitsRestore: true, LacksFirstCopy: false })
            problems.Add(new(VolumeTrouble.Restoring, "no pod starts until its restore finishes. If that has failed, run it again"));
        if (volume is { IsReplicated: true } && OfReplica(volume, nodes) is { } problem) problems.Add(problem);
        if (volume is { IsReplicated: false, Replica.Problem: [_, ..] obstacle } && terms.Class is not (null or StorageClassKind.Local))
            problems.Add(new(VolumeTrouble.NotReplicated, $"it is not replicated: {obstacle}"));
        if (usage is { HasErrors: true } && volume is { IsReplicated: false })
            problems.Add(new(VolumeTrouble.Faulty, "its file system has errors: stop all its pods, and e2fsck runs at their next start"));
        if (usage is { IsNearlyFull: true })
            problems.Add(new(VolumeTrouble.NearlyFull, $"{Fullness(usage)}: delete files, or raise the claim's size"));
        if (size < requested)
            problems.Add(new(VolumeTrouble.ResizePending, $"it has {Amount(size)} of the requested {Amount(requested)}"
                + (volume is { IsReplicated: true } ? ", and has not grown yet" : ", and grows after all its pods have stopped")));

        var status = claim.Deleting ? "Terminating"
            : claim.WhyLost is not null ? "Lost"
            : node is null ? claim.Volume.Length > 0 ? "Bound" : "Pending"
            : !nodes.IsLive(node) ? "NodeDown"
            : volume is { LacksFirstCopy: true } ? "Pending"
            : volume is { IsReplicated: true } && replica is null ? "Degraded" : "Bound";
        return new ClaimReport(status, size, requested, usage, replica, [.. problems.OrderBy(one => one.Reason)]);
    }

    public VolumeProblem? Find(VolumeTrouble reason) => Array.Find(Problems, problem => problem.Reason == reason);

    public static string Fullness(VolumeUsage usage) => usage.InodePercent > usage.BytePercent && usage.IsNearlyFull
        ? string.Create(CultureInfo.InvariantCulture, $"{usage.InodePercent}% of its inodes are used")
        : string.Create(CultureInfo.InvariantCulture, $"{usage.BytePercent}% of its {Amount(usage.Size)} are used");

    /// <summary>As a Kubernetes quantity, in the largest unit that is exact.</summary>
    public static string Amount(long bytes)
    {
        var unit = bytes == 0 ? 0 : Math.Min(5, (int)long.TrailingZeroCount(bytes) / 10);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes >> 10 * unit}{(unit == 0 ? "" : $"{" KMGTP"[unit]}i")}");
    }

    static string WithoutOwner(string node, LocalVolume? volume, NodeStates nodes) =>
        volume is null || nodes.CurrentReplicaOf(volume) is not { } replica ? $"its only current copy is on node {node}, which is down"
        : nodes.WhyNoMajorityWithout(node) is { } why ? $"node {node} is down, and node {replica} cannot take over: {why}"
        : $"node {node} is down, and node {replica} has not taken over yet";

    static VolumeProblem? OfReplica(LocalVolume volume, NodeStates nodes)
    {
        if (volume.LacksFirstCopy)
            return new(VolumeTrouble.NotInSync, "it has no files until its restore finishes. If that has failed, run it again");
        var (status, reported) = (volume.Replica, volume.Replica?.Problem ?? "");
        if (status is { Node.Length: > 0 } && !nodes.HasPods(status.Node))
        {
            var down = $"its replica's node {status.Node} is down";
            var earlier = reported.Length > 0 ? $". Node {volume.Node} last reported: {reported}" : "";
            return nodes.HasPods(volume.Node) && nodes.WhyNoMajorityWithout(status.Node) is { } why
                ? new(VolumeTrouble.WritesBlocked, $"{down}, and writes wait because {why}{earlier}")
                : new(VolumeTrouble.ReplicaDown, down + earlier);
        }
        if (status is { IsInSync: true } && nodes.SilentHolderOf(volume) is { } silent)
            return new(VolumeTrouble.NotInSync, $"node {silent} has one of its two copies, and does not respond");
        if (status is { IsInSync: true }) return reported.Length > 0 ? new(VolumeTrouble.Faulty, reported) : null;
        var cause = reported.Length > 0 ? reported : "it is being mounted";
        return new(VolumeTrouble.NotInSync, $"only node {volume.Node} has a current copy: {cause}");
    }
}
