using Gossip.Core.Primitives;
using Gossip.Core.Tables.Quotas;

namespace Gossip.Core.Tables;

/// <summary>The pods that are asleep and have kept their placements. They are in no table, and each has <see cref="Slot.Kept"/>.</summary>
sealed class SleepingSlots
{
    readonly SortedDictionary<Uid, Slot[]> byWorkload = [];
    ILookup<string, Slot>? byNode, byNamespace;
    Slot[]? withAntiAffinity;

    public bool IsEmpty => byWorkload.Count == 0;
    public IEnumerable<Slot> All => byWorkload.Values.SelectMany(pods => pods);
    public Slot[] WithAntiAffinity => withAntiAffinity ??= [.. All.Where(pod => !pod.Template.PodAffinity.RequiredAnti.IsEmpty)];

    public Slot[] Of(Uid workload) => byWorkload.GetValueOrDefault(workload, []);

    public IEnumerable<Slot> On(string node) => (byNode ??= All.ToLookup(pod => pod.Kept!.Node, StringComparer.Ordinal))[node];

    public IEnumerable<Slot> In(string @namespace) =>
        (byNamespace ??= All.ToLookup(pod => pod.Workload.Namespace, StringComparer.Ordinal))[@namespace];

    public void Update(CatalogObject workload, bool gone)
    {
        if (!gone && workload is { IsAsleep: true, IsDeleting: false, NameConflict: false, Spec.Template: not null })
            byWorkload[workload.Uid] = [.. Derive(workload)];
        else if (!byWorkload.Remove(workload.Uid)) return;
        byNode = null;
        byNamespace = null;
        withAntiAffinity = null;
    }

    static IEnumerable<Slot> Derive(CatalogObject workload)
    {
        var template = workload.Spec!.Template!;
        foreach (var pod in workload.Spec.Keys.Select(key => new PodId(workload.Uid, key, template.Hash)))
        {
            if (workload.Sleep.PlacementOf(pod) is not { } kept) continue;
            var slot = new Slot { Id = pod, Workload = workload.Name, Template = ContainerDefaults.Apply(template, kept.Defaults) };
            slot.Follow(workload.Sleep);
            yield return slot;
        }
    }
}
