using System.Numerics;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Bench.Openb;

/// <summary>
/// The paper's protocol, once: pods drawn from the list until they ask for 1.3 times the cluster's devices, shuffled, placed
/// one after another, none ever leaves, and one that does not fit is dropped (it stays wanted, so it stays typical).
/// </summary>
/// <param name="burst">How many pods arrive together and share their rounds.</param>
sealed class OpenbRun(OpenbTrace trace, int seed, int burst = 1)
{
    /// <summary>Of one pod. A round that finds nobody is repeated with twice the width, so after these all have been asked.</summary>
    const int RoundsMost = 16;

    readonly List<(NodeId Node, PodTemplate Pod, DeviceGrant? Devices)> placed = [];
    readonly HashSet<PodRun> rejected = [];
    StaleCluster cluster = null!;
    long allocated;

    /// <summary>Percent of all devices that pods have, when so much was asked for.</summary>
    public double At100 { get; private set; }
    public double At130 { get; private set; }
    public int Pods { get; private set; }

    /// <summary>Pods that no node was believed to have room for any more, or that nobody took.</summary>
    public int Dropped { get; private set; }

    /// <summary>One pod may get several.</summary>
    public int Rejections { get; private set; }
    public int PodsRejected => rejected.Count;
    public int Rounds { get; private set; }
    public int Messages { get; private set; }

    /// <summary>Nodes that hold more than they have, by a count of its own over everything that was placed.</summary>
    public int Overcommits { get; private set; }

    public OpenbRun Run()
    {
        var random = new RandomStream((ulong)seed);
        var arriving = trace.Arrivals(random);
        cluster = new StaleCluster(trace, random);
        var arrived = 0L;
        var waiting = new List<(PodTemplate Pod, PodRun Run)>();
        foreach (var pod in arriving)
        {
            cluster.Arrive(pod);
            waiting.Add((pod, new PodRun(new PodId(new Uid((ulong)seed, (ulong)++Pods), 0, pod.Hash), Epoch.First)));
            var before = arrived;
            arrived += OpenbTrace.DemandOf(pod);
            var isAt100 = before < trace.DeviceMilli && arrived >= trace.DeviceMilli;
            if (waiting.Count == burst || isAt100) Place(waiting);
            if (isAt100) At100 = 100.0 * allocated / trace.DeviceMilli;
        }
        Place(waiting);
        Dropped = Pods - placed.Count;
        At130 = 100.0 * allocated / trace.DeviceMilli;
        Overcommits = placed.GroupBy(pod => pod.Node).Count(IsOvercommitted);
        return this;
    }

    /// <summary>Empties the list.</summary>
    void Place(List<(PodTemplate Pod, PodRun Run)> waiting)
    {
        for (var round = 0; round < RoundsMost && waiting.Count > 0; round++)
        {
            Rounds += waiting.Count;
            var width = Candidates.Width(cluster.Live.Length, round);
            var invited = waiting.ConvertAll(
                one => cluster.Candidates.Choose(new Search(one.Pod, one.Run, width) { IsRepeated = round > 0 }));
            var results = Assignment.Of([.. waiting.Select((one, at) => Bids(one.Pod, one.Run, invited[at]))], SchedulingRules.Default);
            Messages += 2 * invited.SelectMany(one => one.Nodes).Distinct().Count();
            Messages += 2 * results.SelectMany(result => result.Awards).DistinctBy(award => award.Node).Count();
            for (int at = 0, left = 0; at < results.Length; at++)
            {
                var isPlaced = results[at].Awards is [var award] && Admit(waiting[left].Pod, award);
                if (isPlaced || !invited[at].LooksFeasible)
                {
                    waiting.RemoveAt(left);
                    continue;
                }

                // The next round is 250 ms later, and gossip has come from those who refused by then.
                foreach (var node in invited[at].Nodes) cluster.Hear(node);
                left++;
            }
        }
        waiting.Clear();
    }

    /// <summary>As each invited node's bidder goes about it: filter and score by its exact books.</summary>
    LotBids Bids(PodTemplate pod, PodRun run, Invitation invitation)
    {
        var offers = new List<LotOffer>();
        foreach (var node in invitation.Nodes)
        {
            var facts = cluster.Exactly(node, cluster.BooksOf(node).Free);
            if (Filtering.Passes(pod, facts)) offers.Add(new LotOffer(new BiddingNode(node, facts), LotBid.Of(Scoring.Score(pod, facts))));
            else
            {
                Rejections++;
                rejected.Add(run);
            }
        }
        return new LotBids(pod, 0, [new LotPod(run)], [.. offers]);
    }

    bool Admit(PodTemplate pod, PodAward award)
    {
        var winner = cluster.BooksOf(award.Node);
        if (!ResourceFilter.Fits(pod, winner.Free)) return false;
        var claim = winner.Admit(award.Run, pod, checkRoom: true);
        cluster.Changed(award.Node);
        placed.Add((award.Node, pod, claim.Devices));
        allocated += OpenbTrace.DemandOf(pod);
        return true;
    }

    bool IsOvercommitted(IGrouping<NodeId, (NodeId Node, PodTemplate Pod, DeviceGrant? Devices)> node)
    {
        var has = cluster.Find(node.Key)!.Card.Allocatable;
        var (cpu, memory) = (0L, 0L);
        var used = new int[Devices.GroupsMost, Devices.InGroupMost];
        foreach (var (_, pod, devices) in node)
        {
            cpu += pod.Requests.Cpu.Value;
            memory += pod.Requests.Memory.Value;
            if (pod.Device is not { } request) continue;
            if (devices is not { } grant || BitOperations.PopCount(grant.Mask) != request.Count
                || !request.Allows(has.Devices.Groups[grant.Group]))
                return true;
            for (var mask = grant.Mask; mask != 0; mask &= mask - 1)
            {
                var device = BitOperations.TrailingZeroCount(mask);
                if (device >= has.Devices.Groups[grant.Group].Free.Length
                    || (used[grant.Group, device] += request.Milli) > DeviceRequest.Whole)
                    return true;
            }
        }
        return cpu > has.Cpu.Value || memory > has.Memory.Value;
    }
}
