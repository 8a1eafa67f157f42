using System.Collections;
using System.Collections.Immutable;
using System.Numerics;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Scheduling.Scores;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Whom to invite: the best of the nodes that look feasible. In a large cluster only a sample is looked at, at the ring's successors of
/// hash(pod, epoch, i), since a few random choices place nearly as well as all (Mitzenmacher, "The power of two choices", 2001).
/// A preference may be met by one node alone, so it takes a look at all.
/// </summary>
/// <param name="rules">By which this node guesses what the others would bid.</param>
sealed class Candidates(IMemberList members, Hearsay hearsay, SchedulingRules rules)
{
    /// <summary>Up to this size the default spread considers every node, which costs a filter pass for each node and lot.</summary>
    public const int MaxExactNodes = 256;

    /// <summary>
    /// Asked although nothing looks feasible, so that a pending pod has reasons with real numbers, and stale news does not keep it out.
    /// </summary>
    const int AskedAnyway = 4;

    /// <summary>How many widths are looked at: for scores, and for spread.</summary>
    const int WidthsForScores = 2, WidthsForSpread = 4;

    /// <summary>So many nodes are compared by load, or asked where gossip cannot tell the best: for victims, and for neighbours.</summary>
    const int Sample = 32;

    /// <param name="Order">Lower is better among equals.</param>
    readonly record struct Option(NodeId Node, long Preference, Crowding Crowding, string Zone, ulong Order) : IComparable<Option>
    {
        public int CompareTo(Option other) =>
            Preference != other.Preference ? other.Preference.CompareTo(Preference)
            : Crowding != other.Crowding ? Crowding.CompareTo(other.Crowding)
            : Order != other.Order ? Order.CompareTo(other.Order)
            : Node.CompareTo(other.Node);
    }

    /// <summary>max(4, ceil(log2 n)) or enough for the pods, doubled with each empty round, up to n.</summary>
    public static int Width(int live, int emptyRounds, int pods = 1)
    {
        var least = Math.Max(Math.Max(4, NodesFor(pods)), live <= 1 ? 0 : 64 - BitOperations.LeadingZeroCount((ulong)live - 1));
        return (int)Math.Min(live, (long)least << Math.Min(emptyRounds, 31));
    }

    public Invitation Choose(in Search search)
    {
        if (search.Home is { } home) return ChooseHome(home);
        var now = ChooseFeasible(search);
        if (!search.SharesRound || !now.LooksFeasible || search.Around.Rules is not { HasHardSpread: true }) return now;

        // Each award moves the skew, so the domains that are too full now get their turn within the round.
        var later = ChooseFeasible(search with { Around = search.Around with { IgnoresSkew = true } });
        return later with { Nodes = [.. now.Nodes.Union(later.Nodes)] };
    }

    public bool LooksFeasible(Member member, in Search search) =>
        Hearsay.MayHaveRoom(member, search.Template) && Filtering.Passes(search.Template, FactsOf(member, search));

    /// <summary>Adds the nodes that might fit the pod without those of lower priority.</summary>
    public Invitation ChooseToEvict(Slot slot, Search search, Invitation feasible)
    {
        ImmutableArray<NodeId> nodes =
        [
            .. Walk(search).Where(member => !slot.HasHomeOtherThan(member.Id) && search.WhyNot?.Invoke(member.Id) is null)
                .Where(member => hearsay.MightFitByEvicting(slot, member, hearsay.Of(member, default)))
                .Take(Math.Max(search.Width, Sample)).Select(member => member.Id),
        ];
        if (nodes.IsEmpty) return feasible;
        if (feasible.LooksFeasible) nodes = [.. feasible.Nodes.Union(nodes)];
        return new Invitation(nodes, feasible.PassedOver.RemoveAll(other => nodes.Contains(other.Node)), true, IsComplete: false);
    }

