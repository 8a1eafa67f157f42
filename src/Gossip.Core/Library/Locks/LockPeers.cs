using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Locks;

/// <summary>The nodes that lock messages go to.</summary>
sealed class LockPeers(VoterBook voters, IMemberList members, Outbox outbox)
{
    static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(2);

    public int LiveVoters
    {
        get
        {
            var count = 0;
            foreach (var voter in voters.List?.Ids ?? [])
                if (members.Find(voter) is { IsLive: true }) count++;
            return count;
        }
    }

    /// <summary>To the farthest live voter.</summary>
    public TimeSpan RoundTrip => members.MaxRoundTrip((voters.List?.Ids ?? []).AsSpan());

    public bool HasLostMajority => LiveVoters < voters.List?.Majority;

    public bool HasMajority => voters.List is { } list && list.Ids.Count(CanRespond) >= list.Majority;

    public void Send<T>(NodeId node, in T message, Turn turn) where T : IWireMessage<T>
    {
        if (members.Find(node) is { } member) outbox.Send(member.Address, message, turn);
    }

    public void SendToVoters<T>(in T message, Turn turn) where T : IWireMessage<T>
    {
        foreach (var voter in voters.List?.Ids ?? []) Send(voter, message, turn);
    }

    public void Request(in LockRequest request, bool fastFailover, Turn turn) =>
        SendToVoters(request with { FastFailover = fastFailover }, turn);

    /// <summary>
    /// For fast failover: a voter that has only a copy of a grant would keep it after a crash of this process. Voters that lag are left
    /// out, because their grants may only be late, and thousands of requests would delay those further.
    /// </summary>
    public void RenewCopies(LockAttempt hold, LeaseTerm term, Turn turn)
    {
        var now = turn.Monotonic;
        var since = now - term.OverdueAfter;
        if (now < hold.RenewCopiesAt || voters.List is not { } list || hold.Grants.GrantsOf(list, since) >= LiveVoters) return;

        hold.RenewCopiesAt = now + term.RenewAfter;
        hold.Grants.Asked(++hold.Requests, now, list.Version);
        var request = new LockRequest(hold.Claim, LockStep.Renew, hold.Requests, list.Version, hold.Token);
        foreach (var voter in list.Ids)
            if (!hold.Grants.HasGrantOf(voter, list, since) && CanRespond(voter) && members.LagWith(voter) < MaxLag)
                Send(voter, request with { FastFailover = true }, turn);
    }

    public bool CanRespond(NodeId node) => members.Find(node) is { IsLive: true };

    public void WakeOthers(LockLine line, Turn turn)
    {
        foreach (var node in line.OtherNodes) Send(node, new LockFreed(line.Hash, 0, []), turn);
        line.OtherNodes.Clear();
    }

    /// <summary>For people: what the waiters wait for.</summary>
    public string Describe(LockLine line) => line.Attempt?.Holder is not null ? "it is held on this host"
        : line.Blocker is { } blocker ? $"it is held on {members.NameOf(blocker.Node)}"
        : WhyNoDecision();

    /// <summary>For people: why the voters decide nothing, and the remedy.</summary>
    public string WhyNoDecision() => voters.List is not { } list
        ? WhyNoVoters()
        : list.WhyNoMajority(voter => members.Find(voter) is { IsLive: true })
            ?? $"no majority of the voters {string.Join(", ", list.Names)} has granted it; a restarted voter waits for one lease term";

    string WhyNoVoters() => members.Live.Length > 1 && members.Find(members.Self)!.Capacity.Unready == Capacity.Starting
        ? "this host is still copying the cluster's data"
        : "the cluster has no voters yet: start the hosts that Seeds names. With Discover or a load balancer, set ExpectedHosts";
}
