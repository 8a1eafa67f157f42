using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>
/// A token bucket for the batches that a node pushes. Each batch wakes a node, which costs more than a dozen rows. So the bucket fills
/// slowly while the children are short of CPU, and fast while they keep up.
/// </summary>
sealed class PushLimit(NodeTimings timings)
{
    /// <summary>So many batches pass at once.</summary>
    const int Burst = 50;

    /// <summary>Batches in a gossip interval: 300 and 50 a second on a local network.</summary>
    const int Rate = 60, RateWhileBusy = 10;

    double spent;
    Instant spentAt;
    TimeSpan perBatch = timings.GossipInterval / Rate;

    /// <summary>When the next batches may be sent; null for at once.</summary>
    public Instant? SendsFrom => spent > Burst ? spentAt + perBatch * (spent - Burst) : null;

    public void Spend(int batches, bool areChildrenBusy, Instant now)
    {
        spent = Math.Max(0, spent - (now - spentAt) / perBatch) + batches;
        spentAt = now;
        perBatch = timings.GossipInterval / (areChildrenBusy ? RateWhileBusy : Rate);
    }
}
