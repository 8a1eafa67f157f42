using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// Which ordinals a workload leaves out when it is scaled. Down: pending pods go first, then unready ones, then the
/// youngest; those below the greatest kept ordinal go into the skip cell. Up: what was skipped is taken back first,
/// smallest first. The kept pods keep their ordinals either way.
/// </summary>
static class ScaleChoice
{
    public static OrdinalRanges SkipFor(CatalogObject workload, int replicas, SlotTable slots, Instant now)
    {
        var skip = OrdinalRanges.Read(workload.Json(Fields.Skip));
        if (workload.Spec is not { Template: { } template } spec || replicas == spec.Keys.Count) return skip;
        if (replicas > spec.Keys.Count) return OrdinalRanges.Of(skip.Ordinals().Skip(replicas - spec.Keys.Count));

        var pods = spec.Keys.Select(key => (key, StandingOf(new PodId(workload.Uid, key, template.Hash), slots, now)));
        var kept = KeptFirst(pods, template).Take(replicas).Select(key => key.Ordinal).ToHashSet();
        if (kept.Count == 0) return OrdinalRanges.None;
        var greatest = kept.Max();
        return OrdinalRanges.Of(Enumerable.Range(0, greatest).Where(ordinal => !kept.Contains(ordinal)));
    }

    /// <summary>
    /// The pods in the order in which they are kept. A singleton keeps its smallest ordinals: its leases go by ordinal, and a workload
    /// that is made anew has those.
    /// </summary>
    public static IEnumerable<SlotKey> KeptFirst(IEnumerable<(SlotKey Key, Admission? Standing)> pods, PodTemplate template) =>
        template.IsSingleton ? pods.Select(pod => pod.Key).OrderBy(key => key.Value) : pods
            .OrderByDescending(pod => pod.Standing is null ? 0 : pod.Standing.Status.Ready ? 2 : 1)
            .ThenBy(pod => pod.Standing?.AdmittedAt ?? Stamp.Zero)
            .ThenBy(pod => pod.Key)
            .Select(pod => pod.Key);

    static Admission? StandingOf(PodId pod, SlotTable slots, Instant now) =>
        slots.Find(pod) is { } slot ? slots.Standing(slot, now) : null;
}
