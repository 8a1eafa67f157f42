using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Holds a new owner back until the earlier homes have handed over their items. Otherwise it would accept an id twice, or run an item
/// that has finished. No item is lost without this wait, so it ends when a peer stays silent.
/// </summary>
sealed class QueueTakeover(string queue, QueueHost host, QueueSlots slots)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    readonly HashSet<NodeId> drained = [];
    NodeId[] nearby = [];
    ulong number = host.NewToken();
    Instant probeAt;
    Instant? giveUpAt;

    public bool IsDone { get; private set; }

    /// <summary>No peer was given up on.</summary>
    public bool IsDrained => Array.TrueForAll(nearby, drained.Contains);

    public void Place(QueuePlacement placement, Turn turn) => (nearby, probeAt) = (placement.Nearby, turn.Monotonic);

    /// <summary>The others may have used another owner for a while.</summary>
    public void Restart(Turn turn)
    {
        (IsDone, number, probeAt, giveUpAt) = (false, host.NewToken(), turn.Monotonic, null);
        drained.Clear();
    }

    public void OnProgress(Turn turn) => giveUpAt = host.HasSynced ? turn.Monotonic + Timeout : null;

    public void OnDrained(NodeId sender, in QueueDrained response)
    {
        if (response.Number == number) drained.Add(sender);
    }

    public void Flush(ulong tenure, Turn turn)
    {
        if (IsDone || !host.KnowsPeers(turn.Monotonic)) return;
        if (host.HasSynced) giveUpAt ??= turn.Monotonic + Timeout;
        IsDone = IsDrained || turn.Monotonic >= giveUpAt;
        IsDone &= host.HasSynced || Array.Exists(nearby, SendsOptions);
        IsDone &= host.Rejoin.IsCurrent || host.Rejoin.IsWaiting; // Otherwise it will know in a moment.
        if (IsDone) return;
        if (turn.Monotonic >= probeAt)
        {
            probeAt = turn.Monotonic + host.Retry;
            foreach (var node in nearby)
                if (!drained.Contains(node)) host.Send(node, new QueueProbe(queue, tenure, number) { Slots = slots }, turn);
        }
        host.FlushAt(probeAt, turn);
    }

    /// <summary>Without the queue's options, an owner could acknowledge an item with too few copies.</summary>
    bool SendsOptions(NodeId peer) => host.Members.Find(peer) is { Capacity.HasStarted: true };
}
