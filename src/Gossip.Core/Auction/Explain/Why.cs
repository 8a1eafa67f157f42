using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Explain;

/// <summary>One node's answer in the last round, with its name.</summary>
/// <param name="Score">Of a bid; -1 for a refusal.</param>
sealed record WhyAnswer(string Node, int Score, bool Won, string Why)
{
    /// <summary>What its host app's rules bid, which outranks the score. Null if no node has rules for the pod.</summary>
    public int? Bid { get; init; }

    public string Verdict() => Score < 0 ? "rejected" : Offer(Bid, Score);

    /// <summary>Where no node has rules for the pod, the score is the bid.</summary>
    public static string Offer(int? bid, int score) => bid is null
        ? string.Create(CultureInfo.InvariantCulture, $"bid {score}")
        : string.Create(CultureInfo.InvariantCulture, $"bid {bid}, score {score}");
}

enum MoveState : byte { Moving, Moved, Stayed }

/// <summary>The move that a pod's current run is part of.</summary>
/// <param name="To">Empty if it has no other node.</param>
/// <param name="Why">Empty until the holder's record has arrived.</param>
sealed record WhyMove(MoveState State, string From, string To, string Why)
{
    public override string ToString() => State switch
    {
        MoveState.Moving => $"moving from {From} to {(To.Length > 0 ? To : "another node")}",
        MoveState.Moved => $"moved from {From}",
        _ => $"a move from {From} was given up",
    } + (Why.Length > 0 ? $" (reason to move: {Why})" : "");
}

/// <summary>Why a pod is where it is, or nowhere: for people as text, for machines as a record.</summary>
/// <param name="Headline">One sentence: the answer.</param>
/// <param name="Answers">Bids, best first, then refusals, by node name.</param>
/// <param name="Remarks">What else is worth knowing: answers that did not travel, copies that drain.</param>
/// <param name="Diagnosis">Of a pending pod: every live node under the rule that keeps the pod away; else null.</param>
sealed record WhyReport(
    string Pod, string Owner, PodPhase Phase, string Node, string Headline, ImmutableArray<WhyAnswer> Answers,
    ImmutableArray<string> Remarks, Diagnosis? Diagnosis)
{
    /// <summary>Null unless a host app has started the pod as one of a kind.</summary>
    public string? Kind { get; init; }

    /// <summary>The id within its kind. That of a warm pod is in its claim, which the auction does not read, so callers add it.</summary>
    public string? Id { get; init; }

    /// <summary>The report as indented lines, without a colour or an end of line at the end.</summary>
    public string ToText()
    {
        var subject = Kind is null ? $"{Pod} of {Owner}" : $"{Pod} of kind {Kind}{(string.IsNullOrEmpty(Id) ? "" : $", id {Id}")}";
        var text = new StringBuilder(subject).Append('\n').Append("  ").Append(Headline);
        var width = Answers.IsEmpty ? 0 : Answers.Max(answer => answer.Node.Length);
        foreach (var answer in Answers)
            text.Append(
                CultureInfo.InvariantCulture,
                $"\n  {(answer.Won ? '*' : ' ')} {answer.Node.PadRight(width)}  "
                + $"{answer.Verdict()}{(answer.Why.Length == 0 ? "" : $": {answer.Why}")}");
        foreach (var remark in Remarks) text.Append("\n  ").Append(remark);
        return text.ToString();
    }
}

/// <summary>Explains a pod's place from what this node knows: the last round of its auction, and its admissions.</summary>
static class Why
{
    const int MaxRuntimeCauses = 3;

