using System.Collections.Immutable;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary><c>kube_pod_container_*</c> and <c>kube_pod_init_container_*</c>.</summary>
static class ContainerSeries
{
    /// <param name="Name">Its label.</param>
    /// <param name="State">Null while its pod has no node.</param>
    public sealed record Row(PodRow Pod, ContainerSpec Spec, byte[] Name, ContainerState? State)
    {
        public MetricsText Series(MetricsText text) => text.Series(Pod.Labels, Name);
    }

    public static readonly MetricFamily<Row>[] Main = Families("kube_pod_container"), Init = Families("kube_pod_init_container");

    public static List<Row> RowsOf(List<PodRow> pods, Func<PodTemplate, ImmutableArray<ContainerSpec>> containers)
    {
        Dictionary<string, byte[]> names = new(StringComparer.Ordinal);
        List<Row> rows = [];
        foreach (var pod in pods)
            foreach (var spec in containers(pod.Pod.Template))
            {
                if (!names.TryGetValue(spec.Name, out var name)) names[spec.Name] = name = MetricsText.Encode(("container", spec.Name));
                rows.Add(new Row(pod, spec, name, pod.Status is { } status ? PodStatus.ShownState(spec, pod.Pod, status) : null));
            }
        return rows;
    }

    static MetricFamily<Row>[] Families(string prefix) =>
    [
        new($"{prefix}_info", "The container's image and id.", (text, row) =>
        {
            if (row.State is { } state)
                row.Series(text).Label("image_spec", row.Spec.Image).Label("image", row.Spec.Image).Label("image_id", state.ImageId)
                    .Label("container_id", state.Id).Value(1);
        }),
        new($"{prefix}_resource_requests", "What the container requests.", (text, row) =>
            StateLabels.WriteAmounts(text, row.Pod.Labels, StateLabels.Join(row.Name, row.Pod.At.Node), row.Spec.Requests)),
        new($"{prefix}_resource_limits", "The container's limits.", (text, row) =>
            StateLabels.WriteAmounts(text, row.Pod.Labels, StateLabels.Join(row.Name, row.Pod.At.Node), row.Spec.Limits)),
        Number($"{prefix}_status_ready", "Whether the container is ready.", row => row.State!.Value.Ready ? 1 : 0),
        Number($"{prefix}_status_restarts_total", "Restarts of the container.", row => row.State?.Restarts),
        Number($"{prefix}_status_running", "Whether the container runs.", row => row.State?.Stage == ContainerStage.Running ? 1 : 0),
        Number($"{prefix}_status_waiting", "Whether the container waits.", row => row.State?.Stage == ContainerStage.Waiting ? 1 : 0),
        Number($"{prefix}_status_terminated", "Whether it has ended.", row => row.State?.Stage == ContainerStage.Terminated ? 1 : 0),
        Reason($"{prefix}_status_waiting_reason", "Why the container waits.", row =>
            row.State is { Stage: ContainerStage.Waiting } state ? PodStatus.WaitingReason(state) : null),
        Reason($"{prefix}_status_terminated_reason", "Why the container has ended.", row =>
            row.State is { Stage: ContainerStage.Terminated } state ? PodStatus.EndReason(state.ExitCode, state.Reason) : null),
        Reason($"{prefix}_status_last_terminated_reason", "Why its previous attempt ended.", row =>
            row.State?.Last is { } last ? PodStatus.EndReason(last.ExitCode, last.Reason) : null),
        Number($"{prefix}_status_last_terminated_exitcode", "The exit code of its previous attempt.", row => row.State?.Last?.ExitCode),
        Number($"{prefix}_status_last_terminated_timestamp", "When its previous attempt ended.", row =>
            row.State?.Last?.At.UnixMilliseconds / 1000),
    ];

    static MetricFamily<Row> Number(string name, string help, Func<Row, long?> value) => new(name, help, (text, row) =>
    {
        if (row.State is not null && value(row) is { } known) row.Series(text).Value(known);
    });

    static MetricFamily<Row> Reason(string name, string help, Func<Row, string?> reason) => new(name, help, (text, row) =>
    {
        if (reason(row) is { } known) row.Series(text).Label("reason", known).Value(1);
    });
}
