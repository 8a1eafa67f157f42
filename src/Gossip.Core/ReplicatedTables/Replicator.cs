using System.Buffers;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Replication;

/// <summary>
/// The tables of one node, and what keeps them the same as everybody's: local writes (log first), a push down a tree (fast),
/// anti-entropy (sure), and rumours (for what its sessions find, and for rows that are too large to push).
/// </summary>
/// <remarks>One owner calls it.</remarks>
sealed class Replicator : INodePart, ITables, IRowWriter, IPiggyback, IMemberObserver, ISendObserver
{
    readonly Outbox outbox;
    readonly IMemberList members;
    readonly RowGossip gossip;
    readonly RowPusher pusher;
    readonly Replica replica;
    readonly LocalWrites writes;
    readonly AntiEntropy repairs;
    readonly PeerLog peers;
    readonly WriterRanges ranges;
    readonly Row[] one = new Row[1];
    readonly List<RowUpdate> pushed = [];
    readonly bool acceptsLoss;
    bool isStopping;

    /// <param name="contents">What the store gave back; a record that does not parse is skipped and counted, the rest applies.</param>
    public Replicator(
        NodeConfig config, StoreContents contents, RandomStream random, Outbox outbox, IMemberList members, SharedRows? shared = null)
    {
        this.outbox = outbox;
        this.members = members;
        acceptsLoss = config.AcceptsLoss || config.AcceptedLosses.Contains(contents.LossCode ?? "");
        gossip = new RowGossip(config.Timings, outbox, members, random.For("rumours"));
        pusher = new RowPusher(config.Timings, outbox, members, random.For("pushes"));
        replica = new Replica(config, contents, NextBoot(config, contents), gossip, pusher, random.For("writer"), shared);
        writes = new LocalWrites(replica);
        peers = new PeerLog(config, replica, members);
        ranges = new WriterRanges(replica, members);
        repairs = new AntiEntropy(config, replica, ranges, outbox, members, random.For("repairs"));
    }

    /// <summary>
    /// The boot number to live under: greater than any this store knows, and at least <see cref="NodeConfig.BootAtLeast"/>.
    /// </summary>
    public static ulong NextBoot(NodeConfig config, StoreContents contents) =>
        Math.Max(Recovery.BootOf(contents) + 1, config.BootAtLeast);

    /// <summary>What changed since the machine last looked; it clears the list. Rows that the store gave back are not in it.</summary>
    public List<RowChange> Changes => replica.Changes;

    /// <inheritdoc cref="Replica.Conflicts"/>
    public List<CellConflict> Conflicts => replica.Conflicts;

    /// <summary>True once this node has finished a session with a peer since it started: its tables are as good as theirs.</summary>
    public bool HasSynced => repairs.HasSynced;

    /// <inheritdoc cref="AntiEntropy.IsCatchingUp"/>
    public bool IsCatchingUp => repairs.IsCatchingUp;

    public (string Field, ReadOnlyMemory<byte> Value)? CellToForget(Uid uid, Predicate<string> mayForget, IEnumerable<string> elements)
    {
        if (Find(uid) is not { Count: >= ForgottenKeys.MinRemoved } row || members.Missed > 0) return null;
        return ForgottenKeys.For(row, Table.Context, mayForget, elements);
    }

    /// <inheritdoc cref="AntiEntropy.Repaired"/>
    public long Repaired => repairs.Repaired;

    /// <summary>Rows and records that could not be read, from disk and from peers; those beside them were.</summary>
    public int Quarantined => replica.Quarantined;

    /// <summary>The store was damaged: until it has synced, rows that were acknowledged may be missing here, and cells of others.</summary>
    public bool IsDamaged => replica.IsDamaged;

    /// <inheritdoc cref="Replica.Damage"/>
    public string Damage => replica.Damage;

    /// <inheritdoc cref="Recovery.MetOthers"/>
    public bool MetOthers => replica.MetOthers;

    /// <summary>Whom this node had met when its last life ended; as it goes on, those of this life too.</summary>
    public KnownPeers Peers => replica.Peers;

