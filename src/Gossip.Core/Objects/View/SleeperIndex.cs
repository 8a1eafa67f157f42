using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.View;

/// <summary>A workload that has an idle timeout and replicas, or that has not yet woken since it lost either.</summary>
/// <param name="Services">Those that select its pods, in order.</param>
sealed record Sleeper(
    Uid Uid, ObjectName Name, PodTemplate Template, int Replicas, TimeSpan Timeout, SleepState State, ImmutableArray<ObjectName> Services)
{
    /// <summary>Where its pods were when it last fell asleep.</summary>
    public IEnumerable<string> Nodes => State.Placements.All.Select(kept => kept.Node).Where(node => node.Length > 0).Distinct();

    public bool HasPlacementOn(string node) => Nodes.Contains(node);
}

/// <summary>The sleepers of a view, by their names and by those of their Services. Immutable.</summary>
sealed class SleeperIndex(
    ImmutableSortedDictionary<ObjectName, Sleeper> byName, ImmutableSortedDictionary<ObjectName, ImmutableArray<Sleeper>> byService)
{
    public static readonly SleeperIndex Empty = new(
        ImmutableSortedDictionary<ObjectName, Sleeper>.Empty, ImmutableSortedDictionary<ObjectName, ImmutableArray<Sleeper>>.Empty);

    public bool IsEmpty => byName.IsEmpty;
    public IEnumerable<Sleeper> All => byName.Values;
    IEnumerable<ObjectName> Services => byService.Keys;

    public Sleeper? Find(ObjectName workload) => byName.GetValueOrDefault(workload);

    public ImmutableArray<Sleeper> Behind(ObjectName service) => byService.TryGetValue(service, out var sleepers) ? sleepers : [];

    /// <summary>Whether connections to the Service are held, and not refused, while it has no endpoint.</summary>
    public bool MaySleep(ObjectName service) => byService.ContainsKey(service);

    /// <summary>The Services whose sleepers differ. One may be named twice.</summary>
    public IEnumerable<ObjectName> Since(SleeperIndex earlier) =>
        earlier == this ? [] : Services.Concat(earlier.Services).Where(service => Behind(service) != earlier.Behind(service));

    /// <param name="sleeper">Null to remove it.</param>
    public SleeperIndex With(ObjectName workload, Sleeper? sleeper)
    {
        var services = byService.ToBuilder();
        foreach (var service in Find(workload)?.Services ?? [])
        {
            services[service] = services[service].RemoveAll(one => one.Name == workload);
            if (services[service].IsEmpty) services.Remove(service);
        }
        if (sleeper is null) return new SleeperIndex(byName.Remove(workload), services.ToImmutable());
        foreach (var service in sleeper.Services) services[service] = services.GetValueOrDefault(service, []).Add(sleeper);
        return new SleeperIndex(byName.SetItem(workload, sleeper), services.ToImmutable());
    }
}
