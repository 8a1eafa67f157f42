using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>
/// The facts of every pod that has any. A pod's slot holds its own; here are those of pods that no slot is derived for, yet or
/// any more, which are few: what there is for each placed pod is in every node's memory, so it is kept under one key.
/// </summary>
sealed class FactsBook(KeyedSet<PodId, Slot> slots)
{
    readonly Dictionary<PodId, PodFacts> strays = [];
    readonly SortedSet<PodId> strayIds = [];

    public PastEpochs Past { get; } = new();

    /// <summary>Null when no row speaks of the pod.</summary>
    public PodFacts? Find(PodId pod) => slots.Find(pod) is { } slot ? slot.Facts : strays.GetValueOrDefault(pod);

    /// <summary>Made where there are none, for a row to be put in.</summary>
    public PodFacts Of(PodId pod)
    {
        if (slots.Find(pod) is { } slot) return slot.Facts ??= new PodFacts();
        if (!strays.TryGetValue(pod, out var stray)) AddStray(pod, stray = new PodFacts());
        return stray;
    }

    /// <summary>The pods of a workload that have rows but no slot.</summary>
    public IEnumerable<(PodId Pod, PodFacts Facts)> StraysOf(Uid workload) =>
        from pod in strayIds.GetViewBetween(new PodId(workload, 0, 0), new PodId(workload, SlotKey.Whole, ulong.MaxValue))
        where !strays[pod].IsEmpty
        select (pod, strays[pod]);

    /// <summary>How many of a workload's keys, from the first, may have facts. A long Job has not begun most of its completions.</summary>
    public int CountBegun(CatalogObject workload)
    {
        if (workload.Spec?.Keys is not [.., var end] keys) return 0;
        var last = strayIds.GetViewBetween(new PodId(workload.Uid, 0, 0), new PodId(workload.Uid, end, ulong.MaxValue)).Max.Key;
        if (workload.Slots.Max is { } slot && slot.Id.Key.CompareTo(last) > 0) last = slot.Id.Key;
        var at = keys.BinarySearch(last);
        return at < 0 ? ~at : at + 1;
    }

    /// <summary>A slot row came, changed or went; null when it does not say of which pod it is.</summary>
    public PodId? Take(in RowChange change)
    {
        if (PodFacts.ReadPod((change.After ?? change.Before)!) is not { } pod) return null;
        if (change.After is not null) Of(pod).PutSlot(change.After);
        else Of(pod).TakeSlot(change.Uid);
        return pod;
    }

    /// <summary>A summary row came, changed or went. Returns the pods that it speaks or spoke of.</summary>
    public IEnumerable<PodId> TakeSummary(in RowChange change)
    {
        var before = change.Before is null ? [] : PodFacts.PodsOfSummary(change.Before);
        var after = change.After is null ? [] : PodFacts.PodsOfSummary(change.After);
        foreach (var pod in before) Of(pod).TakeSummary(change.Uid);
        ImmutableArray<Row> alone = change.After is null ? [] : [change.After];
        foreach (var pod in after) Of(pod).PutSummary(alone);
        return before.Length == 0 ? after : before.Union(after);
    }

    /// <summary>A slot is derived whose rows were here before it, or none.</summary>
    public void Join(Slot slot)
    {
        if (TakeStray(slot.Id) is { } facts) slot.Facts = facts;
        if (Past.Of(slot.Id) is { Value: > 0 } past) (slot.Facts ??= new PodFacts()).Saw(past);
    }

    /// <summary>Its slot is gone, and is in the table no more; the rows are not.</summary>
    public void Part(Slot slot)
    {
        if (slot.Facts is { IsEmpty: false } facts) AddStray(slot.Id, facts);
    }

    /// <summary>The last row of a pod without a slot is gone.</summary>
    public void Drop(PodId pod, CatalogObject? workload)
    {
        if (TakeStray(pod) is { } facts && workload is not null) Past.Add(workload, pod, facts.GreatestSeen);
    }

    PodFacts? TakeStray(PodId pod)
    {
        if (strays.Remove(pod, out var facts)) strayIds.Remove(pod);
        return facts;
    }

    void AddStray(PodId pod, PodFacts facts)
    {
        strays.Add(pod, facts);
        strayIds.Add(pod);
    }
}