    /// <param name="diagnoses">Of the same view, to spare making them again.</param>
    public static WhyReport Explain(PodView pod, ClusterView view, Diagnoses? diagnoses = null)
    {
        string NameOf(NodeId node) => NameIn(view, node);
        var owner = pod.Standing?.Node ?? NodeId.None;
        var kind = PodKind.IsOf(pod.Owner) && pod.Namespace == KindPod.Namespace ? KindPod.KindOf(pod.Template) : null;
        int? noBid = AnswersOf(pod).Any(answer => answer.HostBid is not null) || HasRules(kind, view) ? 0 : null;
        var answers = AnswersOf(pod)
            .OrderByDescending(RankOf).ThenBy(answer => NameOf(answer.Node), StringComparer.Ordinal)
            .Select(answer => new WhyAnswer(NameOf(answer.Node), answer.Score, IsOfThisRun(pod) && answer.Node == owner, answer.Why)
            {
                Bid = answer.IsBid ? answer.HostBid ?? noBid : null,
            });
        var diagnosis = (diagnoses ?? new Diagnoses(view)).Of(pod);
        return new WhyReport(
            $"{pod.Namespace}/{pod.Name}", pod.Owner.ToString(), pod.Phase, pod.NodeName, Headline(pod, diagnosis, noBid, NameOf),
            [.. answers], [.. Remarks(pod, view, NameOf).Distinct(StringComparer.Ordinal)], diagnosis)
        {
            Kind = kind,
            Id = pod.Template.Annotations[KindPod.IdAnnotation],
        };
    }

    /// <summary>The round does not tell if all hosts with rules have rejected the pod.</summary>
    static bool HasRules(string? kind, ClusterView view) =>
        kind is not null && view.Nodes.Any(node => (node.Member.Capacity.RuleBits & RuleNames.BitOf(kind)) != 0);

    /// <summary>Null if no move has concerned its current run.</summary>
    public static WhyMove? MoveOf(PodView pod, ClusterView view)
    {
        if (pod.Deleting) return null;
        var last = pod.LastMove;
        foreach (var copy in pod.Admissions)
            if (IsReplacement(copy, pod) && view.Nodes.Any(node => node.Member.Id == copy.Node && node.Member.IsLive))
                return new(MoveState.Moving, pod.NodeName, NameIn(view, copy.Node), last?.To == copy.Run.Epoch ? last.Why : "");
        if (pod.Standing is { IsReady: false } own && pod.Admissions.FirstOrDefault(own.IsReplacing) is { } old)
            return new(MoveState.Moving, NameIn(view, old.Node), pod.NodeName, last?.To == own.Run.Epoch ? last.Why : "");
        if (last is null || last.From != pod.Run.Epoch && last.To != pod.Run.Epoch) return null;
        if (pod.NodeName == last.Node) return new(MoveState.Stayed, last.Node, "", last.Why);
        return new(pod.Standing is null ? MoveState.Moving : MoveState.Moved, last.Node, pod.NodeName, last.Why);
    }

    /// <summary>The move that the loss of a node has forced. Null once that node is back, and has removed its placement.</summary>
    public static WhyMove? LossOf(PodView pod, ClusterView view)
    {
        if (pod is not { Deleting: false, Standing: { } standing, Admissions.Count: > 1 }) return null;
        var previous = pod.Admissions.FirstOrDefault(one => one.Run.Epoch.Value + 1 == standing.Run.Epoch.Value);
        if (previous is null || previous.Node == standing.Node) return null;
        var from = NameIn(view, previous.Node);
        var why = view.Nodes.FirstOrDefault(node => node.Member.Id == previous.Node)?.Member switch
        {
            { IsLive: true } => null,
            { State: MemberState.Dead, HasStopped: false } => $"{from} stopped responding",
            { State: MemberState.Dead or MemberState.Away } => $"{from} was stopped",
            _ => $"{from} left the cluster",
        };
        return why is null ? null : new(MoveState.Moved, from, pod.NodeName, why);
    }

    static bool IsReplacement(Admission copy, PodView pod) => pod.Standing is { } shown && copy.IsReplacing(shown) && !copy.IsDraining;

    static string NameIn(ClusterView view, NodeId node)
    {
        foreach (var known in view.Nodes)
            if (known.Member.Id == node) return known.Member.Name;
        return view.Objects.FirstOrDefault(held => DeletedNodeKind.IsOf(held.Name, node))?.Name.Name ?? node.ToString();
    }

    static bool IsLastResort(RoundAnswer bid) => bid.Says.StartsWith(LotBid.LastResortPrefix, StringComparison.Ordinal);

    static (bool, bool, int, int) RankOf(RoundAnswer answer) =>
        (answer.IsBid, answer.IsBid && !IsLastResort(answer), answer.HostBid ?? 0, answer.Score);

