using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Instances;

/// <summary>
/// Finds out when a stopping run has no requests left. Only the callers know that, so its host asks them all. Each responds once its own
/// tables show the run as unready, which stops new requests, and its earlier requests have ended.
/// </summary>
sealed class InstanceDrainer(SlotTable slots, IMemberList members, InstanceUses uses, Outbox outbox) : INodePart, ISlotObserver
{
    sealed record Drain(RequestId Request, InstanceId Id, Instant Deadline, List<NodeId> Awaited)
    {
        public Instant SendAt { get; set; }
        public TimeSpan Backoff { get; set; } = ResendInterval;
    }

    const ulong FlushTimer = 0, ResendTimer = 1;

    /// <summary>More go by stream, because a burst of datagrams would overflow the receiver's buffer.</summary>
    const int MaxByDatagram = 32;

    /// <summary>The runs of a stopping host share their frames.</summary>
    static readonly TimeSpan FlushDelay = TimeSpan.FromMilliseconds(2);

    static readonly TimeSpan ResendInterval = TimeSpan.FromMilliseconds(500), MaxBackoff = TimeSpan.FromSeconds(4);
    static readonly Type[] requests = [typeof(DrainInstance), typeof(ConfirmDrain)];

    readonly SortedDictionary<ulong, Drain> drains = [];
    readonly List<(NodeId To, DrainRequest Message)> unsentRequests = [];
    readonly List<(NodeId To, DrainResponse Message)> unsentResponses = [];

    /// <summary>Requests that came before the news of their pod. Looked up only.</summary>
    readonly Dictionary<PodId, (NodeId Host, DrainRequest Request)> early = [];

    ulong lastNumber = outbox.StartId >> 1; // A response to an earlier process must not match.
    bool isResendDue;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.DrainRequest, MessageKind.DrainResponse];
    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.InstanceDrainDue];
    public ReadOnlySpan<Type> Questions => requests;

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (question is ConfirmDrain confirm) Enqueue(unsentResponses, confirm.Host, new DrainResponse(confirm.Number), turn);
        // An instance falls asleep only without callers.
        if (question is DrainInstance drain && uses.Find(drain.Id, turn).Status?.Phase != InstancePhase.Asleep) Begin(id, drain, turn);
        else turn.Reply(id, new InstanceDrained());
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.DrainRequest)
        {
            OnRequest(message.Sender, Codec.Read<DrainRequest>(message.Body), turn);
            return;
        }
        var number = Codec.Read<DrainResponse>(message.Body).Number;
        if (drains.TryGetValue(number, out var drain) && drain.Awaited.Remove(message.Sender) && drain.Awaited.Count == 0)
            Advance(number, drain, turn);
    }

    public void OnSlot(PodId pod, Turn turn)
    {
        if (early.Count > 0 && early.Remove(pod, out var one)) OnRequest(one.Host, one.Request, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (timer.Subject == FlushTimer)
        {
            Flush(unsentRequests, turn);
            Flush(unsentResponses, turn);
            return;
        }
        isResendDue = false;
        foreach (var (number, drain) in drains.ToArray()) Advance(number, drain, turn);
    }

    void Begin(RequestId id, DrainInstance request, Turn turn)
    {
        var drain = new Drain(id, request.Id, turn.Monotonic + request.Timeout, []) { SendAt = turn.Monotonic };
        foreach (var member in members.Live) drain.Awaited.Add(member.Id);
        drains.Add(++lastNumber, drain);
        Advance(lastNumber, drain, turn);
    }

    void Advance(ulong number, Drain drain, Turn turn)
    {
        drain.Awaited.RemoveAll(node => members.Find(node) is not { IsLive: true, IsWitness: false });
        if (drain.Awaited.Count == 0 || turn.Monotonic >= drain.Deadline)
        {
            drains.Remove(number);
            turn.Reply(drain.Request, new InstanceDrained());
            return;
        }
        if (turn.Monotonic >= drain.SendAt)
        {
            foreach (var node in drain.Awaited) Enqueue(unsentRequests, node, new DrainRequest(drain.Id, number), turn);
            drain.SendAt = turn.Monotonic + drain.Backoff;
            if (drain.Backoff < MaxBackoff) drain.Backoff += drain.Backoff;
        }
        if (!isResendDue) turn.Wake(new NodeTimer(NodeTimerKind.InstanceDrainDue, ResendTimer), ResendInterval);
        isResendDue = true;
    }

    void OnRequest(NodeId host, DrainRequest request, Turn turn)
    {
        if (uses.Find(request.Id, turn).Status is { Phase: InstancePhase.Running } status && status.Host!.Id == host)
            early[slots.Instances.SlotOf(status.Instance)!.Id] = (host, request);
        else if (uses.Has(request.Id)) turn.Signal(new InstanceDraining(request.Id, host, request.Number));
        else Enqueue(unsentResponses, host, new DrainResponse(request.Number), turn);
    }

    void Enqueue<TMessage>(List<(NodeId, TMessage)> unsent, NodeId to, TMessage message, Turn turn)
    {
        if (unsentRequests.Count + unsentResponses.Count == 0)
            turn.Wake(new NodeTimer(NodeTimerKind.InstanceDrainDue, FlushTimer), FlushDelay);
        unsent.Add((to, message));
    }

    void Flush<TMessage>(List<(NodeId To, TMessage Message)> unsent, Turn turn) where TMessage : IWireMessage<TMessage>
    {
        foreach (var batch in unsent.GroupBy(one => one.To, one => one.Message))
        {
            if (members.Find(batch.Key) is not { } member) continue;
            if (member.Id != members.Self && batch.Count() > MaxByDatagram) outbox.SendFrames(member.Address, batch.ToList(), turn);
            else
                foreach (var message in batch) outbox.Send(member.Address, message, turn);
        }
        unsent.Clear();
    }
}
