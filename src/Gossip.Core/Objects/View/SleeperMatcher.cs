using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>
/// Matches Services with sleepers. A sleeper has no pods to select, so its template stands for them. Both sides are indexed by label,
/// so that a change costs the same however many others the namespace has.
/// </summary>
sealed class SleeperMatcher(Catalog catalog)
{
    readonly NamesByLabel sleepers = new();

    /// <summary>Null until the first sleeper, which most clusters never have.</summary>
    public ServiceSelectors? Services { get; private set; }

    /// <summary>Indexes a sleeper that is new or has changed.</summary>
    /// <returns>The Services that select it, in order.</returns>
    public ImmutableArray<ObjectName> Put(CatalogObject workload)
    {
        var services = Services ??= ReadServices();
        var @namespace = workload.Name.Namespace;
        Labels[] pods = [.. PodLabelsOf(workload)];
        sleepers.Put(workload.Name, [.. pods.SelectMany(pod => NamesByLabel.KeysOf(@namespace, pod)).Distinct()]);
        return [.. pods.SelectMany(pod => services.Selecting(@namespace, pod)).Distinct().Order(Comparer<ObjectName>.Default)];
    }

    public void Remove(ObjectName sleeper) => sleepers.Remove(sleeper);

    /// <summary>A Service has come, changed or gone.</summary>
    /// <returns>The sleepers that it selects now, in order.</returns>
    public ObjectName[] OnService(ObjectName service)
    {
        if (Services?.Put(service, catalog.Find(service)) is not { } selector) return [];
        var candidates = NamesByLabel.KeysOf(service.Namespace, selector.Pairs).Select(key => sleepers[key]).MinBy(names => names.Count)!;
        var selected = candidates.Where(name => catalog.Find(name) is { } one && PodLabelsOf(one).Any(selector.Matches));
        return [.. selected.Order(Comparer<ObjectName>.Default)];
    }

    ServiceSelectors ReadServices()
    {
        var services = new ServiceSelectors();
        foreach (var service in catalog.OfRole(KindRole.Service)) services.Put(service.Name, service);
        return services;
    }

    static IEnumerable<Labels> PodLabelsOf(CatalogObject workload)
    {
        if (workload.Spec is not { Template: { } template } spec) yield break;
        yield return template.Labels;

        // A Service may select one pod of a StatefulSet by its name or ordinal.
        if (ObjectKinds.WorkloadOf(workload.Name) is not StatefulSetKind kind) yield break;
        foreach (var key in spec.Keys)
            yield return template.Labels.With(kind.OwnLabelsOf(workload.Name, new PodId(workload.Uid, key, template.Hash), template));
    }
}
