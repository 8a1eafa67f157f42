using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>An owner's hold on its group's record. It takes a new epoch, and writes the record only while that is the latest.</summary>
/// <param name="token">Of the owner's lock; null for an import.</param>
sealed class StateClaim(string group, long? token, StateHost host, Action<Turn> wake)
{
    static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    readonly ulong claimant = host.NewToken();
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
        host.Records.Update(group, record =>
        {
            if (IsAnothers(record, isAgain) || (record.IsImporting && waitsForImport)) return null;
            // Tokens grow even when all records are lost, so an epoch is not used twice then either.
            var epoch = Math.Max(Math.Max(record.Epoch + 1, leastEpoch), token ?? 0);
            return record with { Token = token ?? record.Token, Epoch = epoch, Claimant = claimant, IsImporting = token is null };
        }, turn, (record, error, later) =>
        {
            (isClaiming, Error, retryAt) = (false, error, later.Monotonic + RetryAfter);
            if (error is null && record.Claimant == claimant) (Epoch, Found, retryAt) = (record.Epoch, record, default);
            else if (error is null) IsLost = IsAnothers(record, isAgain);
            wake(later);
        });
    }

    /// <param name="done">Told whether it was stored. If not, it may still be.</param>
    public void Write(LogPoint floor, CopyHolder[] inSync, Turn turn, Action<bool, Turn> done)
    {
        var mine = new GroupRecord(Found.Token, Epoch, claimant, floor, inSync);
        Check.That(floor.Epoch == Epoch);
        host.Records.Update(group, record => record.Epoch <= mine.Epoch && !IsAnothers(record, isAgain: true) ? mine : null, turn,
            (record, error, later) =>
            {
                Error = error;
                if (error is not null) retryAt = later.Monotonic + RetryAfter;
                else IsLost |= record.Claimant != claimant;
                done(error is null && !IsLost, later);
            });
    }

    bool IsAnothers(GroupRecord record, bool isAgain) =>
        record.Claimant != claimant && record.Epoch > 0 && (isAgain || record.Token >= token);
}
