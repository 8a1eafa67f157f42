using Gossip.Core.Primitives;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Tables.Rollouts;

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
        var desired = workload.Spec!.Template!;
        var keys = workload.Spec.Keys.ToHashSet(); // looked up only
        foreach (var kept in workload.Sleep.Placements.All.Where(one => one.Epoch == workload.Sleep.MinEpoch && keys.Contains(one.Key)))
        {
            // After an edit the old version may wake too, so it must not give up its share of a quota meanwhile.
            var template = kept.Template == desired.Hash ? desired : Revisions.Find(workload.Revisions, kept.Template)?.Template;
            if (template is null) continue;
            var pod = new PodId(workload.Uid, kept.Key, kept.Template);
            var slot = new Slot(pod, workload.Name, ContainerDefaults.Apply(template, kept.Defaults));
            slot.Follow(workload.Sleep);
            yield return slot;
        }
    }
}
