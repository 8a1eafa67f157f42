using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Leases;

/// <summary>
/// Maintains the list that <see cref="VoterFounder"/> created, by the moves of <see cref="VoterPlan"/>. A candidate adds itself, which
/// proves that it works. A voter that stays makes the removals, so a stopping voter that sees itself removed is not the only one to know.
/// </summary>
/// <remarks>Inputs: <see cref="HandOverVote"/>, the timer HandoverDue. Outputs: changes through <see cref="VoterChange"/>.</remarks>
sealed class VoterKeeper(NodeConfig config, VoterBook voters, IMemberList members, NodeBook nodes, VoterChange changes, Outbox outbox)
    : INodePart, IMemberObserver
{
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(1), HandoverPause = TimeSpan.FromMilliseconds(50);

    /// <summary>How long each node that could make a move waits for the one before it.</summary>
    static readonly TimeSpan Stagger = TimeSpan.FromSeconds(2);

    /// <summary>Shorter than the time that a host gives the handover by default.</summary>
    static readonly TimeSpan WarnAfter = TimeSpan.FromSeconds(5);

    readonly List<RequestId> waiting = [];
    readonly HashSet<(NodeId Voter, ulong Boot)> leaving = []; // its order never matters
    Instant next, started, changedAt, pendingSince;
    Instant? stoppingSince;
    bool hasSynced, leaves, hasWarned;
    VoterList? seen;
    NodeId? removed;
    VoterMove? pending;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.VoterLeaving];

    public ReadOnlySpan<Type> Questions => new[] { typeof(HandOverVote) };

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.HandoverDue];

    public void Start(Turn turn) => started = turn.Monotonic;

    public void OnSynced(Turn turn) => (hasSynced, next) = (true, default);

    public void OnStop(Turn turn) => stoppingSince ??= turn.Monotonic;

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.ChangesLiveness || change.Before?.Capacity.IsStopping != change.After?.Capacity.IsStopping) next = default;
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (leaving.Add((message.Sender, Codec.Read<VoterLeaving>(message.Body).Boot))) next = default;
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        waiting.Add(id);
        leaves = ((HandOverVote)question).Leaves;
        OnTimer(default, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var isOver = IsHandedOver(turn.Monotonic);
        if (isOver || turn.Monotonic >= stoppingSince + WarnAfter) WarnIfOnlyVoter(turn);
        if (!isOver)
        {
            if (leaves) AnnounceLeaving(turn);
            turn.Wake(new NodeTimer(NodeTimerKind.HandoverDue), HandoverPause);
            return;
        }
        foreach (var id in waiting) turn.Reply(id, new VotersAre(voters.List?.Version ?? 0, voters.List?.Names ?? []));
        waiting.Clear();
    }

    public void OnSettled(Turn turn)
    {
        if (!config.KeepsVoters || voters.List is not { } list) return;
        var now = turn.Monotonic;
        if (!ReferenceEquals(seen, list))
        {
            removed = seen?.Ids.Where(id => !list.Has(id)).Select(id => (NodeId?)id).FirstOrDefault();
            leaving.RemoveWhere(one => !list.Has(one.Voter) && one.Voter != removed);
            (seen, changedAt, pending, next) = (list, now, null, default);
        }
        if (!hasSynced || now < next || changes.IsBusy) return;
        next = now + Pause;
        var plan = Plan(list, now);
        var move = plan.Next();
        if (move != pending) (pending, pendingSince) = (move, now);
        if (move is null || stoppingSince is not null) return;

        var addsItself = move.Remove is null;
        var rank = addsItself
            ? Array.FindIndex(plan.Candidates, member => member.Id == members.Self)
            : Array.IndexOf(plan.Staying, members.Self);
        if (rank < 0 || addsItself && rank >= move.Eligible || now < pendingSince + rank * Stagger) return;
        var change = move.Remove is { } name
            ? new ChangeVoters([], [name])
            : new ChangeVoters([config.Card.Name], []);
        changes.Change(change, null, turn);
    }

    VoterPlan Plan(VoterList list, Instant now) => new(list, members, nodes, IsLeaving, removed, changedAt, started, now);

    bool IsLeaving(Member stopping) => stopping.Id == members.Self ? leaves : leaving.Contains((stopping.Id, stopping.Incarnation.Boot));

    void WarnIfOnlyVoter(Turn turn)
    {
        if (hasWarned || voters.List is not { Ids: [var only] } list || only != members.Self) return;
        var othersMayRun = members.All.ToArray().Any(member =>
            member.Id != only && member is { State: not MemberState.Left, IsGuest: false, HasStopped: false, Capacity.IsStopping: false });
        if (!othersMayRun) return;
        hasWarned = true;
        turn.Note(new NodeNote(NoteLevel.Warning, "VoteNotHandedOver", config.Card.Name,
            $"no other node has taken the only vote, so leases, locks and singletons stop with this one: {list.Remedy([.. list.Names])}"));
    }

    void AnnounceLeaving(Turn turn)
    {
        foreach (var id in voters.List?.Ids ?? [])
            if (id != members.Self && members.Find(id) is { IsLive: true } voter)
                outbox.Send(voter.Address, new VoterLeaving(outbox.Boot), turn);
    }

    bool IsHandedOver(Instant now)
    {
        if (!config.KeepsVoters || voters.List is not { } list || stoppingSince is not { } since) return true;
        if (!list.Has(members.Self)) return !changes.IsBusy; // it may be adding itself
        if (Plan(list, now).Next() is not null || members.ExpectsNewcomer(now)) return false;

        // Two voters that stop at the same moment must hear of each other, or each would count on the other.
        var hasPeers = list.Ids.Any(id => id != members.Self && members.Find(id) is { IsLive: true });
        return !hasPeers || now >= since + 2 * config.Timings.GossipInterval;
    }
}

/// <summary>
/// Follows the input StopRequested. Answered by <see cref="VotersAre"/> when the node is no voter any more, or when no
/// change of the list would help.
/// </summary>
/// <param name="Leaves">The node leaves the cluster. Otherwise it is expected back.</param>
sealed record HandOverVote(bool Leaves) : Request;
