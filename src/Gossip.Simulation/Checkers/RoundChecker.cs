using Gossip.Core.Membership;
using Gossip.Core.Scheduling;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>A8: nothing lingers. Bids expire, each stage of a round ends within its timeout, and no award is forgotten.</summary>
internal sealed class RoundChecker(World world) : Checker(world, "A8")
{
    /// <summary>For timers that are set to what comes a moment later, and clocks that drift.</summary>
    static readonly TimeSpan Slack = TimeSpan.FromSeconds(1);

    readonly TimeSpan[] stoodStill = new TimeSpan[world.Nodes.Length];
    int seconds;

    /// <summary>One node each time, so that large clusters cost no more; those that stood still have much to do first.</summary>
    public override void EverySecond()
    {
        foreach (var node in World.Nodes)
            if (node.IsPaused || node.Cpu.IsStarved) stoodStill[node.Index] = World.Elapsed;
        var one = World.Nodes[seconds++ % World.Nodes.Length];
        if (one.IsUp && World.Elapsed - stoodStill[one.Index] > 2 * Slack) Look(one);
    }

    public override void AtRest()
    {
        foreach (var node in World.Nodes)
            if (node.IsUp) Look(node);
    }

    void Look(SimNode node)
    {
        var now = node.Now.Monotonic;
        var auctioneer = node.Machine!.Auctioneer;
        foreach (var bid in node.Machine.Bidder.OpenBids)
            if (bid.Expires + 2 * Slack < now) Violated(node, $"keeps a bid {(now - bid.Expires).TotalSeconds:0.0} s beyond its time");
        foreach (var round in auctioneer.Rounds)
        {
            var timeout = round.Stage == RoundStage.Bidding ? round.Plan.Timeouts.MaxBidding : round.Plan.Timeouts.MaxAwarding;
            timeout += Timeouts.OverloadGrace(round.Awards.Keys.Select(node.Machine.Members.LagWith).DefaultIfEmpty().Max());
            if (round.StageBegan + timeout + Slack < now)
                Violated(node, $"is {round.Stage} in {round.Plan.Namespace} since {(now - round.StageBegan).TotalSeconds:0.0} s");
        }
        if (auctioneer.Rounds.Any()) return;
        foreach (var pod in auctioneer.Open.Lots.SelectMany(lot => lot.Pods))
            if (pod.Stage == AuctionStage.Awarded) Violated(node, $"waits for an award of {pod.Run} that no round has");
    }
}
