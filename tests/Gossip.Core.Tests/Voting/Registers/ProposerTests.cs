using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Registers;

/// <summary>n0 proposes, and the test answers for the voters n1 and n2.</summary>
public class ProposerTests
{
    static readonly ObjectName Lease = new("Lease", "default", "leader");

    readonly TestCluster cluster = new();
    readonly Outbox outbox = new(NodeId.Of("n0"));
    readonly Proposer proposer;

    public ProposerTests()
    {
        var birth = new ObjectBirth(VotersKind.Name, "gossip.dev/v1").ToBytes();
        cluster.Tables.Create(RowKind.Object, [(Fields.Birth, birth), (Fields.Voters, VoterList.Write(["n0", "n1", "n2"]))], Turn);
        cluster.Settle();
        var objects = cluster.Slots.Objects;
        proposer = new Proposer(cluster.Voters, cluster.Members, objects, cluster.Tables, new Mirror(objects, cluster.Tables), outbox);
    }

    Turn Turn => new(cluster.Now, cluster.Effects);

    static Ballot Others => Ballot.Of(1, 50, NodeId.Of("n1"), 1);

    /// <summary>Else a later read, of another majority, could tell the older state.</summary>
    [Fact]
    public void A_read_writes_what_only_one_voter_has_before_it_answers()
    {
        proposer.Take(new ReadObject(Lease), new RequestId(1), Turn);
        var read = Asked(RegisterStep.Read);
        Answer("n1", new RegisterReply(read.Number, Others, Others, new RegisterState(2, 7, default), ""));
        Answer("n2", new RegisterReply(read.Number, default, default, default, ""));

        Assert.Empty(cluster.Effects.Replies);
        Asked(RegisterStep.Promise);
    }

    /// <summary>The second try sees a rival in its place, but it is the first try's write that is chosen.</summary>
    [Fact]
    public void A_write_that_was_chosen_late_is_not_reported_as_a_conflict()
    {
        proposer.Take(new CreateObject(Lease, "coordination.k8s.io/v1", []), new RequestId(1), Turn);
        var own = Propose(default);
        var rival = own.State with { Change = 7 };
        Reject(own);
        Reject(Propose(rival));
        var last = Propose(own.State);
        BothAnswer(new RegisterReply(last.Number, last.Ballot, default, default, ""));

        Assert.IsType<ObjectStored>(Assert.Single(cluster.Effects.Replies).Value);

        RegisterAsk Propose(RegisterState latest)
        {
            var promise = Asked(RegisterStep.Promise);
            BothAnswer(new RegisterReply(promise.Number, promise.Ballot, latest.IsEmpty ? default : Others, latest, ""));
            return Asked(RegisterStep.Accept);
        }

        void Reject(RegisterAsk accept)
        {
            BothAnswer(new RegisterReply(accept.Number, Others, default, default, ""));
            proposer.OnTimer(cluster.Effects.Wakes[^1].Timer, Turn);
        }
    }

    /// <summary>Its create may have been decided, and deleted since: to try it again would do it twice.</summary>
    [Fact]
    public void A_write_that_others_may_have_built_on_ends_as_unknown()
    {
        proposer.Take(new CreateObject(Lease, "coordination.k8s.io/v1", []), new RequestId(1), Turn);
        var first = Asked(RegisterStep.Promise);
        BothAnswer(new RegisterReply(first.Number, first.Ballot, default, default, ""));
        BothAnswer(new RegisterReply(Asked(RegisterStep.Accept).Number, Others, default, default, ""));
        proposer.OnTimer(cluster.Effects.Wakes[^1].Timer, Turn);
        var second = Asked(RegisterStep.Promise);
        BothAnswer(new RegisterReply(second.Number, second.Ballot, Others, new RegisterState(2, 7, default), ""));

        Assert.Equal(RefusedBecause.Unavailable, Assert.IsType<Refused>(Assert.Single(cluster.Effects.Replies).Value).Because);
    }

    RegisterAsk Asked(RegisterStep step)
    {
        var said = outbox.TakeLooped();
        Assert.True(Envelope.TryNext(ref said, out _, out var body, out _));
        var ask = Codec.Read<RegisterAsk>(body);
        Assert.Equal(step, ask.Step);
        return ask;
    }

    void BothAnswer(RegisterReply reply)
    {
        Answer("n1", reply);
        Answer("n2", reply);
    }

    void Answer(string voter, RegisterReply reply)
    {
        var buffer = new WireBuffer();
        Envelope.Append(buffer, reply);
        proposer.OnMessage(
            new Message(MessageKind.RegisterReply, buffer.WrittenMemory[Limits.MessageHeader..], NodeId.Of(voter), NodeAddress.None), Turn);
    }
}
