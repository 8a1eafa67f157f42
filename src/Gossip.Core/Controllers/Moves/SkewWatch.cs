using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;

namespace Gossip.Core.Moves;

/// <summary>
/// A hard spread constraint binds placement only, so a node that joins breaks none. But auctioneers that do not hear of each other can
/// break one. This notes where that may have happened, and such a skew is repaired whatever the cluster's setting says.
/// </summary>
sealed class SkewWatch(NodeTimings timings, SlotTable slots, PlacedPods placed, IMemberList members)
{
    /// <summary>Enough for the duplicates of a partition to drain.</summary>
    static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    readonly Dictionary<Tally, (Instant Until, int MaxSkew)> suspects = [];

    /// <summary>The pods whose placement has arrived before their workload in a sync, and until when that is awaited.</summary>
    readonly Dictionary<PodId, Instant> early = [];

    /// <returns>Whether the new placement is suspect: it was heard of late, or its domain is too full.</returns>
    public bool OnPlaced(Admission placement, Turn turn)
    {
        var slot = slots.Find(placement.Run.Pod);
        if (slot is null) early[placement.Run.Pod] = turn.Monotonic + Window;
        if (slot is not { Rules.HasHardSpread: true }) return false;
        var isLate = turn.Wall.UnixMilliseconds - placement.AdmittedAt.UnixMilliseconds > timings.Comeback.TotalMilliseconds;
        if (!isLate && !Broken(slot, placement).Any()) return false;
        foreach (var rule in slot.Rules.Spread)
        {
            // The placements of one round arrive in any order, so that suspicion ends as soon as the spread holds.
            if (rule.Says.IsHard && isLate) suspects[rule.Tally] = (turn.Monotonic + Window, rule.Says.MaxSkew);
            else if (rule.Says.IsHard) suspects.TryAdd(rule.Tally, (turn.Monotonic, rule.Says.MaxSkew));
        }
        return true;
    }

    /// <returns>Whether a placement that came before the pod is suspect.</returns>
    public bool OnSlot(PodId pod, Turn turn)
    {
        if (early.Count == 0 || slots.Find(pod) is not { } slot || !early.Remove(pod)) return false;
        var isSuspect = false;
        foreach (var placement in slot.Admissions) isSuspect |= OnPlaced(placement, turn);
        return isSuspect;
    }

    /// <summary>A suspicion lasts until the skew is gone, however long a budget or a slow start delays the repair.</summary>
    public void Expire(Instant now)
    {
        foreach (var (pod, until) in early)
            if (until <= now) early.Remove(pod);
        foreach (var (tally, (until, maxSkew)) in suspects)
            if (until <= now && (tally.Users == 0 || tally.Greatest - tally.Least <= maxSkew)) suspects.Remove(tally);
    }

    public bool IsSuspect(Slot slot) => suspects.Count > 0 && slot.Rules?.Spread.Any(rule => suspects.ContainsKey(rule.Tally)) == true;

    /// <summary>Only the newest pod of a domain goes, and only while each pod has one place. So two nodes never repair the same.</summary>
    public bool IsTurnOf(HeldPod pod) => Broken(pod.Slot, pod.Placement).Any(tally => placed.SlotsIn(tally).All(other =>
        other == pod.Slot || !other.IsDesired || other.Succeeded
        || other.Places.Count(place => !place.Leaves) == 1 && PodJudge.First(other, members) is { } held
        && (placed.DomainOf(tally, held.Node) != placed.DomainOf(tally, pod.Placement.Node) || !CanRepair(other)
            || (held.AdmittedAt, held.Node).CompareTo((pod.Placement.AdmittedAt, pod.Placement.Node)) < 0)));

    bool CanRepair(Slot slot) => new Mobility(slot, slots.Objects.Find(slot.Id.Workload)) is { IsFixed: false, Choice: not false };

    IEnumerable<Tally> Broken(Slot slot, Admission placement) =>
        from rule in slot.Rules?.Spread ?? []
        where rule.Says.IsHard && placed.DomainOf(rule.Tally, placement.Node) is { } domain
            && rule.Forbids(domain, placed.Around(slot), out _, out _)
        select rule.Tally;
}
