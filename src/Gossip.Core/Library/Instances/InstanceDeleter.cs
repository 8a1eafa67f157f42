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
        // The caller may be the run itself, which would never end while it waits.
        else if (state.TokenOf(deletion.Group) is { } token) Delete(deletion, token, ticket: null, turn);
        else if (slots.Instances.HostsOf(deletion.Id.Hash, members).Any(node => node != members.Self)) Retry(deletion, turn);
        else locks.Acquire(new LockTicket(deletion.Group, waits: false, (ticket, later) => OnLock(deletion, ticket, later)), turn);
    }

    void OnLock(Deletion deletion, LockTicket ticket, Turn turn)
    {
        if (ticket.Status == LockStatus.Held) Delete(deletion, ticket.Token, ticket, turn);
        else if (ticket.Status == LockStatus.Busy) Retry(deletion, turn);
        else if (ticket.Status == LockStatus.Unavailable) turn.Reply(deletion.Request, Failed(ticket.Why));
    }

    void Delete(Deletion deletion, long token, LockTicket? ticket, Turn turn) => state.Delete(deletion.Group, token, turn, (reply, later) =>
    {
        if (ticket is not null) locks.Release(ticket, later);
        var hadState = reply is StateResult { Entries: not [] };
        if (reply is not StateFailed failed) Finish(deletion, new InstanceWritten(deletion.WasStarted || hadState), later);
        else later.Reply(deletion.Request, failed.Failure == StateFailure.NotOwner ? startedAgain : Failed(failed.Message));
    });

    void Finish(Deletion deletion, InstanceWritten result, Turn turn)
    {
        if (!slots.Instances.Spellings.HasSpelling(deletion.Id)) turn.Reply(deletion.Request, result);
        else writer.RemoveSpelling(deletion.Id, (_, later) => later.Reply(deletion.Request, result));
    }

    void Retry(Deletion deletion, Turn turn)
    {
        if (waiting.Count == 0) turn.Wake(new NodeTimer(NodeTimerKind.StateDeletionDue), RetryAfter);
        waiting.Add(deletion);
    }

    static Refused Failed(string why) =>
        new(RefusedBecause.Unavailable, $"the instance was stopped, but its state may remain: {why}. Call DeleteAsync again");
}
