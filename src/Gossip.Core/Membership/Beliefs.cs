using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Membership;

/// <summary>
/// What this node believes of every member, itself included, and how a record changes it: a greater record replaces
/// a smaller one and is told on; an accusation of this node is answered with a greater incarnation of its own.
/// Source: section 4.2 of Das, Gupta, Motivala, "SWIM", 2002.
/// </summary>
sealed class Beliefs(NodeConfig config, ulong boot, Outbox outbox, List<MemberChange> changes)
{
    static readonly TimeSpan NamesakeEvery = TimeSpan.FromSeconds(5);

    readonly NodeId self = config.Card.Id;
    readonly WireBuffer scratch = new();
    readonly HashSet<NodeId> missed = []; // never enumerated

    /// <summary>When a sender was last told how it is spoken of.</summary>
    readonly Dictionary<NodeId, Instant> told = [];
    Instant namesakeAgain, started;

    public MemberTable Table { get; } = new();
    public LinkTable Links => field ??= new(self, Table, changes);
    public RejectedPeers Rejected => field ??= new(config, Table);
    public Suspicions Suspicions { get; } = new(config.Timings);
    public RumourQueue Rumours { get; } = new();
    public RememberedAddresses RememberedAddresses { get; } = new();

    /// <summary>See <see cref="IMemberList.IsExpected"/>. Never enumerated.</summary>
    public HashSet<NodeId> Expected { get; } = [];

    /// <summary>Nodes that an operator has deleted. Never enumerated.</summary>
    public HashSet<NodeId> Deleted { get; } = [];

    /// <summary>A member's state has changed since the last gossip tick, which clears this.</summary>
    public bool HasUrgentNews { get; set; }

    public Member Own => Table.Find(self)!;
    public bool IsAlone => Table.Live.Length <= 1;

    /// <summary>True once this node said goodbye, for a while or for good: it objects to nothing any more.</summary>
    public bool HasLeft => Own.State is MemberState.Left or MemberState.Away;

    /// <inheritdoc cref="IMemberList.Missed"/>
    public int Missed => missed.Count;

    /// <summary>Nothing runs here yet, as far as anybody knows.</summary>
    public void Begin()
    {
        foreach (var known in config.Acquainted) Table.Set(known);
        Table.Set(
            new Member(
                config.Card, new Incarnation(boot, 0), MemberState.Alive, default, new Capacity(boot, 1, config.Card.Allocatable, ""))
            {
                Release = config.Release,
            });
    }

    /// <summary>Whom an earlier life of this node had met: it looks for them as for the dead.</summary>
    public void Recall(KnownPeer[] inOrder)
    {
        foreach (var peer in inOrder)
        {
            if (peer.Node == self) continue;
            // Data format 1 kept no addresses.
            if (peer.Address != NodeAddress.None) RememberedAddresses.Add(new RememberedAddress(peer.Node, peer.Address));
            else if (peer.Standing == PeerStanding.MayRunPods) Expected.Add(peer.Node);
            if (peer.Standing > PeerStanding.Forgotten) missed.Add(peer.Node);
        }
    }

    /// <summary>The clock is known.</summary>
    public void Start(Now now)
    {
        started = now.Monotonic;
        Table.Set(Own with { Since = now.Monotonic });
    }

    /// <param name="hearsay">
    /// From a list, not from news: two sides of a healed partition each list the other as dead, so such a death only
    /// makes a suspect of one whom this node sees alive, and leaves it the time to object.
    /// </param>
    public void Learn(in MemberRecord record, bool hearsay, Turn turn)
    {
        if (record.Id == self)
        {
            Answer(record, turn);
            return;
        }
        var held = Table.Find(record.Id);
        var isNews = held is null || record.Overrides(held);
        if (isNews && !Rejected.Admits(record, turn)) return;
        var state = hearsay && record.State == MemberState.Dead && held is { IsLive: true } ? MemberState.Suspect : record.State;
        var news = record with { State = state = UnlessDeleted(record.Id, state) };
        // Of two nodes with one name that started in the same second, neither is stale, so neither would be told of the other.
        if (held is not null && IsNamesake(record, held)) outbox.Send(held.Address, record, turn);
        if (held is null)
        {
            if (state <= MemberState.Suspect || record.Age < config.Timings.DeadRecord) Replace(null, news, turn);
            else if (state != MemberState.Left) RememberedAddresses.Add(new RememberedAddress(record.Id, record.Card.Address));
        }
        else if (news.Overrides(held)) Replace(held, news, turn);
        else Learn(held.Id, record.Capacity);
    }

    static bool IsNamesake(in MemberRecord record, Member held) => record.Incarnation == held.Incarnation
        && record.Card.Address != held.Address && record.State == MemberState.Alive && held.State == MemberState.Alive;