    /// <summary>A summary of many pods has no room for all their winners, so the pod's own comes from its placement.</summary>
    static IEnumerable<RoundAnswer> AnswersOf(PodView pod)
    {
        var answers = RoundOf(pod)?.Answers ?? [];
        if (!IsOfThisRun(pod) || pod.Standing!.Birth.Won is not { } won) return answers;
        var node = pod.Standing.Node;
        return answers.Any(answer => answer.IsBid && answer.Node == node)
            ? answers
            : answers.Where(answer => answer.Node != node).Append(new RoundAnswer(node, won.Score, ""));
    }

    /// <summary>Null for a moved pod: the slot's last round was for the pod that it has replaced.</summary>
    public static RoundSummary? RoundOf(PodView pod) => pod.Standing is { IsMove: true } ? null : pod.Summary;

    static bool IsOfThisRun(PodView pod) => pod.Standing is { } standing && pod.Summary?.Run.Epoch == standing.Run.Epoch;

    static string Headline(PodView pod, Diagnosis? diagnosis, int? noBid, Func<NodeId, string> nameOf)
    {
        if (pod.Standing is not { } standing)
            return pod.PendingBecause == PendingReason.Cancelled
                ? PendingReason.Cancelled
                : pod.Phase == PodPhase.Pending
                ? $"pending: {Pending(pod, diagnosis)}"
                : pod.Phase == PodPhase.Succeeded
                ? "has completed"
                : "has failed";
        var won = standing.Birth.Winner.Length == 0 ? "" : $": {standing.Birth.Winner}";
        var headline =
            $"on {pod.NodeName} since "
            + $"{new WallTime(standing.AdmittedAt.UnixMilliseconds).ToDateTimeOffset().ToString("u", CultureInfo.InvariantCulture)}, "
            + $"run {standing.Run.Epoch}{won}";
        if (!IsOfThisRun(pod)) return headline;
        RoundAnswer? mine = null, next = null;
        var answers = pod.Summary!.Answers;
        foreach (var answer in answers)
            if (!answer.IsBid) continue;
            else if (answer.Node == standing.Node) mine = answer;
            else if (next is null || RankOf(answer).CompareTo(RankOf(next.Value)) > 0) next = answer;
        if (mine is { Evicts: { } cost }) return AtOthersCost(headline, cost, standing.Node, answers, nameOf);
        if (pod.Summary.Pods > 1) return $"{headline}; one round placed several replicas, and the bids shown are those for its first";
        if (mine is not { } bid) return headline;
        if (next is not { } second) return $"{headline}; no other node bid";
        var rival = $"{nameOf(second.Node)} {WhyAnswer.Offer(second.HostBid ?? noBid, second.Score)}";
        if (IsLastResort(second) && !IsLastResort(bid)) return $"{headline}; {rival}, but only as a {second.Says}";
        if ((bid.HostBid ?? 0) > (second.HostBid ?? 0))
            return string.Create(
                CultureInfo.InvariantCulture,
                $"{headline}; its rules bid {bid.HostBid ?? 0}, and next best was {nameOf(second.Node)} with {second.HostBid ?? 0}");
        if (bid.Says.EndsWith(OfferRanking.SpreadReason, StringComparison.Ordinal))
            return $"{headline}; {rival}, but this node spreads the workload's replicas better";
        var score = noBid is null ? $"{second.Score}" : $"score {second.Score}";
        return bid.Score > second.Score ? $"{headline}; next best was {nameOf(second.Node)} with {score}"
            : bid.Score == second.Score
                ? $"{headline}; {nameOf(second.Node)} bid the same, and a tie goes to the emptier node, then by a hash"
            : $"{headline}; {rival}, but another round placed the pod";
    }

    /// <summary>Of bids that evict what they cost decides, and the score only among equals.</summary>
    static string AtOthersCost(
        string headline, PreemptionCost cost, NodeId node, ImmutableArray<RoundAnswer> answers, Func<NodeId, string> nameOf)
    {
        foreach (var answer in answers) // in the order of bids
            if (answer.IsBid && answer.Node != node)
                return $"{headline}; {cost}, and next was {nameOf(answer.Node)}: {answer.Evicts?.ToString() ?? answer.Why}";
        return $"{headline}; {cost}, and no other node bid";
    }

