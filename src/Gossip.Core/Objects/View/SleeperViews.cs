using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.View;

/// <summary>Keeps the <see cref="SleeperIndex"/>. A sleeper has no pods to select, so Services are matched with its template.</summary>
sealed class SleeperViews
{
    readonly Catalog catalog;
    readonly Dictionary<ObjectName, Selector?> selectors = []; // a cache; looked up only

    public SleeperViews(Catalog catalog)
    {
        this.catalog = catalog;
        foreach (var workload in catalog.OfRole(KindRole.Workload)) ReadWorkload(workload.Name);
    }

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
        var all = catalog.OfKind(ServiceKind.Kind, workload.Name.Namespace).Select(service => service.Name).Distinct();
        var selecting = all.Where(service => Selects(service, workload)).ToImmutableArray();

        // Records compare arrays by reference.
        return known is not null && known.Services.SequenceEqual(selecting) ? known.Services : selecting;
    }

    void ReadService(ObjectName service)
    {
        selectors.Remove(service);
        foreach (var sleeper in Index.All.Where(one => one.Name.Namespace == service.Namespace))
        {
            if (!sleeper.Services.Contains(service) && !Selects(service, catalog.Find(sleeper.Uid)!)) continue;
            ReadWorkload(sleeper.Name);
            Changed?.Invoke(sleeper.Name); // its ports or type may be others
        }
    }

    void Put(ObjectName name, Sleeper? sleeper)
    {
        Index = Index.With(name, sleeper);
        Changed?.Invoke(name);
    }

    bool Selects(ObjectName service, CatalogObject workload)
    {
        if (SelectorOf(service) is not { IsEmpty: false } selector) return false;
        var template = workload.Spec!.Template!;
        if (selector.Matches(template.Labels)) return true;

        // A Service may select one pod of a StatefulSet by its name or ordinal.
        return ObjectKinds.WorkloadOf(workload.Name) is StatefulSetKind kind && workload.Spec.Keys.Exists(key =>
            selector.Matches(template.Labels.With(kind.OwnLabelsOf(workload.Name, new PodId(workload.Uid, key, template.Hash), template))));
    }

    Selector? SelectorOf(ObjectName service)
    {
        if (selectors.TryGetValue(service, out var known)) return known;
        if (catalog.FindEvenTerminating(service)?.Json(Fields.Selector) is not { IsEmpty: false } json) return null;
        return selectors[service] = Selector.TryRead(json, out _);
    }
}
