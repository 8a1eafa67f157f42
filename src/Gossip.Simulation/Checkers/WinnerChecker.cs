using Gossip.Core;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// A2: the same bids give the same winners, in whatever order they came. This keeps each round's bids as a set of its own, and
/// says whom each pod of its batch, in order of ordinals, must be awarded: of the bids that are left, who evicts nobody, or costs others
/// least, then
/// the greatest score, then hash of pod, epoch and node, then node id. And no bid is for two pods.
/// </summary>
internal sealed class WinnerChecker(World world) : Checker(world, "A2")
{
    readonly record struct Answered(NodeId Node, int Score, PreemptionCost? Evicts);

    /// <summary>One round: the first answers of each node until it awards, and then who was awarded what.</summary>
    sealed class Seen(PodRun lead)
    {
        public PodRun Lead => lead;
        public List<Answered> Answers { get; } = [];

        /// <summary>
        /// Of the turn in which it stopped asking, each pod's first; it may be refused within the turn, by the auctioneer's own node.
        /// </summary>
        public SortedList<int, (PodRun Run, NodeId Node)> Awards { get; } = [];
        public List<(NodeId Node, PodRun Run)> Given { get; } = [];
        public bool IsJudged { get; set; }

        /// <summary>The rounds that sent their first invitation after its awards, in the same turn.</summary>
        public HashSet<ulong> OpenedLater { get; } = [];
    }

    readonly Dictionary<(int Auctioneer, ulong Auction), Seen> rounds = [];
    readonly HashSet<(int Auctioneer, ulong Auction)> opened = [];
    readonly List<Seen> awarding = [];
    bool hasNews; // of places, since the input that is handled