    /// <summary>
    /// Adds the nodes whose host apps may bid highest. In a small cluster that is every node, also one that gossip still shows as full.
    /// In a larger one it is those with room and rules, and a few without rules, which all bid 0.
    /// </summary>
    /// <param name="rules">See <see cref="RuleNames.BitsOf"/>.</param>
    public Invitation WithRaters(Invitation invitation, in Search search, ushort rules)
    {
        var isSmall = members.Live.Length <= Sample;
        List<NodeId> raters = [], others = [];
        foreach (var member in Walk(search))
        {
            var mayRate = isSmall || (member.Capacity.RuleBits & rules) != 0;
            if (raters.Count == MaxExactNodes) break;
            if (!mayRate && others.Count == AskedAnyway || search.WhyNot?.Invoke(member.Id) is not null) continue;
            var facts = hearsay.Of(member, default);
            if (!Filtering.PassesFixed(search.Template, facts) || !isSmall && !ResourceFilter.Fits(search.Template, facts.Free)) continue;
            (mayRate ? raters : others).Add(member.Id);
        }
        return invitation.With([.. raters, .. others]) with { IsComplete = invitation.IsComplete || isSmall };
    }

    /// <summary>One for each pod, and as many again, but at most 128, to choose from.</summary>
    static int NodesFor(int pods) => pods + Math.Min(pods, MaxExactNodes / 2);

    Invitation ChooseFeasible(in Search search)
    {
        var live = members.Live.Length;
        var wanted = Math.Min(search.Width, Math.Max(hearsay.Placement.Asked(search.Width, live), NodesFor(search.Pods)));

        // The pods that it likes or shuns may get their nodes in this very round.
        if (search.SharesRound && HasPodPreference(search)) wanted = Math.Max(wanted, Sample);
        var looks = NodesToLookAt(search, live);
        List<Option> options = [];
        List<NodeRefusal> barred = [], infeasible = [];
        var seen = 0;
        var hasUntainted = false;
        foreach (var member in Walk(search))
        {
            if (options.Count >= wanted && seen >= looks && hasUntainted) break;
            seen++;
            if (search.WhyNot?.Invoke(member.Id) is { } why)
            {
                if (barred.Count < RoundSummary.AnswersMax) barred.Add(new NodeRefusal(member.Id, why));
                continue;
            }

            // Reasons cost more than the look, and a summary has room for few.
            var needsReason = infeasible.Count + options.Count < RoundSummary.AnswersMax;
            if (!needsReason && !Hearsay.MayHaveRoom(member, search.Template)) continue;
            var facts = FactsOf(member, search);
            if (Filtering.Passes(search.Template, facts))
            {
                options.Add(ToOption(search, member, facts, seen));
                hasUntainted = hasUntainted || PreferredTaintScore.Untolerated(search.Template, facts) == 0;
            }
            else if (needsReason) infeasible.Add(new NodeRefusal(member.Id, Filtering.Check(search.Template, facts).Reason!));
        }

        if (options.Count > 0)
        {
            Rank(options, wanted, search);
            var invited = options.Take(wanted).Select(option => option.Node);
            return new Invitation([.. invited], [.. barred, .. infeasible], true, seen == live && options.Count <= wanted)
            {
                Preferred = options[0].Preference == options[^1].Preference || hearsay.Placement.RanksCandidates
                    ? []
                    : [.. options.Take(wanted).TakeWhile(one => one.Preference == options[0].Preference).Select(one => one.Node)],
            };
        }
        var anyway = search.IsRepeated ? AskedAnyway : 0;
        return new Invitation([.. infeasible.Take(anyway).Select(one => one.Node)], [.. barred, .. infeasible.Skip(anyway)], false, true);
    }

    static bool HasPodPreference(in Search search) => search.Around.Rules is { } of && of.Preferred.Length + of.DrawnBy.Count > 0;

