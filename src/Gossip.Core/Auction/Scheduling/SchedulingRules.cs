using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Scores;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// How a node judges itself: what each score weighs, and which rules of its host app have a say. Immutable. Every node bids
/// by its own; nodes of a cluster may differ, and then bids are compared that were not made alike: lawful, and rarely meant.
/// The built-in filters are no option, since other nodes rely on them.
/// </summary>
sealed class SchedulingRules
{
    /// <summary>Of one score. With 64 scores of 1,000 a sum stays below 2^23.</summary>
    public const int WeightMost = 100;

    /// <summary>Rules of a host app, of each sort.</summary>
    public const int HostRulesMost = 16;

    /// <summary>With Kubernetes' default weights. A score's place is its number on the wire: new ones go to the end.</summary>
    static readonly ImmutableArray<(IScore Score, int Weight)> BuiltIn =
    [
        (new LeastAllocatedScore(), 1), (new MostAllocatedScore(), 0), (new BalancedAllocationScore(), 1), (new SpreadScore(), 2),
        (new NodeAffinityScore(), 2), (new PreferredTaintScore(), 3), (new PodAffinityScore(), 2), (new TopologySpreadScore(), 2),
        (new ImageLocalityScore(), 1),
    ];

    public static readonly SchedulingRules Default = new(BuiltIn, [], [], ImmutableSortedSet.Create<string>(StringComparer.Ordinal));

    readonly ImmutableArray<(IScore Score, int Weight)> scores;
    readonly (IScore Score, int Weight, int Number)[] counted; // those that weigh anything
    readonly int weights, yieldingSpreadWeight;
    readonly (IScore Score, int Weight)[] preferences;
    readonly bool spreadsByDefault, weighsConstraints, evensLoad;

    SchedulingRules(
        ImmutableArray<(IScore Score, int Weight)> scores, ImmutableArray<string> hostFilters,
        ImmutableArray<(string Name, int Weight)> hostScores, ImmutableSortedSet<string> bidRules)
    {
        this.scores = scores;
        counted = [.. scores.Select((one, number) => (one.Score, one.Weight, number)).Where(one => one.Weight > 0)];
        HostFilters = hostFilters;
        HostScores = hostScores;
        BidRules = bidRules;
        weights = counted.Sum(one => one.Weight) + hostScores.Sum(one => one.Weight);
        preferences = [.. scores.Where(one => one.Weight > 0 && one.Score is NodeAffinityScore or PreferredTaintScore or PodAffinityScore)];
        var rival = Math.Max(
            WeightOf<LeastAllocatedScore>(), Math.Max(WeightOf<BalancedAllocationScore>(), WeightOf<ImageLocalityScore>()));
        spreadsByDefault = WeightOf<MostAllocatedScore>() == 0 && WeightOf<SpreadScore>() >= Math.Max(1, rival);
        evensLoad = WeightOf<LeastAllocatedScore>() > WeightOf<MostAllocatedScore>();
        var spread = WeightOf<SpreadScore>();
        yieldingSpreadWeight = preferences.All(one => one.Weight >= spread) && hostScores.All(one => one.Weight >= spread) ? spread : 0;
        weighsConstraints = WeightOf<TopologySpreadScore>() > 0;
    }

    /// <summary>The built-in scores and what each weighs; 0: it is switched off.</summary>
    public IEnumerable<(string Name, int Weight)> Weights => scores.Select(one => (one.Score.Name, one.Weight));

    /// <summary>Names of the host app's own filters, which run at the edge.</summary>
    public ImmutableArray<string> HostFilters { get; }

    /// <summary>Names and weights of the host app's own scores, which run at the edge.</summary>
    public ImmutableArray<(string Name, int Weight)> HostScores { get; }

    /// <summary>The weights turn the default spread off.</summary>
    public bool PacksPods => !spreadsByDefault;

    /// <summary>The <see cref="RuleNames">names</see> of the host app's bid rules.</summary>
    public ImmutableSortedSet<string> BidRules { get; }

    /// <summary>The host app has filters or scores.</summary>
    public bool JudgesEveryPod => HostFilters.Length + HostScores.Length > 0;

    /// <summary>What the node gossips of its host app's rules.</summary>
    public ushort RuleBits =>
        (ushort)BidRules.Aggregate(JudgesEveryPod ? RuleNames.AllPods : 0, (bits, name) => bits | RuleNames.BitOf(name));

    /// <summary>The name of the bid rules that the host app has for a pod; null for none.</summary>
    public string? BidRulesOf(Slot slot) => !BidRules.IsEmpty && RuleNames.Of(slot) is { } name && BidRules.Contains(name) ? name : null;

    /// <summary>Has a built-in score weigh <paramref name="weight"/>, from 0 (off) to <see cref="WeightMost"/>.</summary>
    /// <exception cref="ArgumentException">There is no such score, or no such weight; the message says what there is.</exception>
    public SchedulingRules With(string score, int weight)
    {
        for (var i = 0; i < scores.Length; i++)
            if (string.Equals(scores[i].Score.Name, score, StringComparison.Ordinal))
                return new(scores.SetItem(i, (scores[i].Score, Bounded(score, weight))), HostFilters, HostScores, BidRules);
        throw new ArgumentException($"unknown score '{score}'; use one of {string.Join(", ", scores.Select(one => one.Score.Name))}");
    }

