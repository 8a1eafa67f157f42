using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>
/// A voter's consent to changes of the voters' list: an acceptor of Paxos (Lamport, "Paxos made simple", 2001), one decision a
/// version, whose acceptors are the list of the version before. What it promised and consented to is a cell of its own in the
/// list's object, durable before it is said.
/// </summary>
/// <remarks>Inputs: <see cref="VoteAsk"/>. Outputs: <see cref="VoteReply"/>, its cell.</remarks>
sealed class Consent(
    NodeConfig config, VoterBook voters, RegisterBook registers, IMemberList members, ITables tables, IRowWriter writer, Outbox outbox,
    GrantTransfer grants) : INodePart
{
    sealed record State(uint Version, Ballot Promised, Ballot Accepted, ImmutableArray<string> Names);

    State state = new(0, default, default, []);
    uint generation;
    bool hasSynced;
    (Uid Row, uint Version) seen;
    Instant settledAt;

    /// <summary>
    /// A cell is never removed, so it is named by the voter's position: cells named after hosts would pile up with every deployment.
    /// </summary>
    string FieldIn(VoterList list) => string.Create(CultureInfo.InvariantCulture, $"{Fields.VoterPrefix}#{list.Ids.IndexOf(members.Self)}");

    /// <summary>The tables may be believed: what this node consented to in an earlier life is in them.</summary>
    public void OnSynced(Turn turn) => hasSynced = true;

    /// <summary>At the end of a turn: since when has a majority been known to use this list?</summary>
    public void OnSettled(Turn turn)
    {
        if (voters.List is not { } list || seen == (list.Row, list.Version) || !registers.IsSettled(list)) return;
        seen = (list.Row, list.Version);
        settledAt = turn.Monotonic;
    }

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.VoteAsk];

    public void OnMessage(in Message message, Turn turn)
    {
        var reader = new MessagePackReader(message.Body);
        var from = message.From;
        var ask = VoteAsk.Read(ref reader);
        var why = Objection(ask, turn.Monotonic);
        if (why.Length == 0 && ask.Ballot.CompareTo(state.Promised) >= 0 && voters.List is { } list && tables.Find(list.Row) is not null)
        {
            var before = state;
            state = ask.Names.IsEmpty ? before with { Promised = ask.Ballot } : new State(ask.Version, ask.Ballot, ask.Ballot, ask.Names);
            var reply = new VoteReply(ask.Version, ask.Ballot, !ask.Names.IsEmpty, ask.Ballot, before.Accepted, before.Names, "");

            // A later version's voter in this position overrides an earlier one's, whichever of them writes last.
            generation = Math.Max(Math.Max(generation, tables.Find(list.Row)![FieldIn(list)]?.Generation ?? 0) + 1, ask.Version << 10);
            writer.Raise(list.Row, FieldIn(list), generation, Write(state), turn, (_, later) => outbox.Send(from, reply, later));
            return;
        }
        outbox.Send(from, new VoteReply(ask.Version, ask.Ballot, !ask.Names.IsEmpty, state.Promised, default, [], why), turn);
    }

    string Objection(in VoteAsk ask, Instant now)
    {
        if (voters.List is not { } list || !list.Has(members.Self)) return "does not know that it is a voter";
        if (!hasSynced) return "has restarted and is still syncing";
        if (list.Version + 1 != ask.Version)
            return string.Create(CultureInfo.InvariantCulture, $"knows version {list.Version} of the voter list, not {ask.Version}");
        if (!registers.IsSettled(list) || seen != (list.Row, list.Version)) return "is a new voter and is still catching up";
        // The majority of the previous list need not meet that of the next, so its grants must be copied here, or have expired.
        if (list.Version > 1 && !grants.IsComplete(list) && now < settledAt + config.Timings.LeaseTerm)
            return string.Create(
                CultureInfo.InvariantCulture,
                $"waits {(settledAt + config.Timings.LeaseTerm - now).TotalSeconds:0.#} s more after the last change");
        if (!ask.Names.IsEmpty && !VoterList.IsOneStep(list.Names, ask.Names)) return "accepts only one added or removed voter at a time";
        State? Stored(string field) => tables.Find(list.Row)?[field] is { IsNull: false } cell ? Read(cell.Value) : null;
        var (stored, version) = (Stored(FieldIn(list)), ask.Version);
        if (stored?.Version > version) return "has heard of a later version of the voter list";
        if (state.Version == version) return "";
        var ofFirstRelease = Stored(Fields.VoterPrefix + config.Card.Name);
        state = ((State?[])[stored, ofFirstRelease]).Where(one => one?.Version == version).MaxBy(one => (one!.Promised, one.Accepted))
            ?? new State(version, default, default, []);
        generation = 0;
        return "";
    }

    static byte[] Write(State state) => Encoding.UTF8.GetBytes(new JsonObject
    {
        ["version"] = state.Version,
        ["promised"] = Write(state.Promised),
        ["accepted"] = Write(state.Accepted),
        ["names"] = new JsonArray([.. state.Names.Select(name => (JsonNode)name)]),
    }.ToJsonString());

    // The constructor, since a collection expression calls Add<T>, which no ahead-of-time compiler can see through.
    static JsonArray Write(Ballot ballot) => new(ballot.Round, ballot.Node.Value, ballot.Boot);

    static State? Read(ReadOnlyMemory<byte> json)
    {
        try
        {
            var read = JsonNode.Parse(json.Span)!;
            return new State(
                (uint)read["version"]!, Read(read["promised"]!), Read(read["accepted"]!),
                [.. read["names"]!.AsArray().Select(name => (string)name!)]);
        }
        catch (Exception foreign) when (
            foreign is JsonException or InvalidOperationException or NullReferenceException or FormatException or OverflowException
                or ArgumentOutOfRangeException)
        {
            return null; // only this node writes it: of a later build
        }
    }

    static Ballot Read(JsonNode ballot) => new((ulong)ballot[0]!, new NodeId((ulong)ballot[1]!), (ulong)ballot[2]!);
}
