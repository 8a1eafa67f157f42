using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Survey;

/// <summary>Reports that this node reaches no majority of the voters, or none of its peers.</summary>
/// <remarks>Neither fails readiness: the survivor of two machines must keep serving.</remarks>
sealed class ReachabilityHealth(VoterBook voters, IMemberList members) : INodePart
{
    public const string NoMajority = "NoMajority", Isolated = "NodeIsolated";

    /// <summary>Recovering the voters here would split the cluster.</summary>
    const string GuestAdvice = "this guest reaches no majority of the voters, so it keeps its own pods and starts no others. "
        + "Restore its connection. If the voters are lost, recover them on a node that is no guest";

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (voters.List?.WhyNoMajority(voter => members.Find(voter) is { IsLive: true }) is { } why)
            problems.Add(new HealthProblem(NoMajority, members.Find(members.Self) is { IsGuest: true } ? GuestAdvice : why));
        if (members.Live.Length <= 1 && HasDeadPeer())
            problems.Add(new HealthProblem(Isolated,
                "all peers of this node stopped responding: start them or check the network, or delete the nodes that are gone for good"));
    }

    bool HasDeadPeer()
    {
        foreach (var member in members.All)
            if (member is { State: MemberState.Dead, IsGuest: false } && member.Id != members.Self && !members.IsDeleted(member.Id))
                return true;
        return false;
    }
}
