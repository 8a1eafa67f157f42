using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>A run beside the one that stands for its slot: it is terminating, is to replace that one, or is a duplicate.</summary>
/// <param name="IsDoubtful">Its node is silent, or has restarted and not confirmed it yet. It gets no traffic.</param>
sealed record OtherRun(Admission Placement, string Name, string Uid, string NodeName, bool IsTerminating, bool IsDoubtful);

/// <summary>The runs of slots, by the names under which they are listed as pods.</summary>
sealed class SlotRuns(SlotTable slots, IMemberList members)
{
    /// <summary>The run that stands for the slot: its placement, or else the one to come.</summary>
    public RunIdentity Current(Slot slot, Admission? standing) => standing?.Identity ?? slots.Tags.Next(slot);

    /// <summary>The name of a slot, also of one that is gone; null once its object is.</summary>
    public PodName? SlotNameOf(PodId pod) => slots.Objects.Find(pod.Workload) is not { Birth: var owner } ? null
        : slots.Find(pod) is { } slot ? PodName.Of(slot)
        : PodName.Of(owner.Name, pod, owner.IsSinceV3);

    /// <summary>What a slot that nobody wants is shown with; null if only dead nodes ran it.</summary>
    public Admission? Remaining(Slot slot) => slot.Admissions.FirstOrDefault(run => members.Find(run.Node) is { HasPods: true });

    /// <summary>The runs that nobody has ended, on live nodes. That of a node whose process is away counts until it is replaced.</summary>
    public IEnumerable<Admission> Active(Slot slot) => slot.Admissions.Where(run => slot.Counts(run) && !run.HasEnded
        && members.Find(run.Node) is { HasPods: true } node && (node.IsLive || HasNoRival(slot, run)));

    /// <summary>It is active, and no other run of the slot is left. That of a dead node stays in the tables for a long time.</summary>
    public bool IsOnly(Slot slot, Admission run) =>
        slot.Counts(run) && !run.HasEnded && slot.Admissions.Any(one => one.Uid == run.Uid)
        && slot.Admissions.All(other => other.Uid == run.Uid || members.Find(other.Node) is not { IsLive: true });

    public ImmutableArray<OtherRun> Beside(Slot slot, Admission? standing)
    {
        if (slot.Admissions.IsEmpty || slot.Admissions is [var only] && only.Uid == standing?.Uid) return [];
        var current = Current(slot, standing);
        List<(string Name, string Uid)> taken = [(current.NameIn(slot.Name), current.Uid)];
        List<OtherRun> others = [];
        foreach (var run in slot.Admissions)
        {
            if (run.Uid == standing?.Uid || run.HasEnded || members.Find(run.Node) is not { IsLive: true } node) continue;
            var identity = run.Identity;
            var name = identity.NameIn(slot.Name);

            // Runs without a tag share the slot's name. If both sides of a partition placed the same one, they also share the uid.
            if (taken.Exists(one => one.Name == name)) name = PodName.OfEnding(slot.Name, run.Run.Epoch);
            if (taken.Exists(one => one.Uid == identity.Uid)) identity = identity with { Tag = (uint)run.Node.Value | 1 };
            if (taken.Exists(one => one.Name == name)) name = identity.NameIn(slot.Name);
            taken.Add((name, identity.Uid));
            others.Add(new OtherRun(run, name, identity.Uid, node.Name, IsTerminating(slot, run, standing), slots.Holders.IsDoubtful(run)));
        }
        return [.. others];
    }

    /// <summary>The run that is listed under a name. Its placement is null while it is Pending.</summary>
    public (Slot Slot, Admission? Placement, string Uid)? Find(string @namespace, string name, Instant now)
    {
        foreach (var slot in SlotsThatMayHave(@namespace, name))
        {
            var standing = slots.Standing(slot, now) ?? (slot.IsDesired ? null : Remaining(slot));
            var current = Current(slot, standing);
            if (current.NameIn(slot.Name) == name) return (slot, standing, current.Uid);
            if (Beside(slot, standing).FirstOrDefault(run => run.Name == name) is { } other) return (slot, other.Placement, other.Uid);
        }
        return null;
    }

    bool HasNoRival(Slot slot, Admission run) => slot.Admissions.All(other =>
        other == run || !slot.Counts(other) || other.IsReplacing(run) || members.Find(other.Node) is not { IsLive: true });

    IEnumerable<Slot> SlotsThatMayHave(string @namespace, string name)
    {
        var withoutSuffix = name[..Math.Max(0, name.Length - RunIdentity.SuffixLength)];
        foreach (var slotName in (string?[])[name, withoutSuffix, PodName.SplitEnding(name)?.Name])
            if (slotName is not null && slots.Find(@namespace, slotName) is { } slot) yield return slot;

        // A name that was shortened does not contain its slot's, and a slot that nobody wants may have lost its name to another.
        foreach (var slot in slots.Slots)
            if (slot.Workload.Namespace == @namespace && (name.Length == Limits.Label || !slot.IsDesired)) yield return slot;
    }

    /// <summary>It has been told to end, or is sure to be once its node has heard of the standing run.</summary>
    bool IsTerminating(Slot slot, Admission run, Admission? standing)
    {
        if (!slot.IsDesired || !slot.Counts(run) || standing is null) return true;
        if (run.IsReplacing(standing)) return false;
        if (run.Run.Epoch < standing.Run.Epoch && slots.Holders.IsUnconfirmed(run)) return true;
        return standing.Precedes(run) && standing.IsReady && !slots.Holders.IsDoubtful(standing);
    }
}
