using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>
/// Who is in the cluster, and who still answers. Each node probes one other a period and tells what it finds as
/// rumours on datagrams that travel anyway, so that the load of a node does not grow with the cluster; what rumours
/// lose, a digest on every probe finds, and an exchange of lists repairs.
/// Source: Das, Gupta, Motivala, "SWIM: scalable weakly-consistent infection-style process group membership", 2002.
/// </summary>
/// <remarks>
/// <see cref="Beliefs"/> is what it knows, <see cref="ProbeCycle"/> how it asks, <see cref="FailureDetector"/> and <see cref="Refusals"/>
/// how it judges, <see cref="Reunion"/> how it finds others; here is what one has to do with the other.
/// </remarks>
sealed class Swim : INodePart, IMemberList, IPiggyback, IReportObserver, ISendObserver
{
    /// <summary>Digests that must differ in a row before lists are exchanged: rumours under way explain one or two.</summary>
    const int MismatchesMost = 3;

    /// <summary>Four datagrams of rumours, about 30 members or 100 capacities, take seconds at one a tick. More go by stream.</summary>
    const int BytesByDatagram = 4 * Limits.DatagramPayload;

    readonly NodeConfig config;
    readonly Outbox outbox;
    readonly Beliefs beliefs;
    readonly ProbeCycle probe;
    readonly ProbeRelay relay;
    readonly FailureDetector detector;
    readonly Reunion reunion;
    readonly Refusals refusals;
    readonly UnansweredPeers unanswered;
    readonly RandomPeers peers;
    readonly RandomStream random;

    (NodeId Node, Instant Until) newcomer;
    int mismatches;
    bool gossips;
    Instant? gossipedAt;

    /// <exception cref="MessagePackSerializationException">Peers would refuse the card; the message names the field.</exception>
    public Swim(NodeConfig config, ulong boot, RandomStream random, Outbox outbox)
    {
        CardCodec.Validate(config.Card);
        Self = config.Card.Id;
        this.config = config;
        this.random = random;
        this.outbox = outbox;
        beliefs = new Beliefs(config, boot, outbox, Changes);
        peers = new RandomPeers(beliefs.Table, Self, random.For("peers"));
        Health = new LocalHealth(config, beliefs.Table);
        probe = new ProbeCycle(config, beliefs.Table, Links, peers, Health, random.For("probes"), outbox);
        relay = new ProbeRelay(config.Timings, beliefs.Table, Health, outbox);
        detector = new FailureDetector(config, beliefs, probe, Health, outbox);
        refusals = new Refusals(config, beliefs, probe, Health);
        unanswered = new UnansweredPeers(config, beliefs, probe, Health, outbox);
        Roster = new Roster(this);
        Clock = new ClusterClock(beliefs.Table);
        Gate = new ClusterGate(config, beliefs, Former);
        reunion = new Reunion(config, beliefs, Gate, Clock, Health, random.For("reunion"), outbox);
        beliefs.Begin();
    }

    /// <summary>What changed since the machine last looked; it clears the list.</summary>
    public List<MemberChange> Changes { get; } = [];

    public LocalHealth Health { get; }
    public ClusterGate Gate { get; }
    public ClusterClock Clock { get; }

    /// <summary>The error of the machine's clock that this node announces.</summary>
    public TimeSpan ClockAhead { get; set; }

    public Reunion Reunion => reunion;

    public NodeId Self { get; }
    public Member? Find(NodeId node) => beliefs.Table.Find(node);
    public ReadOnlySpan<Member> All => beliefs.Table.All;
    public ReadOnlySpan<Member> Live => beliefs.Table.Live;
    public LinkTable Links => beliefs.Links;
    public TimeSpan RoundTrip(NodeId node) => Links.RoundTrip(node);
    public bool HasResponded(NodeId node) => Links.HasResponded(node);
    public TimeSpan SlowestRoundTrip => Links.SlowestRoundTrip;
    public TimeSpan LagWith(NodeId node) => Health.LagWith(node);
    public AuthorityWatch? AuthorityWatch { get; set; }
    public Authority Authority => AuthorityWatch?.Current ?? Authority.Count(this);
    public int Missed => beliefs.Missed;
    public Instant? LastMissedAck => probe.LastMissedAck;
    public bool ReachesNobody { get; private set; }

    public bool IsNetworkSlow(Instant now) => probe.Late.IsSlow(now);
    public bool IsExpected(NodeId node) => beliefs.Expected.Contains(node);

    public FormerMembers Former { get; } = new();
    public ProcessExits Exits => field ??= new(this);

    public Roster Roster { get; }
    public RememberedAddresses Remembered => beliefs.RememberedAddresses;

