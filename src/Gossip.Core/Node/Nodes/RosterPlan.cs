using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Nodes;

/// <summary>Decides which nodes the next version of the <see cref="Roster"/> should have.</summary>
sealed class RosterPlan(NodeTimings timings, Swim members)
{
    /// <summary>Lost nodes stay on a roster of three, so that any two of them are a majority.</summary>
    const int MinNodes = 3;

    /// <summary>Up to this size a newcomer counts at once. Later ones must last first, or hosts that crash early pile up.</summary>
    const int SmallRoster = 5;

    /// <summary>Null if the roster should stay as it is.</summary>
    /// <param name="respondedAt">When a live member last confirmed the roster; null if it has not.</param>
    public RosterVersion? Next(Func<Member, Instant?> respondedAt, Instant now)
    {
        var roster = members.Roster;
        var current = roster.Committed;
        var listed = roster.Exists ? current.Nodes : [.. members.All.ToArray().Concat(members.Former.Listed).Select(member => member.Id)];
        var remaining = listed.Where(node => !roster.HasLeft(node)).ToArray();
        var next = remaining.Where(node => members.Find(node) is { IsLive: true }).ToList();
        var lost = remaining.Except(next).ToArray();

        var staying = next.Count;
        foreach (var member in roster.Exists ? members.Live : [])
            if (!current.Has(member.Id) && member is { State: MemberState.Alive, Capacity.IsStopping: false, IsGuest: false }
                && respondedAt(member) is { } at && (next.Count < SmallRoster || at >= ProbationEnd(member))) next.Add(member.Id);

        var hasNewcomer = next.Count > staying;
        var isDue = !roster.Exists || remaining.Length < listed.Length || lost.Any(node => IsLongLost(node, now));
        var recent = lost.Select(members.FindListed).OfType<Member>().Where(member => now < member.Since + timings.DeadRecord).ToArray();
        // Half of the nodes wait a day before they drop the other half.
        if (!hasNewcomer && !(isDue && (members.Authority.HasMajority || recent.Length == 0))) return null;

        var spare = Math.Min(MinNodes, remaining.Length) - next.Count;
        next.AddRange(recent.OrderByDescending(one => one.Since).Take(spare).Select(one => one.Id));
        var version = new RosterVersion(current.Number + 1, next.OrderBy(node => node.Value).Take(Roster.MaxNodes));
        return version.Nodes.IsEmpty || version.Nodes.SequenceEqual(current.Nodes) ? null : version;
    }

    public Instant ProbationEnd(Member newcomer) => newcomer.LiveSince + timings.Comeback;

    /// <summary>Dropping a node early is safe, and the sooner it happens, the faster hosts may fail in turn.</summary>
    bool IsLongLost(NodeId node, Instant now) => members.FindListed(node) is not { } member
        || now >= member.Since + (member.HasStopped ? timings.AwayGrace : timings.Comeback);
}
