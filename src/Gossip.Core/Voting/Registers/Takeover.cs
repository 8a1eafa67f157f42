using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Registers;

/// <summary>
/// Makes a voter of a new list know what was decided under earlier ones, before it votes by the new one. It asks the others of the list,
/// each of which first stops voting by earlier lists; lists that follow each other differ by one name, so most of the one have met most of
/// the other. A voter that has lost its disk learns in the same way what it said itself.
/// </summary>
/// <remarks>Inputs: <see cref="RegisterPull"/>, <see cref="RegisterPage"/>, the timer TakeoverDue. Outputs: the same messages.</remarks>
sealed class Takeover(
    RegisterBook book, VoterBook voters, Catalog objects, Replicator tables, IMemberList members, Outbox outbox) : INodePart
{
    /// <summary>From one asking to the next.</summary>
    static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// A promise that this node gave and has forgotten is of no use to anybody by then: see <see cref="Proposer.Patience"/>.
    /// </summary>
    static readonly TimeSpan Forgiven = Proposer.Patience * 1.1;

    /// <summary>
    /// A list that replaces a lost one skips this many versions, for writes whose copies never arrived: 55 hours of renewals every 2 s.
    /// </summary>
    const uint UnseenWrites = 100_000;

    /// <summary>No lock is granted during a takeover, so its 30 or more pages must not take a round trip each.</summary>
    const int PagesAhead = 8;

    sealed class Source
    {
        /// <summary>The pages that were requested before their turn, by the name that they follow. Null until one has arrived.</summary>
        public Dictionary<ObjectName, RegisterPage?> Ahead { get; } = []; // looked up only

        public uint Settled { get; set; }
        public bool IsSound { get; set; }
        public Ballot Floor { get; set; }
        public uint LeastVersion { get; set; }
        public List<Register> Registers { get; } = [];
        public ObjectName Last { get; set; } = new("", "", "");
        public bool IsWhole { get; set; }
    }

    readonly SortedDictionary<NodeId, Source> sources = [];
    readonly RepeatFilter<RegisterPull> repeats = new();
    VoterList? taking, before;
    Inquiry? inquiry;
    ulong number;
    Instant startedAt;
    (bool IsUnchecked, Instant? RolledBackAt) trust;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.RegisterPull, MessageKind.RegisterPage];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.TakeoverDue];

    public void Start(Turn turn) => startedAt = turn.Monotonic;

    public void OnSettled(Turn turn)
    {
        if (voters.List is not { } list || ReferenceEquals(before, list) && trust == (book.IsUnchecked, book.RolledBackAt)) return;
        trust = (book.IsUnchecked, book.RolledBackAt);
        taking = null;
        if (!list.Has(members.Self)) book.Retire(list, turn);
        else if (!book.HasTakenOver(list))
        {
            var isNew = tables.HasCreated(list.Row)
                || before is not null && before.Row == list.Row && before.Version + 1 == list.Version && !before.Has(members.Self);
            book.Enter(list, isNew, turn);
            taking = list;
            sources.Clear();
            inquiry = new Inquiry(members, outbox, AskAgain);
            number++;
            book.WhenDurable(turn, later => Ask(list, later));
        }
        before = list;
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (taking is not { } list || !book.HasForgotten || now.Monotonic < (book.RolledBackAt ?? startedAt) + (2 * Forgiven)) return;
        string[] down = [.. list.Names.Where((_, at) => members.Find(list.Ids[at]) is not { IsLive: true })];
        if (down.Length > 0)
            problems.Add(new HealthProblem(
                "VoterStateLost", $"this voter's data was lost or restored, and it must copy the others' to vote: {list.Remedy(down)}"));
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (taking is { } list && timer.Subject == number && inquiry!.IsWokenBy(timer)) Ask(list, turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var reader = new MessagePackReader(message.Body);
        if (message.Kind == MessageKind.RegisterPull) Tell(RegisterPull.Read(ref reader), message.From, turn);
        else Hear(RegisterPage.Read(ref reader), message.Sender, turn);
    }

    void Tell(in RegisterPull pull, NodeAddress asker, Turn turn)
    {
        if (voters.List is not { } list || list.Row != pull.Row || list.Version != pull.List || !list.Has(members.Self)) return;
        if (!book.HasForgotten && (book.Now.Row != list.Row || book.Now.Closed != list.Version)) return; // in a moment
        if (book.IsUnchecked || repeats.IsRepeat(asker, pull, turn.Monotonic)) return;
        var page = OwnPage(list, pull.After);
        if (pull.Digest == RegisterPage.DigestOf(page.Registers)) page = page with { Registers = [], SameAs = pull.Digest };
        repeats.OnResponse(asker, pull, page.Registers.Sum(one => one.State.Value.Length), turn.Monotonic);
        book.WhenDurable(turn, later => outbox.Send(asker, page, later));
    }

    RegisterPage OwnPage(VoterList list, ObjectName after)
    {
        Register[] next = [.. book.All.Values.SkipWhile(held => held.Name.CompareTo(after) <= 0).Take(RegisterPage.Most + 1)];
        return new RegisterPage(
            list.Version, book.Now.Settled, !book.HasForgotten, book.Now.Floor, book.Now.LeastVersion, after,
            next.Length > RegisterPage.Most, [.. next.Take(RegisterPage.Most)]);
    }

    /// <summary>Voters of the list before have nearly the same registers, which can be many megabytes.</summary>
    void Pull(VoterList list, NodeId voter, Turn turn, ObjectName? after = null)
    {
        var pull = new RegisterPull(list.Row, list.Version, after ?? sources[voter].Last);
        pull = pull with { Digest = RegisterPage.DigestOf(OwnPage(list, pull.After).Registers) };
        inquiry!.Ask([voter], pull, turn);
    }

    /// <summary>After an equal page, the next ones probably begin where this voter's own do.</summary>
    void PullAhead(VoterList list, NodeId voter, Turn turn)
    {
        var source = sources[voter];
        var names = book.All.Keys.SkipWhile(name => name.CompareTo(source.Last) < 0).SkipLast(1);
        foreach (var after in names.Where((_, index) => index % RegisterPage.Most == 0).Take(PagesAhead))
            if (source.Ahead.TryAdd(after, null)) Pull(list, voter, turn, after);
    }

    void Hear(RegisterPage page, NodeId sender, Turn turn)
    {
        if (taking is not { } list || page.List != list.Version || !sources.TryGetValue(sender, out var source) || source.IsWhole) return;
        if (page.After != source.Last)
        {
            if (source.Ahead.ContainsKey(page.After)) source.Ahead[page.After] = page;
            return;
        }
        if (page.SameAs != 0)
        {
            page = page with { Registers = OwnPage(list, page.After).Registers };
            if (page.SameAs != RegisterPage.DigestOf(page.Registers)) return;
        }
        if (source.Registers.Count > 0 && (source.Settled != page.Settled || source.IsSound != page.IsSound))
        {
            // It has taken over or restarted since the first page, so that one is out of date.
            sources[sender] = new Source();
            Pull(list, sender, turn);
            inquiry!.Wake(NodeTimerKind.TakeoverDue, number, turn);
            return;
        }
        (source.Settled, source.IsSound) = (page.Settled, page.IsSound);
        (source.Floor, source.LeastVersion) = (page.Floor, page.LeastVersion);
        source.Registers.AddRange(page.Registers);
        source.IsWhole = !page.HasMore || page.Registers.IsEmpty;
        if (!source.IsWhole)
        {
            source.Last = page.Registers[^1].Name;
            if (page.SameAs != 0) PullAhead(list, sender, turn);
            if (!source.Ahead.Remove(source.Last, out var next)) Pull(list, sender, turn);
            inquiry!.Wake(NodeTimerKind.TakeoverDue, number, turn);
            if (next is { } arrived) Hear(arrived, sender, turn);
        }
        else if (Suffices(list, turn.Monotonic)) Take(list, turn);
    }

    void Ask(VoterList list, Turn turn)
    {
        if (!ReferenceEquals(taking, list)) return;
        if (Suffices(list, turn.Monotonic))
        {
            Take(list, turn);
            return;
        }
        NodeId[] asked = [.. list.Ids.Where(voter => voter != members.Self && !(sources.TryGetValue(voter, out var source)
            && source.IsWhole && source.IsSound && source.Settled == list.Version))];
        foreach (var voter in asked)
        {
            // A slow transfer goes on. A complete one starts over, because its voter may have taken over meanwhile.
            if (sources.GetValueOrDefault(voter) is not { IsWhole: false }) sources[voter] = new Source();
            Pull(list, voter, turn);
        }
        inquiry!.Wake(NodeTimerKind.TakeoverDue, number, turn);
    }

    /// <summary>What this node and those who have answered know is all that was ever decided under earlier lists.</summary>
    bool Suffices(VoterList list, Instant now)
    {
        // Its promises about the next voter list are in the tables.
        if (book.IsUnchecked || book.IsRolledBack && list.Ids.Length > 1 && !tables.HasSynced) return false;
        int whole = 1, sound = book.HasForgotten ? 0 : 1, settled = 0;
        foreach (var source in sources.Values)
        {
            if (!source.IsWhole) continue;
            whole++;
            if (source.IsSound) sound++;
            if (source.IsSound && source.Settled == list.Version) settled++;
        }
        if (book.HasForgotten && now < startedAt + Forgiven) return false;
        if (whole == list.Names.Length) return true; // nobody is left who could know more
        // What this node has forgotten to have taken, most others of the present list must make up for.
        return book.HasForgotten ? settled >= list.Majority : settled > 0 || sound >= list.Majority;
    }

    void Take(VoterList list, Turn turn)
    {
        var own = new Source { Settled = book.Now.Settled, Floor = book.Now.Floor, LeastVersion = book.Now.LeastVersion };
        own.IsSound = !book.HasForgotten;
        own.Registers.AddRange(book.All.Values);
        Source[] all = [own, .. sources.Values.Where(source => source.IsWhole)];
        var latest = all.Max(source => source.Settled);
        // A restored disk has registers that were deleted since. It is left out if the sound ones include a part of every majority.
        if (all.Count(source => source.IsSound && source.Settled == latest) > list.Ids.Length - list.Majority)
            all = [.. all.Where(source => source.IsSound)];
        var registers = new SortedDictionary<ObjectName, Register>();
        // Who had taken over less may have what was deleted and forgotten since.
        foreach (var register in all.Where(source => source.Settled == latest).SelectMany(source => source.Registers))
        {
            if (!registers.TryGetValue(register.Name, out var other)) registers.Add(register.Name, register);
            else
                registers[register.Name] = (other.Accepted < register.Accepted ? register : other) with
                {
                    Promised = Ballot.Max(other.Promised, register.Promised),
                };
        }
        var floor = all.Select(source => source.Floor).Aggregate(Ballot.Max);
        var least = all.Max(source => source.LeastVersion);
        // The copies may be of registers that went with all their voters.
        if (latest == 0) least = objects.All.Select(held => held.Count).Append(least).Max() + (list.Version > 1 ? UnseenWrites : 0);
        if (book.IsRolledBack && list.Ids.Length == 1) least = SkipLostVersions(registers, least);
        book.Settle(list, registers, floor, least, turn);
        sources.Clear();
        taking = null;
    }

    /// <summary>Nobody has the later writes of a sole voter. Their versions must not be used again.</summary>
    uint SkipLostVersions(SortedDictionary<ObjectName, Register> registers, uint least)
    {
        var stored = registers.Values.ToArray();
        var next = objects.All.Select(held => held.Count).Concat(stored.Select(held => held.State.Version)).Append(least).Max()
            + UnseenWrites;
        foreach (var held in stored) registers[held.Name] = held with { State = held.State with { Version = next } };
        return next;
    }
}
