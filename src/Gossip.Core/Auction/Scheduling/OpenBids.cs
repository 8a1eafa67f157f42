using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>An auctioneer as its bidders see it.</summary>
readonly record struct BidCaller(NodeId Id, NodeAddress Address);

/// <summary>A request that this node remembers until it expires, so that it can recognise the award. It holds no capacity.</summary>
sealed class OpenBid(BidCaller caller, BidRequest request, Instant received)
{
    ILookup<Uid, int>? lotsByWorkload;

    public BidCaller Caller => caller;
    public BidRequest Request => request;

    /// <summary>On this node's clock. A later award is declined, so the auctioneer knows when it may choose another node.</summary>
    public Instant Expires => received + request.Validity;

    public Instant Received => received;

    /// <summary>The last response; null while there is none yet.</summary>
    public BidResponse? Response { get; set; }

    /// <summary><see cref="OwnNode.Fullness"/> and <see cref="Books.Admitted"/> at the last response.</summary>
    public (int Fullness, long Admitted) Basis { get; set; }

    public bool IsMove => request.Lots is [{ IsMove: true }];

    /// <summary>Its award came. A copy of that award must not place pods that the first one declined.</summary>
    public bool IsAwarded { get; set; }

    /// <summary>The lots with a reservation here that the response has room for.</summary>
    public List<Lot> Served => field ??= [];

    /// <summary>Questions to the host app that it waits for.</summary>
    public int Questions { get; set; }

    /// <summary>Positions in the request.</summary>
    public IEnumerable<int> LotsOf(Uid workload) =>
        (lotsByWorkload ??= Enumerable.Range(0, request.Lots.Length).ToLookup(lot => request.Lots[lot].Workload))[workload];

    /// <inheritdoc cref="RequestedLot.Use"/>
    public Load UseOf(PodRun run) => LotsOf(run.Pod.Workload).Select(lot => request.Lots[lot].Use).FirstOrDefault();

    /// <summary>The bid that covers a pod; null if the node rejected its lot.</summary>
    public LotBid? OfferFor(PodRun run)
    {
        foreach (var lot in LotsOf(run.Pod.Workload))
        {
            if (!request.Lots[lot].Contains(run)) continue;
            return Response?.Lots[lot] is { IsOffer: true } offer ? offer : null;
        }
        return null;
    }
}

/// <summary>The requests that this node has received and that have not expired.</summary>
sealed class OpenBids
{
    static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    readonly Dictionary<(NodeId Auctioneer, ulong Round), OpenBid> bids = [];
    bool isSweepDue;

    public IEnumerable<OpenBid> All => bids.Values;

    public OpenBid? Find(BidCaller caller, ulong round, Instant now) =>
        bids.GetValueOrDefault((caller.Id, round)) is { } bid && now < bid.Expires ? bid : null;

    public OpenBid Add(BidCaller caller, in BidRequest request, Turn turn)
    {
        ScheduleSweep(turn);
        return bids[(caller.Id, request.Round)] = new OpenBid(caller, request, turn.Monotonic);
    }

    /// <summary>The lots of a workload that other auctioneers may still award to this node.</summary>
    public IEnumerable<(NodeId Auctioneer, RequestedLot Lot)> OfOthers(Uid workload, NodeId except, Instant now)
    {
        foreach (var bid in bids.Values)
        {
            if (bid.Caller.Id == except || bid.IsAwarded || bid.IsMove || now >= bid.Expires) continue;
            foreach (var lot in bid.LotsOf(workload)) yield return (bid.Caller.Id, bid.Request.Lots[lot]);
        }
    }

    public void OnTimer(Turn turn)
    {
        isSweepDue = false;
        foreach (var (key, bid) in bids)
            if (turn.Monotonic >= bid.Expires) bids.Remove(key);
        if (bids.Count > 0) ScheduleSweep(turn);
    }

    void ScheduleSweep(Turn turn)
    {
        if (isSweepDue) return;
        isSweepDue = true;
        turn.Wake(new NodeTimer(NodeTimerKind.BidExpires), SweepInterval);
    }
}
