using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Jobs;

namespace Gossip.Core.Tables.Rollouts;

/// <summary>The pods of one template among a workload's.</summary>
/// <param name="Keys">Rising.</param>
readonly record struct Cohort(PodTemplate Template, IReadOnlyList<SlotKey> Keys)
{
    public bool IsTemplateOf(Slot? slot) => ReferenceEquals(slot?.Template.Declared?.Template ?? slot?.Template, Template);

    /// <summary>The pods that lack a slot with this template.</summary>
    /// <param name="slots">Of one workload, in order of id.</param>
    public IEnumerable<PodId> MissingAmong(Slot[] slots, Uid workload)
    {
        var at = 0;
        foreach (var key in Keys)
        {
            var pod = new PodId(workload, key, Template.Hash);
            while (at < slots.Length && slots[at].Id.CompareTo(pod) < 0) at++;
            if (at == slots.Length || slots[at].Id != pod || !slots[at].IsDesired || !IsTemplateOf(slots[at])) yield return pod;
        }
    }
}

/// <summary>
/// Which pods a workload has now, of which templates. A pure function of its object and of how far its rollout is, so every node
/// derives the same. The object says what is wished; pods follow the rollout, which its keeper leads there step by step.
/// </summary>
static class Cohorts
{
    /// <summary>None for a workload that derives nothing.</summary>
    /// <param name="facts">Of all pods; a Job's follow from how the earlier ones ended.</param>
    public static ImmutableArray<Cohort> Of(CatalogObject workload, FactsBook? facts = null)
    {
        if (workload.Spec is not { Template: { } wish } spec || workload.IsAsleep) return [];
        var kind = ObjectKinds.WorkloadOf(workload.Name)!;
        if (kind.RunsToEnd && facts is not null) return [new Cohort(wish, JobPods.Of(workload, facts))];
        // Its template never changed; or its pods are a gang, which starts together or not at all, and so changes together.
        var startsFromAdopted = kind.IsRolledOut && workload.Adopted is not null;
        if (workload.Revisions.IsEmpty && !startsFromAdopted || wish.Gang is not null) return [new Cohort(wish, spec.Keys)];
        if (workload.Rollout is not { } rollout) return startsFromAdopted ? [] : [new Cohort(First(workload.Revisions), spec.Keys)];
        PodTemplate? Find(ulong template) => template == wish.Hash ? wish : Revisions.Find(workload.Revisions, template)?.Template;
        if (rollout.IsWhole) return [new Cohort(Find(rollout.Target) ?? wish, spec.Keys)];
        if (kind.HasPlaces) return Places(rollout, spec.Keys, RolloutRules.Of(workload).Partition, Find(rollout.Target) ?? wish, Find);
        var cohorts = ImmutableArray.CreateBuilder<Cohort>(rollout.Steps.Length);
        foreach (var (template, keys) in rollout.Steps)
        {
            if (Find(template) is not { } found) continue;
            // What a user scales down goes at once; of old templates the keeper takes the rest away.
            cohorts.Add(new Cohort(found, template == rollout.Target ? Common(keys, spec.Keys) : keys));
        }
        return cohorts.DrainToImmutable();
    }

    /// <summary>One pod for each place: of an old template where the rollout says so, else of the one that it leads to.</summary>
    static ImmutableArray<Cohort> Places(
        Rollout rollout, IReadOnlyList<SlotKey> places, int partition, PodTemplate target, Func<ulong, PodTemplate?> find)
    {
        var left = new SortedSet<SlotKey>(places);
        // Ordinals that a scale-up adds below the partition get the template that the lowest old pod has.
        var added = places.Where(key => key.Value < (ulong)partition).Except(rollout.Steps.SelectMany(step => step.Keys)).ToArray();
        var lowest = rollout.Steps.Where(step => step.Template != rollout.Target && !step.Keys.IsEmpty)
            .OrderBy(step => step.Keys[0]).FirstOrDefault().Template;
        var cohorts = ImmutableArray.CreateBuilder<Cohort>();
        foreach (var (template, keys) in rollout.Steps)
        {
            if (template == rollout.Target || find(template) is not { } old) continue;
            var stay = Common(keys, places);
            if (template == lowest) stay = [.. stay.Concat(added).OrderBy(key => key)];
            stay.RemoveAll(key => !left.Remove(key));
            cohorts.Add(new Cohort(old, stay));
        }
        foreach (var (template, keys) in rollout.Steps)
            if (template == rollout.Target) left.UnionWith(Common(keys, places)); // a surge: beside the old one
        cohorts.Add(new Cohort(target, [.. left]));
        return cohorts.DrainToImmutable();
    }

    public static bool Have(ImmutableArray<Cohort> cohorts, PodId pod)
    {
        foreach (var (template, keys) in cohorts)
            if (template.Hash == pod.Template) return IndexOf(keys, pod.Key) >= 0;
        return false;
    }

    static PodTemplate First(ImmutableArray<Revision> revisions)
    {
        var first = revisions[0];
        foreach (var revision in revisions)
            if (revision.First < first.First) first = revision;
        return first.Template;
    }

    static List<SlotKey> Common(ImmutableArray<SlotKey> some, IReadOnlyList<SlotKey> others)
    {
        var common = new List<SlotKey>(some.Length);
        foreach (var key in some)
            if (IndexOf(others, key) >= 0) common.Add(key);
        return common;
    }

    static int IndexOf(IReadOnlyList<SlotKey> rising, SlotKey key)
    {
        if (key.Value < (ulong)rising.Count && rising[(int)key.Value] == key) return (int)key.Value; // most have no gaps
        int low = 0, high = rising.Count - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var order = rising[middle].CompareTo(key);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }
        return -1;
    }
}
