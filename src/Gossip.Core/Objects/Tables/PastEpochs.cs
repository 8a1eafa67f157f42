using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>
/// The greatest epoch of each old template whose rows were swept, for as long as its workload keeps that revision. A pod's uid follows
/// from its epoch, so without this a rollback would use the old pods' uids again.
/// </summary>
sealed class PastEpochs
{
    readonly Dictionary<Uid, Dictionary<ulong, Epoch>> byWorkload = []; // their order never matters

    public Epoch Of(PodId pod) => byWorkload.GetValueOrDefault(pod.Workload)?.GetValueOrDefault(pod.Template) ?? Epoch.None;

    public void Add(CatalogObject workload, PodId pod, Epoch epoch)
    {
        if (epoch <= Of(pod) || pod.Template == workload.Spec?.Template?.Hash || !workload.HasTemplate(pod.Template)) return;
        if (!byWorkload.TryGetValue(workload.Uid, out var epochs)) byWorkload[workload.Uid] = epochs = [];
        foreach (var template in epochs.Keys)
            if (!workload.HasTemplate(template)) epochs.Remove(template);
        epochs[pod.Template] = epoch;
    }

    public void Remove(Uid workload) => byWorkload.Remove(workload);
}
