using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// How nodes find together, at the start and after any partition. A node alone asks its seeds, and whom it knew before, until one
/// answers; one with peers tries, now and then, an address of the dead or a seed that it does not see. Where
/// somebody answers, both sides exchange their whole lists.
/// </summary>
/// <remarks>Messages: <see cref="MemberSync"/>. Timers: JoinRetry, DeadRetry.</remarks>
sealed class Reunion(
    NodeConfig config, Beliefs beliefs, ClusterGate gate, ClusterClock clock, LocalHealth health, RandomStream random, Outbox outbox)
{
    /// <summary>Remembered addresses that a lone node asks at each try, beside all its seeds; the next time it asks the next.</summary>
    const int AskedAtOnce = 4;

    /// <summary>About this many members retry a lost seed in each probe period, however large the cluster is.</summary>
    const int SeedRetries = 3;

    /// <summary>A node that joins a cluster of up to this size tells every member itself. Larger clusters learn it from gossip.</summary>
    const int MaxGreeted = 64;

    /// <summary>The first wait after a seed refused, as a share of the join retry (25 ms by default), and how it grows.</summary>
    const double FirstRetry = 0.025, RetryGrowth = 1.25;

    /// <summary>A node that has not joined by then may have no streams. It joins by datagram, so that its links can be tested.</summary>
    static readonly TimeSpan StreamTimeout = TimeSpan.FromSeconds(5);

    readonly List<(NodeId Node, Incarnation Of, Instant At)> loneRequests = [];
    readonly HashSet<NodeId> challenged = []; // looked up only
    Instant joiningSince;
    double retryShare = FirstRetry;
    bool hasHurried, awaitsList, hasResponse;
    ulong joins;
    int asked;

    NodeAddress Address => beliefs.Own.Address;

    public void Start(Turn turn)
    {
        Join(turn);
        WakeForTheDead(turn);
    }

    /// <summary>The seeds' names stand for other addresses now.</summary>
    public void Take(ImmutableArray<NodeAddress> found, Turn turn)
    {
        if (found.IsEmpty || found.SequenceEqual(gate.Seeds)) return; // a name that cannot be resolved now may still be where it was
        gate.Seeds = found;
        if (beliefs.IsAlone) Join(turn);
    }

    /// <summary>Asks the seeds and some of those known before, and again until somebody is there.</summary>
    public void Join(Turn turn)
    {
        var doors = new List<NodeAddress>(gate.Seeds);
        var known = beliefs.RememberedAddresses;
        for (var i = Math.Min(AskedAtOnce, known.Count); i > 0; i--) doors.Add(known[known.Count - 1 - asked++ % known.Count].Address);
        if (!awaitsList) joiningSince = turn.Monotonic;
        var mayLackStreams = turn.Monotonic - joiningSince >= StreamTimeout;
        var isAnybody = false;
        foreach (var door in doors.Distinct())
        {
            if (door == Address) continue;
            Exchange(door, asks: true, turn);
            if (mayLackStreams) SendOwnRecord(door, asks: true, gate.ReasonFor(door), turn);
            isAnybody = true;
        }
        if (!isAnybody) return;
        (hasHurried, awaitsList) = (false, true);
        var retry = config.Timings.JoinRetry;
        turn.Wake(new NodeTimer(NodeTimerKind.JoinRetry, 0, ++joins), random.Between(retry * 0.75, retry * 1.25));
    }

    /// <summary>A seed's machine is up and its process is not. When both were started together, it listens in a moment.</summary>
    public void OnRefused(NodeAddress by, Turn turn)
    {
        if (hasHurried || retryShare >= 1 || !beliefs.IsAlone || !gate.Seeds.Contains(by)) return;
        hasHurried = true;
        turn.Wake(new NodeTimer(NodeTimerKind.JoinRetry, 0, ++joins), config.Timings.JoinRetry * retryShare);
        retryShare *= RetryGrowth;
    }

    public void OnJoinRetry(NodeTimer due, Turn turn)
    {
        if (due.Epoch == joins && beliefs.IsAlone) Join(turn);
    }

    /// <summary>
    /// A seed that restarts without its data knows nobody, and would soon create a second voter list. The members have to find it first.
    /// </summary>
    public void RetryLostSeeds(Turn turn)
    {
        var mayHaveResponded = hasResponse;
        hasResponse = false;
        if (!config.KeepsVoters || beliefs.IsAlone) return;
        foreach (var seed in gate.Seeds)
        {
            if (seed == Address || gate.LiveAtSeed(seed) is not null) continue;
            // A list names only its sender's own address. The response to a datagram shows who is at the seed's.
            if (mayHaveResponded) outbox.Send(seed, new RecordQuery(), turn);
            if (random.Below(beliefs.Table.Live.Length) < SeedRetries) Exchange(seed, asks: true, turn);
        }
    }

    /// <summary>Tries a recent loss, and then any address, so that each has its turn.</summary>
    public void OnDeadRetry(Roster roster, Turn turn)
    {
        var recent = beliefs.RememberedAddresses.Count == 0 ? null : RecentLoss(roster);
        if (recent is { } address) Exchange(address, asks: true, turn);
        var doors = beliefs.RememberedAddresses.Count + gate.Seeds.Length;
        var first = doors == 0 ? 0 : random.Below(doors);
        for (var i = 0; i < doors; i++)
        {
            var door = (first + i) % doors;
            var to = door < beliefs.RememberedAddresses.Count
                ? beliefs.RememberedAddresses[door].Address
                : gate.Seeds[door - beliefs.RememberedAddresses.Count];
            if (to == Address || to == recent || gate.LiveAtSeed(to) is not null) continue;
            Exchange(to, asks: true, turn);
            break;
        }
        WakeForTheDead(turn);
    }

    /// <summary>Nodes of the roster come first, then the latest losses. Each is a third as likely as the one before it.</summary>
    NodeAddress? RecentLoss(Roster roster)
    {
        var ranked = Enumerable.Reverse(beliefs.RememberedAddresses.ToArray())
            .OrderByDescending(one => roster.Has(one.Node)).ThenByDescending(one => beliefs.Table.Find(one.Node)?.Since.Ticks);
        foreach (var (_, address) in ranked)
            if (address != Address && beliefs.Table.LiveAt(address) is null && random.Chance(2.0 / 3)) return address;
        return null;
    }

    /// <summary>Sends the whole list, in as many frames as it takes; only the last asks for the other's.</summary>
    public void Exchange(NodeAddress to, bool asks, Turn turn, SyncReason? reason = null)
    {
        var records = new MemberRecord[beliefs.Table.All.Length];
        for (var i = 0; i < records.Length; i++) records[i] = MemberRecord.Of(beliefs.Table.All[i], turn.Now);
        var remembered = beliefs.RememberedAddresses.ToArray();
        var origin = new SyncOrigin(gate.Cluster, reason ?? gate.ReasonFor(to));
        for (var start = 0; start < records.Length; start += MemberSync.RecordsMost)
        {
            var isLast = start + MemberSync.RecordsMost >= records.Length;
            var part = records.AsMemory(start, Math.Min(MemberSync.RecordsMost, records.Length - start));
            var sync = new MemberSync(Address, asks && isLast, part, isLast ? remembered : default);
            outbox.SendFrame(to, sync with { Origin = origin, Clock = clock.Read(turn.Now) }, turn);
        }
    }

    public void OnSync(in MemberSync sync, NodeId sender, Turn turn)
    {
        var response = gate.Decide(sync, sender, turn);
        if (response == SyncReason.Rejected)
        {
            var rejection = new MemberSync(Address, Asks: false, default, default) { Origin = new SyncOrigin(gate.Cluster, response) };
            if (sync.Asks) outbox.SendFrame(sync.ReplyTo, rejection, turn);
            return;
        }
        hasResponse |= !sync.Asks;
        var isNewcomer = IsNewcomer(sender, sync);
        var isRequest = sync.Origin.Reason is SyncReason.Join or SyncReason.Seed or SyncReason.Repair or SyncReason.Invite;
        if (isNewcomer && sync.Asks && isRequest)
        {
            Challenge(sender, sync, response, turn);
            return;
        }
        foreach (ref readonly var record in sync.Members.Span) beliefs.Learn(record, hearsay: true, turn);

        // The wait for this turn is known. Those for the sender's turn, the connection and the read are not.
        if (sync.Clock is { } reading) clock.OnReading(reading, turn.Now, turn.Effects.Waited + (4 * health.LagWith(sender)));
        beliefs.RememberedAddresses.AddOldest(sync.RememberedAddresses.ToArray().DistinctBy(one => one.Node).Where(one =>
            beliefs.Table.Find(one.Node) is null && !beliefs.RememberedAddresses.Has(one.Node) && !beliefs.Deleted.Contains(one.Node)));
        // A node that has restarted may have met its own peers since the challenge, and still needs this list.
        if (sync.Asks || challenged.Remove(sender)) Exchange(sync.ReplyTo, asks: false, turn, response);
        if (sync.Asks && IsStillAlone(sender, sync, turn.Monotonic)) SendListByDatagram(sync.ReplyTo, response, turn);
        if (sync.Members.IsEmpty) return; // a challenge: the list is still to come
        if (awaitsList && beliefs.Table.Live.Length <= MaxGreeted) Greet(turn);
        awaitsList = false;
    }

    /// <summary>The sender knows only itself, and is no member, not even one from before a restart.</summary>
    bool IsNewcomer(NodeId sender, in MemberSync sync)
    {
        if (sync.Members.Span is not [var only] || only.Id != sender) return false;
        return beliefs.Table.Find(sender) is { } known ? known.State == MemberState.Left : !beliefs.RememberedAddresses.Has(sender);
    }

    /// <summary>
    /// A newcomer that this node cannot reach would count against every majority. So it is first asked for its list, and only the
    /// response lists it. Without streams it gets the list by datagram, and is listed when it greets.
    /// </summary>
    void Challenge(NodeId sender, in MemberSync request, SyncReason response, Turn turn)
    {
        if (challenged.Count >= RememberedAddresses.Most) challenged.Clear(); // those that still wait ask again
        challenged.Add(sender);
        var challenge = new MemberSync(Address, Asks: true, default, default) { Origin = new SyncOrigin(gate.Cluster, response) };
        outbox.SendFrame(request.ReplyTo, challenge, turn);
        if (IsStillAlone(sender, request, turn.Monotonic)) SendListByDatagram(request.ReplyTo, response, turn);
    }

    void SendListByDatagram(NodeAddress to, SyncReason response, Turn turn)
    {
        SendOwnRecord(to, asks: false, response, turn);
        foreach (var member in beliefs.Table.Live[..Math.Min(MaxGreeted, beliefs.Table.Live.Length)])
            outbox.Send(to, MemberRecord.Of(member, turn.Now), turn);
    }

    /// <summary>Sends this node's record to every live member.</summary>
    public void Greet(Turn turn)
    {
        var own = MemberRecord.Of(beliefs.Own, turn.Now);
        foreach (var member in beliefs.Table.Live)
        {
            if (member.Id == own.Id) continue;
            outbox.Send(member.Address, new Greeting(member.Id, gate.Cluster), turn);
            outbox.Send(member.Address, own, turn);
        }
    }

    /// <summary>The sender was sent the list a moment ago, and asks again by itself: the stream has not delivered it.</summary>
    bool IsStillAlone(NodeId sender, in MemberSync sync, Instant now)
    {
        if (sync.Members.Span is not [var only]) return false;
        loneRequests.RemoveAll(request => now - request.At > 2 * StreamTimeout);
        var at = loneRequests.FindIndex(request => request.Node == sender && request.Of == only.Incarnation);
        if (at < 0) loneRequests.Add((sender, only.Incarnation, now));
        return at >= 0 && now - loneRequests[at].At >= StreamTimeout / 2;
    }

    /// <summary>A list that fits a datagram. No gossip goes with it, because the receiver may be of another cluster.</summary>
    void SendOwnRecord(NodeAddress to, bool asks, SyncReason reason, Turn turn)
    {
        MemberRecord[] own = [MemberRecord.Of(beliefs.Own, turn.Now)];
        var origin = new SyncOrigin(gate.Cluster, reason);
        outbox.SendAlone(to, new MemberSync(Address, asks, own, default) { Origin = origin, Clock = clock.Read(turn.Now) }, turn);
    }

    void WakeForTheDead(Turn turn)
    {
        var retry = config.Timings.DeadRetry;
        turn.Wake(new NodeTimer(NodeTimerKind.DeadRetry), random.Between(retry * 0.5, retry * 1.5));
    }
}
