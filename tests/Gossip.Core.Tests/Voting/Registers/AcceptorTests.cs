using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Registers;

/// <summary>One acceptor, n0, of registers that n0, n1 and n2 decide on. The test proposes as n1 and n2.</summary>
public class AcceptorTests
{
    static readonly ObjectName Lease = new("Lease", "default", "leader"), Other = new("Lease", "default", "other");
    static readonly RegisterState One = new(1, 11, new byte[] { 1 }), Nothing = new(2, 12, default);

    readonly TestCluster cluster = new();
    readonly Outbox outbox = new(NodeId.Of("n0"));
    readonly Dictionary<string, ReadOnlyMemory<byte>> disk = new(StringComparer.Ordinal);
    Journal journal = new();
    OwnRecords own;
    RegisterBook book;
    Acceptor acceptor;

    public AcceptorTests()
    {
        var birth = new ObjectBirth(VotersKind.Name, "gossip.dev/v1").ToBytes();
        cluster.Tables.Create(RowKind.Object, [(Fields.Birth, birth), (Fields.Voters, VoterList.Write(["n0", "n1", "n2"]))], Turn);
        cluster.Settle();
        (own, book, acceptor) = Restart();
        book.Settle(List, new Dictionary<ObjectName, Register>(), default, 0, Turn);
        Sync();
    }

    Turn Turn => new(cluster.Now, cluster.Effects);

    VoterList List => cluster.Voters.List!;

    static Ballot Ballot(ulong number, string node = "n1") => Core.Registers.Ballot.Of(1, number, NodeId.Of(node), 1);

    (OwnRecords, RegisterBook, Acceptor) Restart()
    {
        journal = new Journal();
        own = new OwnRecords(journal, disk);
        book = new RegisterBook(own, isDamaged: false);
        acceptor = new Acceptor(book, cluster.Voters, cluster.Members, outbox);
        acceptor.Start(Turn);
        return (own, book, acceptor);
    }

    void Sync() => own.OnPersisted(journal.At, Turn);

    void Say(RegisterStep step, Ballot ballot, RegisterState state = default, ObjectName? name = null, uint list = 1, Ballot next = default)
    {
        var buffer = new WireBuffer();
        Envelope.Append(buffer, new RegisterAsk(9, step, list, ballot, name ?? Lease, state, next.Round));
        acceptor.OnMessage(
            new Message(MessageKind.RegisterAsk, buffer.WrittenMemory[Limits.MessageHeader..], ballot.Node, NodeAddress.None), Turn);
    }

    RegisterReply[] Replies()
    {
        var said = outbox.TakeLooped();
        var replies = new List<RegisterReply>();
        while (Envelope.TryNext(ref said, out _, out var body, out _)) replies.Add(Codec.Read<RegisterReply>(body));
        return [.. replies];
    }

    RegisterReply Answer(RegisterStep step, Ballot ballot, RegisterState state = default, ObjectName? name = null, uint list = 1)
    {
        Say(step, ballot, state, name, list);
        Sync();
        return Assert.Single(Replies());
    }

    [Fact]
    public void Nothing_is_said_before_it_is_durable_not_even_to_who_only_reads()
    {
        Say(RegisterStep.Accept, Ballot(1), One);
        Say(RegisterStep.Read, default);
        Assert.Empty(Replies());
        Sync();
        Assert.All(Replies(), reply => Assert.Equal(Ballot(1), reply.Promised));
    }

    [Fact]
    public void A_promise_is_kept_and_over_a_restart_too()
    {
        Assert.Equal(Ballot(5), Answer(RegisterStep.Promise, Ballot(5)).Promised);
        Restart();
        Assert.Equal(Ballot(5), Answer(RegisterStep.Accept, Ballot(4), One).Promised);
        Assert.Equal(default, Answer(RegisterStep.Read, default).Accepted);
        Assert.Equal(Ballot(6), Answer(RegisterStep.Accept, Ballot(6), One).Promised);
        var told = Answer(RegisterStep.Promise, Ballot(7, "n2"));
        Assert.Equal((Ballot(6), 1u, 11UL), (told.Accepted, told.State.Version, told.State.Change));
    }

    [Fact]
    public void With_a_write_the_next_ballot_is_promised()
    {
        Say(RegisterStep.Accept, Ballot(1), One, next: Ballot(5));
        Sync();
        Assert.Equal(Ballot(1), Assert.Single(Replies()).Promised);
        Assert.Equal(Ballot(5), Answer(RegisterStep.Accept, Ballot(4, "n2"), One).Promised);
        Assert.Equal(Ballot(5), Answer(RegisterStep.Accept, Ballot(5), One).Promised);
    }

    [Fact]
    public void A_register_that_is_forgotten_keeps_its_promise_and_its_version_for_all_that_are_not_there()
    {
        Answer(RegisterStep.Accept, Ballot(3), Nothing);
        Say(RegisterStep.Forget, Ballot(3));
        Sync();
        Restart();
        Assert.Empty(book.All);
        var refused = Answer(RegisterStep.Accept, Ballot(2), One);
        Assert.Equal((Ballot(3), 2u), (refused.Promised, refused.State.Version));
        Assert.Equal(Ballot(3), Answer(RegisterStep.Promise, Ballot(1), name: Other).Promised);
    }

    [Fact]
    public void What_somebody_asked_about_since_is_not_forgotten()
    {
        Answer(RegisterStep.Accept, Ballot(3), Nothing);
        Answer(RegisterStep.Promise, Ballot(4, "n2"));
        Say(RegisterStep.Forget, Ballot(3));
        Assert.Single(book.All);
    }

    [Fact]
    public void It_votes_by_its_own_list_and_only_when_it_has_taken_over()
    {
        Assert.Equal("knows version 1 of the voter list, not 2", Answer(RegisterStep.Promise, Ballot(1), list: 2).Why);
        book.Enter(List with { Version = 2 }, isNew: false, Turn);
        Assert.StartsWith("is a new voter", Answer(RegisterStep.Promise, Ballot(1)).Why, StringComparison.Ordinal);
    }
}
