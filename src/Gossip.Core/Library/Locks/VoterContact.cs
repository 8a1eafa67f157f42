using Gossip.Core.Leases;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

/// <summary>
/// Whether the voters' responses reach this node in time. If they do not, its requests may still arrive, and win locks that it can never
/// use. So it sends only queries, which grant nothing, until a majority responds to those in time.
/// </summary>
/// <param name="probes">Records which voters have responded to which query.</param>
sealed class VoterContact(LeaseTerm term, VoterBook voters, LockPeers peers, Lease probes)
{
    Instant? unansweredSince;
    Instant nextProbe;
    uint count;

    /// <summary>Acquiring and the first renewal take a round trip each, and both must fit before the lock is lost.</summary>
    TimeSpan MaxRoundTrip => term.LostAfter / 2;

    public static bool IsProbe(LockClaim claim) => claim == default;

    public bool IsLost(Instant now) => now >= unansweredSince + MaxRoundTrip;

    public bool IsLate(Instant sent, Instant now) => now >= sent + MaxRoundTrip;

    public void OnAttempt(Instant now) => unansweredSince ??= now;

    /// <summary>A majority has responded to requests that were sent at that time or later.</summary>
    public void OnMajority(Instant sent, Instant now)
    {
        if (!IsLate(sent, now)) unansweredSince = null;
    }

    /// <summary>A lock could not be renewed in time.</summary>
    public void OnLapse(Instant now) => unansweredSince = now - MaxRoundTrip;

    /// <summary>All locks of this node share the queries.</summary>
    public void Probe(VoterList list, Turn turn)
    {
        if (turn.Monotonic < nextProbe) return;
        nextProbe = turn.Monotonic + term.RetryAfter;
        probes.Asked(++count, turn.Monotonic, list.Version);
        peers.SendToVoters(new LockRequest(default, LockStep.Query, count, list.Version, 0), turn);
    }

    /// <returns>Whether this response restores the contact.</returns>
    public bool OnProbeResponse(uint number, NodeId voter, Instant now)
    {
        if (!IsLost(now) || !probes.TryGrant(number, voter) || probes.From(voters.List) is not { } sent) return false;
        OnMajority(sent, now);
        return !IsLost(now);
    }
}
