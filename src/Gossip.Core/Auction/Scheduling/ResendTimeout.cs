using Gossip.Core.Membership;

namespace Gossip.Core.Scheduling;

/// <summary>
/// How long an auctioneer waits before it takes a request or an award for lost: a few round trips. A bid that arrives twice or late shows
/// that its node was only slow, so the timeout grows, and a busy cluster is not sent everything twice.
/// </summary>
sealed class ResendTimeout(IMemberList members, NodeTimings timings)
{
    const double Growth = 1.5, DecayPerRound = 0.97;

    static readonly TimeSpan Min = TimeSpan.FromMilliseconds(4);

    TimeSpan learned;

    TimeSpan Max => 2 * timings.AuctionWindow;

    public TimeSpan Current => Timeouts.For(2 * members.SlowestRoundTrip, learned > Min ? learned : Min);

    /// <summary>The pauses grow with the wait, since a response that is this late is probably not lost.</summary>
    public TimeSpan After(TimeSpan waited) => waited / 2 > Current ? waited / 2 : Current;

    public void OnRound() => learned *= DecayPerRound;

    public void OnLateBid() => learned = Current * Growth < Max ? Current * Growth : Max;
}
