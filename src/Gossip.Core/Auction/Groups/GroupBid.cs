using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Scheduling.Scores;

namespace Gossip.Core.Groups;

/// <summary>A host of a later tier is used only when those of earlier tiers do not suffice. The numbers are on the wire.</summary>
enum BidTier : byte
{
    Ready,

    /// <summary>Cordoned or tainted.</summary>
    Reserved,

    /// <summary>Stopping or restarting again and again, or its disk is slow.</summary>
    Leaving,

    /// <summary>Its disk is full, failing or hung, or its network is too slow.</summary>
    BadDisk,

    /// <summary>The group's placement options rule it out.</summary>
    Rejected,
}

/// <summary>How well a host suits a group: a singleton, a shard set, a queue or the copies of a state or an image.</summary>
/// <param name="Penalty">From 0, by how far it misses the preferred labels.</param>
/// <param name="Why">For people: the reason for the tier.</param>
readonly record struct GroupBid(BidTier Tier, int Penalty, string Why)
{
    public static readonly GroupBid Best = new(BidTier.Ready, 0, "");

    static readonly IFilter Labels = new NodeAffinityFilter();
    static readonly IFilter[] Reservations = [new CordonFilter(), new TaintFilter()];
    static readonly NodeAffinityScore Preference = new();

    /// <summary>The lowest wins.</summary>
    public (BidTier Tier, int Penalty) Order => (Tier, Penalty);

    /// <summary>By the filters and the score that judge pods. A group takes none of a host's resources.</summary>
    public static GroupBid Of(GroupRules rules, in NodeFacts node)
    {
        if (Labels.Check(rules.Template, node).Reason is { } mismatch) return new GroupBid(BidTier.Rejected, 0, mismatch);
        var penalty = Scoring.Greatest - Preference.Score(rules.Template, node);
        foreach (var filter in Reservations)
            if (filter.Check(rules.Template, node).Reason is { } reason) return new GroupBid(BidTier.Reserved, penalty, reason);
        return Best with { Penalty = penalty };
    }

    /// <summary>For storing data, the host's disk and its shutdown count as well.</summary>
    public GroupBid ForCopy(in Capacity capacity, bool isStopping = false) =>
        Tier >= BidTier.BadDisk ? this
        : capacity.Disk is DiskState.Full or DiskState.Failing ? this with { Tier = BidTier.BadDisk, Why = "disk is full or failing" }
        : capacity.IsStopping || isStopping ? this with { Tier = BidTier.Leaving, Why = "node is stopping" }
        : capacity.Disk == DiskState.Slow ? this with { Tier = BidTier.Leaving, Why = "disk is slow" }
        : this;
}