    int NodesToLookAt(in Search search, int live) =>
        search.Siblings is not null && live <= MaxExactNodes || !search.Template.NodeAffinity.Preferred.IsEmpty || HasPodPreference(search)
        ? live
        : search.Siblings is not null || search.Template.SpreadsFirst ? WidthsForSpread * search.Width
        : hearsay.Placement.RanksCandidates ? WidthsForScores * search.Width
        : Math.Max(WidthsForScores * search.Width, Sample);

    NodeFacts FactsOf(Member member, in Search search)
    {
        var facts = hearsay.Of(member, search.Around);
        return facts with
        {
            PodUse = search.Use,
            Load = facts.Load with { Unrequested = facts.Load.Unrequested + (search.Planned?.GetValueOrDefault(member.Id) ?? default) },
            Taken = search.Template.HostPorts.IsDefaultOrEmpty ? null : hearsay.PortsOf(member.Id),
        };
    }

    Option ToOption(in Search search, Member member, in NodeFacts facts, int position)
    {
        var pod = search.Template;
        var constrained = search.CountsConstraints || pod.SpreadsFirst ? SpreadCount.Of(search.Around.Rules, facts) : 0;

        // Among equals the walk decides, so that auctioneers do not all invite the same nodes. Weightless pods would never fill the best.
        var isByLoad = rules.EvensLoad(facts.Typical) && search.Weight != default;
        var order = (ulong)(isByLoad ? facts.WeightWith(pod).Max : 0) << 32 | (uint)position;
        if (search.Siblings is { } siblings)
        {
            var zone = Siblings.ZoneOf(facts.Labels);
            var crowding = siblings.CrowdingOf(search.Run.Pod, member.Id, zone, constrained);
            return new Option(member.Id, rules.Preference(pod, facts), crowding, zone, order);
        }
        var isPacked = hearsay.Placement.RanksCandidates;
        var score = isPacked || search.Weight != default ? rules.Score(pod, facts) : 0;
        if (isPacked) order = ~BidOrder.TieBreak(BidOrder.Seed(search.Run), member.Id);
        var preference = isPacked || pod.SpreadsFirst ? 0 : rules.Affinity(pod, facts);
        return new Option(member.Id, preference, new Crowding(pod.SpreadsFirst ? constrained : 0, 0, 0, -score), "", order);
    }

    static void Rank(List<Option> options, int wanted, in Search search)
    {
        options.Sort();
        if (options.Count <= wanted || search.Siblings is null) return;

        // Several pods need nodes of several zones, so each invitation counts as a pod in its zone.
        var invitedIn = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (ref var option in CollectionsMarshal.AsSpan(options))
        {
            var earlier = CollectionsMarshal.GetValueRefOrAddDefault(invitedIn, option.Zone, out _)++;
            option = option with { Crowding = option.Crowding with { InZone = option.Crowding.InZone + earlier } };
        }
        options.Sort();
    }

    const string VolumesAreThere = "is down and holds the pod's volumes: the pod starts when that node is back";

    /// <summary>It is asked whatever is heard of it: there is no other.</summary>
    Invitation ChooseHome(NodeId home) => members.Find(home) is { IsLive: true }
        ? new Invitation([home], [], LooksFeasible: true, IsComplete: true)
        : new Invitation([], [new NodeRefusal(home, VolumesAreThere)], LooksFeasible: false, IsComplete: true);

    /// <summary>Every live node once: random draws first, and along the ring once most draws would be repetitions.</summary>
    IEnumerable<Member> Walk(Search search)
    {
        var seed = BidOrder.Seed(search.Run);
        var visited = new BitArray(members.Live.Length);
        for (int draw = 0, at = 0, seen = 0; seen < visited.Length; draw++)
        {
            at = draw < 4 * search.Width ? members.Successor(StableHash.Mix(seed, (ulong)draw)) : (at + 1) % visited.Length;
            if (visited[at]) continue;
            visited[at] = true;
            seen++;
            yield return members.Live[at];
        }
    }
}
