using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary>The objects of one view, under the names and labels of kube-state-metrics. Nothing is kept between two scrapes.</summary>
static class ClusterState
{
    static readonly KindSeries[] Kinds = [.. WorkloadSeries.All, .. ObjectSeries.All];

    public static IEnumerable<string> Names =>
    [
        .. NodeSeries.Families.Select(family => family.Name), .. PodSeries.Families.Select(family => family.Name),
        .. ContainerSeries.Main.Concat(ContainerSeries.Init).Select(family => family.Name),
        .. Kinds.SelectMany(kind => kind.Families).Select(family => family.Name),
        .. BackupSeries.Families.Select(family => family.Name),
    ];

    public static async Task WriteAsync(ClusterIndex cluster, Stream output, CancellationToken cancel, TimeProvider? time = null)
    {
        var text = new MetricsText(output);
        await text.WriteAsync(NodeSeries.Families, NodeSeries.RowsOf(cluster), cancel);
        var pods = MetricsText.Chunks(PodRow.Of(cluster));
        await text.WriteChunksAsync(PodSeries.Families, pods, cancel);
        await text.WriteAsync(ContainerSeries.Main, ContainerSeries.RowsOf(pods, template => template.Containers), cancel);
        await text.WriteAsync(ContainerSeries.Init, ContainerSeries.RowsOf(pods, template => template.InitContainers), cancel);
        foreach (var kind in Kinds) await text.WriteAsync(kind.Families, kind.RowsOf(cluster), cancel);
        await text.WriteAsync(BackupSeries.Families, BackupSeries.RowsOf(cluster.View, time ?? TimeProvider.System), cancel);
        await text.FlushAsync(cancel);
    }
}
