using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Replaces a round's sample of nodes by those that <see cref="DefaultSpread"/> would choose among all nodes. Where nodes are equally good,
/// the sample stays, so that auctioneers do not all invite the same ones.
/// </summary>
sealed class SpreadInvitations(AuctionContext context, SchedulingRules rules)
{
    /// <param name="Draw">Lower is earlier: the sample's order, then a hash.</param>
    record struct Option(Member Member, long Preference, Crowding Crowding, string Zone, ulong Draw) : IComparable<Option>
    {
        public readonly int CompareTo(Option other) =>
            Preference != other.Preference ? other.Preference.CompareTo(Preference)
            : Crowding != other.Crowding ? Crowding.CompareTo(other.Crowding)
            : Draw.CompareTo(other.Draw);
    }

    readonly List<Option> options = [];
    readonly Dictionary<string, int> invitedIn = new(StringComparer.Ordinal);

    /// <param name="whyNot">Why a node must not be invited; null if it may be.</param>
    public void Improve(Round round, Slot slot, Siblings siblings, Func<NodeId, string?>? whyNot)
    {
        var wanted = round.Asked.Count;
        if (wanted == context.Members.Live.Length) return;
        Collect(round, slot, siblings, whyNot);
        options.Sort();

        // A batch needs nodes of several zones, so each invitation counts as a pod in its zone.
        invitedIn.Clear();
        for (var i = 0; i < options.Count; i++)
        {
            var (option, earlier) = (options[i], invitedIn.GetValueOrDefault(options[i].Zone));
            invitedIn[option.Zone] = earlier + 1;
            options[i] = option with { Crowding = option.Crowding with { InZone = option.Crowding.InZone + earlier } };
        }
        options.Sort();

        round.Asked.Clear();
        foreach (var option in options.Take(wanted)) round.Asked.Add(new Candidate(option.Member.Id, option.Member.Address));
        options.Clear();
    }

    void Collect(Round round, Slot slot, Siblings siblings, Func<NodeId, string?>? whyNot)
    {
        var (around, isConstrained) = (context.Placed.Around(slot), rules.CountsConstraints(slot));
        var seed = BidOrder.Seed(round.Lead);
        foreach (var member in context.Members.Live)
        {
            if (whyNot?.Invoke(member.Id) is not null || !Hearsay.MayHaveRoom(member, slot.Template)) continue;
            var facts = context.Hearsay.Of(member, around);
            if (!Filtering.Passes(slot.Template, facts)) continue;
            var zone = Siblings.ZoneOf(facts.Labels);
            var crowding = siblings.CrowdingOf(slot.Id, member.Id, zone, isConstrained ? SpreadCount.Of(slot.Rules, facts) : 0);
            var draw = round.Find(member.Id) is { } sampled
                ? (ulong)round.Asked.IndexOf(sampled)
                : BidOrder.TieBreak(seed, member.Id) | 1UL << 63;
            options.Add(new Option(member, rules.Preference(slot.Template, facts), crowding, zone, draw));
        }
    }
}
