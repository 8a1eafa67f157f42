using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// Every period one member is asked whether it is there: everybody once a round, in a random order. When it misses
/// the timeout, some others are asked to ask it, and it is asked by stream, which tells a blocked datagram from a lost
/// process; who has not answered by the period's end is suspected, if a relay's nack shows that the fault is not here.
/// Source: sections 3.1 and 4.3 of Das, Gupta, Motivala, "SWIM", 2002; the stream is memberlist's addition.
/// </summary>
/// <remarks>Messages: <see cref="Ping"/>, <see cref="Ack"/>, <see cref="Nack"/>. Timers: ProbeTimeout.</remarks>
sealed class ProbeCycle(
    NodeConfig config, MemberTable table, LinkTable links, RandomPeers peers, LocalHealth health, RandomStream random, Outbox outbox)
{
    readonly NodeId self = config.Card.Id;
    readonly List<NodeId> round = [];
    int next, periodsLeft;
    ulong seq, firstSeq; // they differ while a probe is repeated
    NodeId target, repeat;
    Instant sentAt, timeoutDue;
    TimeSpan lag; // the greatest with the target during this probe
    bool expectsNack, hasNack;

    /// <summary>The last node that anything came from. It is one of the relays, so that a small side of a partition gets nacks.</summary>
    public NodeId LastHeard { get; set; }

    /// <inheritdoc cref="IMemberList.LastMissedAck"/>
    public Instant? LastMissedAck { get; private set; }

    /// <summary>When the last probe began.</summary>
    public Instant SentAt => sentAt;

    public LateResponses Late { get; } = new(health);

    NodeTimer TimeoutTimer => new(NodeTimerKind.ProbeTimeout, target.Value, seq);

    /// <summary>A newcomer gets its turn at a random place of what is left of this round.</summary>
    public void Include(NodeId node)
    {
        if (round.IndexOf(node, next) < 0) round.Insert(next + random.Below(round.Count - next + 1), node);
    }

    /// <summary>Moves a member's turn to the next period.</summary>
    public void TakeNext(NodeId node)
    {
        if (round.IndexOf(node, next) is >= 0 and var later) round.RemoveAt(later);
        round.Insert(next, node);
    }

    /// <summary>A period is over. False while a stretched probe goes on.</summary>
    public bool EndsPeriod(Instant now)
    {
        if (--periodsLeft > 0) return false;
        if (target == NodeId.None) return true;
        if (health.LagWith(target) is var current && current > lag) lag = current;

        // An indirect probe has twice the hops of a direct one.
        return lag == TimeSpan.Zero || now >= timeoutDue + (2 * lag);
    }

    /// <summary>Ends the probe: the member to accuse, or null if it answered or if the fault may be this node's.</summary>
    public Member? Conclude(Turn turn)
    {
        var silent = target == NodeId.None ? null : table.Find(target);
        target = NodeId.None;
        if (silent is not { IsLive: true }) return null;
        if (!health.HasStalledSince(sentAt))
        {
            if (hasNack) health.Improve();
            else if (expectsNack) health.OnSilence(turn);
            else health.OnNoWitness();
            if (!health.IsSilent && (hasNack || !expectsNack || health.IsCutOff)) return silent;
        }
        if (seq == firstSeq) repeat = silent.Id;
        return null;
    }

    /// <summary>Asks the next in the round, or once more the one whose probe proved nothing; null when there is nobody to ask.</summary>
    public Member? Begin(Turn turn)
    {
        var again = table.Find(repeat) is { IsLive: true } unproven ? unproven : null;
        repeat = NodeId.None;
        if ((again ?? Next()) is not { } member) return null;
        seq++;
        Late.OnProbe(seq, turn.Monotonic);
        if (again is null) firstSeq = seq;
        var forDistance = Timeouts.For(links.RoundTrip(member.Id), config.Timings.ProbeTimeout) / config.Timings.ProbeTimeout;
        var stretch = Math.Max(health.Multiplier, (int)Math.Round(forDistance));
        (target, sentAt, periodsLeft, expectsNack, hasNack) = (member.Id, turn.Monotonic, stretch, false, false);
        var ping = new Ping(seq, target, table.Digest, OwnAddress, ByStream: false) { KnownCapacity = Ping.MarkOf(member.Capacity) };
        outbox.Send(member.Address, ping, turn);
        lag = health.LagWith(target);
        var timeout = (config.Timings.ProbeTimeout * stretch) + lag;
        timeoutDue = sentAt + timeout;
        turn.Wake(TimeoutTimer, timeout);
        return member;
    }

    public void OnTimeout(NodeTimer due, Turn turn)
    {
        if (due.Epoch != seq || target == NodeId.None || table.Find(target) is not { IsLive: true } member) return;
        if (!health.Stalls(timeoutDue, turn)) LastMissedAck = turn.Monotonic;
        if (links.To(member) is { } link) links.Check(link, LinkPaths.Datagrams);
        AskRelays(member, turn);
        AskByStream(member, turn);

        // A node in a long turn acks only datagrams, and without relays nobody else sends one.
        if (table.Live.Length <= 2) AskByDatagram(member, turn);
    }

    /// <summary>Some others ask in this node's name.</summary>
    public void AskRelays(Member member, Turn turn)
    {
        var relays = peers.Draw(config.Timings.IndirectProbes, except: member.Id);
        if (relays.Count > 0 && LastHeard != member.Id && table.Find(LastHeard) is { IsLive: true } heard && !relays.Contains(heard))
            relays[0] = heard;
        foreach (var relay in relays)
        {
            outbox.Send(relay.Address, new PingRequest(seq, member.Id, member.Address, OwnAddress), turn);
            expectsNack |= member.Id == target && relay.State == MemberState.Alive;
        }
    }

    /// <summary>A firewall may reject streams and let datagrams pass.</summary>
    public void AskByDatagram(Member member, Turn turn) =>
        outbox.Send(member.Address, new Ping(seq, member.Id, table.Digest, OwnAddress, ByStream: false), turn);

    /// <summary>One ping by stream: the answer counts for the probe under way, a refusal as evidence.</summary>
    public void AskByStream(Member member, Turn turn) =>
        outbox.SendFrame(member.Address, new Ping(seq, member.Id, table.Digest, OwnAddress, ByStream: true), turn);

    /// <summary>False when the ping was for somebody else.</summary>
    public bool OnPing(in Ping ping, NodeAddress from, Turn turn)
    {
        if (ping.Target != self) return false;
        var ack = new Ack(ping.Seq, self, table.Digest, ping.Origin, turn.Now.MachineWall);
        if (ping.ByStream) outbox.SendFrame(ping.Origin, ack, turn);
        else outbox.Send(from, ack, turn);
        return true;
    }

    public void OnNack(in Nack nack, Turn turn)
    {
        Late.OnNack(nack.Seq, turn.Monotonic);
        health.OnResponse();
        hasNack |= nack.Target == target && nack.Seq >= firstSeq;
    }

    /// <summary>Takes an ack that is for this node. True when it answers the probe under way within one period.</summary>
    public bool OnAck(in Ack ack, Turn turn)
    {
        health.OnResponse();
        Late.OnAck(ack.Seq, ack.Node, turn.Monotonic);
        if (ack.Seq < firstSeq || ack.Seq > seq || ack.Node != target) return false;
        turn.Effects.Cancel(TimeoutTimer);
        // After the timeout, the ack may be that of an indirect probe.
        // One without a time is an early ack: it must not count for the link, whose own probes still wait for the peer's turn.
        if (ack.Seq == seq && turn.Monotonic < timeoutDue && ack.Wall.UnixMilliseconds > 0 && links.To(table.Find(target)) is { } link)
            links.Measure(link, sentAt, turn.Monotonic);
        target = NodeId.None;
        if (!health.HasStalledSince(sentAt)) health.Improve();
        return ack.Seq == seq && turn.Monotonic - sentAt <= config.Timings.ProbeInterval;
    }

    Member? Next()
    {
        for (var rounds = 0; rounds < 2; rounds++)
        {
            while (next < round.Count)
                if (table.Find(round[next++]) is { IsLive: true } member) return member;
            round.Clear();
            next = 0;
            foreach (var member in table.Live)
                if (member.Id != self) round.Add(member.Id);
            random.Shuffle(CollectionsMarshal.AsSpan(round));
        }
        return null;
    }

    NodeAddress OwnAddress => table.Find(self)!.Address;
}
