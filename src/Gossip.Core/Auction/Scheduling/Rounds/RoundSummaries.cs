using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Publishes how a round went for each lot, so that every node can say why a pod is where it is, or is nowhere. The pods of a lot share
/// one summary row.
/// </summary>
sealed class RoundSummaries(SlotTable slots, IMemberList members, IRowWriter writer)
{
    /// <summary>After so many failures, another free amount is no news: each placement changes it for every pod that waits.</summary>
    const int ExactRounds = 3;

    readonly List<(PodId[] Pods, byte[] Cell)> added = [];
    readonly HashSet<Uid> removing = [];

    public void AddWon(Round round, int index, Lot lot, LotResult result, Turn turn)
    {
        var winners = result.Awards.Select(award => award.Node).ToHashSet();
        var bids = result.Opening.RemoveAll(answer => !answer.IsBid);

        // Only the summary shows what each host app said.
        var shown = round.Plan.Lots[index].IsRated ? RoundSummary.AnswersMax : RoundSummary.AnswersOfPlaced;
        var best = bids.Where((bid, rank) => rank < shown || winners.Contains(bid.Node));
        var answers = best.Take(RoundSummary.AnswersMax).ToList();
        answers.AddRange(Rejections(round, index, result.Opening).Take(shown - answers.Count));

        var head = HeadOf(round, index, lot, turn) with { Bids = bids.Length };
        Add(result.Awards.Select(award => (award.Run, award.Node)), head, [.. answers], gang: "");
        lot.LastFailure = null;
    }

    /// <param name="gang">What became of the lot's gang; empty for none.</param>
    public void AddFailed(Round round, int index, List<OpenPod> pods, LotResult result, string gang, Turn turn)
    {
        var lot = pods[0].Lot;
        var head = HeadOf(round, index, lot, turn) with { Run = pods[0].Run };
        RoundAnswer[] answers = [.. Rejections(round, index, result.Closing).Take(RoundSummary.AnswersMax)];
        var summary = new RoundSummary(RoundSummaryCodec.Write(head, answers, gang));
        if (pods.TrueForAll(pod => pod.IsExplained) && lot.LastFailure is { } last && IsRepetition(last, summary, round, lot)) return;
        lot.LastFailure = summary;
        foreach (var pod in pods) pod.IsExplained = true;
        Add(pods.Select(pod => (pod.Run, NodeId.None)), head, answers, gang);
    }

    /// <summary>Writes what was added, in place of this node's rows that then speak for no pod any more.</summary>
    public void Write(Turn turn)
    {
        var covered = added.SelectMany(one => one.Pods).ToHashSet();
        var obsolete = covered.SelectMany(OwnRowsOf).DistinctBy(row => row.Uid)
            .Where(row => PodFacts.PodsOfSummary(row).All(pod => covered.Contains(pod) || slots.FactsOf(pod)?.LastSummary?.Uid != row.Uid))
            .ToLookup(row => PodFacts.ReadPod(row)!.Value, row => row.Uid);
        var reused = new HashSet<Uid>();
        foreach (var (pods, cell) in added)
        {
            if (obsolete[pods[0]].Cast<Uid?>().FirstOrDefault() is { } row && reused.Add(row))
                writer.Edit(row, [(Fields.Round, cell)], turn);
            else writer.Create(RowKind.Summary, [(Fields.Birth, PodCodec.SlotBirth(pods[0])), (Fields.Round, cell)], turn);
        }
        foreach (var row in obsolete.SelectMany(rows => rows).Except(reused))
            if (removing.Add(row)) writer.Remove(row, turn, (removed, _) => removing.Remove(removed));
        added.Clear();
    }

    /// <summary>One summary for the runs of each epoch, as far as their keys fit a row.</summary>
    void Add(IEnumerable<(PodRun Run, NodeId Winner)> runs, RoundHead head, RoundAnswer[] answers, string gang)
    {
        foreach (var ofEpoch in runs.GroupBy(one => one.Run.Epoch))
        {
            var left = new Queue<(PodRun Run, NodeId Winner)>(ofEpoch);
            var keys = ofEpoch.Select(one => one.Run.Pod.Key);
            foreach (var ranges in SlotRange.Covering(keys).Chunk(RoundSummaryCodec.MaxRanges))
            {
                var (first, winner) = left.Peek();
                var pods = new PodId[ranges.Sum(range => range.Count)];
                for (var i = 0; i < pods.Length; i++) pods[i] = left.Dequeue().Run.Pod;
                var shared = pods.Length > 1 ? ranges : [];
                added.Add((pods, RoundSummaryCodec.Write(head with { Run = first, Winner = winner }, answers, gang, shared)));
            }
        }
    }

    RoundHead HeadOf(Round round, int index, Lot lot, Turn turn) =>
        new(default, members.Self, lot.Rounds, round.Plan.Lots[index].Invitation.Nodes.Length, 0, NodeId.None, writer.Tick(turn.Now));

    /// <summary>Those of the invited nodes first, then those of the nodes that gossip ruled out.</summary>
    /// <param name="ofOffers">What the assignment says of the nodes that bid.</param>
    static IEnumerable<RoundAnswer> Rejections(Round round, int index, ImmutableArray<RoundAnswer> ofOffers)
    {
        var invitation = round.Plan.Lots[index].Invitation;
        foreach (var answer in ofOffers)
            if (!answer.IsBid) yield return answer;
        var bids = round.BidsFor(index).ToDictionary();
        foreach (var node in invitation.Nodes)
            if (!bids.TryGetValue(node, out var bid) || !bid.IsOffer) yield return new RoundAnswer(node, -1, bid?.Says ?? "no response");
        foreach (var (node, why) in invitation.PassedOver) yield return new RoundAnswer(node, -1, why);
    }

    IEnumerable<Row> OwnRowsOf(PodId pod) =>
        (slots.FactsOf(pod)?.Rounds ?? []).Where(row => PodFacts.HeadOf(row).Auctioneer == members.Self && !removing.Contains(row.Uid));

    /// <summary>
    /// Two rounds found nobody, and differ only in who was invited or responded in time. An invited node may add to what gossip says of it.
    /// A pod may wait for months, and its rounds must not fill the log.
    /// </summary>
    static bool IsRepetition(RoundSummary last, RoundSummary next, Round round, Lot lot)
    {
        var known = last.Answers;
        var answers = next.Answers;
        if (last.Gang != next.Gang || known.Length != answers.Length) return false;
        return answers.All(answer =>
            round.Plan.Requests.ContainsKey(answer.Node) && !round.Bids.ContainsKey(answer.Node)
            || (known.Any(one => one.Node == answer.Node)
                ? known.Any(one => one.Node == answer.Node && Agree(Essence(one.Says), Essence(answer.Says)))
                : known.Any(one => PendingReason.Short(one.Says) == PendingReason.Short(answer.Says))));

        string Essence(string reasons) => lot.FruitlessRounds <= ExactRounds ? reasons : string.Join("; ", reasons.Split("; ")
            .Select(reason => reason.EndsWith(" free", StringComparison.Ordinal) ? reason.Split(", ")[0] : reason));

        static bool Agree(string one, string other) => one.AsSpan().CommonPrefixLength(other) == Math.Min(one.Length, other.Length);
    }
}
