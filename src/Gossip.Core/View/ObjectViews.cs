using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>
/// Objects as readers see them, in order of namespace and name. Only those are made anew that a change concerns, however many there are:
/// the rest is copied as it is.
/// </summary>
sealed class ObjectViews(Catalog catalog)
{
    public static readonly Comparer<ObjectName> ByName = Comparer<ObjectName>.Create(static (one, other) =>
        string.CompareOrdinal(one.Namespace, other.Namespace) is not 0 and var byNamespace ? byNamespace : one.CompareTo(other));

    static readonly Comparer<ObjectView> Order = Comparer<ObjectView>.Create(Compare);

    readonly List<ObjectView> sorted = [];
    readonly Dictionary<Uid, ObjectView> made = []; // the same ones; looked up only
    readonly SortedSet<Uid> tellMore = []; // than their row has
    readonly List<(Uid Row, ObjectName Name)> changed = [];
    ImmutableArray<ObjectView> latest;

    /// <summary>An object's row changed.</summary>
    public void Note(in RowChange change)
    {
        if (latest.IsDefault) return; // all are looked at next
        if ((catalog.Find(change.Uid)?.Name ?? Catalog.TryReadBirth(change.After ?? change.Before!)?.Name) is { } name)
            changed.Add((change.Uid, name));
        // Each that comes or goes moves all behind it: for many it is less to sort them. And nobody may look for days.
        if (changed.Count <= 64 + sorted.Count / 8) return;
        changed.Clear();
        latest = default;
    }

    /// <param name="arePlain">Nothing has changed since the last time but objects that say nothing of pods.</param>
    public ImmutableArray<ObjectView> Build(bool arePlain)
    {
        if (latest.IsDefault) Load();
        else
        {
            // Of one name one counts, and it may be another now. What goes makes room first: views of one register are equal.
            foreach (var (uid, _) in changed)
                if (catalog.Find(uid) is null) Renew(uid);
            foreach (var (_, name) in changed)
            {
                foreach (var held in catalog.Every(name))
                    if (!ViewBuilder.IsShown(held)) Renew(held.Uid);
                foreach (var held in catalog.Every(name))
                    if (ViewBuilder.IsShown(held)) Renew(held.Uid);
            }
            if (!arePlain)
                foreach (var uid in tellMore) Renew(uid);
        }
        if (!latest.IsDefault && arePlain && changed.Count == 0) return latest;
        changed.Clear();
        return latest = [.. sorted];
    }

    void Load()
    {
        sorted.Clear();
        made.Clear();
        tellMore.Clear();
        foreach (var held in catalog.All)
        {
            if (!ViewBuilder.IsShown(held)) continue;
            sorted.Add(made[held.Uid] = ViewBuilder.View(held));
            if (TellsMore(held)) tellMore.Add(held.Uid);
        }
        sorted.Sort(Order);
    }

    void Renew(Uid uid)
    {
        var (held, before) = (catalog.Find(uid), made.GetValueOrDefault(uid));
        if (held is null || !ViewBuilder.IsShown(held))
        {
            if (before is null) return;
            sorted.RemoveAt(sorted.BinarySearch(before, Order));
            made.Remove(uid);
            tellMore.Remove(uid);
            return;
        }
        var tellsMore = TellsMore(held);
        var isSame = !tellsMore
            || ObjectKinds.Of(held.Name) is CronJobKind && (before?.LastTick?.UnixMilliseconds ?? 0) == 60_000L * held.LastTick;
        if (isSame && before?.Version == held.Version && before.NameConflict == held.NameConflict) return;
        var view = ViewBuilder.View(held);
        made[uid] = view;
        if (before is not null)
        {
            sorted[sorted.BinarySearch(before, Order)] = view;
            return;
        }
        sorted.Insert(~sorted.BinarySearch(view, Order), view);
        if (tellsMore) tellMore.Add(uid);
    }

    /// <summary>What is shown of it tells also of its pods, or of what its keeper found.</summary>
    static bool TellsMore(CatalogObject held) => ObjectKinds.Of(held.Name) is WorkloadKind or CronJobKind;

    static int Compare(ObjectView one, ObjectView other)
    {
        var byName = ByName.Compare(one.Name, other.Name);
        return byName != 0 ? byName : one.Uid.CompareTo(other.Uid);
    }
}
