using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Registers;

/// <summary>Stores how far each voter's disk has come, for that voter's <see cref="RollbackCheck"/>.</summary>
sealed class VoteWitness(VoterBook voters, OwnRecords own, Outbox outbox) : INodePart
{
    const string Prefix = "witness/";

    VoterList? seen;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.VoteCount];

    public void OnMessage(in Message message, Turn turn)
    {
        var sent = Codec.Read<VoteCount>(message.Body);
        var key = Prefix + message.Sender;
        var from = message.From;
        if (sent.Count > own.Number(key)) own.KeepNumber(key, sent.Count, turn);
        var ack = new VoteCountAck(sent.Start, own.Number(key), voters.List?.Version ?? 0);
        if (sent.Count == 0) outbox.Send(from, ack, turn);
        else own.WhenDurable(turn, later => outbox.Send(from, ack, later));
    }

    public void OnSettled(Turn turn)
    {
        if (voters.List is not { } list || ReferenceEquals(seen, list)) return;
        seen = list;
        var stored = own.Held.Keys.Where(key => key.StartsWith(Prefix, StringComparison.Ordinal));
        foreach (var key in stored.Except(list.Ids.Select(id => Prefix + id), StringComparer.Ordinal).ToArray())
            own.Keep(key, default, turn);
    }
}