    public bool IsDeleted(NodeId node) => beliefs.Deleted.Contains(node) && Find(node) is not { IsLive: true };

    /// <inheritdoc cref="Beliefs.Delete"/>
    public void SetDeleted(NodeId node, bool isDeleted, Turn turn)
    {
        if (isDeleted) beliefs.Delete(node, Former.Find(node), turn);
        else beliefs.Deleted.Remove(node);
    }

    public bool ExpectsNewcomer(Instant now) => now < newcomer.Until && Find(newcomer.Node) is not { IsLive: true };

    public bool HasRejectedPeer(Instant now) => beliefs.Rejected.HasRecent(now);
    public bool IsSeed(NodeId node) => Gate.IsSeed(node);

    /// <summary>The capacity this node last announced; at first, all that its card allows.</summary>
    public Capacity OwnCapacity => beliefs.Own.Capacity;

    public void Redeclare(NodeCard card, Turn turn) => beliefs.Redeclare(card, turn.Now);

    public ReadOnlySpan<MessageKind> Messages =>
    [
        MessageKind.Ping, MessageKind.Ack, MessageKind.PingRequest, MessageKind.Member, MessageKind.Capacity, MessageKind.MemberSync,
        MessageKind.Accusation, MessageKind.NameQuery, MessageKind.RecordQuery, MessageKind.Nack,
    ];

    public ReadOnlySpan<NodeTimerKind> Timers =>
    [
        NodeTimerKind.ProbePeriod, NodeTimerKind.ProbeTimeout, NodeTimerKind.SuspicionEnds, NodeTimerKind.RefusalEnds,
        NodeTimerKind.GossipTick, NodeTimerKind.JoinRetry, NodeTimerKind.DeadRetry, NodeTimerKind.NackDue, NodeTimerKind.QuickPing,
    ];

    /// <inheritdoc cref="Beliefs.Recall"/>
    public void Recall(KnownPeers peers) => beliefs.Recall(peers.InOrder());

    /// <summary>The names of the seeds were looked up again.</summary>
    public void OnSeeds(SeedReport report, Turn turn)
    {
        if (!beliefs.HasLeft) reunion.Take(report.Addresses, turn);
    }

    /// <summary>Announces a new address to every live member, and looks for those that were lost while the node had none.</summary>
    public void Move(NodeAddress to, Turn turn)
    {
        if (beliefs.HasLeft || to == beliefs.Own.Address) return;
        beliefs.Move(to, turn.Now);
        reunion.Greet(turn);
        reunion.Join(turn);
    }

    /// <summary>Begins to probe, to gossip, and to join through the seeds.</summary>
    public void Start(Turn turn)
    {
        beliefs.Start(turn.Now);
        Changes.Add(new MemberChange(Self, null, beliefs.Own));
        if (config.Acquainted.IsEmpty) beliefs.SpreadOwn(turn.Now);
        reunion.Start(turn);
        // At a random moment, so that a cluster that started together does not probe in step.
        detector.WakeForPeriod(random.Between(TimeSpan.Zero, config.Timings.ProbeInterval), turn);
    }

    /// <summary>
    /// Whether an envelope of this boot may be read. One from an earlier life of a live member is stale: only
    /// membership may look into it. A sender that does not know how it is spoken of is told, so that a node
    /// that lost its disk and its clock, or was buried alive, steps past it.
    /// </summary>
    public Reject Admit(NodeId sender, ulong boot, NodeAddress from, Turn turn)
    {
        if (sender == Self)
        {
            // Else it is our own word: a seed was this node by another address.
            if (from != beliefs.Own.Address && (boot != outbox.Boot || from.Port != beliefs.Own.Address.Port))
                beliefs.NoteNamesake(from, turn);
            return Reject.Misdirected;
        }
        if (Find(sender) is not { } member) return Reject.None;
        probe.LastHeard = sender;
        if (from != member.Address && boot == member.Incarnation.Boot) Gate.OnHeardAt(sender, from);
        var isEarlier = boot < member.Incarnation.Boot;
        if ((isEarlier || (!member.IsLive && boot == member.Incarnation.Boot)) && !beliefs.IsTold(sender, turn.Now))
            outbox.Send(from, MemberRecord.Of(member, turn.Now), turn);
        return isEarlier && member.IsLive ? Reject.StaleBoot : Reject.None;
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var known = Changes.Count;
        var refutations = beliefs.Own.Incarnation.Refutation;
        var body = message.Body;
        var reader = new MessagePackReader(body);
        switch (message.Kind)
        {
            case MessageKind.Ping:
                OnPing(Ping.Read(ref reader), message.From, turn);
                break;
            case MessageKind.PingRequest:
                relay.OnRequest(PingRequest.Read(ref reader), turn);
                break;
            case MessageKind.Nack:
                probe.OnNack(Nack.Read(ref reader), turn);
                break;
            case MessageKind.Ack:
                OnAck(Ack.Read(ref reader), message.Sender, turn);
                break;
            case MessageKind.Member:
                OnRecord(message, turn);
                break;
            case MessageKind.NameQuery:
                OnNameQuery(NameQuery.Read(ref reader), message.From, turn);
                break;
            case MessageKind.RecordQuery:
                RecordQuery.Read(ref reader);
                outbox.Send(message.From, MemberRecord.Of(beliefs.Own, turn.Now), turn);
                break;
            case MessageKind.Accusation:
                beliefs.Hear(Accusation.Read(ref reader), turn);
                break;
            case MessageKind.Capacity:
                var (node, boot, version) = CapacityNews.ReadHead(ref reader);
                if (Find(node) is not { } owner || !new Capacity(boot, version, default, "").IsNewerThan(owner.Capacity)) break;
                reader = new MessagePackReader(body);
                beliefs.Learn(node, CapacityNews.Read(ref reader).Capacity);
                break;
            case MessageKind.MemberSync:
                reunion.OnSync(MemberSync.Read(ref reader), message.Sender, turn);
                break;
        }
        if (beliefs.Own.Incarnation.Refutation > refutations) Health.Worsen(); // others could not reach this node
        Follow(known, turn);
    }

