using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>
/// A hard spread lets a round award only maxSkew pods to each domain, so a large workload takes many rounds. This keeps those rounds
/// small: they leave out the pods that could not win. One instance serves one round.
/// </summary>
/// <param name="resumeAt">When a chunk that is left out is due again.</param>
sealed class SpreadSteps(Instant resumeAt)
{
    readonly Dictionary<Uid, int> taken = []; // looked up only

    /// <returns>The part of the lot that joins the round; null for none.</returns>
    public DueLot? Limit(DueLot due)
    {
        if (due is not { Lot.WasDeferred: true, Sample: { Gang: null, Rules: { HasHardSpread: true } rules } }) return due;

        // Twice what can win, so that the lot is deferred again and the next round follows at once.
        var max = long.MaxValue;
        foreach (var rule in rules.Spread)
            if (rule.Says.IsHard && rule.Self > 0) max = Math.Min(max, 2L * Math.Max(1, rule.Tally.Domains.Count) * rule.Says.MaxSkew);
        var workload = due.Lot.Key.Workload;
        var before = taken.GetValueOrDefault(workload);
        var count = (int)Math.Min(due.Pods.Count, max - before);
        taken[workload] = before + count;
        if (count > 0) return due with { Pods = due.Pods[..count] };

        // Or each round would look at all of its pods.
        if (!due.Lot.Key.IsSingle) due.Lot.Postpone(resumeAt);
        return null;
    }
}
