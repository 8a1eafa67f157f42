using Gossip.Core.Kinds;
using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Scheduling;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Leases;

/// <summary>One node that is the only voter and asks itself. The test carries the messages, and can hold them back.</summary>
public class GrantTests
{
    static readonly NodeId self = NodeId.Of("n0");
    static readonly TimeSpan term = NodeTimings.Lan.LeaseTerm;

    readonly TestCluster cluster = new();
    readonly Outbox outbox;
    readonly Voter voter;
    readonly LeaseHolder holder;
    readonly Lease lease;

    public GrantTests()
    {
        cluster.Tables.Create(RowKind.Object,
            [(Fields.Birth, new ObjectBirth(VotersKind.Name, "gossip.dev/v1").ToBytes()), (Fields.Voters, VoterList.Write(["n0"]))], Turn);
        cluster.Settle();
        var config = new NodeConfig(cluster.Members.Find(self)!.Card, [], NodeTimings.Lan, 1, 1);
        outbox = new Outbox(self) { Address = config.Card.Address };
        voter = new Voter(config, cluster.Voters, cluster.Members, outbox);
        voter.Start(Turn);
        holder = new LeaseHolder(config, cluster.Voters, cluster.Members, outbox);
        lease = holder.Begin(Some.Run(0), cluster.Now);
        lease.Place = 1;
    }

    Turn Turn => new(cluster.Now, cluster.Effects);

    [Fact]
    public void A_voter_grants_nothing_in_the_first_term_of_its_life()
    {
        cluster.Pass(term * 0.9);
        Assert.Equal(LeaseVerdict.Silent, Codec.Read<LeaseReply>(Ask()).Verdict);
        cluster.Pass(term * 0.1);
        Assert.Equal(LeaseVerdict.Granted, Codec.Read<LeaseReply>(Ask()).Verdict);
    }

    [Fact]
    public void A_late_grant_counts_from_the_ask_that_it_answers()
    {
        cluster.Pass(term);
        var asked = cluster.Now.Monotonic;
        var late = Ask();
        cluster.Pass(term / 2);
        Ask();
        holder.OnReply(late, self);
        Assert.Equal(asked, holder.From(lease));
    }

    [Fact]
    public void A_place_is_granted_to_another_pod_only_when_the_term_is_over()
    {
        var successor = holder.Begin(Some.Run(1), cluster.Now);
        successor.Place = lease.Place;
        cluster.Pass(term);
        Assert.Equal((LeaseVerdict.Granted, LeaseVerdict.Held), (VerdictOn(lease), VerdictOn(successor)));
        cluster.Pass(term);
        Assert.Equal((LeaseVerdict.Granted, LeaseVerdict.Held), (VerdictOn(successor), VerdictOn(lease)));

        LeaseVerdict VerdictOn(Lease asking) => Codec.Read<LeaseReply>(Ask(asking)).Verdict;
    }

    /// <summary>The voter's reply to a new ask. The holder has not heard it.</summary>
    byte[] Ask(Lease? other = null)
    {
        holder.Keep(other ?? lease, runs: true, Turn);
        voter.OnMessage(new Message(MessageKind.LeaseAsk, TakeBody(), self, outbox.Address), Turn);
        return TakeBody();
    }

    byte[] TakeBody() => outbox.TakeLooped()[Limits.MessageHeader..].ToArray();
}
