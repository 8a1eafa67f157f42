using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>The pods that sleeping workloads will have when they wake. They still need their volumes, images and a node.</summary>
static class SleepingPods
{
    public static IEnumerable<PodView> All(ClusterView view) => view.Sleepers.All.SelectMany(sleeper => Of(sleeper.Uid, view));

    /// <summary>They look like pending pods. Empty for a workload that is awake.</summary>
    public static IEnumerable<PodView> Of(Uid workload, ClusterView view)
    {
        if (view.ObjectIndex.Find(workload) is not { Deleting: false, SleepingSpec: { Template: { } template } spec } owner) return [];
        return from key in spec.Keys
               let id = new PodId(workload, key, template.Hash)
               select new PodView(
                   id, PodName.Of(owner.Name, id).ToString(), owner.Name.Namespace, Uid: "", owner.Name, workload, template, view.At,
                   owner.Version, Deleting: false, Standing: null, NodeName: "", PodPhase.Pending, SleepStatus.AsleepMessage,
                   Summary: null, Admissions: []);
    }
}
