using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Core.Scheduling;

/// <summary>
/// This node's side of every auction. It bids from its exact accounting, and checks each awarded pod again. Nobody
/// else decides what runs here, so the node is never overcommitted, whatever the others believe.
/// </summary>
/// <remarks>
/// Inputs: <see cref="BidRequest"/>, <see cref="AwardRequest"/>. Outputs: <see cref="BidResponse"/>, <see cref="AwardResponse"/>,
/// <see cref="RatingsDone"/>, <see cref="HostQuestion"/>, placement rows, capacity.
/// </remarks>
sealed class Bidder : INodePart, IReportObserver, IMemberObserver, ICommandStep
{
    readonly SlotTable slots;
    readonly OwnRoom room;
    readonly OwnNode node;
    readonly OpenBids open = new();
    readonly BidMaker bids;
    readonly AwardTaker awards;
    readonly IMemberList members;
    readonly SchedulingRules rules;
    readonly Ratings ratings;
    readonly Reservations reservations;
    readonly FreedCapacity freed;

    public Bidder(
        NodeConfig config, SlotTable slots, PlacedPods placed, TypicalPods typical, OwnRoom room, AuctionRing ring, OpenPods pods,
        IMemberList members, IRowWriter writer, Outbox outbox, SchedulingRules rules)
    {
        this.slots = slots;
        this.room = room;
        this.members = members;
        this.rules = rules;
        node = new OwnNode(config, slots, placed, typical, room);
        var objections = new Objections(slots, members, room, ring, open);
        var sleeping = new SleepingNeighbours(slots, placed, members);
        var preemptions = new Preemptions(config, slots, room, sleeping);
        var precedence = new Precedence(slots, pods, room, node);
        ratings = new Ratings(rules, room, pods);
        reservations = new Reservations(slots, pods, room, node, ratings);
        freed = new FreedCapacity(room, reservations, pods, ring, members, outbox);
        bids = new BidMaker(rules, slots, room, node, open, objections, precedence, preemptions, sleeping, ratings, reservations, outbox);
        awards = new AwardTaker(config, slots, writer, room, node, open, objections, preemptions, reservations, outbox);
        room.Capacity.RuleBits = RuleBitsToAnnounce();
    }

    /// <summary>For checkers.</summary>
    internal IEnumerable<OpenBid> OpenBids => open.All;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.BidRequest, MessageKind.AwardRequest];

    public ReadOnlySpan<NodeTimerKind> Timers =>
        [NodeTimerKind.BidExpires, NodeTimerKind.CapacityDue, NodeTimerKind.ReservationsDue, NodeTimerKind.FreedCapacityDue];

    public void Start(Turn turn) => room.Capacity.Announce(turn.Now);

    public void OnSettled(Turn turn)
    {
        room.Capacity.FollowLinks(turn.Now);
        room.Capacity.FollowLastResort(!node.IsHostServing || room.Load.IsMemoryLow || room.KeepsRestarting, turn.Now);
        bids.RespondToParked(turn);
        reservations.Refresh(turn);
        freed.OnSettled(turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (!rules.JudgesEveryPod || !change.ChangesLiveness && ReadsRatings(change.Before) == ReadsRatings(change.After)) return;
        var bits = RuleBitsToAnnounce();
        if (bits == room.Capacity.RuleBits) return;
        room.Capacity.RuleBits = bits;
        room.Capacity.Changed(turn);
    }

    /// <summary>Filters and scores exist in 0.6.0 too, so they alone must not make its nodes report newer data during an upgrade.</summary>
    ushort RuleBitsToAnnounce()
    {
        var areAllCurrent = members.Live.Length > 1 && members.Live.ToArray().All(ReadsRatings);
        return areAllCurrent ? rules.RuleBits : (ushort)(rules.RuleBits & ~RuleNames.AllPods);
    }

    static bool ReadsRatings(Member? member) => member is not null && Gates.ReadsRatings(member.Release);

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is ImagesHeld held) node.Images = held.Images;
        else if (report is MachineUsed used) room.Capacity.Take(used, turn);
        else if (report is HostServing host) node.IsHostServing = host.IsServing;
        else if (report is LoadMeasured measured)
        {
            room.Load.Take(measured, turn.Monotonic);
            room.Capacity.FollowLoad(turn);
        }
    }

    /// <summary>It bids no more.</summary>
    public void OnStop(Turn turn) => room.Capacity.Become("stopping", turn.Now);

    /// <summary>It bids no more.</summary>
    public void OnLeave(Turn turn) => room.Capacity.Become("leaving", turn.Now);

    public void OnMessage(in Message message, Turn turn)
    {
        var caller = new BidCaller(message.Sender, message.From);
        if (message.Kind == MessageKind.BidRequest) bids.OnRequest(Codec.Read<BidRequest>(message.Body), caller, turn);
        else awards.OnAward(Codec.Read<AwardRequest>(message.Body), caller, turn);
    }

    /// <summary>The victims of the preemption that it asked for are being ended.</summary>
    public void OnPerformed(Turn turn)
    {
        if (room.Preemptions.TakePerformed() is { } performed) awards.AdmitBehind(performed, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        switch (timer.Kind)
        {
            case NodeTimerKind.BidExpires:
                open.OnTimer(turn);
                ratings.Sweep(turn.Monotonic);
                break;
            case NodeTimerKind.ReservationsDue:
                reservations.OnTimer(turn);
                break;
            case NodeTimerKind.FreedCapacityDue:
                freed.OnTimer();
                break;
            default:
                room.Capacity.OnDue(turn.Now);
                break;
        }
    }

    /// <inheritdoc cref="BidMaker.OnHostAnswer"/>
    public void OnHostAnswer(HostAnswer answer, Turn turn)
    {
        bids.OnHostAnswer(answer, turn);
        reservations.OnHostAnswer(turn);
    }

    /// <summary>For checkers: every filter lets the pod in now, by the exact books.</summary>
    internal bool CouldTake(PodId pod) => slots.Find(pod) is { } slot && Filtering.Passes(slot.Template, node.Facts(slot));
}
