using Gossip.Core.Groups;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Limits all copies on this host. The copies of a host that stops or fails move to the others, and that must not make writes fail. So a
/// reserve is added to the limit while there are fewer hosts than there once were.
/// </summary>
sealed class HostQuota(StateHost host)
{
    const string PeakKey = "state-hosts";

    /// <summary>Copies take a while to move back to a host that has returned.</summary>
    static readonly TimeSpan ReserveAfterReturn = TimeSpan.FromMinutes(10);

    ulong? seenVersion;
    bool isShort;
    Instant? reserveUntil;

    public long MaxBytes => HasReserve ? StateLimits.HostBytes + StateLimits.HostReserveBytes : StateLimits.HostBytes;

    bool HasReserve => isShort || reserveUntil is not null;

    /// <summary>Null unless a write would exceed a limit.</summary>
    public StateFailed? Check(long growth, long stateBytes) => StateLimits.Check(growth, stateBytes, host.Server.Bytes, MaxBytes);

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic >= reserveUntil) reserveUntil = null;
        if (host.Server.Bytes == 0 || seenVersion == host.Auction.Version) return;
        seenVersion = host.Auction.Version;

        // The peak is stored, because this host may restart while another is gone.
        var candidates = host.Auction.Candidates("", GroupRules.None);
        var hosts = (ulong)candidates.Count(TakesCopies);
        var peak = host.Log.Number(PeakKey);
        if (hosts > peak) host.Log.KeepNumber(PeakKey, hosts, turn);

        // A host that is new has no peak from the time before another went.
        var wasShort = isShort;
        isShort = hosts < peak || host.Auction.MissesHosts || candidates.Exists(one => one.Member.Capacity.IsStopping);
        if (wasShort && !isShort) reserveUntil = turn.Monotonic + ReserveAfterReturn;
    }

    public void CheckHealth(List<HealthProblem> problems)
    {
        var bytes = host.Server.Bytes;
        var usesReserve = bytes > StateLimits.HostBytes;
        if (!usesReserve && !StateLimits.IsNear(bytes, MaxBytes)) return;

        var limit = HasReserve
            ? $"The limit is {StateLimits.HostBytes >> 20} MiB, and {MaxBytes >> 20} MiB while a host is gone"
            : $"Writes fail at {MaxBytes >> 20} MiB";
        problems.Add(new HealthProblem(
            StateHealth.NearLimit, $"this host holds {bytes >> 20} MiB of state. {limit}. Delete keys, or add hosts"));
    }

    /// <summary>A disk that is only slow keeps its partitions.</summary>
    static bool TakesCopies(CopyCandidate one) =>
        one.Member is { IsWitness: false, Capacity.IsStopping: false } && one.Bid.Tier is (BidTier.Ready or BidTier.Leaving);
}
