using System.Globalization;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Nodes whose bids came to nothing: awarded, they refused, fell silent, or said yes and admitted nothing; or whose
/// refusals told of one later epoch after the other. A broken or malicious node could win every auction for ever. After a few
/// failures in a row it is not asked until the version of its capacity moves. A liar may move that as often as it likes, so there is
/// also a hold-off, which doubles with each relapse. One admission clears the record. (The doubling is that of SWIM's return of the
/// dead. What one auctioneer saw it keeps to itself, or a liar could have others left out.)
/// </summary>
sealed class Distrust(IMemberList members, NodeTimings timings)
{
    /// <summary>An honest node may lose one to the network and one to a race.</summary>
    public const int FailuresMost = 3;

    /// <param name="Version">Null if overload may explain the failure. Then only the hold-off counts.</param>
    readonly record struct Record(int Failures, ulong Boot, ulong? Version, Instant Until, TimeSpan HoldOff);

    readonly Dictionary<NodeId, Record> records = [];

    /// <summary>It was awarded and nothing came of it, or a round ended by its word.</summary>
    public void Failed(NodeId node, Now now)
    {
        if (members.Find(node) is not { Capacity: var capacity }) return;
        var record = records.GetValueOrDefault(node);
        var version = members.LagWith(node) > TimeSpan.Zero ? default(ulong?) : capacity.Version;
        record = record with { Failures = record.Failures + 1, Boot = capacity.Boot, Version = version };
        if (record.Failures >= FailuresMost && record.Until <= now.Monotonic)
        {
            var holdOff = record.HoldOff == TimeSpan.Zero ? timings.RoundBackoffLeast : 2 * record.HoldOff;
            if (holdOff > timings.RoundBackoffMost) holdOff = timings.RoundBackoffMost;
            record = record with { HoldOff = holdOff, Until = now.Monotonic + holdOff };
        }
        records[node] = record;
    }

    /// <summary>It let pods wait for an award's whole timeout, which is too costly to try three times.</summary>
    public void Ignored(NodeId node, Now now)
    {
        if (WhyNot(node, now) is not null) return;
        do Failed(node, now);
        while (records.TryGetValue(node, out var record) && record.Failures < FailuresMost);
    }

    /// <summary>What it was awarded stands.</summary>
    public void Kept(NodeId node) => records.Remove(node);

    public void Forget(NodeId node) => records.Remove(node);

    /// <summary><see cref="WhyNot"/> of that moment, for whoever chooses whom to ask; null when nobody is distrusted.</summary>
    public Func<NodeId, string?>? At(Now now) => records.Count == 0 ? null : node => WhyNot(node, now);

    /// <summary>Why it is not asked; null when it may be.</summary>
    public string? WhyNot(NodeId node, Now now)
    {
        if (!records.TryGetValue(node, out var record) || record.Failures < FailuresMost) return null;
        if (members.Find(node) is not { Capacity: var capacity }) return null;
        var hasMoved = capacity.Boot != record.Boot || capacity.Version != record.Version;
        // The capacity of a node that nobody asks may never move. An honest one whose disk hung must get another chance.
        if (record.Until + (hasMoved ? TimeSpan.Zero : 3 * timings.RoundBackoffMost) <= now.Monotonic) return null;
        var until = hasMoved ? "for a while" : "until its capacity changes";
        return string.Create(CultureInfo.InvariantCulture, $"{record.Failures} of its bids failed in a row: left out of auctions {until}");
    }
}