    public override void MessageArrives(SimNode at, NodeId sender, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind == MessageKind.Bid && Codec.Read<Bid>(body) is var bid)
            Answer(at, bid.Auction, bid.Run, new Answered(sender, IsTooMuch(at, bid.Score) ? -1 : bid.Score, bid.Evicts));
        else if (kind == MessageKind.Refusal && Codec.Read<Refusal>(body) is var refusal)
            Answer(at, refusal.Auction, refusal.Run, new Answered(sender, -1, null));
    }

    public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
    {
        if (kind == MessageKind.Ask && World.NodeAt(to) is { } asked) OnAsk(from, asked.Id, Codec.Read<Ask>(body));
        if (kind != MessageKind.Award) return;
        var award = Codec.Read<Award>(body);
        if (!rounds.TryGetValue((from.Index, award.Auction), out var round) || round.Lead != award.Asked) return;
        if (World.NodeAt(to) is not { } awarded) return;
        if (round.Given.Find(given => given.Node == awarded.Id && given.Run != award.Run) is { Run: var other } && other != default)
            Violated(from, $"awards {awarded.Config.Card.Name} {award.Run} for a bid that it was awarded {other} for");
        round.Given.Add((awarded.Id, award.Run));
        if (round.IsJudged) return;
        if (round.Awards.Count == 0) awarding.Add(round);
        round.Awards.TryAdd(award.Run.Pod.Ordinal, (award.Run, awarded.Id));
    }

    public override void Before(SimNode node, in NodeInput input) => hasNews = false;

    public override void RowChanged(SimNode node, in RowChange change) => hasNews |= change.Kind == RowKind.Admission;

    /// <summary>Awards leave together. Later ones follow a refusal or a silence, which others check.</summary>
    public override void After(SimNode node, in NodeInput input)
    {
        foreach (var round in awarding) Judge(node, round);
        awarding.Clear();
    }

    void Judge(SimNode auctioneer, Seen round)
    {
        round.IsJudged = true;
        var left = round.Answers;
        left.RemoveAll(answer => answer.Score < 0);
        World.Sometimes.Count(left.Count > 1 ? "several nodes bid" : "one node bids");
        var isBatch = round.Awards.Count > 1;
        if (isBatch) World.Sometimes.Count("one round places several pods");
        // While several are awarded, or news comes in the same datagram, rules between pods forbid what they allow again a moment later.
        var slot = auctioneer.Machine!.Slots.Find(round.Lead.Pod);
        var hasMoved = isBatch || awarding.Count > 1 || hasNews;
        var mayBeForbidden = hasMoved && slot is { Rules.IsHard: true };
        var spreadsFirst = slot is { Template.SpreadsFirst: true };
        foreach (var (run, node) in round.Awards.Values)
        {
            var won = left.Find(bid => bid.Node == node);
            var isSpread = won.Evicts is null && slot is not null && SpreadWinner.Applies(auctioneer, slot);
            if (isSpread && !mayBeForbidden) JudgeSpread(auctioneer, round, run, won, hasNews || awarding.Count > 1);
            foreach (var bid in left)
            {
                if (bid.Node == node || isSpread) continue;
                var isFewer = spreadsFirst ? Count(auctioneer, slot!, bid.Node).CompareTo(Count(auctioneer, slot!, node)) : 0;
                if (spreadsFirst && (hasMoved || isFewer > 0)) continue; // who has fewer comes before who bid more
                var may = bid.Evicts is not null || !mayBeForbidden && !IsForbidden(auctioneer, run.Pod, bid.Node);
                if (isFewer < 0 || may && Beats(run, bid, won))
                    Violated(
                        auctioneer, $"awards {run} to {NameOf(node)}, and {NameOf(bid.Node)} {(isFewer < 0 ? "has fewer" : "bid more")}");
            }
            left.Remove(won);
        }
        left.Clear();
        round.Awards.Clear();
    }

    /// <summary>A bid may lose to a lower one only if its node has more siblings. Without preferences, it must.</summary>
    void JudgeSpread(SimNode auctioneer, Seen round, PodRun run, Answered won, bool countsHaveMoved)
    {
        var slot = auctioneer.Machine!.Slots.Find(run.Pod)!;
        var bids = round.Answers.FindAll(bid => bid.Evicts is null && !IsForbidden(auctioneer, run.Pod, bid.Node));
        if (countsHaveMoved || round.Given.Count > round.Awards.Count || slot.Rules is not null && round.Awards.Count > 1) return;
        var later = round.Awards.Values.Select(award => award.Run.Pod).Where(pod => pod.Ordinal >= run.Pod.Ordinal);
        var crowding = SpreadWinner.Count(auctioneer, slot, [.. later], round.OpenedLater);
        var hasPreferences = SpreadWinner.HasPreferences(auctioneer, slot, bids.Select(bid => bid.Node));
        foreach (var bid in bids)
        {
            if (bid.Node == won.Node || hasPreferences && bids.Exists(other => Beats(run, other, bid))) continue;
            var order = crowding(bid.Node).CompareTo(crowding(won.Node));
            if (order < 0 && (!hasPreferences || Beats(run, bid, won)) || order == 0 && Beats(run, bid, won))
                Violated(
                    auctioneer, $"awards {run} to {NameOf(won.Node)}, and {NameOf(bid.Node)} {(order < 0 ? "has fewer" : "bid more")}");
        }
    }

    string? NameOf(NodeId node) => World.NodeOf(node)?.Config.Card.Name;

    /// <summary>How many pods a node's domains have of those that the pod is spread by, without itself.</summary>
    static int Count(SimNode auctioneer, Slot slot, NodeId node)
    {
        var labels = auctioneer.Machine!.Slots.SettingsOf(node).Labels;
        var around = auctioneer.Machine.Placed.Around(slot);
        return SpreadCount.Of(slot.Rules, default(NodeFacts) with { Labels = labels, Around = around });
    }

    /// <summary>
    /// No honest bid is that high where pods ask for no devices. What the auctioneer knows of those when the bid arrives counts: it may
    /// hear of them before it awards.
    /// </summary>
    static bool IsTooMuch(SimNode auctioneer, int score) => score > Scoring.Greatest && !auctioneer.Machine!.Typical.HaveDevices;

    /// <summary>
    /// What the auctioneer placed since that node bid counts there already, and rules between pods now forbid it the pod.
    /// </summary>
    static bool IsForbidden(SimNode auctioneer, PodId pod, NodeId node)
    {
        var slots = auctioneer.Machine!.Slots;
        if (slots.Find(pod) is not { } slot) return false;
        var around = auctioneer.Machine!.Placed.Around(slot);
        var facts = default(NodeFacts) with { Labels = slots.SettingsOf(node).Labels, Around = around };
        return !Filtering.CheckNeighbours(slot.Template, facts).Passes;
    }

    void Answer(SimNode auctioneer, ulong auction, PodRun run, Answered answer)
    {
        var key = (auctioneer.Index, auction);
        if (!rounds.TryGetValue(key, out var round)) rounds.Add(key, round = new Seen(run));
        if (round.IsJudged || round.Lead != run || round.Answers.Exists(known => known.Node == answer.Node)) return;
        if (!HoldsWinner(auctioneer, auction, run)) round.Answers.Add(answer);
    }

    /// <summary>A gang's winner is chosen when its round closes, but the award leaves only once the whole gang has bids.</summary>
    static bool HoldsWinner(SimNode auctioneer, ulong round, PodRun run) =>
        auctioneer.Machine!.Slots.Find(run.Pod) is { Gang: not null }
        && auctioneer.Machine.Auctioneer.Auctions.Any(auction => auction.Stage == AuctionStage.Held && auction.Round.Number == round);

    void OnAsk(SimNode auctioneer, NodeId asked, in Ask ask)
    {
        ForgetRefusal(auctioneer, asked, ask);
        if (!opened.Add((auctioneer.Index, ask.Auction))) return;
        foreach (var round in awarding) round.OpenedLater.Add(ask.Auction);
    }

    /// <summary>Who refused was told what it had not heard, and is asked again: the next answer counts.</summary>
    void ForgetRefusal(SimNode auctioneer, NodeId asked, in Ask ask)
    {
        if (rounds.TryGetValue((auctioneer.Index, ask.Auction), out var round))
            round.Answers.RemoveAll(answer => answer.Node == asked && answer.Score < 0);
    }

    static bool Beats(PodRun run, Answered a, Answered b)
    {
        if (a.Evicts is null != b.Evicts is null) return a.Evicts is null;
        if (a.Evicts is { } mine && mine.CompareTo(b.Evicts!) is not 0 and var byCost) return byCost < 0;
        if (a.Score != b.Score) return a.Score > b.Score;
        ulong first = Tie(run, a.Node), second = Tie(run, b.Node);
        return first != second ? first > second : a.Node.CompareTo(b.Node) > 0;
    }

    static ulong Tie(PodRun run, NodeId node) =>
        StableHash.Mix(StableHash.Mix(run.Pod.Hash(), run.Epoch.Value), node.Value);
}
