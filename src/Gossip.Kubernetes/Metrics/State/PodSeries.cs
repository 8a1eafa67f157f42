using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary><c>kube_pod_*</c>, of a pod as a whole.</summary>
static class PodSeries
{
    static readonly StateSet Phases = new("phase", [.. Enum.GetNames<PodPhase>().Union(["Unknown"])]);

    /// <summary>It is never unknown, and each series that is always 0 is 1.5 MB with 10,000 pods.</summary>
    static readonly StateSet Condition = new("condition", "true", "false");

    public static readonly MetricFamily<PodRow>[] Families =
    [
        new("kube_pod_info", "Where the pod runs, and what created it.", (text, row) =>
            text.Series(row.Labels, row.From.Info).With(row.At.Node).With(row.At.Address).Label("pod_ip", row.Status?.Ip ?? "")
                .Value(1)),
        new("kube_pod_owner", "The pod's owner.", (text, row) => text.Series(row.Labels, row.From.Owner).Value(1)),
        new("kube_pod_labels", "The pod's labels.", (text, row) => text.Series(row.Labels, row.ObjectLabels).Value(1)),
        Time("kube_pod_created", "When the pod was created.", row => row.CreatedAt),
        Time("kube_pod_start_time", "When its node began to run it.", row => row.StartedAt),
        Time("kube_pod_completion_time", "When its last container ended.", row =>
            row is { Phase: PodPhase.Succeeded or PodPhase.Failed, Status.Containers: [_, ..] all }
                ? all.Max(container => container.Since.UnixMilliseconds)
                : 0),
        Time("kube_pod_deletion_timestamp", "When its grace period ends.", row => row.DeletedAt),
        new("kube_pod_status_phase", "The pod's phase.", (text, row) => Phases.Write(text, row.Labels, (int)row.Phase)),
        new("kube_pod_status_qos_class", "The pod's QoS class.", (text, row) => text.Series(row.Labels, row.From.QosClass).Value(1)),
        new("kube_pod_status_scheduled", "Whether the pod has a node.", (text, row) =>
            Condition.Write(text, row.Labels, row.Status is null ? 1 : 0)),
        new("kube_pod_status_unschedulable", "1 while the pod waits for a node.", (text, row) =>
            text.Sample(row.Labels, row.Status is null && row.Phase == PodPhase.Pending ? 1 : null)),
        new("kube_pod_status_ready", "Whether the pod is ready.", (text, row) =>
        {
            if (row.Status is not null) Condition.Write(text, row.Labels, row.IsReady ? 0 : 1);
        }),
        new("kube_pod_status_reason", "Why the pod is in its phase, such as Evicted.", (text, row) =>
        {
            if (row.HasReason) text.Series(row.Labels).Label("reason", row.Status!.Reason).Value(1);
        }),
        new("kube_pod_spec_volumes_persistentvolumeclaims_info", "The claims that the pod mounts.", (text, row) =>
        {
            foreach (var volume in row.From.Template.Volumes)
                if (volume is ClaimVolume claim)
                    text.Series(row.Labels).Label("volume", claim.Name)
                        .Label("persistentvolumeclaim", claim.IsOfPod ? $"{claim.Name}-{row.Pod.Name}" : claim.Claim).Value(1);
        }),
    ];

    static MetricFamily<PodRow> Time(string name, string help, Func<PodRow, long> milliseconds) =>
        new(name, help, (text, row) => text.Sample(row.Labels, milliseconds(row) is > 0 and var time ? time / 1000 : null));
}
