using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// Which ordinals a workload leaves out when it is scaled. Down: pending pods go first, then unready ones, then those of the
/// lowest deletion cost, then those of the fullest node and zone, then the youngest; those below the greatest kept ordinal go into the
/// skip cell. Up: what was skipped is taken back first, smallest first. The kept pods keep their ordinals either way.
/// </summary>
static class ScaleChoice
{
    /// <summary>What is written together with a new replica count.</summary>
    public static (string, ReadOnlyMemory<byte>)[] CellsFor(CatalogObject workload, int replicas, SlotTable slots, Instant now)
    {
        if (ObjectKinds.WorkloadOf(workload.Name) is not { IsScaled: true }) return [];
        var skip = SkipFor(workload, replicas, slots, now);
        if (!slots.Ownership.IsEmpty)
            skip = OrdinalRanges.Of(skip.Ordinals().Union(OfReleased(workload, slots)).OrderBy(ordinal => ordinal));
        ReadOnlyMemory<byte> json = skip.IsEmpty ? default : skip.ToJson();
        return workload.Json(Fields.Skip).Span.SequenceEqual(json.Span) ? [] : [(Fields.Skip, json)];
    }

    /// <summary>
    /// The cell that skips the ordinals for which a rollout wants a pod that is released; null if there are none. It is not written with
    /// the template, because until the rollout's first step the pods that serve have those ordinals too.
    /// </summary>
    public static (string, ReadOnlyMemory<byte>)? CellForRollout(CatalogObject workload)
    {
        if (workload is not { IsDeleting: false, Rollout: { } rollout, Spec: { } spec }) return null;
        int[] taken =
        [
            .. from slot in workload.Slots
            where slot is { IsDesired: true, Ownership.IsReleased: true } && slot.Id.Template == rollout.Target
            where HasSpareKeys(workload.Name, slot.Template) && spec.Keys.BinarySearch(slot.Id.Key) >= 0
            select slot.Id.Ordinal,
        ];
        if (taken.Length == 0) return null;
        var skipped = OrdinalRanges.Read(workload.Json(Fields.Skip)).Ordinals().Union(taken);
        return (Fields.Skip, OrdinalRanges.Of(skipped.OrderBy(ordinal => ordinal)).ToJson());
    }

    /// <summary>Any ordinal will do for its pods, so one that a released pod has can be skipped.</summary>
    public static bool HasSpareKeys(ObjectName workload, PodTemplate template) =>
        ObjectKinds.WorkloadOf(workload) is { HasPlaces: false } && !template.IsIndexed;

    /// <summary>Released pods keep their ordinals, because their names have them.</summary>
    static IEnumerable<int> OfReleased(CatalogObject workload, SlotTable slots) =>
        from slot in slots.Objects.Every(workload.Name).SelectMany(namesake => namesake.Slots)
        where slot is { IsDesired: true, Ownership.IsReleased: true } && workload.Spec?.Keys.BinarySearch(slot.Id.Key) < 0
        select slot.Id.Ordinal;

    public static OrdinalRanges SkipFor(CatalogObject workload, int replicas, SlotTable slots, Instant now)
    {
        var skip = OrdinalRanges.Read(workload.Json(Fields.Skip));
        if (workload.Spec is not { Template: { } template } spec || replicas == spec.Keys.Count) return skip;
        if (replicas > spec.Keys.Count) return OrdinalRanges.Of(skip.Ordinals().Skip(replicas - spec.Keys.Count));

        var pods = spec.Keys.Select(key => (key, StandingOf(new PodId(workload.Uid, key, template.Hash), slots, now)));
        var kept = KeptFirst(
            pods, template, node => slots.SettingsOf(node).Labels, key => CostOf(slots.Find(new PodId(workload.Uid, key, template.Hash))))
            .Take(replicas).Select(key => key.Ordinal).ToHashSet();
        if (kept.Count == 0) return OrdinalRanges.None;
        var greatest = kept.Max();
        return OrdinalRanges.Of(Enumerable.Range(0, greatest).Where(ordinal => !kept.Contains(ordinal)));
    }

    /// <summary>
    /// The pods in the order in which they are kept. A singleton keeps its smallest ordinals: its leases go by ordinal, and a workload
    /// that is made anew has those. So does a host app's code, which may divide its work by ordinal and count.
    /// </summary>
    public static IEnumerable<SlotKey> KeptFirst(
        IEnumerable<(SlotKey Key, Admission? Standing)> pods, PodTemplate template, Func<NodeId, Labels> labelsOf,
        Func<SlotKey, int>? costOf = null)
    {
        if (template.IsSingleton || template.RuntimeClass == RuntimeNames.InProcess)
            return pods.Select(pod => pod.Key).OrderBy(key => key.Value);
        var all = pods.ToArray();
        List<Placed> placed =
        [
            .. all.Where(pod => pod.Standing is not null)
                .OrderByDescending(pod => pod.Standing!.IsReady).ThenBy(pod => pod.Standing!.AdmittedAt).ThenBy(pod => pod.Key)
                .Select(pod => new Placed(pod.Key, pod.Standing!.IsReady, pod.Standing.Node, labelsOf(pod.Standing.Node))),
        ];

        // Each pass keeps the order of the one before among equals, so the last pass decides first.
        placed = [.. InTurns(placed, pod => pod.Node).SelectMany(ByZone())];
        foreach (var constraint in template.TopologySpread.Reverse())
            placed = [.. InTurns(placed, pod => pod.Labels[constraint.TopologyKey] ?? "").SelectMany(turn => turn)];
        if (costOf is not null) placed = [.. placed.OrderByDescending(pod => (pod.IsReady, costOf(pod.Key)))];
        return placed.Select(pod => pod.Key).Concat(all.Where(pod => pod.Standing is null).Select(pod => pod.Key).OrderBy(key => key));
    }

    /// <summary>What somebody has said that deleting the pod would cost; 0 by default.</summary>
    static int CostOf(Slot? slot) => int.TryParse(
        slot?.Edits?.GetValueOrDefault(slot.LatestEpoch)?.Annotations["controller.kubernetes.io/pod-deletion-cost"],
        NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var cost) ? cost : 0;

    sealed record Placed(SlotKey Key, bool IsReady, NodeId Node, Labels Labels);

    /// <summary>Groups of each domain's first pod, of each domain's second pod, and so on. Ready pods come first.</summary>
    static IEnumerable<IEnumerable<Placed>> InTurns<TDomain>(List<Placed> pods, Func<Placed, TDomain> domainOf) where TDomain : notnull
    {
        Dictionary<TDomain, int> counts = [];
        return pods.ToLookup(pod => (IsUnready: !pod.IsReady, Turn: Increment(counts, domainOf(pod)))).OrderBy(turn => turn.Key);
    }

    /// <summary>Orders one turn after the other, so that the zone with the fewest pods so far is always next.</summary>
    static Func<IEnumerable<Placed>, IEnumerable<Placed>> ByZone()
    {
        Dictionary<string, int> counts = new(StringComparer.Ordinal);
        return turn => turn.Select(pod => (Pod: pod, Rank: Increment(counts, Siblings.ZoneOf(pod.Labels)))).ToArray()
            .OrderBy(ranked => ranked.Rank).Select(ranked => ranked.Pod);
    }

    static int Increment<TKey>(Dictionary<TKey, int> counts, TKey key) where TKey : notnull =>
        counts[key] = counts.GetValueOrDefault(key) + 1;

    static Admission? StandingOf(PodId pod, SlotTable slots, Instant now) =>
        slots.Find(pod) is { } slot ? slots.Standing(slot, now) : null;
}
