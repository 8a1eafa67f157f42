using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Requests;

/// <summary>This node as a member of another's <see cref="StartQuorum"/>. It decides nothing: it stores rows and reports others.</summary>
/// <remarks>Inputs: <see cref="StartRequest"/>. Outputs: <see cref="StartResponse"/>.</remarks>
sealed class StartResponder(SlotTable slots, Replicator rows, Outbox outbox) : INodePart
{
    /// <summary>Nothing is stored under it. Writing it makes all earlier records durable.</summary>
    const string SyncKey = "start-sync";

    List<(StartRequest Request, NodeAddress From)> received = [];

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.StartRequest];

    public void OnMessage(in Message message, Turn turn)
    {
        // A node that has lost its data would report no rival, although it had stored one.
        if (!rows.HasSynced) return;
        var request = Codec.Read<StartRequest>(message.Body);
        rows.Merge(request.Rows.Rows, [], turn);
        received.Add((request, message.From));
    }

    /// <summary>The requests of one turn share a sync.</summary>
    public void OnSettled(Turn turn)
    {
        if (received.Count == 0) return;
        var batch = received;
        received = [];
        rows.Own.Keep(SyncKey, default, turn, later =>
        {
            foreach (var (request, from) in batch) outbox.Send(from, Respond(request, later.Monotonic), later);
        });
    }

    StartResponse Respond(StartRequest request, Instant now)
    {
        var known = request.Rows.States;
        var rivals = slots.Locks.RivalsOf(request.Pod, request.Lock, now).Select(rival => rival.Uid);
        var news = rivals.Concat(slots.FactsOf(request.Pod)?.SlotRows ?? []).Select(rows.Find).OfType<Row>()
            .Where(row => !known.Contains(new RowState(row.Uid, row.Mark()))).ToArray();

        // An object that is gone has taken its facts along, and only its removal says that the pod is over.
        var removed = known.Select(state => state.Uid).Where(uid => rows.Find(uid) is null && rows.Covers(uid));
        var isComplete = news.Length <= ObjectDelta.MaxRows;
        return new StartResponse(request.Number, new ObjectDelta([], [.. news.Take(ObjectDelta.MaxRows)], [.. removed], isComplete));
    }
}
