using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Broadcasts;

/// <summary>Answered by <see cref="BroadcastSent"/>.</summary>
sealed record SendBroadcast(string Topic, ReadOnlyMemory<byte> Body, bool IncludesSelf) : DisklessRequest
{
    public int Size => Broadcast.SizeOf(Topic, Body);
}

/// <param name="Peers">How many other nodes it was sent to.</param>
sealed record BroadcastSent(int Peers) : Reply;

sealed record BroadcastArrived(string Topic, ReadOnlyMemory<byte> Body) : HostEvent;

/// <summary>Messages of unknown topics did not arrive.</summary>
sealed record BroadcastsMissed(string Sender, long Count) : HostEvent;

/// <summary>
/// Sends each message once to every live node, by stream, and never repeats it. After each window of messages it waits for the receivers,
/// so that a burst slows its publisher instead of overflowing the streams, which other protocols share.
/// </summary>
/// <remarks>
/// Inputs: <see cref="SendBroadcast"/>, the timer BroadcastDue. Messages: <see cref="Broadcast"/>, <see cref="BroadcastAck"/>.
/// Outputs: <see cref="BroadcastArrived"/>, <see cref="BroadcastsMissed"/>.
/// </remarks>
sealed class Broadcaster(IMemberList members, Outbox outbox) : INodePart, IMemberObserver
{
    /// <summary>An eighth of what a tunnel buffers.</summary>
    const int WindowBytes = 1 << 20;

    const int MaxWaitingBytes = 64 << 20;

    static readonly TimeSpan AckTimeout = TimeSpan.FromSeconds(2);

    readonly Queue<(RequestId Id, SendBroadcast Request)> waiting = [];
    readonly Dictionary<NodeId, (ulong StartId, ulong Number)> lastReceived = []; // looked up only
    readonly HashSet<NodeId> awaited = [];

    /// <summary>Nodes that missed the timeout. They still get every message, but nobody waits for them until they respond.</summary>
    readonly HashSet<NodeId> silent = [];

    ulong number;
    int waitingBytes, windowBytes;
    bool isSynced;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.Broadcast, MessageKind.BroadcastAck];
    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.BroadcastDue];
    public ReadOnlySpan<Type> Questions => new[] { typeof(SendBroadcast) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var request = (SendBroadcast)question;
        if (waitingBytes + request.Size > MaxWaitingBytes)
        {
            turn.Reply(id, new Refused(
                RefusedBecause.TooLarge, $"{MaxWaitingBytes >> 20} MiB of broadcasts wait to be sent. Await each call before the next"));
            return;
        }
        waitingBytes += request.Size;
        waiting.Enqueue((id, request));
        SendWaiting(turn);
    }

    /// <summary>Until now the node did not know whom to send to.</summary>
    public void OnSynced(Turn turn)
    {
        isSynced = true;
        SendWaiting(turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.Broadcast)
        {
            Receive(Codec.Read<Broadcast>(message.Body), message.Sender, turn);
            return;
        }
        if (Codec.Read<BroadcastAck>(message.Body).Number == number) awaited.Remove(message.Sender);
        silent.Remove(message.Sender);
        SendWaiting(turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (timer.Epoch != number) return;
        silent.UnionWith(awaited);
        awaited.Clear();
        SendWaiting(turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness || change.After is null) silent.Remove(change.Node);
        if (change.After is null) lastReceived.Remove(change.Node);
    }

    void SendWaiting(Turn turn)
    {
        while (isSynced && awaited.Count == 0 && waiting.TryDequeue(out var next))
        {
            waitingBytes -= next.Request.Size;
            turn.Reply(next.Id, Send(next.Request, turn));
        }
    }

    BroadcastSent Send(SendBroadcast request, Turn turn)
    {
        windowBytes += request.Size;
        var message = new Broadcast(outbox.StartId, ++number, WantsAck: windowBytes >= WindowBytes, request.Topic, request.Body);
        if (message.WantsAck) windowBytes = 0;
        var peers = 0;
        foreach (var member in members.Live)
        {
            if (member.Id == members.Self) continue;
            outbox.SendFrame(member.Address, message, turn);
            peers++;
            if (message.WantsAck && !silent.Contains(member.Id)) awaited.Add(member.Id);
        }
        if (awaited.Count > 0) turn.Wake(new NodeTimer(NodeTimerKind.BroadcastDue, Epoch: number), AckTimeout);
        if (request.IncludesSelf) turn.Signal(new BroadcastArrived(request.Topic, request.Body));
        return new BroadcastSent(peers);
    }

    void Receive(in Broadcast message, NodeId sender, Turn turn)
    {
        if (message.WantsAck) members.SendInOrder(outbox, sender, new BroadcastAck(message.Number), turn);
        if (lastReceived.TryGetValue(sender, out var last))
        {
            var expected = last.StartId == message.StartId ? last.Number + 1 : 1;
            // A stream that reconnects can repeat a frame, or overtake its old connection.
            if (message.Number < expected) return;
            if (message.Number > expected) turn.Signal(new BroadcastsMissed(members.NameOf(sender), (long)(message.Number - expected)));
        }
        lastReceived[sender] = (message.StartId, message.Number);
        turn.Signal(new BroadcastArrived(message.Topic, message.Body));
    }
}
