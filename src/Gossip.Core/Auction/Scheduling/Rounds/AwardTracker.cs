using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Scheduling;

/// <summary>The second stage of a round: sends the awards until each node has responded, and reopens the pods that were declined.</summary>
sealed class AwardTracker(
    NodeTimings timings, IMemberList members, Outbox outbox, OpenPods open, Distrust distrust, RoundPacer pacer, RandomStream random)
{
    public void SendAwards(Round round, Turn turn)
    {
        foreach (var (node, award) in round.Awards) outbox.Send(round.Plan.Requests[node].Address, award, turn);
    }

    public void OnResponse(Round round, NodeId node, in AwardResponse response, Turn turn)
    {
        if (!round.Awards.TryGetValue(node, out var award)) return;
        if (response.Pods.Length != award.Pods.Length) throw Codec.Bad("awardResponse.pods", "does not match the award");
        round.Awards.Remove(node);

        // Two auctioneers that raced for the same capacity come back at different times, and then see exact bids.
        Instant? retryAt = null;
        var wasAllowed = false;
        for (var i = 0; i < award.Pods.Length; i++)
        {
            if (Outstanding(award.Pods[i].Run, node) is not { } pod) continue;
            if (response.Pods[i] == Rejection.Outdated && award.Pods[i].Lead is not null)
            {
                pod.Declines++;
                wasAllowed = true;
            }
            if (response.Pods[i] != Rejection.None) pod.UndeclinedAwards--;
            if (response.Pods[i] == Rejection.None) open.Accept(pod, turn.Monotonic + MaxAwarding(round, node), turn);
            else open.Reopen(pod, retryAt ??= turn.Monotonic + random.Between(TimeSpan.Zero, RetrySpan(pod)));
        }
        if (response.Pods.Contains(Rejection.Expired)) pacer.SlowDown();
        if (retryAt is not null && !wasAllowed && !response.Pods.Contains(Rejection.None)) distrust.Failed(node, turn.Now);
    }

    /// <summary>Stops waiting for awards that can no longer be accepted, and for those whose placements have arrived.</summary>
    public void Expire(Round round, Turn turn)
    {
        var waited = turn.Monotonic - round.StageBegan;
        foreach (var (node, award) in round.Awards)
        {
            // A live node may have accepted in time, and be slow to write.
            var limit = members.Find(node) is { IsLive: true } ? MaxAwarding(round, node) : round.Plan.Timeouts.Validity;
            var pods = award.Pods.Select(pod => Outstanding(pod.Run, node)).OfType<OpenPod>();
            if (waited < limit && pods.Any()) continue;
            round.Awards.Remove(node);
            if (pods.Any()) distrust.Ignored(node, turn.Now);
            foreach (var pod in pods) open.Reopen(pod, turn.Monotonic);
        }
    }

    /// <summary>It grows while rounds keep overlapping.</summary>
    TimeSpan RetrySpan(OpenPod pod) => timings.RoundBackoffLeast / 4 * (1 + pod.Declines);

    TimeSpan MaxAwarding(Round round, NodeId node) => round.Plan.Timeouts.MaxAwarding + Timeouts.OverloadGrace(members.LagWith(node));

    OpenPod? Outstanding(PodRun run, NodeId node) => open.Find(run) is { Stage: AuctionStage.Awarded } pod && pod.Node == node ? pod : null;
}
