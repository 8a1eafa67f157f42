using System.Buffers.Binary;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Replication;

/// <summary>
/// Finds and repairs any difference between two tables. Each period a node sends one peer a hash of its table, and
/// <see cref="SketchRepair"/> mends small differences. For larger ones and for its first sync, it sends a digest of
/// its shards. A peer that differs opens a session: it lists what it holds in those shards, is sent what it lacks
/// and asked for what it has, and sends that. A side joins the other's context, as that was when the other said what
/// it holds, only when every frame arrived: so a context never covers a live row that its replica does not hold.
/// </summary>
/// <remarks>
/// Source: Gonçalves et al., "DottedDB", 2017, with shard hashes in place of its per-key clocks. Messages: TableHash, Digest,
/// ShardList, Repair. Timers: DigestTick, SessionEnds.
/// </remarks>
sealed class AntiEntropy(NodeConfig config, Replica replica, WriterRanges ranges, Outbox outbox, IMemberList members, RandomStream random)
{
    /// <summary>A session that is silent for so many digest periods has lost a frame.</summary>
    const int SessionPeriods = 5;

    /// <summary>Bytes of uids and marks in a list: half a frame, 22,000 rows; the context has the other half.</summary>
    const int ListBytes = Limits.FramePayload / 2 / ShardList.EntryBytes * ShardList.EntryBytes;

    /// <summary>A session is a bulk transfer if it asks for so many rows, or if so many of the peer's shards are empty here.</summary>
    const int BulkRows = 256, BulkShards = 100;

    /// <summary>Both limits for a node's first sync. It sends digests often until then, so its sessions would overlap.</summary>
    const int FirstBulk = 16;

    /// <summary>A node that was missing a row asks so many peers sooner: they may be missing it too.</summary>
    const int QuickTicks = 3;

    /// <summary>
    /// A session lists the whole table, and during a burst of writes all tables differ by what is on its way. So a large table has them
    /// less often.
    /// </summary>
    const int RowsPerPeriod = 1000, MaxPeriodsBetweenSessions = 10;

    readonly SortedDictionary<NodeId, Session> opened = [];
    readonly SortedDictionary<NodeId, Session> answering = [];
    readonly byte[] hashes = new byte[Digest.HashesBytes];
    readonly SketchRepair sketches = new(replica, outbox);
    readonly RepairDelay delay = new();
    readonly ulong firstVersion = replica.Table.Version;
    ulong ticks;
    Instant nextSession;
    int quickTicksLeft;
    bool wasAlone;

    RowTable Table => replica.Table;

    long WrittenChanges => (long)(Table.Version - firstVersion) - Repaired;

    bool IsReceivingBulk => HasBulk(opened) || HasBulk(answering);

    /// <summary>True once the tables were found equal to a peer's, or made so.</summary>
    public bool HasSynced { get; private set; }

    /// <summary>A peer may have rows that this node has never seen, even if it has begun its work while it was alone.</summary>
    public bool IsCatchingUp => !HasSynced && HasStartedPeer();

    /// <summary>Changes of the table that repairs made, for metrics.</summary>
    public long Repaired { get; private set; }

    public void Start(Turn turn) => WakeForDigest(turn);

    public bool IsCurrent(NodeTimer tick) => tick.Epoch == ticks;

    /// <summary>A node that was alone compares tables as soon as it has a peer.</summary>
    public void OnMemberLive(Turn turn)
    {
        if (!wasAlone || members.Live.Length < 2) return;
        wasAlone = false;
        turn.Wake(new NodeTimer(NodeTimerKind.DigestTick, Epoch: ++ticks), TimeSpan.Zero);
    }

    /// <summary>A node that was away is expected to have caught up within the comeback time, whatever the load.</summary>
    public void OnMemberBack(Turn turn) => delay.SuspendUntil(turn.Monotonic + config.Timings.Comeback);

    bool IsPostponed(Turn turn) => HasSynced && delay.Postpones(WrittenChanges, turn.Monotonic);

    public void OnTick(Turn turn)
    {
        WakeForDigest(turn);
        delay.OnTick(WrittenChanges, turn.Monotonic);
        var live = members.Live;
        if (live.Length < 2 || IsReceivingBulk || IsPostponed(turn)) return;
        var peer = live[random.Below(live.Length)];
        if (peer.Id == members.Self) peer = live[(live.IndexOf(peer) + 1) % live.Length];
        if (!HasSynced && !HasStarted(peer) && StartedPeers() is [_, ..] started) peer = started[random.Below(started.Length)];
        if (HasSynced) outbox.Send(peer.Address, new TableHash(Table.RootHash, Table.Context.Hash()), turn);
        else SendDigest(peer.Address, wantsAnswer: true, turn);
    }

