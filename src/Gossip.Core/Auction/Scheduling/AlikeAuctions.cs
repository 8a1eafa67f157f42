using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Pods of one template get the same responses, so once each has been rejected only a few go on trying. The others are parked and cost
/// nothing. Each of the few that leaves resumes two, so a backlog drains at a rate that doubles while there is capacity.
/// </summary>
sealed class AlikeAuctions
{
    /// <summary>One whole batch.</summary>
    public const int MaxRetrying = 16;

    readonly Dictionary<(Uid Workload, ulong Template), Group> groups = []; // looked up only

    sealed class Group
    {
        /// <summary>With the number of rounds that each had when it joined: it is not parked before it has had another.</summary>
        public Dictionary<Auction, uint> Retrying { get; } = [];

        /// <summary>Lowest ordinal first.</summary>
        public SortedSet<Auction>? Parked { get; set; }
    }

    static readonly Comparer<Auction> ByPod = Comparer<Auction>.Create((one, other) => one.Pod.CompareTo(other.Pod));

    /// <summary>No longer parked: the queue is to consider them.</summary>
    public Queue<Auction> Resumed { get; } = [];

    /// <summary>For an auction that is this node's to call. True if it is to wait for the others.</summary>
    /// <param name="mayPreempt">Its second round tries to evict. That one is not put off, so that it goes in whole batches.</param>
    public bool TryPark(Auction auction, Slot slot, bool mayPreempt)
    {
        // Nodes may reject a pod for its own claims or its earlier runs, which says nothing of the others.
        if (auction.Stage != AuctionStage.Waiting || auction.FruitlessRounds <= (mayPreempt ? 1 : 0)
            || slot is not { Home: null, Claims: null, Admissions.IsEmpty: true, FailedEpochs.IsEmpty: true })
        {
            Leave(auction);
            return false;
        }
        if (!groups.TryGetValue(KeyOf(auction), out var group)) groups.Add(KeyOf(auction), group = new Group());
        if (group.Retrying.TryGetValue(auction, out var rounds))
        {
            if (group.Retrying.Count <= MaxRetrying || auction.Rounds == rounds) return false;
            group.Retrying.Remove(auction);
        }
        else if (group.Retrying.Count < MaxRetrying)
        {
            group.Parked?.Remove(auction);
            group.Retrying.Add(auction, auction.Rounds);
            return false;
        }
        (group.Parked ??= new(ByPod)).Add(auction);
        auction.ForgetRound();
        return true;
    }

    /// <summary>It was placed, is gone, or is another node's to call.</summary>
    public void Leave(Auction auction)
    {
        if (!groups.TryGetValue(KeyOf(auction), out var group)) return;
        if (group.Retrying.Remove(auction)) Resume(group, group.Retrying.Count + 2);
        else group.Parked?.Remove(auction);
        if (group.Retrying.Count == 0) groups.Remove(KeyOf(auction));
    }

    /// <summary>There seems to be capacity for so many like this one. They go at once, before pods of lower priority take it.</summary>
    public void Resume(Auction like, int count)
    {
        if (groups.TryGetValue(KeyOf(like), out var group)) Resume(group, count);
    }

    void Resume(Group group, int retrying)
    {
        while (group.Retrying.Count < retrying && group.Parked?.Min is { } next)
        {
            group.Parked.Remove(next);
            group.Retrying.Add(next, next.Rounds);
            Resumed.Enqueue(next);
        }
    }

    static (Uid, ulong) KeyOf(Auction auction) => (auction.Pod.Workload, auction.Pod.Template);
}
