using Gossip.Core;
using Gossip.Core.Scheduling;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A2 is judged by the bids that an auctioneer could choose from, and by no others.</summary>
public class WinnerCheckerTests
{
    readonly Cluster cluster = Cluster.Of(4).Seed(1).ExpectAllMembersAgree().For(20.Seconds());

    [Fact]
    public void A_bid_that_comes_after_a_gang_has_chosen_its_winner_does_not_count()
    {
        // More pods than are auctioned at once, so the first winners wait. None has a sibling, so scores alone decide.
        const int Pods = 6;
        for (var part = 0; part < Pods; part++) cluster.World.Nodes[0].Ask(SimGangs.Deployment("band", part, 1, Pods, 100), _ => { });
        var (auctioneer, round, slow) = PauseAnInvitedNode();
        RunUntil(() => !round.IsAsking);
        Assert.Equal(AuctionStage.Held, round.Auctions[0].Stage);

        SendBestBid(slow, slow.Machine!.Boot, auctioneer, round);

        cluster.Resume(slow.Index);
        RunUntil(() => cluster.RunningOf("band") == Pods);
    }

    [Fact]
    public void A_bid_with_an_earlier_boot_number_does_not_count()
    {
        cluster.Crowd(1);
        var (auctioneer, round, slow) = PauseAnInvitedNode();

        SendBestBid(slow, slow.Machine!.Boot - 1, auctioneer, round);
        RunUntil(() => round.HasAwarded);

        Assert.Equal(1, cluster.Sometimes("a message of an earlier life is rejected"));
        cluster.Resume(slow.Index).ExpectRuns("crowd");
    }

    /// <summary>Waits for a round to open, and pauses a node before the request reaches it.</summary>
    (SimNode Auctioneer, Round Round, SimNode Paused) PauseAnInvitedNode()
    {
        var open =
            from node in cluster.World.Nodes
            from auction in node.Machine!.Auctioneer.Auctions
            where auction.Stage == AuctionStage.Asking
            from invited in auction.Round.Asked
            where invited.State == AnswerState.Silent
            select (Auctioneer: node, auction.Round, Paused: cluster.World.NodeOf(invited.Node)!);
        RunUntil(open.Any);
        var first = open.First();
        cluster.Pause(first.Paused.Index);
        return first;
    }

    void SendBestBid(SimNode bidder, ulong boot, SimNode auctioneer, Round round)
    {
        var datagram = new WireBuffer(Limits.DatagramPayload);
        Envelope.WriteHeader(datagram, bidder.Id, boot);
        Envelope.Append(datagram, new Bid(round.Number, round.Lead, Scoring.Greatest, ""));
        cluster.World.Handle(auctioneer, NodeInput.DatagramArrived(bidder.Address, datagram.WrittenMemory));
    }

    void RunUntil(Func<bool> holds)
    {
        var held = cluster.World.RunUntil(holds, 5.Seconds(), every: TimeSpan.FromMicroseconds(50));
        Assert.Empty(cluster.World.Violations);
        Assert.True(held);
    }
}
