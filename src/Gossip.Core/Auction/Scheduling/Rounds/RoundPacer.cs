using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>
/// A namespace has one round at a time, and pods that arrive meanwhile join the next. That is the back-pressure: the busier the cluster,
/// the fewer and larger the rounds.
/// </summary>
sealed class RoundPacer(IMemberList members)
{
    const int MaxSlowdown = 8;

    /// <summary>After a round that woke many nodes, new pods gather for so long for each. That adds up while they keep coming.</summary>
    static readonly TimeSpan PausePerNode = TimeSpan.FromMilliseconds(4);

    static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);

    /// <param name="NextAt">When the next round may start; null while this one takes bids.</param>
    /// <param name="PauseEnds">When it may once all awards are answered.</param>
    /// <param name="Pause">While the round takes bids, the pause that it had to wait for.</param>
    readonly record struct Last(ulong Round, Instant? NextAt, Instant PauseEnds, TimeSpan Pause);

    readonly Dictionary<string, Last> namespaces = new(StringComparer.Ordinal);

    /// <summary>The factor of all waits; above 1 while the cluster is too slow for the ordinary ones.</summary>
    public int Slowdown { get; private set; } = 1;

    public void SlowDown() => Slowdown = Math.Min(2 * Slowdown, MaxSlowdown);

    /// <summary>When a namespace may start a round; null until its present one has closed.</summary>
    public Instant? NextRoundOf(string @namespace) => namespaces.TryGetValue(@namespace, out var last) ? last.NextAt : default(Instant);

    public void OnStarted(RoundPlan plan) => namespaces[plan.Namespace] = new Last(plan.Number, null, default,
        namespaces.TryGetValue(plan.Namespace, out var last) && plan.StartedAt < last.PauseEnds + last.Pause / 2 ? last.Pause : default);

    /// <param name="hasDeferred">Pods of the round wait for the next, so that does not wait for more.</param>
    public void OnClosed(Round round, bool hasDeferred, Instant now)
    {
        var plan = round.Plan;
        if (round.Missing.Count == 0 && now - round.AskedAt < plan.Timeouts.Window) Slowdown = Math.Max(1, Slowdown / 2);
        foreach (var (name, last) in namespaces)
            if (last.NextAt <= now) namespaces.Remove(name);

        var isWide = plan.Requests.Count > 2 * Candidates.Width(members.Live.Length, emptyRounds: 0);
        var pause = isWide && !hasDeferred ? PausePerNode * plan.Requests.Count + namespaces[plan.Namespace].Pause : TimeSpan.Zero;
        if (pause > MaxPause) pause = MaxPause;

        // Bids are exact only once the nodes have taken their awards. A silent one is waited for only briefly.
        var wait = pause > plan.Timeouts.Window ? pause : plan.Timeouts.Window;
        namespaces[plan.Namespace] = new Last(plan.Number, now + wait, now + pause, pause);
    }

    public void OnDone(RoundPlan plan)
    {
        if (namespaces.TryGetValue(plan.Namespace, out var last) && last.Round == plan.Number)
            namespaces[plan.Namespace] = last with { NextAt = last.PauseEnds };
    }
}
