using Gossip.Core.Groups;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>An export is a recovery that seals nothing. An import is an owner that ends once it has opened its epoch.</summary>
sealed class StateBackups(StateHost host)
{
    /// <summary>An import may have to outwait a dead host first.</summary>
    static readonly TimeSpan Timeout = 3 * StateHost.Timeout;

    /// <param name="Advance">Returns the outcome once there is one.</param>
    sealed record Transfer(RequestId Id, Instant Deadline, Func<Turn, Reply?> Advance, Func<string> Why, Action<Turn> End);

    readonly List<Transfer> transfers = [];

    public bool IsIdle => transfers.Count == 0;

    public void Export(RequestId id, string group, Turn turn) => host.Records.Update(group, _ => null, turn, (record, error, later) =>
    {
        if (error is not null)
        {
            later.Reply(id, new StateFailed(StateFailure.Unavailable, error));
            return;
        }
        var recovery = new StateRecovery(group, epoch: 0, record, host, host.FlushSoon);
        Begin(id, now =>
        {
            recovery.Advance(now);
            return recovery.Entries is { } entries ? new StateResult([.. entries])
                : recovery.IsLost ? new StateFailed(StateFailure.Lost, recovery.Why)
                : null;
        }, () => recovery.Why, _ => recovery.Cancel(), later);
    });

    public void Import(RequestId id, ImportState import, GroupRules rules, Turn turn)
    {
        var owner = NewOwner();
        Begin(id, now =>
        {
            if (owner.Stage == OwnerStage.Closed) owner = NewOwner(now);
            owner.Flush(now);
            return owner.IsOpen ? StateResult.Empty : null;
        }, () => owner.Why, now => owner.Close(now), turn);

        StateOwner NewOwner(Turn? now = null)
        {
            var next = new StateOwner(import.Group, null, rules, host, (_, later) => host.FlushSoon(later)) { Imported = import.Entries };
            next.Open(now ?? turn);
            return next;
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

    void Begin(RequestId id, Func<Turn, Reply?> advance, Func<string> why, Action<Turn> end, Turn turn)
    {
        transfers.Add(new Transfer(id, turn.Monotonic + Timeout, advance, why, end));
        host.FlushSoon(turn);
    }
}