    public void OnHash(TableHash theirs, NodeId sender, NodeAddress from, Turn turn)
    {
        if (theirs.Rows == Table.RootHash) OnEqual(sender, turn);
        if (theirs == new TableHash(Table.RootHash, Table.Context.Hash())) return;
        if (opened.ContainsKey(sender) || IsReceivingBulk || IsPostponed(turn)) return;
        if (HasSynced) sketches.SendSketch(AddressOf(sender, from), turn);
        else SendDigest(AddressOf(sender, from), wantsAnswer: true, turn);
    }

    void OnEqual(NodeId peer, Turn turn)
    {
        OnSynced(peer);
        ranges.OnEqual(peer, turn);
    }

    /// <summary>Two new nodes have equal tables while both lack everything. That counts only if nobody knows more.</summary>
    void OnSynced(NodeId peer)
    {
        if (members.Find(peer) is { } member && (!IsCatchingUp || HasStarted(member))) HasSynced = true;
    }

    bool HasStartedPeer()
    {
        foreach (var peer in members.Live)
            if (HasStarted(peer)) return true;
        return false;
    }

    Member[] StartedPeers() => Array.FindAll(members.Live.ToArray(), HasStarted);

    bool HasStarted(Member peer) => peer.Id != members.Self && peer.Capacity.HasStarted;

    public void OnSketch(in TableSketch theirs, NodeId sender, NodeAddress from, Turn turn)
    {
        var to = AddressOf(sender, from);
        if (IsReceivingBulk || IsPostponed(turn) || sketches.TryRepair(theirs, to, turn) || turn.Monotonic < nextSession) return;
        nextSession = turn.Monotonic + config.Timings.DigestInterval * Math.Min(Table.Count / RowsPerPeriod, MaxPeriodsBetweenSessions);
        if (theirs.Rows != Table.RootHash) SendDigestByStream(to, turn);
        else if (!opened.ContainsKey(sender)) Open(sender, to, [.. Hashes()], isBulk: false, turn);
    }

    public void OnDiff(in TableDiff diff, NodeId sender, NodeAddress from, Turn turn) =>
        sketches.OnDiff(diff, AddressOf(sender, from), turn);

    public void OnSessionEnds(NodeTimer timer, Turn turn)
    {
        EndIfSilent(opened, timer, turn);
        EndIfSilent(answering, timer, turn);
    }

    /// <summary>A slow session goes on. Another in its place would fetch the same rows again, and be slower still.</summary>
    void EndIfSilent(SortedDictionary<NodeId, Session> sessions, NodeTimer timer, Turn turn)
    {
        if (!sessions.TryGetValue(new NodeId(timer.Subject), out var session) || session.Id != timer.Epoch) return;
        if (session.HasRecentRows) WakeForEnd(session, turn);
        else sessions.Remove(session.Peer);
        session.HasRecentRows = false;
    }

    public void OnDigest(in Digest digest, NodeId sender, NodeAddress from, Turn turn)
    {
        var isEqual = digest.Hashes.Span.SequenceEqual(Hashes());
        // Who wants an answer has not synced, even if gossip still shows its previous process as started.
        if (isEqual && !(digest.WantsAnswer && IsCatchingUp)) OnEqual(sender, turn);
        // For the same reason, such a node must not confirm another's table.
        if (isEqual && !HasSynced && members.Find(members.Self) is { Capacity.HasStarted: false }) return;
        if (isEqual && digest.Context == Table.Context.Hash())
        {
            if (digest.WantsAnswer) SendDigest(AddressOf(sender, from), wantsAnswer: false, turn);
            return;
        }
        if (digest.WantsAnswer && HasSynced)
        {
            // A node that has not synced probably lacks rows, so its list of them is the shorter one: it opens the session.
            SendDigestByStream(AddressOf(sender, from), turn);
            return;
        }
        if (opened.ContainsKey(sender) || IsReceivingBulk) return; // one at a time
        Open(sender, AddressOf(sender, from), digest.Hashes.ToArray(), LacksMostShards(digest.Hashes.Span), turn);
    }

