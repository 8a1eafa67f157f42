using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// Chooses the tag of a run's <see cref="RunIdentity"/>. Both sides of a partition count epochs alike, so the tag comes from the node
/// that awards the run. Every node can tell which one that will be, so a Pending pod has its name before it is placed.
/// (protocols/derived-pods.md)
/// </summary>
sealed class RunTags(Catalog objects, IMemberList members)
{
    /// <summary>Keeps the tags of moves and of repeated awards apart from those of ordinary awards.</summary>
    const ulong WinnerSalt = 0x77696E6E6572;

    /// <summary>A node has auctioned the pods that it found open by then.</summary>
    const long NewForMilliseconds = 30_000;

    /// <summary>Its name is part of what it is. So its next run waits until the last one has ended.</summary>
    public static bool KeepsName(Slot slot) =>
        ObjectKinds.WorkloadOf(slot.Workload) is null or PodKind or StatefulSetKind
        || slot.Template is { IsSingleton: true } or { RuntimeClass: RuntimeNames.InProcess }
        || slot.Template.StopsFirst && slot.Template.Annotations[AnnotationReader.Handover] is not null;

    /// <summary>Whether Pending pods may have other names after the change.</summary>
    public static bool IsAffectedBy(in MemberChange change) => change.ChangesLiveness
        || change.Before?.Incarnation.Boot != change.After?.Incarnation.Boot
        || change.Before?.State == MemberState.Left != (change.After?.State == MemberState.Left);

    /// <summary>The slot's next run, as its auctioneer will award it.</summary>
    public RunIdentity Next(Slot slot)
    {
        var run = new PodRun(slot.Id, slot.NextEpoch);
        if (slot.Succeeded || !IsTagged(slot) || members.Live.IsEmpty) return new RunIdentity(run, 0);
        var auctioneer = members.Live[members.Successor(StableHash.Of(slot.Workload.Namespace))];
        return new RunIdentity(run, TagOf(slot, run.Epoch, auctioneer));
    }

    /// <summary>For an award of this node.</summary>
    public uint ForAward(Slot slot, Epoch epoch) => IsTagged(slot) ? TagOf(slot, epoch, members.Find(members.Self)!) : 0;

    /// <summary>For a run that another node may have as well: in a move, and after an award that got no response.</summary>
    public uint ForWinner(Slot slot, NodeId winner) => IsTagged(slot) ? Fold(StableHash.Mix(winner.Value, WinnerSalt)) : 0;

    /// <summary>
    /// Whether this node's last life, or the auctioneer before it, may have awarded the first run to a node that has not reported it yet.
    /// A failed round says that there was no room for it.
    /// </summary>
    public bool MayBeAwardedAlready(Slot slot, WallTime now)
    {
        var bootedAt = 1000 * (long)members.Find(members.Self)!.Incarnation.Boot;
        var isNew = now.UnixMilliseconds - bootedAt < NewForMilliseconds && (members.All.Length > 1 || members.Missed > 0);
        if (!isNew || slot.NextEpoch != Epoch.First || slot.LastRound?.Winner == NodeId.None) return false;
        return objects.Find(slot.Id.Workload)?.Row.Cells.All(cell => cell.Stamp.UnixMilliseconds < bootedAt) == true;
    }

    /// <summary>
    /// Whether another node may take itself for the usual auctioneer of the first run. One that fell silent about when this node started
    /// may never have heard of it.
    /// </summary>
    /// <param name="silent">The nodes that the round has asked in vain.</param>
    /// <param name="hasStrangers">See <see cref="NodeBook.HasStrangers"/>.</param>
    public bool MayHaveRival(Slot slot, HashSet<NodeId> silent, bool hasStrangers, Now now)
    {
        if (slot.NextEpoch != Epoch.First) return false;
        var self = members.Find(members.Self)!;

        // The boot number cannot tell the age, because the node may have corrected its clock since.
        var watch = members.AuthorityWatch;
        var age = (now.Monotonic - (watch?.StartedAt ?? default)).TotalMilliseconds;
        var missesNodes = silent.Count > 0 || hasStrangers || watch is { HasHeardStranger: true }
            || members.Authority.Live < members.Authority.Known;
        if (missesNodes && age < NewForMilliseconds) return true;
        var all = members.All;
        var first = MemberListExtensions.Successor(all, StableHash.Of(slot.Workload.Namespace));
        for (var step = 0; step < all.Length; step++)
        {
            var member = all[(first + step) % all.Length];
            var ageAtSilence = age - (now.Monotonic - (member.SilentSince ?? member.Since)).TotalMilliseconds;
            var isStranger = member.State is MemberState.Suspect or MemberState.Dead && !members.HasResponded(member.Id);
            if (isStranger && ageAtSilence < NewForMilliseconds) return true;

            // The nodes behind one that has long been there know that they are not the first.
            var isOlder = 1000 * ((long)self.Incarnation.Boot - (long)member.Incarnation.Boot) > NewForMilliseconds;
            if (isOlder && member.State != MemberState.Left) return false;
        }

        return false;
    }

    bool IsTagged(Slot slot) => !KeepsName(slot);

    uint TagOf(Slot slot, Epoch epoch, Member auctioneer)
    {
        var isFirstOfName = epoch == Epoch.First && !HasNamesake(slot);

        // Only that node can have the run, whoever awards it.
        if (slot.Home is { } home) return isFirstOfName ? 0 : Fold(home.Value);

        // A node that stands in for a silent owner cannot know whether the owner has given the slot's name away.
        if (isFirstOfName && auctioneer.Id == UsualAuctioneer(slot)) return 0;
        return Fold(StableHash.Mix(auctioneer.Id.Value, auctioneer.Incarnation.Boot));
    }

    /// <summary>Another workload of the same name is still terminating, or was created on the other side of a partition.</summary>
    bool HasNamesake(Slot slot) => objects.Every(slot.Workload).Any(other => other.Uid != slot.Id.Workload);

    /// <summary>The ring owner of the namespace among all members that have not left, whether or not they respond.</summary>
    NodeId UsualAuctioneer(Slot slot)
    {
        var point = StableHash.Of(slot.Workload.Namespace);
        var all = members.All;
        var first = MemberListExtensions.Successor(all, point);
        var step = 0;
        while (step < all.Length - 1 && all[(first + step) % all.Length].State == MemberState.Left) step++;
        var owner = all[(first + step) % all.Length].Id;

        // After a restart, this node may not have met the owner again.
        foreach (var former in members.Former?.All ?? [])
            if (former.State != MemberState.Left && Chunk.Distance(point, former.Id) < Chunk.Distance(point, owner)) owner = former.Id;
        return owner;
    }

    static uint Fold(ulong hash) => Math.Max(1, (uint)(hash ^ hash >> 32));
}
