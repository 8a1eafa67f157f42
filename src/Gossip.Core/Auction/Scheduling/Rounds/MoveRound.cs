using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>The responses to a node that offers one of its own pods.</summary>
sealed class MoveRound(ulong number)
{
    public ulong Number => number;

    public Dictionary<NodeId, BidResponse> Bids { get; } = [];

    /// <summary>The winner's response to its award; null until it comes.</summary>
    public Rejection? Result { get; private set; }

    public void Take(NodeId node, BidResponse? bid, AwardResponse? award)
    {
        if (bid is { Lots.Length: 1 }) Bids[node] = bid.Value;
        if (award is { Pods: [var result] }) Result ??= result;
    }
}
