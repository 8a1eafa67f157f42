using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Leases;

/// <summary>How voters are spread over zones. Nodes without the zone label count as one zone.</summary>
sealed class VoterZones(NodeId[] voters, NodeBook nodes)
{
    int? max;

    /// <summary>The voters of the zones that have the most.</summary>
    public NodeId[] Crowded => [.. voters.Where(voter => VotersBeside(voter) == Max)];

    string?[] Zones => field ??= Array.ConvertAll(voters, ZoneOf);

    int Max => max ??= voters.Max(VotersBeside);

    /// <summary>How many of the voters are in the node's zone.</summary>
    public int VotersBeside(NodeId node) => Zones.AsSpan().Count(ZoneOf(node), StringComparer.Ordinal);

    /// <summary>Whether the spread is more even when the candidate replaces one of <see cref="Crowded"/>.</summary>
    public bool IsImprovedBy(Member candidate) => VotersBeside(candidate.Id) + 1 < Max;

    public bool CanBeImproved(ReadOnlySpan<Member> members)
    {
        if (Max < 2) return false;
        foreach (var member in members)
            if (IsImprovedBy(member)) return true;
        return false;
    }

    string? ZoneOf(NodeId node) => nodes.SettingsOf(node).Labels[Siblings.ZoneLabel];
}
