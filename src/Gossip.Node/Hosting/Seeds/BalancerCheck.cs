using Gossip.Core.Primitives;
using Gossip.Core.Requests;

namespace Gossip.Node;

/// <summary>
/// Finds a host whose work would wait for voters for ever, because its seed is a load balancer. That shows only once connections pass,
/// and a platform sends none to a host that has not started.
/// </summary>
static class BalancerCheck
{
    /// <summary>Ends when the cluster has voters, or the node stops.</summary>
    /// <exception cref="GossipStartException">A seed leads to a host of this cluster, and yet is no host's address.</exception>
    public static async Task RunAsync(RunningNode node, GossipOptions options)
    {
        if (options is not { ExpectedHosts: <= 1, Guest: false, Seeds.Count: > 0, SeedSource: null }) return;
        if (VoterWork.Of(options) is not { } work || node is not { Sockets: { } sockets, Seeds: { } seeds }) return;
        NodeAddress[] suspects = [];
        while (true)
        {
            // Several times as long as it takes to join, and to agree on voters.
            await node.Completion.WaitAsync(3 * options.Timings.Comeback).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var reply = await node.Loop.AskAsync(Look.WithoutPods, default).ConfigureAwait(false);
            if (reply is not Seen { View: { Voters: null } view }) return;
            var unknown = seeds.Others.Except(view.Nodes.Select(seen => seen.Member.Address)).ToArray();
            var probes = await Task.WhenAll(unknown.Select(seed => SeedProbe.RunAsync(sockets, seed, default))).ConfigureAwait(false);
            if (node.Completion.IsCompleted) return;
            var responding = unknown.Where((_, at) => probes[at].HasSameKey).ToArray();

            // A host that has just started responds before it is a member, so one sighting proves nothing.
            if (node.Loop.HasCaughtUp && responding.Intersect(suspects).ToArray() is [var seed, ..])
                throw new GossipStartException(nameof(GossipOptions.ExpectedHosts), $"{work} needs voters, and the seed {seed} does not "
                    + "say how many hosts there are, as with a load balancer. Set ExpectedHosts to more than half of the hosts and at "
                    + "least 2, or list the addresses that the hosts advertise, or let them meet through a table");
            suspects = responding;
        }
    }
}
