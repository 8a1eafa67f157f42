using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>Keeps the objects as readers see them. Only those are made anew that a change concerns, however many there are.</summary>
sealed class ObjectViews(SlotTable slots)
{
    public static readonly Comparer<ObjectName> ByName = Comparer<ObjectName>.Create(static (one, other) =>
        string.CompareOrdinal(one.Namespace, other.Namespace) is not 0 and var byNamespace ? byNamespace : one.CompareTo(other));

    readonly Catalog catalog = slots.Objects;
    ObjectIndex index = ObjectIndex.Empty;
    HashSet<ObjectName>? changed; // null: any may have
    ObjectName[] adopted = []; // at the last build; their owner changes without a write to them

    /// <summary>An object's row changed.</summary>
    public void Note(in RowChange change)
    {
        if (changed is null) return;
        if ((catalog.Find(change.Uid)?.Name ?? Catalog.TryReadBirth(change.After ?? change.Before!)?.Name) is { } name) Note(name);
    }

    /// <summary>What is shown of a workload also follows from its pods, and from what its controller wrote.</summary>
    public void Note(PodId pod)
    {
        if (changed is not null && catalog.Find(pod.Workload) is { } workload) Note(workload.Name);
    }

    public ObjectIndex Build()
    {
        List<ObjectView> removed = [], added = [];
        changed?.UnionWith(adopted);
        adopted = [.. slots.Ownership.Sources.Select(held => held.Name)];
        changed?.UnionWith(adopted);
        foreach (var name in changed
            ?? [.. index.All.Select(view => view.Name), .. catalog.All.Where(ViewBuilder.IsShown).Select(held => held.Name)])
            Renew(name, removed, added);
        changed = [];
        return index = index.With(removed, added);
    }

    void Note(ObjectName name)
    {
        changed!.Add(name);
        if (changed.Count > 64 + index.All.Count) changed = null; // nobody may look for days
    }

    /// <summary>All objects of a name, because another of them may count now.</summary>
    void Renew(ObjectName name, List<ObjectView> removed, List<ObjectView> added)
    {
        List<ObjectView> before = [.. index.Named(name)];
        foreach (var held in catalog.Every(name))
        {
            if (!ViewBuilder.IsShown(held) || slots.Ownership.IsHidden(held)) continue;
            var view = ViewBuilder.View(held, slots);
            if (before.RemoveAll(known => IsSame(known, view)) == 0) added.Add(view);
        }
        removed.AddRange(before);
    }

    static bool IsSame(ObjectView before, ObjectView now) =>
        before.Uid == now.Uid && before.Version == now.Version && before.NameConflict == now.NameConflict
        && before.Job == now.Job && before.Rollout == now.Rollout && before.LastTick == now.LastTick
        && before.LastSuccess == now.LastSuccess && before.Adopter == now.Adopter;
}
