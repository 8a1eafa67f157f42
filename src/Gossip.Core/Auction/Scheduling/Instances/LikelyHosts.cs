using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Chooses the host that should start or wake an instance, by weighted rendezvous hashing among those that the auction would accept.
/// A host's weight falls smoothly with its number of instances, so nodes whose counts differ a little disagree on few keys.
/// </summary>
sealed class LikelyHosts(
    SlotTable slots, IMemberList members, TypicalPods typical, SchedulingRules rules, Distrust distrust, PlacementCounts counts)
{
    /// <summary>
    /// A weight is 1 / (count + 32)^4. An empty host weighs 1.13 times as much as a host with one instance, so a burst is still shared,
    /// and 290 times as much as a host with 100.
    /// </summary>
    const int BaseCount = 32, Exponent = 4;

    /// <summary>Counts lag, so the starts of so many seconds are added to all. Otherwise short runs would swing between hosts.</summary>
    const int DampingSeconds = 4;

    /// <param name="Score">Only the hosts with the greatest are chosen from.</param>
    sealed record Candidate(Member Host, long Score, Shares? Use, PlacementCount Count);

    /// <summary>Null if no host can take it.</summary>
    public Member? Of(InstanceId id, Now now)
    {
        List<Candidate> candidates = [];
        foreach (var member in members.Live)
            if (ToCandidate(member, id.Set, now) is { } candidate) candidates.Add(candidate);
        if (candidates.Count == 0) return null;
        KeepBest(candidates);

        var seed = StableHash.Of(id.Hash);
        var added = BaseCount + DampingSeconds * candidates.Average(one => one.Count.PerSecond);
        return candidates.MinBy(one => Draw(seed, one.Host.Id) * Math.Pow(one.Count.Settled + added, Exponent))!.Host;
    }

    Candidate? ToCandidate(Member member, string name, Now now)
    {
        if (member.State != MemberState.Alive || distrust.WhyNot(member.Id, now) is not null) return null;
        var facts = Hearsay.Facts(member, slots.SettingsOf(member.Id), Hearsay.Free(member));
        if (slots.Instances.FindSet(name) is not { Spec.Template: { } template } set)
            return MayTakeUndeclared(facts, name) ? new Candidate(member, 0, facts.UseWithPod(), default) : null;
        if (!Filtering.PassesAlone(template, facts)) return null;

        var count = counts.Of(set.Uid, member.Id, now.Wall);
        facts = facts with { Typical = typical, OfWorkload = count.Total };
        var score = rules.PacksPods ? rules.Score(template, facts) : rules.Preference(template, facts);
        return new Candidate(member, score, facts.UseWithPod(), count);
    }

    /// <summary>Hosts announce their code before one of them has stored the set's template.</summary>
    static bool MayTakeUndeclared(in NodeFacts host, string set)
    {
        var isTainted = !host.Taints.IsDefaultOrEmpty && host.Taints.Any(taint => taint.Effect != TaintEffect.PreferNoSchedule);
        var takesPods = host is { Unschedulable: false, Unready: "" } && !isTainted;
        return takesPods && HostedWorkloads.Has(host.Runtimes, InstanceSetKind.ImageOf(set));
    }

    /// <summary>In the order of <see cref="OfferRanking"/>.</summary>
    static void KeepBest(List<Candidate> candidates)
    {
        if (!candidates.TrueForAll(IsLastResort)) candidates.RemoveAll(IsLastResort);
        var best = candidates.Max(one => one.Score);
        candidates.RemoveAll(one => one.Score < best);
        if (candidates.MinBy(one => one.Use?.Mean ?? int.MaxValue)!.Use is { } calmest)
            candidates.RemoveAll(one => one.Use?.IsOverloadedBeside(calmest, OfferRanking.OverloadMargin) == true);
    }

    static bool IsLastResort(Candidate one) => one.Host.Capacity is { IsLastResort: true } or { HasStarted: false };

    /// <summary>Exponentially distributed, so a host has the least draw per weight in proportion to that weight.</summary>
    static double Draw(ulong seed, NodeId host) => -Math.Log((StableHash.Mix(seed, host.Value) + 1.0) / ulong.MaxValue);
}
