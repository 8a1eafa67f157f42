using System.Collections.Immutable;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary><c>kube_pod_container_*</c> and <c>kube_pod_init_container_*</c>.</summary>
static class ContainerSeries
{
    /// <summary>Flat for the same reason as <see cref="PodRow"/>.</summary>
    /// <param name="Pod">Its pod's labels.</param>
    /// <param name="Name">Its own label.</param>
    /// <param name="Stage">Null while its pod has no node. It then has no status.</param>
    /// <param name="Reason">Why it waits or has ended.</param>
    public readonly record struct Row(
        byte[] Pod, byte[] Name, byte[] Node, ContainerSpec Spec, ContainerStage? Stage = null, bool IsReady = false, int Restarts = 0,
        string Reason = "", string Id = "", string ImageId = "", PreviousAttempt? Last = null);

    public sealed record PreviousAttempt(string Reason, int ExitCode, long UnixSeconds);

    public static readonly MetricFamily<Row>[] Main = Families("kube_pod_container"), Init = Families("kube_pod_init_container");

    public static IEnumerable<Row> RowsOf(PodRow[][] pods, Func<PodTemplate, ImmutableArray<ContainerSpec>> containers)
    {
        Dictionary<string, byte[]> names = new(StringComparer.Ordinal);
        foreach (var pod in pods.SelectMany(some => some))
            foreach (var spec in containers(pod.From.Template))
            {
                if (!names.TryGetValue(spec.Name, out var name)) names[spec.Name] = name = MetricsText.Encode(("container", spec.Name));
                var row = new Row(pod.Labels, name, pod.At.Node, spec);
                yield return pod.Status is { } status ? With(row, PodStatus.ShownState(spec, pod.Pod, status)) : row;
            }
    }

    static Row With(in Row row, in ContainerState state) => new(
        row.Pod, row.Name, row.Node, row.Spec, state.Stage, state.Ready, state.Restarts,
        state.Stage == ContainerStage.Waiting ? PodStatus.WaitingReason(state) : PodStatus.EndReason(state.ExitCode, state.Reason),
        state.Id, state.ImageId,
        state.Last is { } end ? new(PodStatus.EndReason(end.ExitCode, end.Reason), end.ExitCode, end.At.UnixMilliseconds / 1000) : null);

    static MetricFamily<Row>[] Families(string prefix) =>
    [
        new($"{prefix}_info", "The container's image and id.", (text, row) =>
        {
            if (row.Stage is not null)
                text.Series(row.Pod, row.Name).Label("image_spec", row.Spec.Image).Label("image", row.Spec.Image)
                    .Label("image_id", row.ImageId).Label("container_id", row.Id).Value(1);
        }),
        new($"{prefix}_resource_requests", "What the container requests.", (text, row) =>
            StateLabels.WriteAmounts(text, row.Spec.Requests, row.Pod, row.Name, row.Node)),
        new($"{prefix}_resource_limits", "The container's limits.", (text, row) =>
            StateLabels.WriteAmounts(text, row.Spec.Limits, row.Pod, row.Name, row.Node)),
        Truth($"{prefix}_status_ready", "Whether the container is ready.", row => row.IsReady),
        Truth($"{prefix}_status_running", "Whether the container runs.", row => row.Stage == ContainerStage.Running),
        Truth($"{prefix}_status_waiting", "Whether the container waits.", row => row.Stage == ContainerStage.Waiting),
        Truth($"{prefix}_status_terminated", "Whether the container has ended.", row => row.Stage == ContainerStage.Terminated),
        Number($"{prefix}_status_restarts_total", "Restarts of the container.", row => row.Stage is null ? null : row.Restarts),
        Reason($"{prefix}_status_waiting_reason", "Why it waits.", row => row.Stage == ContainerStage.Waiting ? row.Reason : null),
        Reason($"{prefix}_status_terminated_reason", "Why it ended.", row => row.Stage == ContainerStage.Terminated ? row.Reason : null),
        Reason($"{prefix}_status_last_terminated_reason", "Why its previous attempt ended.", row => row.Last?.Reason),
        Number($"{prefix}_status_last_terminated_exitcode", "The exit code of its previous attempt.", row => row.Last?.ExitCode),
        Number($"{prefix}_status_last_terminated_timestamp", "When its previous attempt ended.", row => row.Last?.UnixSeconds),
    ];

    static MetricFamily<Row> Truth(string name, string help, Func<Row, bool> holds) => new(name, help, (text, row) =>
    {
        if (row.Stage is not null) text.Series(row.Pod, row.Name).Value(holds(row));
    });

    static MetricFamily<Row> Number(string name, string help, Func<Row, long?> value) => new(name, help, (text, row) =>
    {
        if (value(row) is { } known) text.Series(row.Pod, row.Name).Value(known);
    });

    static MetricFamily<Row> Reason(string name, string help, Func<Row, string?> reason) => new(name, help, (text, row) =>
    {
        if (reason(row) is { } known) text.Series(row.Pod, row.Name).Label("reason", known).Value(1);
    });
}
