using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.State;
using Gossip.Core.Turns;

namespace Gossip.Core.Upgrades;

/// <summary>
/// Moves one state from the per-key layout into its partition. It takes the state from its last owner as a new owner would, stores it in
/// the partition, and deletes the old record. The partition serves no call for it before that, so any step can be repeated after a crash.
/// </summary>
sealed class KeyMigration(string group, StateOwner partition, KeyStates states, StateHost host, Action<Turn> wake)
{
    static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    enum Stage : byte { Idle, Claiming, Recovering, Storing, Deleting, Done, Cancelled }

    readonly ulong claimant = host.NewToken();
    Stage stage;
    StateRecovery? recovery;
    GroupRecord claimed = GroupRecord.None;
    Instant retryAt;
    long minEpoch;
    string? error;

    public bool IsDone => stage == Stage.Done;
    public bool IsMissing => recovery is { IsMissing: true, Entries: null };
    public bool IsLost => IsMissing && recovery!.IsLost;
    public string Why => recovery?.Why ?? error ?? "it is being migrated into a partition";

    /// <summary>A call waits for it.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>A restore waits for it, and makes up for a loss.</summary>
    public bool IsRestored { get; set; }

    public void Flush(Turn turn)
    {
        if (stage == Stage.Idle && turn.Monotonic >= retryAt) Claim(turn);
        if (stage == Stage.Recovering) Recover(turn);
    }

    public void Cancel()
    {
        recovery?.Cancel();
        stage = Stage.Cancelled;
    }

    void Claim(Turn turn)
    {
        stage = Stage.Claiming;
        Update(record => record.Epoch == 0 ? null : record with
        {
            Epoch = Math.Max(record.Epoch + 1, minEpoch),
            Claimant = claimant,
            IsImporting = true,
        }, turn, (record, _) =>
        {
            claimed = record;
            recovery = new StateRecovery(group, record.Epoch, record, host, wake) { Since = host.Holders.ChangedAt };
            stage = Stage.Recovering;
        });
    }

    void Recover(Turn turn)
    {
        recovery!.AcceptsLoss = IsAwaited && host.Config.AcceptsLoss;
        recovery.IsLossConfirmed = IsRestored || host.Losses.IsAccepted(claimed);
        recovery.Advance(turn);
        if (recovery.SupersededBy > 0)
        {
            minEpoch = recovery.SupersededBy + 1;
            Retry(turn);
        }
        else if (recovery.Entries is { } entries)
        {
            var wasWritten = recovery.Point != default || claimed.InSync is not [];
            recovery.Cancel();
            recovery = null;
            stage = Stage.Storing;
            partition.Submit(() => Store(entries, wasWritten), turn, OnStored);
        }
    }

    StateResult Store(IReadOnlyList<StateEntry> entries, bool wasWritten)
    {
        // A record can come back, as with a restored voter. The partition then has later writes.
        var isInUse = states.HeaderOf(group) is { IsMigrated: false };
        var runsOn = claimed.InSync is [var owner, ..] ? owner.Id : NodeId.None;
        if (wasWritten && !isInUse) states.Replace(group, new KeyHeader(claimed.Token, runsOn) { IsMigrated = true }, entries);
        return StateResult.Empty;
    }

    void OnStored(Reply reply, Turn turn)
    {
        if (stage != Stage.Storing) return;
        if (reply is not StateResult)
        {
            Retry(turn);
            return;
        }

        stage = Stage.Deleting;
        Update(record => record.Claimant == claimant ? GroupRecord.None : null, turn, (_, later) => Retry(later));
    }

    /// <param name="onRecord">Called if the record exists afterwards.</param>
    void Update(Func<GroupRecord, GroupRecord?> change, Turn turn, Action<GroupRecord, Turn> onRecord) =>
        host.Records.Update(group, change, turn, (record, failure, later) =>
        {
            if (stage == Stage.Cancelled) return;
            error = failure;
            if (failure is null && record.Epoch == 0) stage = Stage.Done;
            else if (failure is null && record.Claimant == claimant) onRecord(record, later);
            else Retry(later);
            wake(later);
        });

    void Retry(Turn turn)
    {
        recovery?.Cancel();
        recovery = null;
        stage = Stage.Idle;
        retryAt = turn.Monotonic + RetryAfter;
    }
}
