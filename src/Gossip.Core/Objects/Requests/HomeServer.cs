using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Requests;

/// <summary>
/// This node as the home of object names. It lets one node at a time write a name, and passes the latest state from each writer to the
/// next writer or reader. Locks are kept in memory only: a name has two homes, so one may restart.
/// </summary>
/// <remarks>Inputs: <see cref="HomeRequest"/>, the timer HomeLockExpires. Outputs: <see cref="HomeResponse"/>.</remarks>
sealed class HomeServer(ObjectSync sync, IMemberList members, Outbox outbox) : INodePart
{
    /// <summary>Time to wait for the second home and to write to disk. A holder that takes longer warns its client.</summary>
    public static readonly TimeSpan LockTerm = TimeSpan.FromSeconds(5);

    /// <summary>Requests beyond this get no response, and their senders time out.</summary>
    const int MaxWaiting = 1024;

    sealed record Requester(NodeId Node, NodeAddress Address, ulong Number, bool IsRead, ImmutableArray<RowState> States);

    sealed class NameLock
    {
        public Requester? Holder { get; set; }
        public ulong Grant { get; set; }
        public List<Requester> Waiting { get; } = [];
    }

    readonly Dictionary<ObjectName, NameLock> locks = []; // never enumerated
    readonly Dictionary<ulong, ObjectName> grants = []; // never enumerated
    readonly List<ObjectName> changed = [];
    ulong lastGrant;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.HomeRequest];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.HomeLockExpires];

    public void OnMessage(in Message message, Turn turn)
    {
        var (number, operation, name, delta) = Codec.Read<HomeRequest>(message.Body);
        var sender = message.Sender;
        bool IsSender(Requester? requester) => requester?.Node == sender && requester.Number == number;
        sync.Merge(delta, turn);
        if (!locks.TryGetValue(name, out var entry)) locks.Add(name, entry = new NameLock());
        changed.Add(name);
        if (operation == HomeOperation.Unlock)
        {
            entry.Waiting.RemoveAll(IsSender);
            if (IsSender(entry.Holder)) Release(entry);
        }
        else if (IsSender(entry.Holder)) Respond(entry.Holder!, HomeResult.Granted, name, turn); // the first grant was lost
        else if (entry.Waiting.Find(IsSender) is { } waiting) OnRetry(waiting, entry, name, turn);
        else if (entry.Waiting.Count < MaxWaiting)
            entry.Waiting.Add(new Requester(sender, message.From, number, operation == HomeOperation.Read, delta.States));
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (!grants.TryGetValue(timer.Subject, out var name)) return;
        Release(locks[name]);
        changed.Add(name);
    }

    /// <summary>Responds only now, when the catalog has the rows that came with an unlock.</summary>
    public void OnSettled(Turn turn)
    {
        foreach (var name in changed)
            if (locks.TryGetValue(name, out var entry) && entry.Holder is null) Serve(name, entry, turn);
        changed.Clear();
    }

    void Serve(ObjectName name, NameLock entry, Turn turn)
    {
        foreach (var reader in entry.Waiting.Where(waiting => waiting.IsRead)) Respond(reader, HomeResult.Current, name, turn);
        entry.Waiting.RemoveAll(waiting => waiting.IsRead);
        if (entry.Waiting is not [var next, ..])
        {
            locks.Remove(name);
            return;
        }
        entry.Waiting.RemoveAt(0);
        (entry.Holder, entry.Grant) = (next, ++lastGrant);
        grants.Add(entry.Grant, name);
        turn.Wake(new NodeTimer(NodeTimerKind.HomeLockExpires, entry.Grant), LockTerm);
        Respond(next, HomeResult.Granted, name, turn);
    }

    void OnRetry(Requester waiting, NameLock entry, ObjectName name, Turn turn)
    {
        if (entry.Holder is not { } holder) return;
        if (members.Find(holder.Node) is { IsLive: false })
        {
            Release(entry);
            return;
        }
        outbox.Send(waiting.Address, new HomeResponse(waiting.Number, HomeResult.Queued, name, ObjectDelta.Empty), turn);
        // The holder's unlock may have been lost. A node that is done with a lock responds to its grant with another unlock.
        Respond(holder, HomeResult.Granted, name, turn);
    }

    void Release(NameLock entry)
    {
        grants.Remove(entry.Grant);
        entry.Holder = null;
    }

    void Respond(Requester to, HomeResult result, ObjectName name, Turn turn) =>
        outbox.Send(to.Address, new HomeResponse(to.Number, result, name, sync.DeltaFor(name, to.States)), turn);
}
