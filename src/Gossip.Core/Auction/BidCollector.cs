using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Scheduling;

/// <summary>The first stage of a round: sends the requests, takes the responses, and says when there are enough.</summary>
sealed class BidCollector(
    SlotTable slots, IMemberList members, ITables tables, Outbox outbox, AuctionRing ring, Distrust distrust, RoundPacer pacer)
{
    /// <summary>Rows that a node is sent in one round. What is longer waits for gossip.</summary>
    const int MaxUpdateBytes = 64 * 1024;

    /// <summary>
    /// A round asks so many nodes at first, and another for each response. Responses of thousands at once would overflow this node's
    /// socket and its listen queue.
    /// </summary>
    public const int MaxAskedAtOnce = 100;

    /// <summary>Nodes that a round waited for in vain. No round does that again until they respond in time.</summary>
    readonly HashSet<NodeId> late = [];

    /// <summary>What others said of epochs since the slot table last looked.</summary>
    public List<EpochReport> Reports { get; } = [];

    public void Forget(NodeId node) => late.Remove(node);

    /// <summary>Repeats the requests without a response, and asks further nodes, so that silent ones hold up no others.</summary>
    public void SendRequests(Round round, Turn turn)
    {
        foreach (var node in round.Missing) Send(round, node, turn);
        AskNext(round, MaxAskedAtOnce, turn);
    }

    public void OnResponse(Round round, NodeId node, in BidResponse response, Turn turn)
    {
        if (round.Stage != RoundStage.Bidding || !round.Missing.Contains(node)) return;
        var request = round.Plan.Requests[node];
        if (response.Lots.Length != request.Lots.Length) throw Codec.Bad("bidResponse.lots", "does not match the request");
        if (!round.Bids.ContainsKey(node)) AskNext(round, 1, turn);
        round.Take(node, response);
        LearnEpochs(node, request.Message, response, turn.Now);

        var lagging = new List<PodId>();
        var isFinal = true;
        for (var i = 0; i < request.Lots.Length; i++)
        {
            var lot = round.Plan.Lots[request.Lots[i]];
            var bid = response.Lots[i];
            isFinal &= !MayChange(bid.Rejection, lot, node);
            foreach (var pod in bid.Except)
                if (pod.Why is Rejection.Behind or Rejection.PlacedElsewhere && MayChange(pod.Why, lot, node))
                    lagging.Add(lot.Request.First.Pod with { Key = pod.Pod });
        }
        if (isFinal && lagging.Count == 0)
        {
            round.Missing.Remove(node);
            late.Remove(node);
        }
        else if (lagging.Count > 0 && round.Updated.Add(node)) SendRows(node, request, lagging, turn);
    }

    /// <summary>Whether the round closes now. Past its window it waits only for nodes that could change its result.</summary>
    public bool TryClose(Round round, Instant now)
    {
        var waited = now - round.StageBegan;
        if (round.Missing.Count + round.Unasked.Count == 0) return true;
        var isAsking = round.Unasked.Count > 0 || now - round.AskedAt < round.Plan.Timeouts.Window;
        if (isAsking && waited < round.Plan.Timeouts.MaxBidding) return false;
        var awaited = round.Missing.Where(node => !late.Contains(node) && members.Find(node) is { State: MemberState.Alive }).ToArray();

        // Then the cluster is busy, and the few that were quick would get every pod.
        var areMostSilent = awaited.Count(node => !round.Bids.ContainsKey(node)) * 2 > round.Plan.Requests.Count;
        if (waited < round.Plan.Timeouts.MaxBidding) return !areMostSilent && !awaited.Any(node => IsNeeded(round, node, now));
        if (areMostSilent || isAsking) pacer.SlowDown();
        else late.UnionWith(awaited);
        return true;
    }

    void AskNext(Round round, int count, Turn turn)
    {
        for (; count > 0 && round.Unasked.TryDequeue(out var node); count--)
        {
            round.Missing.Add(node);
            round.AskedAt = turn.Monotonic;
            Send(round, node, turn);
        }
    }

    void Send(Round round, NodeId node, Turn turn)
    {
        var request = round.Plan.Requests[node];
        outbox.Send(request.Address, request.Message, turn);
    }

    /// <summary>Whether the node may respond otherwise in a moment, since it sees the cluster otherwise than this node does.</summary>
    static bool MayChange(Rejection rejection, PlannedLot lot, NodeId node) =>
        rejection == Rejection.Behind
        || rejection is Rejection.PlacedElsewhere or Rejection.Neighbours or Rejection.NotReady
        && lot is { Invitation.LooksFeasible: true, HasHome: false } && !lot.Consulted.Contains(node);

    bool IsNeeded(Round round, NodeId node, Instant now)
    {
        var isSilent = !round.Bids.ContainsKey(node);
        foreach (var index in round.Plan.Requests[node].Lots)
        {
            var lot = round.Plan.Lots[index];
            if (!lot.HasHome && isSilent && ring.MustRespond(node, lot.Point, now)) return true;

            // It may have cheaper victims, or need none.
            if (isSilent && lot.Request.MayEvict && round.BidsFor(index).Any(one => one.Bid.Evicts is not null)) return true;

            // Nothing predicts what a host app bids.
            var lacksBid = isSilent || round.BidsFor(index).Any(one => one.Node == node && one.Bid.Rejection == Rejection.Behind);
            if (lot is { IsRated: true, Invitation.LooksFeasible: true } && lacksBid && !lot.Consulted.Contains(node)) return true;

            // A pod that keeps failing must not hold up each round of its namespace.
            if (lot.IsRetry || !lot.Invitation.LooksFeasible || lot.Consulted.Contains(node)) continue;
            if (isSilent && lot.Invitation.PreferredHosts.Contains(node)) return true;
            var offers = round.BidsFor(index).Where(one => one.Bid.IsOffer).Select(one => one.Node).ToArray();
            if (isSilent && round.BidsFor(index).All(one => !one.Bid.IsOffer || one.Bid.IsLastResort)) return true;
            if (lot.Invitation.Preferred.Contains(node) && !offers.Any(lot.Invitation.Preferred.Contains)) return true;

            // Otherwise the node that first hears of a loss would get all its single pods.
            if (lot.Siblings is null && round.BidsFor(index).Any(one => one.Node == node && one.Bid.Rejection == Rejection.PlacedElsewhere))
                return true;

            // The default spread would give it a pod, unless the others have enough places with fewer siblings.
            if (lot.Siblings is not { } siblings) continue;
            if (offers.Sum(other => Math.Max(0, siblings.On(node) - siblings.On(other))) < lot.Request.Count) return true;
        }
        return false;
    }

    void LearnEpochs(NodeId node, in BidRequest request, in BidResponse response, Now now)
    {
        var before = Reports.Count;
        for (var i = 0; i < response.Lots.Length; i++)
            foreach (var (key, _, next) in response.Lots[i].Except)
                if (next != Epoch.None && slots.Find(request.Lots[i].First.Pod with { Key = key }) is { } slot
                    && EpochReport.IsNews(slot, next)) Reports.Add(new EpochReport(slot.Id, next));

        // It costs those pods the round, so a node that says so again and again is lying.
        if (Reports.Count > before) distrust.Failed(node, now);
    }

    /// <summary>
    /// Sends a node what this one knows of the pods, and asks again. Otherwise a new pod, or one that was evicted to go to an empty node,
    /// would often end on whichever node heard of it first.
    /// </summary>
    void SendRows(NodeId node, NodeRequest request, List<PodId> pods, Turn turn)
    {
        if (node == members.Self) return;
        var bytes = 0;
        foreach (var uid in pods.SelectMany(RowsOf).OfType<Uid>().Distinct())
            if (tables.Find(uid) is { } row && (bytes += RowCodec.Measure(row)) <= MaxUpdateBytes)
                outbox.SendFrame(request.Address, new RowDelta(row), turn);

        // The stream keeps the request behind the rows.
        outbox.SendFrame(request.Address, request.Message, turn);
    }

    IEnumerable<Uid?> RowsOf(PodId pod)
    {
        var slot = slots.Find(pod);
        var placements = (slot?.Admissions ?? []).Select(placement => (Uid?)placement.Uid);
        return [pod.Workload, slots.FactsOf(pod.Workload)?.FactsRow, slot?.FactsRow, .. placements];
    }
}