    /// <summary>Changes the state of a member by this node's own evidence.</summary>
    public void Judge(Member held, MemberState state, Turn turn) =>
        Replace(held, MemberRecord.Of(held, turn.Now) with { State = UnlessDeleted(held.Id, state), Age = TimeSpan.Zero }, turn);

    /// <summary>From now on the node counts as having left whenever it is not alive: nobody waits or looks for it.</summary>
    /// <param name="former">What an earlier life of this node knew of it; null for nothing.</param>
    public void Delete(NodeId node, Member? former, Turn turn)
    {
        Deleted.Add(node);
        missed.Remove(node);
        Expected.Remove(node);
        RememberedAddresses.Remove(node);
        var held = Table.Find(node);
        if (held is { State: MemberState.Dead or MemberState.Away }) Judge(held, MemberState.Left, turn);
        else if (held is null && former is not null) Put(null, former with { State = MemberState.Left, Since = turn.Monotonic });
    }

    MemberState UnlessDeleted(NodeId node, MemberState state) =>
        state is MemberState.Dead or MemberState.Away && Deleted.Contains(node) ? MemberState.Left : state;

    /// <summary>Somebody, perhaps this node, asked another in vain. Who is suspected himself, or gone, accuses nobody.</summary>
    public void Hear(in Accusation heard, Turn turn)
    {
        if (Table.Find(heard.Node) is not { IsLive: true } held || held.Incarnation != heard.Of || heard.Node == heard.By) return;
        if (held.State == MemberState.Alive)
            Learn(MemberRecord.Of(held, turn.Now) with { State = MemberState.Suspect }, hearsay: false, turn);
        if (Table.Find(heard.By) is { State: MemberState.Alive } && Suspicions.Confirm(heard.Node, heard.By, turn))
            Offer(Accusation.SubjectOf(heard.Node, heard.By), heard);
    }

    public void Learn(NodeId node, in Capacity capacity)
    {
        if (Table.Find(node) is not { } held || !capacity.IsNewerThan(held.Capacity)) return;
        if (node != self) Put(held, held with { Capacity = capacity });
        else StepPast(capacity.Boot); // of a life that this node forgot
        Spread(node);
    }

    /// <inheritdoc cref="Member.IsUnanswered"/>
    public void SetUnanswered(NodeId node, bool isUnanswered)
    {
        if (Table.Find(node) is { } held && held.IsUnanswered != isUnanswered) Put(held, held with { IsUnanswered = isUnanswered });
    }

    /// <summary>This node's own capacity, one version on.</summary>
    public void Announce(in Capacity capacity)
    {
        var own = Own;
        Put(own, own with { Capacity = capacity with { Boot = own.Capacity.Boot, Version = own.Capacity.Version + 1 } });
        Spread(self);
    }

    /// <summary>Once a gossip interval is enough: two that have both left, and answer each word of the other, would never end.</summary>
    public bool IsTold(NodeId sender, Now now)
    {
        if (told.TryGetValue(sender, out var last) && now.Monotonic - last < config.Timings.GossipInterval) return true;
        told[sender] = now.Monotonic;
        return false;
    }

    /// <summary>Forgets the records of those long dead; their addresses stay.</summary>
    public void Reap(IMemberList members, Now now)
    {
        told.Clear();
        if (now.Monotonic - started >= config.Timings.DeadRecord) missed.Clear();
        for (var i = Table.All.Length - 1; i >= 0; i--)
        {
            var member = Table.All[i];
            if (member.IsLive || member.Id == self || now.Monotonic - member.Since < config.Timings.DeadRecord) continue;
            if (members.IsAwaited(member.Id, now.Monotonic)) continue;
            Table.Remove(member.Id);
            changes.Add(new MemberChange(member.Id, member, null));
        }
    }

    /// <summary>Says goodbye in this node's own name.</summary>
    /// <param name="state">Left, or Away.</param>
    public void Leave(MemberState state, Now now) => Restate(Own with { State = state, Since = now.Monotonic }, now);

    /// <summary>Takes a new address. The greater incarnation also overrides any suspicion of the old one.</summary>
    public void Move(NodeAddress to, Now now)
    {
        var own = Own;
        var apiUrl = own.Card.ApiUrl.Replace($"//{UrlHost(own.Address)}:", $"//{UrlHost(to)}:", StringComparison.Ordinal);
        var card = own.Card with { Address = to, ApiUrl = apiUrl };
        outbox.Address = to;
        Redeclare(CardCodec.Fits(card) ? card : card with { ApiUrl = "" }, now);

        static string UrlHost(NodeAddress address) => address.Host.Contains(':') ? $"[{address.Host}]" : address.Host;
    }

    /// <summary>Peers take new metadata only with a greater incarnation.</summary>
    public void Redeclare(NodeCard card, Now now) =>
        Restate(Own with { Card = card, Incarnation = Own.Incarnation with { Refutation = Own.Incarnation.Refutation + 1 } }, now);