    void Open(NodeId peer, NodeAddress to, byte[] theirs, bool isBulk, Turn turn)
    {
        var session = new Session(peer, to, random.Next(), WireContext.Of(Table.Context)) { IsBulk = isBulk, PeerHashes = theirs };
        opened[peer] = session;
        WakeForEnd(session, turn);
        outbox.SendFrame(to, ListShards(session, theirs), turn);
    }

    bool LacksMostShards(ReadOnlySpan<byte> theirs)
    {
        var lacked = 0;
        for (var shard = 0; shard < RowTable.Shards; shard++)
            if (Table.CountOf(shard) == 0 && BinaryPrimitives.ReadUInt64LittleEndian(theirs[(8 * shard)..]) != 0) lacked++;
        return lacked >= (HasSynced ? BulkShards : FirstBulk);
    }

    static bool HasBulk(SortedDictionary<NodeId, Session> sessions) => sessions.Count > 0 && sessions.Values.Any(one => one.IsBulk);

    public void OnShardList(in ShardList list, NodeId sender, NodeAddress from, Turn turn)
    {
        var plan = RepairPlan.Of(Table, list);
        if (plan.Wants.Count > 0 && IsReceivingBulk) plan.Postpone();
        var session = new Session(sender, AddressOf(sender, from), list.Session, WireContext.Of(Table.Context))
        {
            IsBulk = plan.Wants.Count >= (HasSynced ? BulkRows : FirstBulk),
            PeerHashes = list.Hashes.ToArray(),
        };
        RepairSender.Send(
            session.To, session.Id, session.OwnContext, plan.Send, plan.Wants, plan.Removed, plan.IsPartial,
            RepairFlags.None, Table, outbox, turn);
        if (plan.Wants.Count > 0)
        {
            answering[sender] = session; // in place of an older one, whose opener gave it up
            WakeForEnd(session, turn);
        }
        else if (!plan.IsPartial)
        {
            replica.Join(WireContext.Read(list.Context), turn);
            OnSynced(sender);
        }
    }

    public void OnRepair(in Repair repair, NodeId sender, NodeAddress from, Turn turn)
    {
        var isAnswer = repair.Flags.HasFlag(RepairFlags.Answer);
        var sessions = isAnswer ? answering : opened;
        if (sessions.TryGetValue(sender, out var session) && session.Id != repair.Session) session = null;

        // Rows and removals hold whatever became of the session; only what it says of their completeness does not.
        var isBySketch = repair.Session == SketchRepair.NoSession;
        var version = Table.Version;
        var changed = replica.Take(repair.Rows, session?.Dead, turn, isNews: !isBySketch);
        replica.Quarantine(repair.Poisoned);
        var isNews = !isBySketch && repair.Removed.Length <= 32 * WireBytes.UidBytes;
        for (var rest = repair.Removed.Span; !rest.IsEmpty; rest = rest[WireBytes.UidBytes..])
            replica.Take(new RowRemoval(WireBytes.ReadUid(rest), []), isNews, turn);
        Repaired += (long)(Table.Version - version);
        if (isBySketch && Table.Version != version) Hurry(turn);
        if (session is null) return;

        if (repair.Index != session.NextFrame)
        {
            sessions.Remove(sender); // a frame was lost: the next digest begins anew
            return;
        }
        session.NextFrame++;
        session.HasRecentRows |= changed > 0;
        session.Changed += changed + repair.Removed.Length;
        session.IsDamaged |= repair.Poisoned > 0;
        if (repair.Index == 0)
        {
            session.Theirs = WireContext.Read(repair.Context);
            session.Flags = repair.Flags;
            for (var rest = repair.Wants.Span; !rest.IsEmpty; rest = rest[WireBytes.UidBytes..])
                session.Wanted.Add(WireBytes.ReadUid(rest));
        }
        if (!repair.Flags.HasFlag(RepairFlags.Last)) return;
        sessions.Remove(sender);
        End(session, isAnswer, turn);
    }

    void Hurry(Turn turn)
    {
        var isHurrying = quickTicksLeft > 0;
        quickTicksLeft = QuickTicks;
        if (!isHurrying) WakeForDigest(turn);
    }

