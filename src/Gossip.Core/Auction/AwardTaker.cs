using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Scheduling.Preemption;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>Turns an award into placements. The bid reserved nothing, so each pod is checked against what is true now.</summary>
sealed class AwardTaker(
    NodeConfig config, SlotTable slots, IRowWriter writer, OwnRoom room, OwnNode node, OpenBids open, Objections objections,
    Preemptions preemptions, Reservations reservations, Outbox outbox)
{
    static readonly Objection Expired = new(Rejection.Expired, "the bid has expired");
    static readonly Objection Outdated = new(Rejection.Outdated, "has taken other pods since its bid");

    readonly Books books = room.Books;

    public void OnAward(in AwardRequest award, BidCaller from, Turn turn)
    {
        if (open.Find(from, award.Round, turn.Monotonic) is not { IsAwarded: false } bid)
        {
            RespondAgain(award, from, turn);
            return;
        }
        bid.IsAwarded = true;
        reservations.Refresh(turn);

        var results = ImmutableArray.CreateBuilder<Rejection>(award.Pods.Length);
        var accepted = new List<(Claim Claim, AwardedPod Pod)>();
        var rivals = new Dictionary<(Uid, ulong), Func<PodRun, NodeId?>>();
        string? why = null;
        var filled = node.Fullness - bid.Basis.Fullness;
        foreach (var pod in award.Pods)
        {
            var run = pod.Run;
            var slot = slots.Find(run.Pod);
            Func<PodRun, NodeId?>? rivalOf = null;
            if (slot is not null && !rivals.TryGetValue((run.Pod.Workload, run.Pod.Template), out rivalOf))
                rivals[(run.Pod.Workload, run.Pod.Template)] = rivalOf = objections.RivalsOf(from.Id, slot, turn.Monotonic);
            var objection = objections.To(run, slot, rivalOf?.Invoke(run), bid.IsMove ? from.Id : null, turn.Monotonic);
            if (objection.IsNone && (filled > pod.Lead || bid.IsMove && books.Admitted != bid.Basis.Admitted)) objection = Outdated;

            PreemptionPlan? plan = null;
            if (objection.IsNone) objection = Recheck(slot!, bid.OfferFor(run), mayEvict: award.Pods.Length == 1, out plan);
            if (objection.IsNone && plan is null && reservations.WhyKept(slot!, books.Free, bid, turn) is { } kept)
                objection = new Objection(Rejection.Reserved, kept);
            if (plan is not null)
            {
                room.Preemptions.Ask(preemptions.CommandFor(run, slot!.Template, plan, award, from));
                return;
            }

            results.Add(objection.Kind);
            if (objection.IsNone) accepted.Add((Admit(run, slot!, bid), pod));
            else why ??= objection.Why;
        }
        Write(accepted, losers: "", new AwardResponse(award.Round, results.MoveToImmutable(), why ?? ""), from, turn);
    }

    /// <summary>The victims are being ended: admits the winner behind them.</summary>
    public void AdmitBehind(PreemptionCommand command, Turn turn)
    {
        var award = command.Award;
        var claim = preemptions.AdmitBehind(command);
        Write([(claim, award.Pods[0])], command.Losers, new AwardResponse(award.Round, [Rejection.None]), command.From, turn);
    }

    Claim Admit(PodRun run, Slot slot, OpenBid bid)
    {
        var claim = books.Admit(run, slot.Template, checkRoom: true);
        books.SetUse(claim, bid.UseOf(run));
        reservations.OnAdmitted(slot);
        if (bid.IsMove) claim.ReplacesSince = slot.Admissions.Max(old => old.AdmittedAt);
        return claim;
    }

    /// <summary>The award is late, or a copy because the response was lost. It places nothing new.</summary>
    void RespondAgain(in AwardRequest award, BidCaller from, Turn turn)
    {
        var results = ImmutableArray.CreateBuilder<Rejection>(award.Pods.Length);
        foreach (var (run, _) in award.Pods)
        {
            var claim = books.Find(run);
            if (claim is { IsDurable: false }) return; // the first response is still to come
            results.Add(claim is null ? Expired.Kind : Rejection.None);
        }
        var why = results.Contains(Expired.Kind) ? Expired.Why : "";
        outbox.Send(from.Address, new AwardResponse(award.Round, results.MoveToImmutable(), why), turn);
    }

    /// <param name="plan">Whom it evicts, where it fits only at a cost.</param>
    Objection Recheck(Slot slot, LotBid? offer, bool mayEvict, out PreemptionPlan? plan)
    {
        plan = null;
        if (offer is null) return Expired;
        var facts = node.FactsForAuction(slot, mayEvict: offer.Evicts is not null);
        if (Filtering.Passes(slot.Template, facts)) return default;
        if (!mayEvict || offer.Evicts is not { } promised || preemptions.Plan(slot.Id, facts) is not { } found)
            return new(Rejection.DoesNotFit, Filtering.Check(slot.Template, facts).Reason!);
        if (found.Cost.CompareTo(promised) > 0) return new(Rejection.DoesNotFit, $"would cost more than it bid: {found.Cost}");
        plan = found;
        return default;
    }

    /// <summary>The placements are durable before the auctioneer hears of them, and before anything starts.</summary>
    /// <param name="losers">At whose cost they were won, for people; empty for nobody's.</param>
    void Write(List<(Claim Claim, AwardedPod Pod)> accepted, string losers, AwardResponse response, BidCaller to, Turn turn)
    {
        room.Capacity.Changed(turn); // also if it declined all: the auctioneer deducts the award until the next announcement
        if (accepted.Count == 0) outbox.Send(to.Address, response, turn);
        foreach (var (claim, pod) in accepted)
        {
            claim.Since = turn.Now.Wall;

            // Whatever the clocks say, the running copy comes first until its replacement is ready.
            var at = new Stamp(Math.Max(writer.Tick(turn.Now).Value, claim.ReplacesSince?.Value + 1 ?? 0));
            var birth = new AdmissionBirth(config.Card.Id, claim.Run, at, losers)
            {
                IsMove = claim.ReplacesSince is not null,
                Won = pod.Won,
                Tag = pod.Tag,
                Devices = claim.Devices,
                Priority = slots.Find(claim.Run.Pod) is { } slot ? slots.PriorityOf(slot) : 0,
                KeepsNewest = claim.Template.KeepsNewest,
            };
            (string, ReadOnlyMemory<byte>)[] cells =
            [
                (Fields.Birth, AdmissionCodec.Write(birth)),
                (Fields.Status, AdmissionCodec.Write(AdmissionStatus.Admitted)),
                .. Admission.DefaultsOf(claim.Template),
            ];
            writer.Create(RowKind.Admission, cells, turn, (_, later) =>
            {
                claim.IsDurable = true;
                if (claim == accepted[^1].Claim) outbox.Send(to.Address, response, later); // the log confirms writes in order
            });
        }
    }
}
