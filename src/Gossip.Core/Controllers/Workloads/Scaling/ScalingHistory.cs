using Gossip.Core.Primitives;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>
/// The recent recommendations and changes of one autoscaler. A node that takes it over starts with the present replica count as its first
/// recommendation, so it scales down no sooner than its predecessor would have.
/// </summary>
sealed class ScalingHistory
{
    /// <summary>The longest period that a policy may have.</summary>
    static readonly TimeSpan MaxPeriod = TimeSpan.FromMinutes(30);

    readonly List<(Instant At, int Replicas)> recommended = [];
    readonly List<(Instant At, int By)> changes = [];

    /// <summary>Records a recommendation, and returns the count that the stabilization windows allow.</summary>
    public int Stabilize(ScalingTerms terms, int current, int recommendation, Instant now)
    {
        if (recommended.Count == 0) recommended.Add((now, current));
        recommended.RemoveAll(one => now - one.At > terms.Up.Window && now - one.At > terms.Down.Window);
        recommended.Add((now, recommendation));
        return Math.Clamp(current, Within(terms.Up.Window).Min(), Within(terms.Down.Window).Max());

        IEnumerable<int> Within(TimeSpan window) =>
            recommended.Where(one => now - one.At < window).Select(one => one.Replicas).Append(recommendation);
    }

    /// <summary>The count that the policies and the bounds allow, with the reason of the condition ScalingLimited if it differs.</summary>
    public (int Replicas, string? Reason) Limit(ScalingTerms terms, int current, int desired, Instant now)
    {
        var up = Math.Max(current, Reach(terms.Up, current, now, 1));
        var down = Math.Min(current, Reach(terms.Down, current, now, -1));
        if (desired > Math.Min(up, terms.Max)) return up < terms.Max ? (up, "ScaleUpLimit") : (terms.Max, "TooManyReplicas");
        if (desired < Math.Max(down, terms.Min)) return down > terms.Min ? (down, "ScaleDownLimit") : (terms.Min, "TooFewReplicas");
        return (desired, null);
    }

    public void Changed(int by, Instant now)
    {
        changes.RemoveAll(change => now - change.At > MaxPeriod);
        changes.Add((now, by));
    }

    /// <param name="direction">1 for up, -1 for down.</param>
    int Reach(ScalingRules rules, int current, Instant now, int direction)
    {
        if (rules.Select == "Disabled") return current;
        var reaches = rules.Policies.Select(policy =>
        {
            long before = current - changes.Where(change => now - change.At < policy.Period).Sum(change => change.By);
            return int.CreateSaturating(before + direction * (policy.IsPercent ? (before * policy.Value + 99) / 100 : policy.Value));
        });
        return rules.Select == "Min" == direction > 0 ? reaches.Min() : reaches.Max();
    }
}
