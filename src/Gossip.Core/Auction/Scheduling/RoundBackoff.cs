using Gossip.Core.Membership;

namespace Gossip.Core.Scheduling;

/// <summary>How long an auction that found nobody waits: 250 ms, doubled with each empty round, to a minute.</summary>
static class RoundBackoff
{
    /// <summary>Repeated rounds of a node in the longest back-off: ten a second.</summary>
    const int MaxPerPeriod = 600;

    /// <summary>By then a round has asked 128 nodes or all, and has tried to preempt.</summary>
    const int RoundsAtFullRate = 6;

    public static TimeSpan Of(int emptyRounds, NodeTimings timings)
    {
        var wait = timings.RoundBackoffLeast * (1L << Math.Clamp(emptyRounds - 1, 0, 20));
        return wait < timings.RoundBackoffMost ? wait : timings.RoundBackoffMost;
    }

    /// <summary>
    /// A longer wait where so many auctions back off that a minute each would keep the node busy; else null. News of capacity still ends
    /// it at once.
    /// </summary>
    public static TimeSpan? Among(int waiting, int emptyRounds, NodeTimings timings) =>
        emptyRounds >= RoundsAtFullRate && waiting > MaxPerPeriod ? timings.RoundBackoffMost * waiting / MaxPerPeriod : null;
}