    void OnRecord(in Message message, Turn turn)
    {
        var reader = new MessagePackReader(message.Body);
        var front = MemberRecord.ReadHead(ref reader);
        if (Find(front.Id) is { } held && front.Id != Self && !front.Overrides(held)) return;
        reader = new MessagePackReader(message.Body);
        beliefs.Learn(MemberRecord.Read(ref reader), hearsay: false, turn);
        // Whoever still suspects this node gets the refutation directly: it may have missed the rumour.
        if (front.Id == Self && front.State == MemberState.Suspect && !beliefs.HasLeft && Find(message.Sender) is { } sender)
            outbox.Send(sender.Address, MemberRecord.Of(beliefs.Own, turn.Now), turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (beliefs.HasLeft) return;
        var known = Changes.Count;
        switch (timer.Kind)
        {
            case NodeTimerKind.ProbePeriod:
                detector.OnPeriod(turn);
                if (!beliefs.HasLeft) reunion.RetryLostSeeds(turn);
                break;
            case NodeTimerKind.ProbeTimeout:
                probe.OnTimeout(timer, turn);
                break;
            case NodeTimerKind.SuspicionEnds:
                detector.OnSuspicionEnds(timer, turn);
                break;
            case NodeTimerKind.NackDue:
                relay.OnNackDue(timer, turn);
                break;
            case NodeTimerKind.QuickPing:
                unanswered.OnTimer(timer, turn);
                break;
            case NodeTimerKind.RefusalEnds:
                refusals.OnEnds(timer, turn);
                break;
            case NodeTimerKind.GossipTick:
                gossips = false;
                OnGossipTick(turn);
                break;
            case NodeTimerKind.JoinRetry:
                reunion.OnJoinRetry(timer, turn);
                break;
            case NodeTimerKind.DeadRetry:
                beliefs.Reap(this, turn.Now);
                reunion.OnDeadRetry(Roster, turn);
                break;
        }
        Follow(known, turn);
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is PodsUnanswered pods && !beliefs.HasLeft) unanswered.OnReport(pods, turn);
    }

    /// <summary>Takes a refusal of a member's port as evidence; that somebody cannot be reached says nothing.</summary>
    public void OnStreamFailed(NodeAddress to, StreamFailure why, Turn turn)
    {
        if (why is not (StreamFailure.Refused or StreamFailure.ClosedAndRefused) || beliefs.HasLeft) return;
        if (beliefs.Table.LiveAt(to) is { } member && member.Id != Self) refusals.OnRefused(member, why, turn);
        else reunion.OnRefused(to, turn);
    }

    /// <summary>Tells what this node has left; the version moves, and the news spreads.</summary>
    /// <param name="capacity">Without boot and version, which are kept here. Texts that are too long are cut.</param>
    public void Announce(in Capacity capacity) => beliefs.Announce(capacity with
    {
        Unready = Codec.Cut(capacity.Unready, CapacityNews.UnreadyMost),
        LostRuntimes = Codec.Cut(capacity.LostRuntimes, CapacityNews.LostMost),
        HostFault = Codec.Cut(capacity.HostFault, CapacityNews.FaultMost),
        StoreDamage = Codec.Cut(capacity.StoreDamage, CapacityNews.DamageSent),
        ClockAhead = ClockAhead,
        Lag = Health.AnnouncedLag,
    });

