using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Templates;

namespace Gossip.Core.Moves;

/// <summary>
/// Compares a pod's holder with another node. The other must remove the cause of the move without giving a cause to move back, which is
/// why moves end.
/// </summary>
sealed class MoveCriteria(SchedulingRules rules, OwnLoad load)
{
    /// <summary>In thousandths: how much less a node must use, with the pod, than the overloaded holder.</summary>
    const int MinRelief = 100;

    /// <summary>Other causes fill a node only so far, so that a little growth does not drive the pod out again.</summary>
    const int Comfortable = 850;

    static readonly TopologySpreadFilter HardSpread = new();

    /// <summary>Whether the holder alone gives grounds to look at other nodes.</summary>
    public bool Applies(MoveCause cause, HeldPod pod, Site holder)
    {
        var template = pod.Slot.Template;
        return cause switch
        {
            MoveCause.Skew or MoveCause.BrokenSkew => !HardSpread.Passes(template, holder.Facts),
            MoveCause.Spread when template.SpreadsFirst => Constrained(pod, holder) > 0,
            MoveCause.Spread => holder.Facts.OfWorkload > 0 && rules.SpreadsByDefault(pod.Slot),
            MoveCause.Preference => !template.NodeAffinity.Preferred.IsEmpty || !holder.Facts.Taints.IsDefaultOrEmpty,
            MoveCause.Overload => LoadCriteria.IsWorthMoving(pod, holder),
            MoveCause.Uneven => LoadCriteria.MayEvenOut(pod, holder),
            _ => true,
        };
    }

    public bool IsBetter(MoveCause cause, HeldPod pod, Site holder, Site other)
    {
        var template = pod.Slot.Template;
        if (!Filtering.Passes(template, other.Facts)) return false;
        if (cause.TakesAnyNode()) return true;
        if (WouldOverload(holder, other, cause == MoveCause.Overload ? Shares.Overloaded : Comfortable)) return false;
        if (template.SpreadsFirst && Constrained(pod, other) > Constrained(pod, holder)) return false;
        return cause switch
        {
            MoveCause.Spread when template.SpreadsFirst => Constrained(pod, other) < Constrained(pod, holder),

            // Large sets come and go, so a difference of a twentieth is left alone.
            MoveCause.Spread => other.Facts.OfWorkload + holder.Facts.OfWorkload / 20 < holder.Facts.OfWorkload
                && KeepsPreferences(pod, holder, other),
            MoveCause.Preference => NodePreference(pod, other) > NodePreference(pod, holder) && Affinity(pod, other) > Affinity(pod, holder)
                && rules.Score(template, other.Facts) > rules.Score(template, holder.Facts),
            MoveCause.Overload => UseOf(pod, holder).IsOverloadedBeside(UseOf(pod, other), MinRelief)
                && !HasAllOtherReplicas(pod, other.Facts.OfWorkload),
            MoveCause.Uneven => LoadCriteria.EvensOut(pod, holder, other) && KeepsSpread(pod, holder, other),
            _ => KeepsSpread(pod, holder, other),
        };
    }

    /// <summary>
    /// A node that has not measured itself yet may be too small or too busy. A drain cannot wait for that, and pods of host apps are not
    /// measured one by one.
    /// </summary>
    public bool LacksFigures(MoveCause cause, HeldPod pod, Site other) => load.IsMeasured && other.Facts.Load.Used is null
        && cause != MoveCause.Drain && pod.Slot.Template.RuntimeClass != RuntimeNames.InProcess;

    /// <summary>Best first, much as an ordinary auction would have them.</summary>
    public IEnumerable<Site> InOrder(HeldPod pod, IEnumerable<Site> sites) => sites.OrderBy(site => (
        pod.Slot.Template.SpreadsFirst ? 0 : -Affinity(pod, site), Constrained(pod, site), site.Facts.OfWorkload, site.InZone,
        site.Facts.WeightWith(pod.Slot.Template).Max, BidOrder.TieBreak(BidOrder.Seed(pod.Run), site.Node)));

    /// <summary>Requests stand in for the use of a node that does not measure.</summary>
    public static Shares UseOf(HeldPod pod, Site site) => site.Facts.UseWithPod() ?? site.Facts.WeightWith(pod.Slot.Template);

    public static string Explain(MoveCause cause, HeldPod pod, Site holder)
    {
        var node = holder.Facts.Name;
        var use = UseOf(pod, holder);
        var level = LoadCriteria.LevelWith(pod, holder);
        return cause switch
        {
            MoveCause.NeverReady => $"it does not get ready on {node}",
            MoveCause.Failing => $"it keeps failing to start on {node}",
            MoveCause.Skew or MoveCause.BrokenSkew => $"its place on {node} breaks the maxSkew of a spread constraint",
            MoveCause.Spread => string.Create(
                CultureInfo.InvariantCulture, $"{node} has {holder.Facts.OfWorkload + 1} of its {pod.Replicas.Count} replicas"),
            MoveCause.Preference => $"it prefers another node to {node}",
            MoveCause.Overload => $"{node} is overloaded: it uses {use}",
            MoveCause.Uneven when holder.Facts.UseWithPod()?.Max == level.Max => $"{node} is fuller than another node: it uses {use}",
            MoveCause.Uneven => $"{node} is fuller than another node: its pods request {LoadCriteria.RequestedWith(pod, holder)}",
            MoveCause.Drain => $"{node} is being drained",
            _ => $"a pending pod needs its room on {node}",
        };
    }

    /// <param name="replicas">Of the pod's workload on another node.</param>
    public static bool HasAllOtherReplicas(HeldPod pod, int replicas) => pod.Replicas.Count != 1 && replicas >= pod.Replicas.Count - 1;

    /// <summary>Where all nodes are busy, one that is about as busy as the holder will do. Memory must still suffice.</summary>
    static bool WouldOverload(Site holder, Site other, int limit) =>
        other.Facts.UseWithPod() is { } there && (holder.Facts.UseWithPod() ?? default) is var here
        && (there.IsOverloadedBeside(here, MinRelief, limit) || there.Memory > Math.Max(limit, here.Memory));

    bool KeepsSpread(HeldPod pod, Site holder, Site other) =>
        other.Facts.OfWorkload <= holder.Facts.OfWorkload && other.InZone <= holder.InZone && KeepsPreferences(pod, holder, other);

    bool KeepsPreferences(HeldPod pod, Site holder, Site other) =>
        Affinity(pod, other) >= Affinity(pod, holder) && Constrained(pod, other) <= Constrained(pod, holder);

    int Constrained(HeldPod pod, Site site) => rules.CountsConstraints(pod.Slot) ? SpreadCount.Of(pod.Slot.Rules, site.Facts) : 0;

    int Affinity(HeldPod pod, Site site) => rules.Affinity(pod.Slot.Template, site.Facts);

    /// <summary>Without preferences for other pods, which could chase each other for ever.</summary>
    int NodePreference(HeldPod pod, Site site) => rules.Affinity(pod.Slot.Template, site.Facts with { Around = default });
}
