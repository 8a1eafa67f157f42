using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>Reports that this node is a guest, but its absence could still cost a majority.</summary>
sealed class GuestHealth(VoterBook voters, IMemberList members) : INodePart
{
    const string Type = "GuestCounts";

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (members.Find(members.Self) is not { IsGuest: true }) return;
        if (voters.List?.Has(members.Self) == true)
            problems.Add(new HealthProblem(Type,
                "this guest still has its vote, until a majority of the voters gives it to a regular node: keep one running"));
    }
}