    /// <summary>Says goodbye: peers mark this node Left at once.</summary>
    public void OnLeave(Turn turn) => Leave(MemberState.Left, turn);

    /// <summary>Says that the process stops and its pods run on: nobody replaces them for <see cref="NodeTimings.AwayGrace"/>.</summary>
    public void GoAway(Turn turn) => Leave(MemberState.Away, turn);

    void Leave(MemberState state, Turn turn)
    {
        beliefs.Leave(state, turn.Now);
        var goodbye = MemberRecord.Of(beliefs.Own, turn.Now);
        foreach (var member in Live) outbox.Send(member.Address, goodbye, turn);
    }

    /// <summary>A tick is set only while there are rumours, so that a quiet node sleeps. A change of state does not wait for it.</summary>
    public void OnSent(Turn turn)
    {
        if (gossips || beliefs.Rumours.IsEmpty || beliefs.IsAlone) return;
        gossips = true;
        var interval = config.Timings.GossipInterval;
        var isRested = gossipedAt is not { } last || turn.Monotonic - last >= interval;
        turn.Wake(new NodeTimer(NodeTimerKind.GossipTick), beliefs.HasUrgentNews && isRested ? TimeSpan.Zero : interval);
    }

    public int Fill(Span<byte> room) => beliefs.Rumours.Fill(room);

    /// <summary>A few rumours ride in datagrams. When half a cluster comes back at once there are thousands, which go by stream.</summary>
    void OnGossipTick(Turn turn)
    {
        beliefs.HasUrgentNews = false;
        if (beliefs.Rumours.IsEmpty) return;
        gossipedAt = turn.Monotonic;
        foreach (var peer in peers.Draw(config.Timings.GossipFanout))
        {
            if (beliefs.Rumours.Bytes > BytesByDatagram) outbox.SendRumours(peer.Address, turn);
            else outbox.Touch(peer.Address);
        }
    }

    /// <summary>Somebody is about to start under a name. It also asks whoever is named here, so that the holder itself answers.</summary>
    void OnNameQuery(in NameQuery query, NodeAddress from, Turn turn)
    {
        if (beliefs.HasLeft) return;
        newcomer = (query.Node, turn.Monotonic + config.Timings.Comeback);
        var holder = Find(query.Node) is { IsLive: true } member ? member.Address : NodeAddress.None;
        outbox.Send(from, new NameAnswer(query.Node, holder, query.Node == Self, query.Nonce, config.Release), turn);
    }

    void OnPing(in Ping ping, NodeAddress from, Turn turn)
    {
        if (!probe.OnPing(ping, from, turn)) turn.Rejected(from, Reject.Misdirected);
        else if (!ping.ByStream)
        {
            // Repairs what a lost rumour of capacity left stale.
            if (ping.KnownCapacity != Ping.MarkOf(OwnCapacity)) outbox.Send(from, new CapacityNews(Self, OwnCapacity), turn);
            // Others know it, and it knows nobody: it was told of none, and has lost its disk.
            if (beliefs.IsAlone) reunion.Exchange(from, asks: true, turn);
        }
    }

    void OnAck(in Ack ack, NodeId sender, Turn turn)
    {
        if (ack.Origin != beliefs.Own.Address)
        {
            if (sender == ack.Node) relay.PassOn(ack, turn);
            return;
        }
        if (probe.OnAck(ack, turn) && ack.Wall.UnixMilliseconds > 0) Clock.OnAck(ack.Node, ack.Wall, probe.SentAt, turn.Now);
        refusals.OnAnswer(ack.Node);
        unanswered.OnAck(ack.Node);
        mismatches = ack.Digest == beliefs.Table.Digest ? 0 : mismatches + 1;
        if (mismatches < MismatchesMost || Find(ack.Node) is not { } member) return;
        mismatches = 0;
        reunion.Exchange(member.Address, asks: true, turn);
    }

    /// <summary>Draws the consequences of the changes from an index on.</summary>
    void Follow(int first, Turn turn)
    {
        if (ReachesNobody != Health.ReachesNobody) Changes.Add(new MemberChange(Self, beliefs.Own, beliefs.Own));
        ReachesNobody = Health.ReachesNobody;
        var isLost = false;
        for (var i = first; i < Changes.Count; i++)
        {
            var change = Changes[i];
            if (!change.ChangesLiveness || change.Node == Self) continue;
            if (change.After is { IsLive: true }) probe.Include(change.Node);
            else isLost = true;
        }
        if (isLost && beliefs.IsAlone) reunion.Join(turn);
    }
}
