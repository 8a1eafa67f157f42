using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Registers;

/// <summary>
/// Finds out whether this voter's disk is older than its votes. The voter raises a stored count at each start and after it has voted,
/// and the other voters remember that count. After a start it votes only when they have reported no greater one.
/// </summary>
/// <remarks>Inputs: <see cref="VoteCountAck"/>, the timer VoteCountDue. Outputs: <see cref="VoteCount"/>.</remarks>
/// <param name="isEmpty">The node started without usable data, which <see cref="Takeover"/> handles by itself.</param>
sealed class RollbackCheck(
    NodeConfig config, RegisterBook book, VoterBook voters, IMemberList members, OwnRecords own, Outbox outbox, bool isEmpty)
    : INodePart, IMemberObserver
{
    const string Key = "vote-count";

    /// <summary>Skips the counts that only absent witnesses have seen: 136 years at one a second.</summary>
    const ulong UnseenCounts = 1UL << 32;

    static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(300), CountInterval = TimeSpan.FromSeconds(1);

    readonly ulong countAtStart = own.Number(Key);
    readonly Dictionary<NodeId, VoteCountAck> acks = []; // looked up only
    VoterList? seen;
    ulong durable;
    long countedChanges = -1;
    bool knowsOfLoss = isEmpty, isDue, isTimerSet;
    Instant countAt;
    Instant? majoritySince;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.VoteCountAck];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.VoteCountDue];

    public void Start(Turn turn) => book.IsUnchecked = !knowsOfLoss;

    public void OnMember(in MemberChange change, Turn turn) => isDue |= change.ChangesLiveness;

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        isTimerSet = false;
        isDue = true;
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var ack = Codec.Read<VoteCountAck>(message.Body);
        if (ack.Start != outbox.StartId) return;
        // A witness is sent no count of this start before it has responded once.
        var isFirst = !acks.ContainsKey(message.Sender);
        acks[message.Sender] = ack;
        if (!isFirst) return;
        if (ack.Count > countAtStart) OnLaterCount(ack.Count, message.Sender, turn);
        else if (durable > 0) outbox.Send(message.From, new VoteCount(outbox.StartId, durable), turn);
    }

    public void OnSettled(Turn turn)
    {
        if (voters.List is not { } list) return;
        isDue |= !ReferenceEquals(seen, list);
        seen = list;
        if (!list.Has(members.Self)) return;
        if (book.IsUnchecked && HasHeardEnough(list, turn.Monotonic)) book.IsUnchecked = false;
        if (!book.IsUnchecked && countedChanges != book.Changes && turn.Monotonic >= countAt) Store(own.Number(Key) + 1, turn);
        if (isDue) Send(list, turn);
    }

    void OnLaterCount(ulong count, NodeId witness, Turn turn)
    {
        if (!knowsOfLoss)
        {
            turn.Note(new NodeNote(NoteLevel.Warning, "DiskRolledBack", config.Card.Name,
                $"its data directory is older than what {members.NameOf(witness)} knows of it, as after a restore. "
                + "It votes again when it has copied the other voters' state"));
            book.OnRolledBack(turn);
        }
        knowsOfLoss = true;
        Store(Math.Max(count, own.Number(Key)) + UnseenCounts, turn);
    }

    void Store(ulong count, Turn turn)
    {
        countedChanges = book.Changes;
        countAt = turn.Monotonic + CountInterval;
        own.KeepNumber(Key, count, turn, _ =>
        {
            durable = count;
            isDue = true;
        });
    }

    void Send(VoterList list, Turn turn)
    {
        isDue = false;
        var isWaiting = book.IsUnchecked;
        foreach (var id in Witnesses(list))
        {
            if (members.Find(id) is not { IsLive: true } witness) continue;
            var hasResponded = acks.TryGetValue(id, out var ack);
            if (hasResponded && ack.Count >= durable && !book.IsUnchecked) continue;
            outbox.Send(witness.Address, new VoteCount(outbox.StartId, hasResponded ? durable : 0), turn);
            isWaiting = true;
        }
        if (!isWaiting || isTimerSet) return;
        isTimerSet = true;
        turn.Wake(new NodeTimer(NodeTimerKind.VoteCountDue), Retry);
    }

    /// <summary>A majority must respond. The rest gets a short time, because a restart must also work while a voter is down.</summary>
    bool HasHeardEnough(VoterList list, Instant now)
    {
        var responded = 1;
        var expectsMore = members.Live.Length <= 1 && members.Missed > 0;
        foreach (var id in Witnesses(list))
        {
            var witness = members.Find(id);
            if (acks.TryGetValue(id, out var ack)) responded++;
            else expectsMore |= witness is not { IsLive: false };
            if (ack.List > list.Version && witness is { IsLive: true }) return false;
        }
        majoritySince = responded >= list.Majority ? majoritySince ?? now : null;
        return majoritySince is { } since && (!expectsMore || now >= since + config.Timings.SyncWait);
    }

    /// <summary>The other voters. A sole voter uses the first members of the ring.</summary>
    IEnumerable<NodeId> Witnesses(VoterList list) =>
        (list.Ids.Length > 1 ? list.Ids : members.Live[..Math.Min(3, members.Live.Length)].ToArray().Select(member => member.Id))
        .Where(id => id != members.Self);
}
