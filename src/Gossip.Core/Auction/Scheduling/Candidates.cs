using System.Collections;
using System.Collections.Immutable;
using System.Numerics;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Scheduling;

/// <summary>What nodes are looked for to take.</summary>
/// <param name="Width">How many are to be invited, as far as so many look feasible.</param>
readonly record struct Search(PodTemplate Template, PodRun Run, int Width)
{
    /// <summary>How many such pods there are.</summary>
    public int Pods { get; init; } = 1;

    /// <summary>Other pods may be awarded before this one.</summary>
    public bool SharesRound { get; init; }

    /// <summary>The only one that may take it; null for any.</summary>
    public NodeId? Home { get; init; }

    /// <summary>What rules between pods see.</summary>
    public Surroundings Around { get; init; }

    /// <summary>Where its siblings are, if it is spread by default.</summary>
    public Siblings? Siblings { get; init; }

    /// <inheritdoc cref="LotBids.CountsConstraints"/>
    public bool CountsConstraints { get; init; }

    /// <summary>
    /// The pod has had a round before: where nothing looks feasible, a few are asked anyway. In its first round what they tell by gossip
    /// will do.
    /// </summary>
    public bool IsRepeated { get; init; }

    /// <summary>Why a node must not be invited, whatever it says of itself; null where it may be.</summary>
    public Func<NodeId, string?>? WhyNot { get; init; }
}

/// <summary>The nodes that may bid for a lot.</summary>
/// <param name="PassedOver">Some of the others, with what gossip has against them.</param>
/// <param name="LooksFeasible">False if they are invited although gossip says that the pods fit nowhere.</param>
/// <param name="IsComplete">No other node looks feasible.</param>
sealed record Invitation(ImmutableArray<NodeId> Nodes, ImmutableArray<NodeRefusal> PassedOver, bool LooksFeasible, bool IsComplete);

