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

    int Max => max ??= voters.Max(VotersBeside);

    /// <summary>How many of the voters are in the node's zone.</summary>
    public int VotersBeside(NodeId node) => voters.Count(voter => ZoneOf(voter) == ZoneOf(node));

    /// <summary>Whether the spread is more even when the candidate replaces one of <see cref="Crowded"/>.</summary>
    public bool IsImprovedBy(Member candidate) => VotersBeside(candidate.Id) + 1 < Max;

    string? ZoneOf(NodeId node) => nodes.SettingsOf(node).Labels[Siblings.ZoneLabel];
}
