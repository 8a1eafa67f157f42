using System.Globalization;
using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

enum AuthorityState : byte
{
    /// <summary>It sees a majority of the nodes that it knows, and has had time to catch up.</summary>
    Connected,

    /// <summary>It has seeds or earlier peers, and has reached none since it started.</summary>
    Unjoined,

    /// <summary>It has just regained a majority, or was paused, so its tables may be stale.</summary>
    Returning,

    /// <summary>It sees at most half of the nodes that it knows.</summary>
    Minority,

    /// <summary>It has been without a majority for the partition grace, so the others may be gone for good.</summary>
    Surviving,
}

/// <summary>
/// The one answer to "may this node decide?". Keeping replicas running is always allowed. What cannot be undone asks here first.
/// docs/reference/guarantees.md lists every such decision.
/// </summary>
/// <param name="Known">The nodes of the <see cref="Roster"/> that have not left. Without one, the regular members of the last day.</param>
/// <param name="Since">When the node was last connected, or started.</param>
readonly record struct Authority(AuthorityState State, int Live, int Known, WallTime Since)
{
    /// <summary>This node is a guest that reaches no regular node. It never takes the others for lost.</summary>
    public bool IsCutOffGuest { get; init; }

    /// <summary>It was told to expect other hosts, and has never met one. They may be at work behind a partition.</summary>
    public bool AwaitsFirstPeer { get; init; }

    /// <summary>It has met none of its peers yet, so it cannot know which side of a partition it is on.</summary>
    public bool IsNewAndAlone => AwaitsFirstPeer || (State == AuthorityState.Unjoined && Known == 1);

    /// <summary>Neither half of an even split has one.</summary>
    public bool HasMajority => 2 * Live > Known;

    /// <summary>The nodes that are out of reach may be a majority.</summary>
    public bool IsOutnumbered => 2 * Live < Known;

    /// <summary>More than half of the voters are on this side.</summary>
    public bool HasVoters { get; init; }

    /// <summary>It has a majority, or the half of an even split that has the voters. At most one side of a partition leads.</summary>
    public bool Leads => HasMajority || (HasVoters && !IsOutnumbered);

    public bool IsConnected => State == AuthorityState.Connected;

    /// <summary>
    /// Whether it may delete data, or give something away. After the grace, half of a cluster may: no other side can have a majority.
    /// </summary>
    public bool MayDecide => IsConnected || (State == AuthorityState.Unjoined && Known == 1 && Live == 1)
        || (State == AuthorityState.Surviving && !IsOutnumbered);

    /// <summary>Whether it may keep workloads going: move a pod, retry or end a Job, autoscale. The others may be lost.</summary>
    public bool MayProceed => MayDecide || State == AuthorityState.Surviving;

    /// <summary>Whether it may decide about what was written at that time.</summary>
    public bool MayDecideOn(Stamp written) => MayDecide || IsUnshared(written);

    /// <summary>Whether it may proceed with what was written at that time.</summary>
    public bool MayProceedOn(Stamp written) => MayProceed || IsUnshared(written);

    /// <summary>It was written on this side after the others were lost, so they cannot depend on it.</summary>
    public bool IsUnshared(Stamp written) => AwaitsFirstPeer
        || (State is not (AuthorityState.Connected or AuthorityState.Returning) && written.UnixMilliseconds > Since.UnixMilliseconds);

    /// <summary>From the member list alone. <see cref="AuthorityWatch"/> adds the states that depend on time.</summary>
    /// <param name="ignoresStopped">Whether members that announced their shutdown count as having left.</param>
    public static Authority Count(IMemberList members, bool ignoresStopped = false)
    {
        var known = members.Missed;
        var live = 0;
        foreach (var member in members.All)
        {
            if (member.IsGuest) continue;
            if (member.State != MemberState.Left && !(ignoresStopped && member.HasStopped)) known++;
            if (member.IsLive && (!members.ReachesNobody || member.Id == members.Self)) live++;
        }
        return Of(live, known);
    }

    /// <summary>The count that is further from a majority.</summary>
    public static Authority? Weaker(Authority? one, Authority? other) =>
        one is not { } a || (other is { } b && (2 * b.Live) - b.Known < (2 * a.Live) - a.Known) ? other : one;

    public static Authority Of(int live, int known)
    {
        var counted = new Authority(AuthorityState.Connected, live, known, new WallTime(long.MaxValue));
        return counted.HasMajority || known == 0 ? counted : counted with { State = AuthorityState.Minority };
    }

    /// <summary>Counts only the members that this process has heard of, and that have not announced their shutdown.</summary>
    public static Authority AmongRunning(IMemberList members)
    {
        var counted = Count(members, ignoresStopped: true);
        return counted with { Known = counted.Known - members.Missed };
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"is alone: sees {Live} of {Known} nodes");
}
