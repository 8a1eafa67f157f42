using Gossip.Core.Backups;
using Gossip.Core.View;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary><c>gossip_backup_*</c>.</summary>
static class BackupSeries
{
    public sealed record Row(BackupStatus Status, long Now);

    public static readonly MetricFamily<Row>[] Families =
    [
        new("gossip_backup_age_seconds", "The age of the last complete backup.", (text, row) =>
            text.Sample([], row.Status.GoodAt == 0 ? null : Math.Max(0, row.Now - row.Status.GoodAt) / 1000)),
        new("gossip_backup_failures", "Backups that failed since then.", (text, row) => text.Sample([], row.Status.Failures)),
    ];

    public static Row[] RowsOf(ClusterView view, TimeProvider time) =>
        view.ObjectIndex.Find(BackupStatus.Name) is null ? [] : [new(BackupStatus.Of(view), time.GetUtcNow().ToUnixTimeMilliseconds())];
}