    /// <summary>Tells this node's own record to whoever comes along.</summary>
    public void SpreadOwn(Now now) => Offer(self.Value, MemberRecord.Of(Own, now));

    /// <summary>
    /// Somebody speaks of this node. Whatever is worse than the truth, or from a life this one does not know, is stepped past.
    /// </summary>
    void Answer(in MemberRecord record, Turn turn)
    {
        var own = Own;
        if (HasLeft || record.Incarnation < own.Incarnation) return;
        if (record.Incarnation == own.Incarnation)
        {
            if (record.State == MemberState.Alive && record.Card.Address == own.Address)
            {
                Learn(self, record.Capacity);
                return;
            }
            // Only a node itself says that it is away, so an earlier start had this boot number.
            if (record.State is not (MemberState.Alive or MemberState.Away))
            {
                turn.Note(new NodeNote(NoteLevel.Information, "Refuted", own.Name, $"was reported as {record.State}"));
                Restate(own with { Incarnation = own.Incarnation with { Refutation = own.Incarnation.Refutation + 1 } }, turn.Now);
                return;
            }
        }
        if (record.Card.Address != own.Address && record.State == MemberState.Alive) NoteNamesake(record.Card.Address, turn);
        StepPast(record.Incarnation.Boot);
        SpreadOwn(turn.Now);
    }

    /// <summary>Another node has this one's name. Said at most every few seconds: the two outbid each other for ever.</summary>
    public void NoteNamesake(NodeAddress at, Turn turn)
    {
        if (turn.Monotonic < namesakeAgain) return;
        namesakeAgain = turn.Monotonic + NamesakeEvery;

        // If the other has the later boot, no member would tell it. Any message under its own name does.
        outbox.SendAlone(at, new RecordQuery(), turn);
        turn.Note(
            new NodeNote(
                NoteLevel.Warning, "SameName", Own.Name, $"another node at {at} has the same name: rename one of them (Name, --name)"));
    }

    /// <summary>Others remember a later life of this node (its disk and clock did not): it lives in the next.</summary>
    void StepPast(ulong remembered)
    {
        var own = Own;
        outbox.Boot = remembered + 1;
        Put(own, own with { Incarnation = new Incarnation(outbox.Boot, 0), Capacity = own.Capacity with { Boot = outbox.Boot } });
    }

    void Restate(Member own, Now now)
    {
        Put(Own, own);
        HasUrgentNews = true;
        SpreadOwn(now);
    }

    void Replace(Member? before, in MemberRecord record, Turn turn)
    {
        var isSameBoot = before is not null && before.Incarnation.Boot == record.Incarnation.Boot;
        var since = isSameBoot && before!.State == record.State ? before.Since : turn.Monotonic - record.Age;
        var capacity = before is not null && before.Capacity.IsNewerThan(record.Capacity) ? before.Capacity : record.Capacity;
        var after = new Member(record.Card, record.Incarnation, record.State, since, capacity)
        {
            SilentSince = record.State switch
            {
                MemberState.Suspect => before?.Incarnation == record.Incarnation ? before.SilentSince ?? turn.Monotonic : turn.Monotonic,
                MemberState.Dead => before?.SilentSince,
                _ => null,
            },
            LiveSince = isSameBoot && before!.IsLive ? before.LiveSince : since,
            Release = record.Release,
        };
        Put(before, Links.Carry(before, after));
        HasUrgentNews = true;
        Offer(after.Id.Value, MemberRecord.Of(after, turn.Now));

        // a newer suspicion starts afresh
        foreach (var accuser in Suspicions.Drop(after.Id)) Rumours.Drop(Accusation.SubjectOf(after.Id, accuser));
        if (after.State == MemberState.Suspect) Suspicions.Open(after.Id, Table.Live.Length, turn);
        missed.Remove(after.Id);
        if (after.State is MemberState.Dead or MemberState.Away)
            RememberedAddresses.Add(new RememberedAddress(after.Id, after.Address));
        else RememberedAddresses.Remove(after.Id);
        if (before?.State != after.State)
            turn.Note(new NodeNote(
                after.State is MemberState.Suspect or MemberState.Dead ? NoteLevel.Warning : NoteLevel.Information, "MemberChanged",
                after.Name, $"{after.State} at incarnation {after.Incarnation}"));
    }

    void Put(Member? before, Member after)
    {
        Table.Set(after);
        changes.Add(new MemberChange(after.Id, before, after));
    }

    void Spread(NodeId node) => Offer(CapacityNews.SubjectOf(node), new CapacityNews(node, Table.Find(node)!.Capacity));

    void Offer<TMessage>(ulong subject, in TMessage message) where TMessage : IWireMessage<TMessage>
    {
        scratch.Clear();
        Envelope.Append(scratch, message);
        Rumours.Offer(subject, scratch.Written, (int)Math.Ceiling(config.Timings.TransmitFactor * Math.Log10(Table.Live.Length + 1)));
    }
}
