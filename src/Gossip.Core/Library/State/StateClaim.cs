using Gossip.Core.Locks;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>Makes an owner without a lock give way to any other, and share its writes with the rest of its register.</summary>
/// <param name="Epoch">The record's, when the repair was planned.</param>
/// <param name="Batch">Takes its updates of the record. Null to write each at once.</param>
sealed record RepairTerms(long Epoch, List<RecordUpdate>? Batch);

/// <summary>An owner's hold on its group's record. It takes a new epoch, and writes the record only while that is the latest.</summary>
/// <param name="token">Of the owner's lock; null for an import or a repair.</param>
sealed class StateClaim(string group, long? token, RepairTerms? repair, StateHost host, Action<Turn> wake)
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
        Update(record =>
        {
            if (IsAnothers(record, isAgain) || (record.IsImporting && waitsForImport)) return null;
            // Tokens grow even when all records are lost, so an epoch is not used twice then either.
            var epoch = Math.Max(Math.Max(record.Epoch + 1, leastEpoch), token ?? 0);
            var beginsByClock = LockNames.IsOfInstance(group) || owner is not null;
            if (record.Epoch == 0 && beginsByClock) epoch = Math.Max(epoch, FirstEpoch(record.Deleted, now));
            var isImporting = token is null && repair is null;
            var claimed = record with { Token = token ?? record.Token, Epoch = epoch, Claimant = claimant };
            return claimed with { IsImporting = isImporting, Owner = owner };
        }, turn, (record, error, later) =>
        {
            // A partition looks for records after the switch. So either it finds this new one, or this host finds the switch.
            var mayBeOverlooked = error is null && record.InSync is [] && Partitions.Includes(group);
            if (mayBeOverlooked) host.Layout.Read(later, (unknown, last) => OnClaimed(record, unknown, last));
            else OnClaimed(record, error, later);
        });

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
        Update(record => record.Epoch <= mine.Epoch && !IsAnothers(record, isAgain: true) ? mine : null, turn,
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

    void Update(Func<GroupRecord, GroupRecord?> change, Turn turn, Action<GroupRecord, string?, Turn> done)
    {
        if (repair?.Batch is null) host.Records.Update(group, change, turn, done);
        else repair.Batch.Add(new RecordUpdate(group, change, done));
    }

    /// <summary>After those of deleted states. The clock also puts it after those of a register that was lost.</summary>
    static long FirstEpoch(EpochRange deleted, WallTime now) =>
        Math.Max(Math.Max(deleted.First, deleted.End), EpochRange.EpochAt(now));

    bool IsAnothers(GroupRecord record, bool isAgain)
    {
        if (record.Claimant == claimant) return false;
        if (repair is not null) return record.Epoch != repair.Epoch;

        // An owner writes a lost record again, but not a deleted one.
        return record.Epoch == 0 ? record.Deleted.Contains(Epoch) : isAgain || record.Token >= token;
    }
}
