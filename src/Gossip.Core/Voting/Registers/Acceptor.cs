using System.Globalization;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Registers;

/// <summary>
/// This node's vote on registers: an acceptor of CASPaxos (Rystsov, "CASPaxos: replicated state machines without logs", 2018). It takes
/// a state unless it has promised a later ballot, and says so once it is durable. (protocols/registers.md)
/// </summary>
/// <remarks>Inputs: <see cref="RegisterAsk"/>. Outputs: <see cref="RegisterReply"/>, its own records.</remarks>
sealed class Acceptor(RegisterBook book, VoterBook voters, IMemberList members, Outbox outbox) : INodePart
{
    public void Start(Turn turn) => book.Start(turn);

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.RegisterAsk];

    public void OnMessage(in Message message, Turn turn)
    {
        var reader = new MessagePackReader(message.Body);
        var (ask, from) = (RegisterAsk.Read(ref reader), message.From);
        var before = book.Find(ask.Name);
        var why = Objection(ask);
        if (ask.Step == RegisterStep.Forget)
        {
            if (why.Length == 0) Forget(before, ask, turn);
            return;
        }
        var reply = new RegisterReply(ask.Number, before.Promised, before.Accepted, before.State, why);
        if (why.Length == 0 && ask.Step != RegisterStep.Read && !(ask.Ballot < before.Promised))
        {
            var promised = before with { Promised = Ballot.Max(ask.Ballot, ask.Ballot with { Round = ask.Next }) };
            Check.That(!(promised.Promised < before.Promised) && !book.IsRolledBack); // No promise is taken back.
            book.Save(ask.Step == RegisterStep.Promise ? promised : promised with { Accepted = ask.Ballot, State = ask.State }, turn);
            reply = reply with { Promised = ask.Ballot };
        }

        // No proposer reads the old value in this step, and it can be 32 kB.
        if (ask.Step == RegisterStep.Accept) reply = reply with { State = reply.State with { Value = default } };
        book.WhenDurable(turn, later => outbox.Send(from, reply, later));
    }

    void Forget(in Register held, in RegisterAsk ask, Turn turn)
    {
        // Who has promised anything since is asked about it again.
        if (held.Accepted == ask.Ballot && held.Promised == ask.Ballot && held.State.IsEmpty) book.Forget(held, turn);
    }

    string Objection(in RegisterAsk ask)
    {
        if (voters.List is not { } list || !list.Has(members.Self)) return "does not know that it is a voter";
        if (list.Version != ask.List)
            return string.Create(CultureInfo.InvariantCulture, $"knows version {list.Version} of the voter list, not {ask.List}");
        if (book.IsUnchecked) return "has restarted and is waiting for the other voters";
        if (!book.IsSettled(list)) return "is a new voter and is still catching up";
        return book.IsFull && ask.Step == RegisterStep.Promise && !book.All.ContainsKey(ask.Name)
            ? string.Create(CultureInfo.InvariantCulture, $"has {RegisterBook.Most} strongly consistent objects already: delete some")
            : "";
    }
}
