using System.Runtime.InteropServices;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Instances;

/// <summary>Derives one pod of its set for each instance that is awake. A change of one instance touches no other.</summary>
/// <param name="add">Puts a desired pod into the slot table.</param>
/// <param name="end">Makes a pod undesired.</param>
sealed class InstanceIndex(
    Catalog catalog, KeyedSet<PodId, Slot> slots, Action<CatalogObject, PodId, PodTemplate, Now, Instance> add, Action<Slot, Now> end)
    : ITableObserver
{
    readonly SortedDictionary<string, Dictionary<string, Instance>> sets = new(StringComparer.Ordinal);
    readonly Dictionary<InstanceId, List<Slot>> ending = [];
    readonly Dictionary<string, (CatalogObject? Set, TimeSpan? IdleTimeout)> declared = new(StringComparer.Ordinal);

    public int Count { get; private set; }

    public SpellingIndex Spellings { get; } = new();

    /// <summary>The names that have instances.</summary>
    public IEnumerable<string> Sets => sets.Keys;

    /// <summary>Pods that are not desired any more, and still have a placement.</summary>
    public IEnumerable<Slot> Ending => ending.Values.SelectMany(pods => pods);

    public IEnumerable<Slot> EndingOf(InstanceId id) => ending.GetValueOrDefault(id) ?? Enumerable.Empty<Slot>();

    public IEnumerable<Instance> Of(string set) => sets.TryGetValue(set, out var instances) ? instances.Values : [];

    public Instance? Find(InstanceId id) => sets.GetValueOrDefault(id.Set)?.GetValueOrDefault(id.Hash);

    /// <summary>Null until a host has declared the name.</summary>
    public CatalogObject? FindSet(string set) => declared.GetValueOrDefault(set).Set;

    public Slot? SlotOf(Instance instance) =>
        FindSet(instance.Id.Set) is { } set && slots.Find(PodOf(set, instance)) is { IsDesired: true } slot ? slot : null;

    /// <summary>The live nodes on which the instance with this hash may be running, or still ending.</summary>
    public IEnumerable<NodeId> HostsOf(string hash, IMemberList members)
    {
        foreach (var set in declared.Keys)
        {
            var id = new InstanceId(set, hash);
            var pods = Find(id) is { } instance && SlotOf(instance) is { } desired ? EndingOf(id).Append(desired) : EndingOf(id);
            foreach (var pod in pods)
                foreach (var placed in pod.Admissions)
                    if (members.Find(placed.Node) is { IsLive: true }) yield return placed.Node;
        }
    }

    public TimeSpan? IdleTimeoutOf(string set) => declared.GetValueOrDefault(set).IdleTimeout;

    /// <summary>The row of an instance came, changed or went.</summary>
    public void Apply(InstanceId id, ObjectName name, Now now)
    {
        if (!sets.TryGetValue(id.Set, out var instances)) sets.Add(id.Set, instances = new(StringComparer.Ordinal));
        if (instances.Remove(id.Hash, out var before)) Count--;
        var row = catalog.Find(name)?.Row;
        Spellings.SetAlias(id, row is null ? null : KeyAlias.Read(row));
        var after = row is null ? null : Instance.Read(id, row, Spellings.AliasOf(id));
        if (before is not null && before.Key != after?.Key) Spellings.Remove(before);
        if (after is not null && after.Key != before?.Key) Spellings.Add(after);
        Spellings.SetStoppedKey(id, row is null || after is not null ? null : Instance.ReadKey(row));
        if (after is not null && instances.TryAdd(id.Hash, after)) Count++;
        if (instances.Count == 0) sets.Remove(id.Set);

        if (FindSet(id.Set) is not { } set) return;
        if (before is not null && before.Slot != after?.Slot) End(PodOf(set, before), now);
        if (after is not null) Derive(set, after, now);
    }

    /// <summary>Derives all pods of a set anew. False for any other workload.</summary>
    public bool TryDerive(CatalogObject workload, Now now)
    {
        if (!InstanceSetKind.IsOf(workload.Name)) return false;
        var counting = catalog.Find(InstanceSetKind.NameOf(workload.Name.Name));
        declared[workload.Name.Name] = (counting, counting is null ? null : IdleTimeoutOf(counting));
        if (counting == workload)
            foreach (var instance in Of(workload.Name.Name)) Derive(workload, instance, now);
        else
            foreach (var slot in workload.Slots.ToArray()) End(slot.Id, now);
        return true;
    }

    public void OnWanted(Slot slot)
    {
        if (slot is { IsDesired: false, Instance.Id: var id })
            (CollectionsMarshal.GetValueRefOrAddDefault(ending, id, out _) ??= []).Add(slot);
    }

    public void OnSlot(Slot? before, Slot? after)
    {
        if (before?.Instance?.Id is not { } id || !ending.TryGetValue(id, out var pods)) return;
        pods.Remove(before);
        if (pods.Count == 0) ending.Remove(id);
    }

    void Derive(CatalogObject set, Instance instance, Now now)
    {
        var pod = PodOf(set, instance);
        if (set.Spec?.Template is not { } template || (instance.IsIdle && IdleTimeoutOf(set) is not null)) End(pod, now);
        else if (slots.Find(pod) is not { IsDesired: true, Template: var used }
            || !ReferenceEquals(used.Declared?.Template ?? used, template))
            add(set, pod, template, now, instance);
    }

    void End(PodId pod, Now now)
    {
        if (slots.Find(pod) is { } slot) end(slot, now);
    }

    public static bool MayHaveState(CatalogObject set) => WorkloadSpec.ReadNumber(set.Json(InstanceSetKind.StatelessField), 0) == 0;

    public static PodTemplate[] FindStatefulTemplates(Catalog objects) =>
    [
        .. objects.OfKind(InstanceSetKind.Kind, InstanceSetKind.Namespace).Where(MayHaveState)
            .Select(set => set.Spec?.Template).OfType<PodTemplate>(),
    ];

    static PodId PodOf(CatalogObject set, Instance instance) => new(set.Uid, instance.Slot, InstanceSetKind.TemplateHash);

    static TimeSpan? IdleTimeoutOf(CatalogObject set) =>
        WorkloadSpec.ReadNumber(set.Json(InstanceSetKind.IdleField), 0) is > 0 and var seconds ? TimeSpan.FromSeconds(seconds) : null;
}
