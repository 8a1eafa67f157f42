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

    /// <returns>Whether the new placement is suspect: it was heard of late, or its domain is too full.</returns>
    public bool OnPlaced(Admission placement, Turn turn)
    {
        if (slots.Find(placement.Run.Pod) is not { Rules.HasHardSpread: true } slot) return false;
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

    /// <summary>A suspicion lasts until the skew is gone, however long a budget or a slow start delays the repair.</summary>
    public void Expire(Instant now)
    {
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
