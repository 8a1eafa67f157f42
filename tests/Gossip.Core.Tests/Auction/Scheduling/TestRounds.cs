using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;

namespace Gossip.Core.Tests.Scheduling;

/// <summary>Plays the other side of a <see cref="TestNode"/>'s auctions.</summary>
static class TestRounds
{
    public static readonly TimeSpan Validity = TimeSpan.FromSeconds(1);

    public static readonly LotBid Full = new(Rejection.DoesNotFit, "full");

    /// <summary>The last request to each node since the last look; there must be some.</summary>
    public static (NodeId To, BidRequest Message)[] Requests(this TestNode node)
    {
        var requests = node.Take<BidRequest>().Reverse().DistinctBy(request => request.To).Reverse().ToArray();
        Assert.NotEmpty(requests);
        return requests;
    }

    /// <summary>Lets time pass until a round asks somebody.</summary>
    public static (NodeId To, BidRequest Message)[] NextRequests(this TestNode node, TimeSpan within)
    {
        for (var end = node.Now.Monotonic + within; !node.Said.Exists(said => said.Message is BidRequest) && node.Now.Monotonic < end;)
            node.Pass(5);
        return node.Requests();
    }

    /// <summary>An invited node gives the same bid for each lot, with room for so many pods.</summary>
    public static void Respond(this TestNode node, (NodeId To, BidRequest Message) request, LotBid bid, int room = 10) => node.Hear(
        request.To, new BidResponse(request.Message.Round, Some.Room(4000, 4096, room), [.. request.Message.Lots.Select(_ => bid)]));

    public static void Respond(this TestNode node, IEnumerable<(NodeId To, BidRequest Message)> requests, LotBid bid, int room = 10)
    {
        foreach (var request in requests) node.Respond(request, bid, room);
    }

    public static void Respond(this TestNode node, (NodeId To, AwardRequest Message) award, Rejection result) =>
        node.Hear(award.To, new AwardResponse(award.Message.Round, [.. award.Message.Pods.Select(_ => result)], "changed its mind"));

    public static LotBid Rejecting(PodRun run, Rejection why, Epoch next = default) =>
        new(why, $"{why}") { Except = [new PodRejection(run.Pod.Key, why, next)] };

    public static PodRun[] Runs(this IEnumerable<(NodeId To, AwardRequest Message)> awards) =>
        [.. awards.SelectMany(award => award.Message.Pods).Select(pod => pod.Run).OrderBy(run => run.Pod)];

    /// <summary>An auctioneer asks the node to bid for some runs of one template.</summary>
    public static BidResponse[] Ask(this TestNode node, NodeId auctioneer, ulong round, params PodRun[] runs)
    {
        node.Hear(auctioneer, new BidRequest(round, Validity, [RequestedLot.Of(runs)]));
        return [.. node.Take<BidResponse>().Select(response => response.Message)];
    }

    /// <summary>An auctioneer awards the node some runs. Returns what it says of each.</summary>
    public static ImmutableArray<Rejection> Award(this TestNode node, NodeId auctioneer, ulong round, params PodRun[] runs)
    {
        node.Hear(auctioneer, new AwardRequest(round, [.. runs.Select(run => new AwardedPod(run, new Victory(9, 2)))]));
        return Assert.Single(node.Take<AwardResponse>()).Message.Pods;
    }

    public static PodRun[] FirstRuns(this TestNode node, int count) =>
        [.. node.Pods.Take(count).Select(pod => new PodRun(pod, Epoch.First))];
}
