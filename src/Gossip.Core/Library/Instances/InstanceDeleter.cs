using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.State;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>Stops an instance, and deletes its state once no run can write any more.</summary>
sealed class InstanceDeleter(SlotTable slots, IMemberList members, InstanceWriter writer, StateRouter state, LockClient locks) : INodePart
{
    static readonly Type[] requests = [typeof(DeleteInstance)];
    static readonly Refused startedAgain = new(RefusedBecause.Conflict, "the instance was started again, and keeps its state");
    static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(50);

    sealed record Deletion(RequestId Request, InstanceId Id, bool WasStarted)
    {
        public string Group => LockNames.Instance + Id.Hash;
    }

    List<Deletion> waiting = [];

    public ReadOnlySpan<Type> Questions => requests;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.StateDeletionDue];

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        // It would keep its copy, and drop the register's line about deleted states.
        if (Array.Find(members.Live.ToArray(), one => !one.IsWitness && !one.Supports(Protocol.StateDeletion)) is { } older)
        {
            turn.Reply(id, new Refused(
                RefusedBecause.Unavailable, $"{older.Name} runs a release that cannot delete state. Upgrade it, or call StopAsync"));
            return;
        }
        var instance = ((DeleteInstance)question).Id;
        // The alias goes last, so that a deletion that fails can be repeated by it.
        writer.Write(instance, (_, _) => null, (hasChanged, later) => Advance(new Deletion(id, instance, hasChanged), later));
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var due = waiting;
        waiting = [];
        foreach (var deletion in due) Advance(deletion, turn);
    }

    void Advance(Deletion deletion, Turn turn)
    {
        if (slots.Instances.Find(deletion.Id) is not null) turn.Reply(deletion.Request, startedAgain);
        else if (state.OwnerOf(deletion.Group) is { } owner)
        {
            // The caller may be the run itself, which would never end while it waits.
            owner.Close(turn);
            Delete(deletion, owner.Token!.Value, ticket: null, turn);
        }
        else if (slots.Instances.HostsOf(deletion.Id.Hash, members).Any(node => node != members.Self)) Retry(deletion, turn);
        else locks.Acquire(new LockTicket(deletion.Group, waits: false, (ticket, later) => OnLock(deletion, ticket, later)), turn);
    }

    void OnLock(Deletion deletion, LockTicket ticket, Turn turn)
    {
        if (ticket.Status == LockStatus.Held) Delete(deletion, ticket.Token, ticket, turn);
        else if (ticket.Status == LockStatus.Busy) Retry(deletion, turn);
        else if (ticket.Status == LockStatus.Unavailable) turn.Reply(deletion.Request, Failed(ticket.Why));
    }

    void Delete(Deletion deletion, long token, LockTicket? ticket, Turn turn)
    {
        var hadState = false;
        if (state.Host.Layout.IsPartitioned) DeleteFromPartition(turn);
        else state.Host.Records.Update(deletion.Group, Remove, turn, OnRemoved);

        GroupRecord? Remove(GroupRecord record)
        {
            hadState |= record.Epoch > 0;
            return record.Epoch > 0 && record.Token <= token && slots.Instances.Find(deletion.Id) is null ? GroupRecord.None : null;
        }

        void OnRemoved(GroupRecord record, string? error, Turn later)
        {
            if (error is not null || record.Epoch > 0) End(error is null ? startedAgain : Failed(error), later);
            else state.Host.Layout.Read(later, OnLayout);
        }

        // This host may not have heard of the switch.
        void OnLayout(string? error, Turn later)
        {
            if (error is null && state.Host.Layout.IsPartitioned) DeleteFromPartition(later);
            else End(error is null ? null : Failed(error), later);
        }

        void DeleteFromPartition(Turn now) => state.Delete(deletion.Group, token, now, (reply, later) =>
        {
            hadState |= reply is StateResult { Entries: not [] };
            if (reply is not StateFailed failed) End(null, later);
            else End(failed.Failure == StateFailure.NotOwner ? startedAgain : Failed(failed.Message), later);
        });

        void End(Refused? refusal, Turn later)
        {
            if (ticket is not null) locks.Release(ticket, later);
            if (refusal is not null) later.Reply(deletion.Request, refusal);
            else Finish(deletion, new InstanceWritten(deletion.WasStarted || hadState), later);
        }
    }

    void Finish(Deletion deletion, InstanceWritten result, Turn turn)
    {
        if (slots.Instances.Spellings.AliasOf(deletion.Id) is null) turn.Reply(deletion.Request, result);
        else writer.RemoveAlias(deletion.Id, (_, later) => later.Reply(deletion.Request, result));
    }

    void Retry(Deletion deletion, Turn turn)
    {
        if (waiting.Count == 0) turn.Wake(new NodeTimer(NodeTimerKind.StateDeletionDue), RetryAfter);
        waiting.Add(deletion);
    }

    static Refused Failed(string why) =>
        new(RefusedBecause.Unavailable, $"the instance was stopped, but its state may remain: {why}. Call DeleteAsync again");
}
