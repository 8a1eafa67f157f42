using Gossip.Core.Groups;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Shards;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// An export is a recovery that seals nothing. An import is a call to a partition, or else an owner that ends once it has opened its epoch.
/// </summary>
sealed class StateBackups(StateHost host, PartitionClient client, ShardController shards)
{
    /// <summary>An import may have to outwait a dead host first.</summary>
    static readonly TimeSpan Timeout = 3 * StateHost.Timeout;

    static readonly StateFailed InPartition = new(StateFailure.Unavailable, "it is exported only with its partition");

    static readonly StateFailed Overtaken = new(StateFailure.Unavailable, "another host has opened it during the restore. Try again");

    /// <param name="Advance">Returns the outcome once there is one.</param>
    sealed record Transfer(RequestId Id, Instant Deadline, Func<Turn, Reply?> Advance, Func<string> Why, Action<Turn> End);

    readonly List<Transfer> transfers = [];

    public bool IsIdle => transfers.Count == 0;

    /// <summary>It waits for a migration: a state that moved during the backup could be missing from both of its groups.</summary>
    public void List(RequestId id, Turn turn)
    {
        var listing = new GroupListing(host, shards);
        Begin(id, now => IsMigrating() ? null : listing.Advance(now), Why, _ => { }, turn);

        bool IsMigrating() => host.Layout.CountUnmigrated() > 0;

        string Why() =>
            $"{host.Layout.CountUnmigrated()} states are still being migrated into partitions. Try again, and see the health check";
    }

    /// <summary>A call that only begins a restore makes the partition's owner accept the loss, and changes no state.</summary>
    public void Reopen(RequestId id, string restored, Turn turn)
    {
        var set = Partitions.SetOf(Partitions.Of(restored));
        host.Holders.Refresh(turn.Monotonic);
        string[] lost =
        [
            .. from record in host.Records.Copies()
               where Partitions.IsPartition(record.Key) && Partitions.SetOf(record.Key) == set
               where host.Holders.Count(record.Value, HolderStatus.Gone) == record.Value.InSync.Length
               select record.Key,
        ];
        List<Reply> replies = [];
        foreach (var partition in lost)
            client.CallerFor(Partitions.AnyGroupOf(partition), token: 0).Call(new KeyOperation(KeyAction.Stage), turn, (reply, later) =>
            {
                replies.Add(reply);
                host.FlushSoon(later);
            });
        Begin(id, _ => replies.Count < lost.Length ? null : replies.Find(reply => reply is StateFailed) ?? StateResult.Empty,
            () => "its lost partitions do not respond", _ => { }, turn);
    }

    public void Export(RequestId id, string group, Turn turn)
    {
        if (Partitions.Includes(group)) turn.Reply(id, InPartition);
        else host.Records.Update(group, _ => null, turn, (record, error, later) => Export(id, group, record, error, later));
    }

    public void Import(RequestId id, ImportState import, GroupRules rules, Turn turn)
    {
        if (Partitions.Includes(import.Group))
        {
            Restore(id, import, turn);
            return;
        }

        StateOwner? owner = null;
        Begin(id, Advance, () => owner!.Why, now => owner?.Close(now), turn);

        Reply? Advance(Turn now)
        {
            // Its successor may have found the imported copy and gone on from there, so another attempt could undo later writes.
            if (owner is { Stage: OwnerStage.Closed, HasRecovered: true }) return Overtaken;
            if (owner is null or { Stage: OwnerStage.Closed })
            {
                owner = new StateOwner(import.Group, null, rules, host, (_, later) => host.FlushSoon(later)) { Import = import };
                owner.Open(now);
            }

            owner.Flush(now);
            if (!owner.IsOpen) return null;
            return owner.HasKept ? new StateKept() : StateResult.Empty;
        }
    }

    public void Flush(Turn turn)
    {
        foreach (var transfer in transfers.ToArray())
        {
            var outcome = transfer.Advance(turn)
                ?? (turn.Monotonic >= transfer.Deadline ? new StateFailed(StateFailure.Unavailable, transfer.Why()) : null);
            if (outcome is null) continue;
            transfers.Remove(transfer);
            transfer.End(turn);
            turn.Reply(transfer.Id, outcome);
        }
    }

    void Restore(RequestId id, ImportState import, Turn turn)
    {
        // The wire takes numbers of up to 62 bits.
        var restore = new KeyRestore(import, client.CallerFor(import.Group, (long)(host.NewToken() >> 3)), host.FlushSoon);
        Begin(id, now =>
        {
            restore.Advance(now);
            return restore.Outcome;
        }, () => restore.Why, _ => { }, turn);
    }

    void Export(RequestId id, string group, GroupRecord record, string? error, Turn turn)
    {
        if (error is not null)
        {
            turn.Reply(id, new StateFailed(StateFailure.Unavailable, error));
            return;
        }

        var recovery = new StateRecovery(group, epoch: 0, record, host, host.FlushSoon);
        Begin(id, now =>
        {
            recovery.Advance(now);
            return recovery.Entries is { } entries ? new StateResult([.. entries])
                : recovery.IsLost ? new StateFailed(StateFailure.Lost, recovery.Why)
                : null;
        }, () => recovery.Why, _ => recovery.Cancel(), turn);
    }

    void Begin(RequestId id, Func<Turn, Reply?> advance, Func<string> why, Action<Turn> end, Turn turn)
    {
        transfers.Add(new Transfer(id, turn.Monotonic + Timeout, advance, why, end));
        host.FlushSoon(turn);
    }
}