    /// <summary>Has the edge ask a host app's filter about each pod that every built-in filter lets pass.</summary>
    public SchedulingRules WithHostFilter(string name)
    {
        Check.That(HostFilters.Length < HostRulesMost);
        return new SchedulingRules(scores, HostFilters.Add(name), HostScores, BidRules);
    }

    /// <summary>Has a host app's score count among the others.</summary>
    /// <exception cref="ArgumentException">There is no such weight.</exception>
    public SchedulingRules WithHostScore(string name, int weight)
    {
        Check.That(HostScores.Length < HostRulesMost);
        return new SchedulingRules(scores, HostFilters, HostScores.Add((name, Bounded(name, weight))), BidRules);
    }

    /// <summary>Has the host app bid for the pods of that <see cref="RuleNames">name</see>.</summary>
    public SchedulingRules WithBidRules(string name) => new(scores, HostFilters, HostScores, BidRules.Add(name));

    /// <summary>
    /// How good a node is for a pod: the weighted mean of every score, 0 to <see cref="Scoring.Greatest"/>. Where pods ask for devices
    /// their fragmentation decides first, and the mean among equals: a device that is broken up stays so, while the rest
    /// evens out. Then it goes to <see cref="Scoring.BidGreatest"/>.
    /// </summary>
    /// <param name="hostSum">What the host app's scores gave, each times its weight.</param>
    public int Score(PodTemplate pod, in NodeFacts node, int hostSum = 0)
    {
        var sum = hostSum;
        foreach (var (score, weight, _) in counted) sum += weight * score.Score(pod, node);
        return PlacementStrategy.Of(node.Typical).Score(pod, node, Mean(sum));
    }

    /// <summary>The same, and what it is made of: those parts that are not full, since every bid says them and most are.</summary>
    public int Score(PodTemplate pod, in NodeFacts node, int hostSum, out ScoreParts parts)
    {
        parts = default;
        var sum = hostSum;
        foreach (var (score, weight, number) in counted)
        {
            var part = score.Score(pod, node);
            if (part != Scoring.Greatest) parts.Add(number, part);
            sum += weight * part;
        }
        return PlacementStrategy.Of(node.Typical).Score(pod, node, Mean(sum), ref parts);
    }

    /// <summary>Not where weights ask for packing or put load first, and not for pods that request devices, which are packed.</summary>
    public bool SpreadsByDefault(Slot slot) => spreadsByDefault && slot.Home is null && slot.Template.Device is null;

    /// <summary>Whether the pod has <c>ScheduleAnyway</c> constraints that count. They come before the default spread.</summary>
    public bool CountsConstraints(Slot slot) =>
        (weighsConstraints || slot.Template.SpreadsFirst) && SpreadCount.Constraints(slot.Rules) > 0;

    /// <summary>
    /// The part of a score that the default spread must not lower: preferred affinities and taints, and the fragmentation of devices.
    /// </summary>
    public long Preference(PodTemplate pod, in NodeFacts node) =>
        (long)PlacementStrategy.Of(node.Typical).Score(pod, node, mean: 0) << 32 | (uint)Affinity(pod, node);

    /// <summary>The weighted scores of preferred affinities and taints.</summary>
    public int Affinity(PodTemplate pod, in NodeFacts node)
    {
        var sum = 0;
        foreach (var (score, weight) in preferences) sum += weight * score.Score(pod, node);
        return sum;
    }

    /// <summary>What its siblings cost a node's score. It is 0 where the weights let spread outrank a preference.</summary>
    public int SpreadPenalty(int siblings) => Mean(yieldingSpreadWeight * (Scoring.Greatest - SpreadScore.Of(siblings)));

    /// <summary>Whether the emptier node is the better one. Not where weights or devices ask for packing.</summary>
    public bool EvensLoad(TypicalPods? typical) => evensLoad && typical is not { HaveDevices: true };

    /// <summary>What a bid's score lacks because its node had not heard where the latest pods went.</summary>
    public int PodAffinityCorrection(PodTemplate pod, in NodeFacts node, in ScoreParts bid)
    {
        if (Array.Find(counted, one => one.Score is PodAffinityScore) is not ({ } score, var weight, var number)) return 0;
        var offered = Scoring.Greatest;
        for (var i = 0; i < bid.Count; i++)
            if (bid[i].Number == number) offered = bid[i].Value;
        return Mean(weight * (score.Score(pod, node) - offered));
    }

    int WeightOf<TScore>() => scores.Single(one => one.Score is TScore).Weight;

    int Mean(int sum) => weights == 0 ? 0 : sum / weights;

    static int Bounded(string score, int weight) => weight is >= 0 and <= WeightMost
        ? weight
        : throw new ArgumentException(
            string.Create(CultureInfo.InvariantCulture, $"score {score}: weight {weight} must be from 0 (off) to {WeightMost}"));
}
