using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>What a gang needs from its auctioneer at one moment.</summary>
/// <param name="Lacks">The pods that must be awarded together. Zero once its pods may be placed one by one.</param>
/// <param name="ReadyAt">When enough pods may join a round; null while too few exist, or awards are unanswered.</param>
sealed record GangDemand(GangState State, int Lacks, Instant? ReadyAt)
{
    public bool IsPartlyPlaced => Lacks < State.Min;

    public static GangDemand Of(Gang gang, OpenPods open, SlotTable slots, IMemberList members, Instant now)
    {
        var state = GangState.Of(gang, slots, members, now);
        var lacks = state.Min - state.Admitted;
        var available = 0;
        var isAnswered = true;
        Instant readyAt = default;
        foreach (var slot in gang.Members.Values)
        {
            if (open.Find(slot.Id) is not { } pod || !slots.IsOpen(slot, now)) continue;
            if (pod.Stage == AuctionStage.Awarded) isAnswered = false;
            else if (pod.Stage == AuctionStage.Accepted && now < pod.NotBefore) lacks--;
            else
            {
                available++;
                if (pod.NotBefore > readyAt) readyAt = pod.NotBefore;
            }
        }
        if (state.Stands || !state.IsTorn && lacks <= 0) return new GangDemand(state, 0, now);
        return new GangDemand(state, Math.Max(lacks, 1), !state.IsTorn && isAnswered && available >= lacks ? readyAt : null);
    }
}