    void End(Session session, bool isAnswer, Turn turn)
    {
        var isComplete = session.Flags.HasFlag(RepairFlags.Complete);
        if (isComplete)
        {
            if (!session.IsDamaged && session.Theirs is { } theirs) replica.Join(theirs, turn);
            OnSynced(session.Peer);
        }
        var goesOn = !isComplete && session.Changed > 0;
        if (!isAnswer && (session.Wanted.Count > 0 || session.Dead.Count > 0)) Answer(session, turn);
        // Who lacks rows opens the next session itself: its list of the differing shards is short, and the peer's would be long.
        if (goesOn && session.Changed >= BulkRows && !opened.ContainsKey(session.Peer) && !IsReceivingBulk)
            Open(session.Peer, session.To, session.PeerHashes, isBulk: true, turn);
        else if (goesOn && !isAnswer) SendDigest(session.To, wantsAnswer: false, turn);
    }

    /// <summary>Sends what the peer asked for, and says what of it, and of what it sent, is gone.</summary>
    void Answer(Session session, Turn turn)
    {
        var rows = new List<Uid>();
        var removed = session.Dead;
        foreach (var uid in session.Wanted)
        {
            if (Table.Find(uid) is not null) rows.Add(uid);
            else if (Table.Context.Covers(uid.Birth)) removed.Add(uid);
        }
        RepairSender.Send(
            session.To, session.Id, session.OwnContext, rows, [], removed,
            isPartial: !session.Flags.HasFlag(RepairFlags.WantsAll), RepairFlags.Answer, Table, outbox, turn);
    }

    /// <summary>Lists shards that differ, from a random one on, as many as fit: the others have their turn.</summary>
    ShardList ListShards(Session session, ReadOnlySpan<byte> theirs)
    {
        var listed = new byte[ShardList.ListedBytes];
        var rows = new WireBuffer();
        var start = random.Below(RowTable.Shards);
        for (var i = 0; i < RowTable.Shards; i++)
        {
            var shard = (start + i) % RowTable.Shards;
            if (BinaryPrimitives.ReadUInt64LittleEndian(theirs[(8 * shard)..]) == Table.Hashes[shard]) continue;
            if (rows.Length + (long)Table.CountOf(shard) * ShardList.EntryBytes > ListBytes) continue;
            listed[shard / 8] |= (byte)(1 << shard % 8);
            foreach (var (uid, mark) in Table.Shard(shard))
            {
                var entry = rows.GetSpan(ShardList.EntryBytes);
                WireBytes.WriteUid(entry, uid);
                BinaryPrimitives.WriteUInt64LittleEndian(entry[WireBytes.UidBytes..], mark);
                rows.Advance(ShardList.EntryBytes);
            }
        }
        return new ShardList(session.Id, Hashes(), listed, rows.WrittenMemory, session.OwnContext);
    }

    void SendDigest(NodeAddress to, bool wantsAnswer, Turn turn)
    {
        Hashes();
        outbox.Send(to, new Digest(hashes, Table.Context.Hash(), wantsAnswer), turn);
    }

    void SendDigestByStream(NodeAddress to, Turn turn) =>
        outbox.SendFrame(to, new Digest(Hashes(), Table.Context.Hash(), WantsAnswer: false), turn);

    byte[] Hashes()
    {
        for (var shard = 0; shard < RowTable.Shards; shard++)
            BinaryPrimitives.WriteUInt64LittleEndian(hashes.AsSpan(8 * shard), Table.Hashes[shard]);
        return hashes;
    }

    /// <summary>Where the sender listens: a frame may have come from a port of the moment.</summary>
    NodeAddress AddressOf(NodeId sender, NodeAddress from) => members.Find(sender)?.Address ?? from;

    /// <summary>Until it has synced a node asks as often as it gossips: its pods wait for that.</summary>
    void WakeForDigest(Turn turn)
    {
        var period = config.Timings.DigestInterval;
        wasAlone = members.Live.Length < 2;
        var isQuick = (!HasSynced || quickTicksLeft > 0) && !wasAlone;
        quickTicksLeft = Math.Max(0, quickTicksLeft - 1);
        if (isQuick && config.Timings.GossipInterval < period) period = config.Timings.GossipInterval;
        turn.Wake(new NodeTimer(NodeTimerKind.DigestTick, Epoch: ++ticks), random.Between(period * 0.9, period * 1.1));
    }

    void WakeForEnd(Session session, Turn turn) =>
        turn.Wake(new NodeTimer(NodeTimerKind.SessionEnds, session.Peer.Value, session.Id), config.Timings.DigestInterval * SessionPeriods);
}
