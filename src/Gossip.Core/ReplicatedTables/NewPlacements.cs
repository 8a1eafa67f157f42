using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Replication;

/// <summary>
/// Delays the push of placements that this node has just logged. A pod's first status is often written in the same turn, and a push
/// carries the whole row. So in a burst, waiting for that one sync halves what every other node receives.
/// </summary>
/// <remarks>Timer: PlacementsDue.</remarks>
/// <param name="maxDelay">For a disk that hangs.</param>
/// <param name="spread">Sends the present state of a row.</param>
sealed class NewPlacements(TimeSpan maxDelay, Action<Uid> spread)
{
    /// <summary>With fewer writes on their way to the log there is no burst, and latency counts more.</summary>
    public const int MinPendingWrites = 16;

    readonly List<Uid> ofThisTurn = [];
    readonly SortedSet<Uid> delayed = [];
    bool isTimerSet;

    public void Add(Uid row) => ofThisTurn.Add(row);

    /// <summary>A later write has spread the row.</summary>
    public void Remove(Uid row) => delayed.Remove(row);

    public void OnSettled(PendingWrites pending, Turn turn)
    {
        foreach (var row in ofThisTurn)
        {
            if (pending.Count >= MinPendingWrites && pending.Find(row) is not null) delayed.Add(row);
            else spread(row);
        }
        ofThisTurn.Clear();
        if (isTimerSet || delayed.Count == 0) return;
        isTimerSet = true;
        turn.Wake(new NodeTimer(NodeTimerKind.PlacementsDue), maxDelay);
    }

    public void OnTimer()
    {
        isTimerSet = false;
        foreach (var row in delayed) spread(row);
        delayed.Clear();
    }
}
