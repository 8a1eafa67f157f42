using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>Keeps the <see cref="SleeperIndex"/>.</summary>
sealed class SleeperViews
{
    readonly Catalog catalog;

    public SleeperViews(Catalog catalog)
    {
        this.catalog = catalog;
        Matcher = new SleeperMatcher(catalog);
        foreach (var workload in catalog.OfRole(KindRole.Workload)) ReadWorkload(workload.Name);
    }

    public SleeperMatcher Matcher { get; }

    public SleeperIndex Index { get; private set; } = SleeperIndex.Empty;

    /// <summary>Called with the name of each sleeper that has come, changed or gone.</summary>
    public Action<ObjectName>? Changed { get; set; }

    /// <returns>Whether the index has changed.</returns>
    public bool Note(in RowChange change)
    {
        var before = Index;
        var row = change.After ?? change.Before!;
        if (change.Kind == RowKind.Object && (catalog.Find(change.Uid)?.Name ?? Catalog.TryReadBirth(row)?.Name) is { } name)
        {
            if (ObjectKinds.RoleOf(name) == KindRole.Service) ReadService(name);
            else ReadWorkload(name);
        }
        else if (change.Kind == RowKind.Slot && (row[SleepState.Field] ?? row[KeptPlacements.Field]) is not null
            && PodFacts.ReadPod(row) is { } whole && catalog.Find(whole.Workload) is { } workload)
            ReadWorkload(workload.Name, hasSameServices: true);
        return Index != before;
    }

    /// <param name="hasSameServices">Only its state has changed, as whenever it falls asleep or wakes.</param>
    void ReadWorkload(ObjectName name, bool hasSameServices = false)
    {
        if (!IdleTimeout.AppliesTo(name.Kind)) return;
        var known = Index.Find(name);
        if (catalog.Find(name) is not { Spec.Template: { } template } workload
            || workload is { MaySleep: false, Sleep.Phase: SleepPhase.Awake })
        {
            if (known is not null) Put(name, null);
            return;
        }
        var services = hasSameServices && known is not null ? known.Services : ServicesOf(workload, known);
        var sleeper = new Sleeper(
            workload.Uid, name, template, workload.DesiredPods, workload.IdleTimeout ?? IdleTimeout.Min, workload.Sleep, services);
        if (sleeper != known) Put(name, sleeper);
    }

    ImmutableArray<ObjectName> ServicesOf(CatalogObject workload, Sleeper? known)
    {
        var selecting = Matcher.Put(workload);

        // Records compare arrays by reference.
        return known is not null && known.Services.SequenceEqual(selecting) ? known.Services : selecting;
    }

    void ReadService(ObjectName service)
    {
        foreach (var sleeper in Matcher.OnService(service).Union(Index.Behind(service).Select(one => one.Name)))
        {
            ReadWorkload(sleeper);
            Changed?.Invoke(sleeper); // its ports or type may be others
        }
    }

    void Put(ObjectName name, Sleeper? sleeper)
    {
        if (sleeper is null) Matcher.Remove(name);
        Index = Index.With(name, sleeper);
        Changed?.Invoke(name);
    }
}
