using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>An owner's hold on its group's record. It takes a new epoch, and writes the record only while that is the latest.</summary>
/// <param name="token">Of the owner's lock; null for an import or a partition.</param>
/// <param name="seenEpoch">Of a partition: the record's, when this host decided to take over. It gives way to any later claim.</param>
sealed class StateClaim(string group, long? token, long? seenEpoch, StateHost host, Action<Turn> wake)
{
    static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    readonly ulong claimant = host.NewToken();
    readonly string? owner = Partitions.IsPartition(group) ? host.Self.Name : null;
    Instant? since;
    Instant retryAt;
    long leastEpoch;
    bool isClaiming;

    /// <summary>0 until it has one.</summary>
    public long Epoch { get; private set; }

    /// <summary>The record as it was claimed.</summary>
    public GroupRecord Found { get; private set; } = GroupRecord.None;

    /// <summary>Another has claimed the record since.</summary>
    public bool IsLost { get; private set; }

    /// <summary>Why the voters did not decide the last change.</summary>
    public string? Error { get; private set; }

    public bool MayWrite(Turn turn) => !IsLost && turn.Monotonic >= retryAt;

    /// <summary>A copy is sealed at a later epoch. Unless that is a successor's, the record has been lost and begun anew.</summary>
    public void Exceed(long epoch) => (leastEpoch, Epoch) = (epoch + 1, 0);

    public void Advance(Turn turn)
    {
        if (Epoch > 0 || isClaiming || !MayWrite(turn)) return;
        since ??= turn.Monotonic;
        var waitsForImport = token is not null && turn.Monotonic < since + StateHost.Timeout;
        var isAgain = leastEpoch > 0;
        isClaiming = true;
        var now = turn.Wall;
        host.Records.Update(group, record =>
        {
            if (IsAnothers(record, isAgain) || (record.IsImporting && waitsForImport)) return null;
            // Tokens grow even when all records are lost, so an epoch is not used twice then either.
            var epoch = Math.Max(Math.Max(record.Epoch + 1, leastEpoch), token ?? 0);
            // A partition has no token, so the clock puts its first epoch after those of a record that was lost.
            if (record.Epoch == 0 && owner is not null) epoch = Math.Max(epoch, EpochRange.EpochAt(now));
            var isImporting = token is null && seenEpoch is null;
            var claimed = record with { Token = token ?? record.Token, Epoch = epoch, Claimant = claimant };
            return claimed with { IsImporting = isImporting, Owner = owner };
        }, turn, OnClaimed);

        void OnClaimed(GroupRecord record, string? error, Turn later)
        {
            isClaiming = false;
            retryAt = RetryAt(error, later);
            Error = error;
            if (error is null && record.Claimant == claimant) (Epoch, Found, retryAt) = (record.Epoch, record, default);
            else if (error is null) IsLost = IsAnothers(record, isAgain);
            wake(later);
        }
    }

    /// <param name="done">Told whether it was stored. If not, it may still be.</param>
    public void Write(LogPoint floor, CopyHolder[] inSync, Turn turn, Action<bool, Turn> done)
    {
        var mine = new GroupRecord(Found.Token, Epoch, claimant, floor, inSync) { Owner = owner };
        Check.That(floor.Epoch == Epoch);
        host.Records.Update(group, record => record.Epoch <= mine.Epoch && !IsAnothers(record, isAgain: true) ? mine : null, turn,
            (record, error, later) =>
            {
                if (error is not null) retryAt = RetryAt(error, later);
                else IsLost |= record.Claimant != claimant;
                Error = error;
                done(error is null && !IsLost, later);
            });
    }

    /// <summary>A first error is mostly a conflict with another record's write, and calls may be waiting.</summary>
    Instant RetryAt(string? error, Turn turn) => error is not null && Error is null ? turn.Monotonic : turn.Monotonic + RetryAfter;

    bool IsAnothers(GroupRecord record, bool isAgain)
    {
        if (record.Claimant == claimant) return false;
        if (seenEpoch is not null) return record.Epoch != seenEpoch;

        // An owner writes a lost record again.
        return record.Epoch > 0 && (isAgain || record.Token >= token);
    }
}
