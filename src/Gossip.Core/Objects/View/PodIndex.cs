using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>The pods of a view, by namespace and name, and by owner. Immutable.</summary>
sealed class PodIndex
{
    static readonly SortedChunks<PodView> NoneByName = new(ByName);

    public static readonly PodIndex Empty = new(
        NoneByName,
        new((one, other) => one.OwnerUid.CompareTo(other.OwnerUid) is not 0 and var order ? order : one.Id.CompareTo(other.Id)),
        NoneByName, new(NoneByName));

    static readonly DerivedIndex<PodView, PodView> OtherRuns = new(pod => pod.OtherPods, ByName);

    static readonly DerivedIndex<PodView, PodView> Replacements =
        new(pod => pod.Name == pod.SlotName || pod.Deleting ? [] : [pod with { Name = pod.SlotName }], ByName);

    readonly SortedChunks<PodView> byOwner;
    readonly DerivedValues<PodView> derived;
    ImmutableArray<PodView> flat;

    PodIndex(SortedChunks<PodView> all, SortedChunks<PodView> byOwner, SortedChunks<PodView> placed, DerivedValues<PodView> derived)
    {
        All = all;
        this.byOwner = byOwner;
        Placed = placed;
        this.derived = derived;
    }

    /// <summary>In order of namespace and name.</summary>
    public SortedChunks<PodView> All { get; }

    /// <summary>Those that some node has admitted, in the same order. Nodes bound their number, and nothing bounds the rest.</summary>
    public SortedChunks<PodView> Placed { get; }

    /// <summary>Defines an index of some pods, in the same order.</summary>
    public static DerivedIndex<PodView, PodView> Subset(Func<PodView, bool> includes) => new(pod => includes(pod) ? [pod] : [], ByName);

    public static PodIndex Of(ImmutableArray<PodView> pods)
    {
        if (pods.IsDefaultOrEmpty) return Empty;
        var index = Empty.With([], pods);
        index.flat = pods;
        return index;
    }

    public static int ByName(PodView one, PodView other) =>
        Compare(one, (other.Namespace, other.Name)) is not 0 and var order ? order : one.Id.CompareTo(other.Id);

    /// <summary>The first call costs as much as there are pods.</summary>
    public ImmutableArray<PodView> ToArray() => flat.IsDefault ? flat = [.. All] : flat;

    /// <param name="removed">Also the earlier states of those that are added.</param>
    public PodIndex With(IReadOnlyCollection<PodView> removed, IReadOnlyCollection<PodView> added)
    {
        if (removed.Count + added.Count == 0) return this;
        var all = All.With(removed, added);
        // A view of started pods never has others, so one list does for both.
        var placed = Placed == All && added.All(IsPlaced) ? all : Placed.With(removed.Where(IsPlaced), added.Where(IsPlaced));
        return new(all, byOwner.With(removed, added), placed, derived.Next(all, removed.Count + added.Count));
    }

    public TValue Get<TValue>(Derived<PodView, TValue> definition)
        where TValue : class => derived.Get(definition);

    public PodView? Find(PodId id) => byOwner.Find(id, static (pod, key) => pod.Id.CompareTo(key));

    public IEnumerable<PodView> Named(string @namespace, string name) => All.Range((@namespace, name), Compare);

    /// <summary>Also finds a run that does not stand for its slot, such as one that is terminating.</summary>
    public IEnumerable<PodView> RunsNamed(string @namespace, string name) =>
        Named(@namespace, name).Concat(Get(OtherRuns).Range((@namespace, name), Compare));

    /// <summary>The run of that name. Once a slot's first run is gone, its name means the slot's current run, as scripts expect.</summary>
    public PodView? Resolve(string @namespace, string name) => RunsNamed(@namespace, name).FirstOrDefault()
        ?? (Get(Replacements).Range((@namespace, name), Compare).FirstOrDefault() is { } replacement ? Find(replacement.Id) : null);

    /// <summary>A StatefulSet's next run has no containers until its last has ended, so the name still means that one.</summary>
    public PodView WithContainers(PodView pod)
    {
        if (pod is not { Phase: PodPhase.Pending, Owner.Kind: StatefulSetKind.Kind }) return pod;
        var predecessors = StartingWith(pod.Namespace, pod.Name + PodName.EndingMark).Where(other => other.Owner == pod.Owner);
        return pod.OtherPods.Concat(predecessors).FirstOrDefault(last => last is { Deleting: true, Phase: PodPhase.Running }) ?? pod;
    }

    public IEnumerable<PodView> StartingWith(string @namespace, string prefix) => All.Range((@namespace, prefix), static (pod, key) =>
        pod.Namespace == key.@namespace && pod.Name.StartsWith(key.prefix, StringComparison.Ordinal) ? 0 : Compare(pod, key));

    public IEnumerable<PodView> InNamespace(string @namespace) => All.Range(@namespace, CompareNamespace);

    public IEnumerable<PodView> PlacedIn(string @namespace) => Placed.Range(@namespace, CompareNamespace);

    /// <summary>In order of id.</summary>
    public IEnumerable<PodView> OfOwner(Uid owner) => byOwner.Range(owner, static (pod, key) => pod.OwnerUid.CompareTo(key));

    public static bool IsPlaced(PodView pod) => pod.Standing is not null || !pod.Admissions.IsEmpty;

    public static int CompareNamespace(PodView pod, string @namespace) => string.CompareOrdinal(pod.Namespace, @namespace);

    static int Compare(PodView pod, (string Namespace, string Name) key) =>
        CompareNamespace(pod, key.Namespace) is not 0 and var order ? order : string.CompareOrdinal(pod.Name, key.Name);
}
