using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>How long to wait for a response: a feature's own minimum on a local network, and two round trips on a slower one.</summary>
static class Timeouts
{
    public static TimeSpan For(TimeSpan roundTrip, TimeSpan min) => 2 * roundTrip > min ? 2 * roundTrip : min;

    /// <summary>
    /// How much longer an overloaded node may be silent before it is replaced. That is costly, and the next gap may be several times
    /// the longest so far. Eight times the lag, up to 30 s.
    /// </summary>
    public static TimeSpan OverloadGrace(TimeSpan lag) => TimeSpan.FromSeconds(Math.Min(8 * lag.TotalSeconds, 30));

    public static TimeSpan Timeout(this IMemberList members, NodeId node, TimeSpan min) => For(members.RoundTrip(node), min);

    /// <summary>For a request that may go to any member.</summary>
    public static TimeSpan Timeout(this IMemberList members, TimeSpan min) => For(members.SlowestRoundTrip, min);

    public static TimeSpan MaxRoundTrip(this IMemberList members, ReadOnlySpan<NodeId> nodes)
    {
        var max = TimeSpan.Zero;
        foreach (var node in nodes)
            if (members.RoundTrip(node) is var roundTrip && roundTrip > max) max = roundTrip;
        return max;
    }

    /// <summary>A bid must outlast the auction's window and the way of the award.</summary>
    public static TimeSpan BidValidity(this IMemberList members, NodeTimings timings) =>
        For(2 * members.SlowestRoundTrip, timings.BidValidity);
}
