using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary><c>kube_pod_*</c>, of a pod as a whole.</summary>
static class PodSeries
{
    static readonly StateSet Phases = new("phase", [.. Enum.GetNames<PodPhase>().Union(["Unknown"])]);
    static readonly StateSet Classes = new("qos_class", "BestEffort", "Burstable", "Guaranteed");
    static readonly StateSet Condition = new("condition", StateSet.Truth);

    public static readonly MetricFamily<PodRow>[] Families =
    [
        new("kube_pod_info", "Where the pod runs, and what created it.", (text, row) =>
            text.Series(row.Labels, row.From.Info).With(row.At.Node).With(row.At.Address).Label("pod_ip", row.Pod.Ip).Value(1)),
        new("kube_pod_owner", "The pod's owner.", (text, row) => text.Series(row.Labels, row.From.Owner).Value(1)),
        new("kube_pod_labels", "The pod's labels.", (text, row) => text.Series(row.Labels, row.ObjectLabels).Value(1)),
        Time("kube_pod_created", "When the pod was created.", row => row.Pod.CreatedAt.UnixMilliseconds),
        Time("kube_pod_start_time", "When its node began to run it.", row => row.Status?.StartedAt.UnixMilliseconds),
        Time("kube_pod_completion_time", "When its last container ended.", row => row.Status is { HasEnded: true, Containers: [_, ..] all }
            ? all.Max(container => container.Since.UnixMilliseconds)
            : null),
        Time("kube_pod_deletion_timestamp", "When its grace period ends.", row => row.DeletedAt),
        new("kube_pod_status_phase", "The pod's phase.", (text, row) => Phases.Write(text, row.Labels, (int)row.Pod.Phase)),
        new("kube_pod_status_qos_class", "The pod's QoS class.", (text, row) => Classes.Write(text, row.Labels, row.From.QosClass)),
        new("kube_pod_status_scheduled", "Whether the pod has a node.", (text, row) =>
            Condition.Write(text, row.Labels, row.Status is null ? 1 : 0)),
        new("kube_pod_status_unschedulable", "1 while the pod waits for a node.", (text, row) =>
            text.Sample(row.Labels, row.Status is null && row.Pod.Phase == PodPhase.Pending ? 1 : null)),
        new("kube_pod_status_ready", "Whether the pod is ready.", (text, row) =>
        {
            if (row.Status is { } status) Condition.Write(text, row.Labels, status.Ready ? 0 : 1);
        }),
        new("kube_pod_status_reason", "Why the pod is in its phase, such as Evicted.", (text, row) =>
        {
            if (row.Status is { Reason: { Length: > 0 } reason }) text.Series(row.Labels).Label("reason", reason).Value(1);
        }),
        new("kube_pod_spec_volumes_persistentvolumeclaims_info", "The claims that the pod mounts.", (text, row) =>
        {
            foreach (var volume in row.Pod.Template.Volumes)
                if (volume is ClaimVolume claim)
                    text.Series(row.Labels).Label("volume", claim.Name)
                        .Label("persistentvolumeclaim", claim.IsOfPod ? $"{claim.Name}-{row.Pod.Name}" : claim.Claim).Value(1);
        }),
    ];

    static MetricFamily<PodRow> Time(string name, string help, Func<PodRow, long?> milliseconds) =>
        new(name, help, (text, row) => text.Sample(row.Labels, milliseconds(row) is > 0 and var time ? time / 1000 : null));
}
