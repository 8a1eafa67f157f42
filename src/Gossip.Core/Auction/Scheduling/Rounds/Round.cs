using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

enum RoundStage : byte
{
    /// <summary>The requests are out, and <see cref="BidCollector"/> takes the responses.</summary>
    Bidding,

    /// <summary>The awards are out, and <see cref="AwardTracker"/> takes the responses.</summary>
    Awarding,

    Done,
}

/// <summary>A round under way: its plan, its stage, and the responses so far.</summary>
sealed class Round(RoundPlan plan)
{
    readonly List<(NodeId Node, LotBid Bid)>[] bidsByLot = [.. plan.Lots.Select(_ => new List<(NodeId, LotBid)>())];

    public RoundPlan Plan => plan;
    public RoundStage Stage { get; private set; }
    public Instant StageBegan { get; private set; } = plan.StartedAt;

    /// <summary>The last response of each node.</summary>
    public Dictionary<NodeId, BidResponse> Bids { get; } = [];

    /// <summary>The nodes whose requests are still to be sent. In a wide round, the most important come first.</summary>
    public Queue<NodeId> Unasked { get; } = new(plan.Requests.Count > BidCollector.MaxAskedAtOnce
        ? plan.Lots.SelectMany(lot => lot.Consulted).Union(plan.Lots.SelectMany(lot => lot.Invitation.Nodes))
        : plan.Requests.Keys);

    /// <summary>When the last of them was sent.</summary>
    public Instant AskedAt { get; set; } = plan.StartedAt;

    /// <summary>The nodes that were asked and have not responded, or only to say that they are behind.</summary>
    public HashSet<NodeId> Missing { get; } = [];

    /// <summary>The nodes that were sent rows that they lacked.</summary>
    public HashSet<NodeId> Updated { get; } = [];

    /// <summary>The nodes whose <see cref="RatingsDone"/> came before the round closed.</summary>
    public HashSet<NodeId> Rated { get; } = [];

    /// <summary>The awards without a response.</summary>
    public Dictionary<NodeId, AwardRequest> Awards { get; } = [];

    public Instant ResendAt { get; private set; } = plan.StartedAt + plan.Timeouts.Resend;

    /// <summary>For when its timer is set.</summary>
    public Instant? WakeAt { get; set; }

    /// <summary>The responses for one lot of the plan, in no order.</summary>
    public IReadOnlyList<(NodeId Node, LotBid Bid)> BidsFor(int lot) => bidsByLot[lot];

    public void Take(NodeId node, in BidResponse response)
    {
        Check.That(Stage == RoundStage.Bidding);
        var lots = plan.Requests[node].Lots;
        var isFirst = Bids.TryAdd(node, response);
        if (!isFirst) Bids[node] = response;
        for (var i = 0; i < lots.Length; i++)
        {
            if (!isFirst) bidsByLot[lots[i]].RemoveAll(earlier => earlier.Node == node);
            bidsByLot[lots[i]].Add((node, response.Lots[i]));
        }
    }

    public void MoveTo(RoundStage next, Instant now)
    {
        Check.That(next == Stage + 1);
        Stage = next;
        StageBegan = now;
        ResendAt = now + plan.Timeouts.Resend;
    }

    /// <summary>When time alone may next move it on.</summary>
    public Instant NextDeadline(Instant now)
    {
        var timeouts = plan.Timeouts;
        var limit = StageBegan + (Stage == RoundStage.Bidding ? timeouts.MaxBidding : timeouts.MaxAwarding);

        // A node that the round waits for may become suspect, so it looks once in each window.
        var next = Stage == RoundStage.Bidding && now < AskedAt + timeouts.Window ? AskedAt + timeouts.Window : now + timeouts.Window;
        if (ResendAt < next) next = ResendAt;
        return now < limit && limit < next ? limit : next;
    }

    /// <summary>Whether to repeat what has no response. The pauses grow, since a response that is this late is probably not lost.</summary>
    public bool TakeResend(Instant now)
    {
        if (now < ResendAt) return false;
        ResendAt = now + plan.Timeouts.Resend + (now - StageBegan) / 2;
        return true;
    }
}
