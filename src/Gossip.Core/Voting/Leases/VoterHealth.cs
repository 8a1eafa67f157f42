using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>Reports a voter list that would not survive the loss of one host, although three or more hosts are alive.</summary>
sealed class VoterHealth(VoterBook voters, IMemberList members) : INodePart
{
    /// <summary>Longer than it takes to replace a dead voter.</summary>
    static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(45), Interval = TimeSpan.FromSeconds(1);

    Instant next;
    Instant? atRiskSince;

    public void OnSettled(Turn turn)
    {
        if (turn.Monotonic < next) return;
        next = turn.Monotonic + Interval;
        var isAtRisk = voters.List is { } list && LiveVoters(list).Count() == list.Majority && members.LiveRegular().Length >= 3;
        atRiskSince = isAtRisk ? atRiskSince ?? turn.Monotonic : null;
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (atRiskSince is not { } since || now.Monotonic < since + ReportAfter || voters.List is not { } list) return;
        problems.Add(new HealthProblem("VotersAtRisk",
            $"locks, Leases and singletons stop if {string.Join(" or ", LiveVoters(list))} is lost, and no other host has taken a vote: "
            + "check the disks and the network of the other hosts, or run 'gossip voters add NODE' to see why"));
    }

    IEnumerable<string> LiveVoters(VoterList list) => list.Names.Where((_, at) => members.Find(list.Ids[at]) is { IsLive: true });
}