/// <summary>
/// Whom to invite: the first so many nodes that look feasible, at the ring's successors of hash(pod, epoch, i). A few random choices
/// place nearly as well as all (Mitzenmacher, "The power of two choices", 2001), and stale views hurt less. Where the choice matters
/// more, for spread and for devices, more nodes are looked at and the best are invited.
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

    /// <summary>How many widths are looked at: for scores, for spread, and for preemption, which few nodes may allow.</summary>
    const int WidthsForScores = 2, WidthsForSpread = 4, WidthsToEvict = 8;

    /// <param name="Order">Lower is better among equals.</param>
    readonly record struct Option(NodeId Node, long Preference, Crowding Crowding, string Zone, ulong Order) : IComparable<Option>
    {
        public int CompareTo(Option other) =>
            Preference != other.Preference ? other.Preference.CompareTo(Preference)
            : Crowding != other.Crowding ? Crowding.CompareTo(other.Crowding)
            : Order != other.Order ? Order.CompareTo(other.Order)
            : Node.CompareTo(other.Node);
    }

    /// <summary>max(4, ceil(log2 n)) or two for each pod, doubled with each empty round, up to n.</summary>
    public static int Width(int live, int emptyRounds, int pods = 1)
    {
        var least = Math.Max(Math.Max(4, 2 * pods), live <= 1 ? 0 : 64 - BitOperations.LeadingZeroCount((ulong)live - 1));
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

    /// <summary>Where nothing looks feasible: the first nodes of the walk that might fit the pod without those of lower priority.</summary>
    /// <param name="otherwise">The result if there is none.</param>
    public Invitation ChooseToEvict(Slot slot, Search search, Invitation otherwise)
    {
        ImmutableArray<NodeId> nodes =
        [
            .. Walk(search).Take(WidthsToEvict * search.Width)
                .Where(member => !slot.HasHomeOtherThan(member.Id) && search.WhyNot?.Invoke(member.Id) is null)
                .Where(member => hearsay.MightFitByEvicting(slot, member, hearsay.Of(member, default)))
                .Take(search.Width).Select(member => member.Id),
        ];
        if (nodes.IsEmpty) return otherwise;
        return new Invitation(nodes, otherwise.PassedOver.RemoveAll(other => nodes.Contains(other.Node)), true, IsComplete: false);
    }

    Invitation ChooseFeasible(in Search search)
    {
        var live = members.Live.Length;
        var strategy = hearsay.Placement;
        var wanted = Math.Min(search.Width, Math.Max(strategy.Asked(search.Width, live), 2 * search.Pods));
        var looks = search.Siblings is not null && live <= MaxExactNodes ? live
            : search.Siblings is not null || search.Template.SpreadsFirst ? WidthsForSpread * search.Width
            : IsRankedByScore(search) ? WidthsForScores * search.Width
            : 0;
        List<Option> options = [];
        List<NodeRefusal> barred = [], infeasible = [];
        var seen = 0;
        foreach (var member in Walk(search))
        {
            if (options.Count >= wanted && seen >= looks) break;
            seen++;
            if (search.WhyNot?.Invoke(member.Id) is { } why)
            {
                if (barred.Count < RoundSummary.AnswersMax) barred.Add(new NodeRefusal(member.Id, why));
                continue;
            }

            // Reasons cost more than the look, and a summary has room for few.
            var needsReason = infeasible.Count + options.Count < RoundSummary.AnswersMax;
            if (!needsReason && !Hearsay.MayHaveRoom(member, search.Template)) continue;
            var facts = hearsay.Of(member, search.Around);
            if (Filtering.Passes(search.Template, facts)) options.Add(ToOption(search, member, facts, seen));
            else if (needsReason) infeasible.Add(new NodeRefusal(member.Id, Filtering.Check(search.Template, facts).Reason!));
        }

        if (options.Count > 0)
            return new Invitation(Best(options, wanted, search), [.. barred, .. infeasible], true, seen == live && options.Count <= wanted);
        var anyway = search.IsRepeated ? AskedAnyway : 0;
        return new Invitation([.. infeasible.Take(anyway).Select(one => one.Node)], [.. barred, .. infeasible.Skip(anyway)], false, true);
    }

    Option ToOption(in Search search, Member member, in NodeFacts facts, int position)
    {
        var constrained = search.CountsConstraints || search.Template.SpreadsFirst ? SpreadCount.Of(search.Around.Rules, facts) : 0;
        if (search.Siblings is { } siblings)
        {
            // Among equals the walk decides, so that lots and auctioneers do not all invite the same nodes.
            var zone = Siblings.ZoneOf(facts.Labels);
            var crowding = siblings.CrowdingOf(search.Run.Pod, member.Id, zone, constrained);
            return new Option(member.Id, rules.Preference(search.Template, facts), crowding, zone, (ulong)position);
        }
        if (!IsRankedByScore(search)) return new Option(member.Id, 0, default, "", (ulong)position);
        var score = rules.Score(search.Template, facts);
        var tieBreak = BidOrder.TieBreak(BidOrder.Seed(search.Run), member.Id);
        return new Option(member.Id, 0, new Crowding(search.Template.SpreadsFirst ? constrained : 0, 0, 0, -score), "", ~tieBreak);
    }

    /// <summary>For many pods half of the invited nodes win, so more of the choice is made before.</summary>
    bool IsRankedByScore(in Search search) => hearsay.Placement.RanksCandidates || search.Template.SpreadsFirst || search.Pods > 1;

    static ImmutableArray<NodeId> Best(List<Option> options, int wanted, in Search search)
    {
        if (options.Count > wanted) options.Sort();
        if (options.Count > wanted && search.Siblings is not null)
        {
            // Several pods need nodes of several zones, so each invitation counts as a pod in its zone.
            var invitedIn = new Dictionary<string, int>(StringComparer.Ordinal);
            foreach (ref var option in CollectionsMarshal.AsSpan(options))
            {
                var earlier = CollectionsMarshal.GetValueRefOrAddDefault(invitedIn, option.Zone, out _)++;
                option = option with { Crowding = option.Crowding with { InZone = option.Crowding.InZone + earlier } };
            }
            options.Sort();
        }
        return [.. options.Take(wanted).Select(option => option.Node)];
    }

    const string VolumesAreThere = "is down and holds the pod's volumes: bring that node back, or recreate the claims";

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
