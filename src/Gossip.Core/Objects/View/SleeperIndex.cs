using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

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

sealed record ServiceSleeper(ObjectName Service, Sleeper Sleeper);

/// <summary>The sleepers of a view, by their names and by those of their Services. Immutable.</summary>
sealed class SleeperIndex(SortedChunks<Sleeper> byName, SortedChunks<ServiceSleeper> byService)
{
    public static readonly SleeperIndex Empty = new(
        new((one, other) => one.Name.CompareTo(other.Name)),
        new((one, other) => Compare(one, other.Service) is not 0 and var order ? order : one.Sleeper.Name.CompareTo(other.Sleeper.Name)));

    public bool IsEmpty => byName.Count == 0;
    public IEnumerable<Sleeper> All => byName;
    SortedChunks<ServiceSleeper> ByService => byService;

    public Sleeper? Find(ObjectName workload) => byName.Find(workload, static (one, name) => one.Name.CompareTo(name));

    public ImmutableArray<Sleeper> Behind(ObjectName service) =>
        MaySleep(service) ? [.. byService.Range(service, Compare).Select(one => one.Sleeper)] : [];

    /// <summary>Whether connections to the Service are held, and not refused, while it has no endpoint.</summary>
    public bool MaySleep(ObjectName service) => byService.Find(service, Compare) is not null;

    /// <summary>The Services whose sleepers differ. One may be named several times.</summary>
    public IEnumerable<ObjectName> Since(SleeperIndex earlier) => byService.ChangedSince(earlier.ByService).Select(one => one.Service);

    /// <param name="sleeper">Null to remove it.</param>
    public SleeperIndex With(ObjectName workload, Sleeper? sleeper)
    {
        Sleeper[] removed = Find(workload) is { } known ? [known] : [], added = sleeper is null ? [] : [sleeper];
        return new(byName.With(removed, added), byService.With(removed.SelectMany(EntriesOf), added.SelectMany(EntriesOf)));
    }

    static IEnumerable<ServiceSleeper> EntriesOf(Sleeper sleeper) => sleeper.Services.Select(name => new ServiceSleeper(name, sleeper));

    static int Compare(ServiceSleeper one, ObjectName service) => one.Service.CompareTo(service);
}
