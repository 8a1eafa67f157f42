using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Core.Requests;

/// <summary>
/// Has a majority store this node's intent to start, and reads back what they know. Any two majorities share a node, so of two nodes
/// that want to start the same work, at least one learns of the other. This holds before anybody has noticed a cut.
/// It is Dekker's flags, on the majority registers of Attiya, Bar-Noy and Dolev.
/// </summary>
/// <remarks>Inputs: <see cref="StartResponse"/>, the timer StartDue. Outputs: <see cref="StartRequest"/>.</remarks>
/// <param name="merge">Takes a peer's rows and removals into the tables.</param>
sealed class StartQuorum(
    NodeTimings timings, IMemberList members, SlotTable slots, ITables rows, Action<ObjectDelta, Turn> merge, Outbox outbox) : INodePart
{
    static readonly TimeSpan MinResend = TimeSpan.FromMilliseconds(250);

    /// <summary>One start that waits for its majority.</summary>
    /// <param name="Own">The rows that the peers must store.</param>
    public sealed record Round(ulong Number, PodId Pod, ulong Lock, ImmutableArray<Uid> Own, Instant Since, Action<Turn>? Then)
    {
        public HashSet<NodeId> Responded { get; } = []; // looked up only

        /// <summary>The tables now have every rival that was confirmed before.</summary>
        public bool IsConfirmed { get; set; }
    }

    readonly SortedDictionary<ulong, Round> rounds = [];
    readonly List<Round> answered = [];
    ulong lastNumber = outbox.StartId >> 1; // A response to an earlier life of this node must not count.
    bool isTimerSet;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.StartResponse];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.StartDue];

    /// <summary>
    /// Whether this side can confirm a start. It is not enough that the voters have shut down, because they may return behind a cut.
    /// </summary>
    public bool CanConfirm => members.MayStart(WorkClass.NeverTwice) && (members.Authority.Leads || members.Roster is not { Exists: true });

    /// <summary>It goes on until it is confirmed or cancelled.</summary>
    /// <param name="then">Runs when it is confirmed, unless this node is a majority by itself.</param>
    public Round Begin(PodId pod, ulong key, ImmutableArray<Uid> own, Turn turn, Action<Turn>? then = null)
    {
        var round = new Round(++lastNumber, pod, key, own, turn.Monotonic, then);
        round.IsConfirmed = HasQuorum(round, turn.Now);
        if (round.IsConfirmed) return round;
        rounds.Add(round.Number, round);
        Send(round, turn);
        return round;
    }

    public void Cancel(Round? round)
    {
        if (round is not null) rounds.Remove(round.Number);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var (number, delta) = Codec.Read<StartResponse>(message.Body);
        if (!rounds.TryGetValue(number, out var round)) return;
        merge(delta, turn);
        if (delta.IsComplete && round.Responded.Add(message.Sender)) answered.Add(round);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        isTimerSet = false;
        answered.AddRange(rounds.Values); // The majority may have shrunk.
        foreach (var round in rounds.Values) Send(round, turn);
    }

    /// <summary>Only now do the slots show the rows that came with the responses.</summary>
    public void OnSettled(Turn turn)
    {
        foreach (var round in answered)
        {
            if (!rounds.ContainsKey(round.Number) || !HasQuorum(round, turn.Now)) continue;
            rounds.Remove(round.Number);
            round.IsConfirmed = true;
            round.Then?.Invoke(turn);
        }
        answered.Clear();
    }

    bool HasQuorum(Round round, Now now)
    {
        // A side that leads without a majority, such as the half with the voters, needs all of its nodes.
        var isEnough = members.Authority.HasMajority
            ? members.CountAmong(member => HasResponded(round, member)).HasMajority
            : CanConfirm && members.LiveRegular().All(member => HasResponded(round, member));
        if (!isEnough) return false;
        var needsAll = MayHaveStartedAlone(round, now.Wall);
        foreach (var member in members.All)
        {
            var isNeeded = needsAll ? member.State != MemberState.Left : HasJustReturned(member, now.Monotonic);
            if (isNeeded && !HasResponded(round, member)) return false;
        }
        return true;
    }

    /// <summary>
    /// Its object was just created off the leading side, which starts it without a majority. Over a link that works one way, it arrives
    /// here although that side never hears of a start here.
    /// </summary>
    bool MayHaveStartedAlone(Round round, WallTime now) =>
        slots.Find(round.Pod) is { } slot && PodWork.SourceOf(slot, slots.Objects) is { Birth.IsProvisional: true } source
        && now.UnixMilliseconds < source.CreatedAt.UnixMilliseconds + timings.PartitionGrace.TotalMilliseconds;

    bool HasResponded(Round round, Member member) =>
        member.Id == members.Self || round.Responded.Contains(member.Id) || !Gates.ConfirmsStarts(member.Release);

    /// <summary>It may have started work that only its side of a partition knew, and that no majority has stored.</summary>
    bool HasJustReturned(Member member, Instant now) => member.State == MemberState.Alive && now < member.LiveSince + timings.Comeback;

    void Send(Round round, Turn turn)
    {
        var request = RequestFor(round, turn.Monotonic);
        var needsAll = MayHaveStartedAlone(round, turn.Wall);
        foreach (var member in members.Live)
        {
            var isOnRoster = members.Roster is not { Exists: true } roster || roster.Has(member.Id);
            var counts = !member.IsGuest && (isOnRoster || !members.Authority.HasMajority);
            if (!HasResponded(round, member) && (counts || needsAll || HasJustReturned(member, turn.Monotonic)))
                outbox.Send(member.Address, request, turn);
        }
        if (isTimerSet) return;
        isTimerSet = true;
        turn.Wake(new NodeTimer(NodeTimerKind.StartDue), members.Timeout(MinResend));
    }

    StartRequest RequestFor(Round round, Instant now)
    {
        var rivals = slots.Locks.RivalsOf(round.Pod, round.Lock, now).Select(rival => rival.Uid);
        Uid[] relevant = [round.Pod.Workload, .. round.Own, .. slots.FactsOf(round.Pod)?.SlotRows ?? [], .. rivals];
        var known = relevant.Distinct().Select(rows.Find).OfType<Row>().Take(ObjectDelta.MaxRows);
        var states = known.Select(row => new RowState(row.Uid, row.Mark()));
        var own = round.Own.Select(rows.Find).OfType<Row>();
        return new StartRequest(round.Number, round.Pod, round.Lock, new ObjectDelta([.. states], [.. own], []));
    }
}