    /// <summary>What only this node keeps.</summary>
    public OwnRecords Own => replica.Own;

    public HybridClock Stamps => replica.Clock;

    public bool NeedsPeer => IsDamaged && !acceptsLoss;

    public Row? Find(Uid uid) => replica.Table.Find(uid);
    public bool Covers(Uid uid) => replica.Table.Context.Covers(uid.Birth);
    public IEnumerable<Row> Rows(RowKind kind) => replica.Table.Rows(kind);
    public ulong Version => replica.Table.Version;

    /// <summary>Has the rows of different namespaces take turns when pushes queue up.</summary>
    public void ShareFairlyBy(Func<Row, string> namespaceOf) => pusher.NamespaceOf = namespaceOf;

    /// <summary>For checkers and tests.</summary>
    internal RowTable Table => replica.Table;
    internal WriterId Writer => replica.Writer.Id;

    /// <summary>Whether this process created the row.</summary>
    public bool HasCreated(Uid row) => replica.Writer.HasMinted(row.Birth);

    public void Start(Turn turn)
    {
        replica.Start(turn);
        ranges.Start(turn);
        peers.Start(turn);
        repairs.Start(turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        peers.OnMember(change, turn);
        if (change.After is not { IsLive: true }) pusher.OnMemberGone(change.Node);
        else if (change.ChangesLiveness) repairs.OnMemberLive(turn);
        // This node learns that it was given up only by refuting that.
        var hasRefuted = change.Node == members.Self && change.Before?.Incarnation != change.After?.Incarnation;
        if (hasRefuted || (change.ChangesLiveness && change.After is { IsLive: true })) repairs.OnMemberBack(turn);
    }

    public ReadOnlySpan<MessageKind> Messages =>
    [
        MessageKind.RowDelta, MessageKind.RowRemoval, MessageKind.Digest, MessageKind.ShardList, MessageKind.Repair,
        MessageKind.RowPush, MessageKind.RowPushAck, MessageKind.TableHash, MessageKind.TableSketch, MessageKind.TableDiff,
    ];

    public ReadOnlySpan<NodeTimerKind> Timers =>
        [NodeTimerKind.RowGossipTick, NodeTimerKind.DigestTick, NodeTimerKind.SessionEnds, NodeTimerKind.PushDue, NodeTimerKind.JournalDue];

    public void OnMessage(in Message message, Turn turn)
    {
        var reader = new MessagePackReader(message.Body);
        switch (message.Kind)
        {
            case MessageKind.RowDelta:
                if (RowCodec.IsHeld(reader, replica.Table)) break;
                one[0] = RowDelta.Read(ref reader).Row;
                replica.Take(one, null, turn);
                break;
            case MessageKind.RowRemoval:
                replica.Take(RowRemoval.Read(ref reader), isNews: true, turn);
                break;
            case MessageKind.Digest:
                repairs.OnDigest(Digest.Read(ref reader), message.Sender, message.From, turn);
                break;
            case MessageKind.ShardList:
                repairs.OnShardList(ShardList.Read(ref reader), message.Sender, message.From, turn);
                break;
            case MessageKind.Repair:
                repairs.OnRepair(Repair.Read(ref reader), message.Sender, message.From, turn);
                break;
            case MessageKind.RowPush:
                OnPush(RowPush.Read(ref reader), message, turn);
                break;
            case MessageKind.RowPushAck:
                pusher.OnAck(RowPushAck.Read(ref reader), message.Sender, turn);
                break;
            case MessageKind.TableHash:
                repairs.OnHash(TableHash.Read(ref reader), message.Sender, message.From, turn);
                break;
            case MessageKind.TableSketch:
                repairs.OnSketch(TableSketch.Read(ref reader), message.Sender, message.From, turn);
                break;
            case MessageKind.TableDiff:
                repairs.OnDiff(TableDiff.Read(ref reader), message.Sender, message.From, turn);
                break;
        }
    }

    void OnPush(in RowPush push, in Message message, Turn turn)
    {
        pushed.Clear(); // A malformed batch leaves its first updates.
        for (var reader = new MessagePackReader(push.Updates); !reader.End;)
        {
            if (RowUpdate.TryRead(ref reader) is { } update) pushed.Add(update);
            else replica.Quarantine(1);
        }
        if (pusher.Accept(push, message, turn)) replica.Take(pushed, turn);
        pushed.Reset();
    }

    /// <summary>Takes rows and removals that a peer sent outside of gossip. Their writer spreads them.</summary>
    public void Merge(IReadOnlyList<Row> rows, IReadOnlyList<Uid> removed, Turn turn)
    {
        if (rows.Count > 0) replica.Take(rows, null, turn, isNews: false);
        foreach (var uid in removed) replica.Take(new RowRemoval(uid, []), isNews: false, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        switch (timer.Kind)
        {
            case NodeTimerKind.RowGossipTick:
                gossip.OnTick(turn);
                break;
            case NodeTimerKind.PushDue:
                pusher.OnTimer(timer, turn);
                break;
            case NodeTimerKind.JournalDue:
                replica.Journal.OnTimer(turn);
                break;
            case NodeTimerKind.DigestTick when repairs.IsCurrent(timer):
                replica.KeepBoot(outbox.Boot, turn);
                peers.Review(turn);
                repairs.OnTick(turn);
                break;
            case NodeTimerKind.SessionEnds:
                repairs.OnSessionEnds(timer, turn);
                break;
        }
    }

    /// <summary>The last record that was handed to the log.</summary>
    public LogPosition Written => replica.Journal.At;

    /// <summary>The last record that is durable.</summary>
    public LogPosition Confirmed { get; private set; }

    /// <summary>Writes a record that changes nothing, to see how the disk does.</summary>
    public void TryLog(Turn turn) => replica.Journal.Boot(replica.Boot, turn);

    public void OnPersisted(LogPosition position, Turn turn)
    {
        Confirmed = position;
        writes.OnPersisted(position, turn);
        replica.Own.OnPersisted(position, turn);
    }

    public Uid Create(RowKind kind, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> cells, Turn turn, WriteDone? then = null) =>
        writes.Create(kind, cells, turn, then);

    public void Edit(Uid row, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> cells, Turn turn, WriteDone? then = null) =>
        writes.Edit(row, cells, turn, then);

    public void Edit(
        Uid row, ReadOnlySpan<(string Field, ReadOnlyMemory<byte> Value)> cells, uint step, Turn turn, WriteDone? then = null) =>
        writes.Edit(row, cells, step, turn, then);

    public void Raise(Uid row, string field, uint to, ReadOnlyMemory<byte> value, Turn turn, WriteDone? then = null) =>
        writes.Raise(row, field, to, value, turn, then);

    public void Remove(Uid row, Turn turn, WriteDone? then = null) => writes.Remove(row, turn, then);

    public Stamp Tick(Now now) => writes.Tick(now);

    /// <summary>Everything that must survive, for <see cref="IStore.Compact"/>. Includes writes not yet confirmed.</summary>
    public void WriteSnapshot(IBufferWriter<byte> into) => replica.WriteSnapshot(into, writes.Pending);

    public void OnSettled(Turn turn)
    {
        // Whoever syncs a damaged store forgets the damage once the log is durable, so all that it got until then must be in the log.
        replica.Journal.MayDefer = HasSynced && !isStopping;
        ranges.OnSettled(turn);
        pusher.Flush(turn);
    }

    public void OnBurstEnded()
    {
        pusher.Shrink();
        pushed.TrimExcess();
        outbox.Shrink();
        replica.Shrink();
    }

    public void OnStop(Turn turn)
    {
        isStopping = true;
        replica.Journal.Flush(turn);
    }

    /// <summary>See <see cref="RowGossip.Keep"/>.</summary>
    public void OnSent(Turn turn) => gossip.Keep(turn);

    public int Fill(Span<byte> room) => gossip.Fill(room);
}