    /// <summary>The last time that it had to go for another, as this node saw it.</summary>
    static string? Eviction(PodView pod, ClusterView view)
    {
        for (var i = view.Events.Length - 1; i >= 0; i--)
            if (view.Events[i] is { Reason: PodReasons.Preempted } evicted && RunIdentity.AreOfOneSlot(evicted.AboutUid, pod.Uid))
                return $"evicted at {evicted.Last.ToDateTimeOffset().ToString("u", CultureInfo.InvariantCulture)}: {evicted.Message}";
        return null;
    }

    /// <summary>While some node may take it, what its auction does; else what stands in the way.</summary>
    static string Pending(PodView pod, Diagnosis? diagnosis) =>
        diagnosis is null ? pod.PendingBecause
        : diagnosis.Fit > 0 ? $"{pod.PendingBecause}; {diagnosis.Words}"
        : diagnosis.Words;

    /// <summary>What keeps the containers of a placed pod from starting.</summary>
    static IEnumerable<string> Waits(PodView pod) => (pod.Standing?.Status.Containers ?? [])
        .Where(container => container is { Stage: ContainerStage.Waiting, Message.Length: > 0 })
        .Select(container => $"{container.Reason}: {container.Message}").Distinct(StringComparer.Ordinal);

    /// <summary>Why nodes do not offer a pending pod's runtime. Each cause is shown once, with the first node that has it.</summary>
    static IEnumerable<string> MissingRuntimes(PodView pod, ClusterView view) =>
        (from node in view.Nodes
         where node.Member.IsLive && !node.Member.Card.Runtimes.Contains(pod.Template.RuntimeClass)
         from condition in ReportedConditions.Of(node.Member.Name, view)
         where condition.MissingRuntime == pod.Template.RuntimeClass
            || (condition.MissingRuntime, pod.Template.RuntimeClass) is (RuntimeNames.Oci, RuntimeNames.Containers)
         select (node.Member.Name, condition.Message))
        .DistinctBy(found => found.Message, StringComparer.Ordinal).Take(MaxRuntimeCauses)
        .Select(found => $"{found.Name}: {found.Message}");

    static IEnumerable<string> Remarks(PodView pod, ClusterView view, Func<NodeId, string> nameOf)
    {
        var move = MoveOf(pod, view);
        if ((move ?? LossOf(pod, view)) is { } shown) yield return shown.ToString();
        if (Eviction(pod, view) is { } eviction) yield return eviction;
        if (pod.RuntimeFailure is { } failure) yield return failure;
        if (pod.Standing?.Status is { Phase: PodPhase.Pending or PodPhase.Failed, Message.Length: > 0 } held)
            yield return held.Reason.Length > 0 ? $"{held.Reason}: {held.Message}" : held.Message;
        else if (pod.Standing is { IsMove: true, Status: { Ready: false, Message.Length: > 0 } trial }) yield return trial.Message;
        foreach (var wait in Waits(pod)) yield return wait;
        if (pod is { Standing: null, Phase: PodPhase.Pending })
            foreach (var cause in MissingRuntimes(pod, view)) yield return cause;
        if (pod.Gang.Length > 0) yield return pod.Gang;
        if (pod.Standing is { IsMove: true }) yield return "the bids of a move are not kept";
        if (RoundOf(pod) is { } round)
        {
            var head = round.Head;
            var wereRuledOut = head.Asked == 0 && round.Answers.Length > 0;
            var bids = wereRuledOut ? "no bids were needed" : FormattableString.Invariant($"asked {head.Asked}, {head.Bids} bid");
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"round {head.Round} of run {head.Run.Epoch}, run by {nameOf(head.Auctioneer)}: {bids}, "
                + $"{round.Answers.Length} responses shown");
            if (pod.Standing is { } standing && head.Run.Epoch != standing.Run.Epoch)
                yield return "that round was for another run; the round of this one is not known here";
        }
        if (pod.Deleting) yield return "it is being deleted";
        foreach (var admission in pod.Admissions)
            if (admission.Uid != pod.Standing?.Uid && !(move is { State: MoveState.Moving } && IsReplacement(admission, pod)))
                yield return $"also placed on {nameOf(admission.Node)}, "
                    + $"run {admission.Run.Epoch}{(admission.IsDraining ? ", draining" : "")}";
    }
}
