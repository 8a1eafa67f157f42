using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Node.Metrics;

/// <summary>What containers, their volumes and the machine use, under the names and labels of cAdvisor and the kubelet.</summary>
static class ContainerMetrics
{
    /// <summary>Microseconds, in every runtime.</summary>
    const int CpuPeriod = 100_000;

    /// <summary>A container, or the whole machine, which cAdvisor shows as the container with the id <c>/</c>.</summary>
    /// <param name="Statistics">Null between two attempts.</param>
    /// <param name="OomKills">In all attempts.</param>
    public sealed record Container(byte[] Labels, ContainerStatistics? Statistics, ContainerSpec? Spec = null, long? OomKills = null);

    public static readonly MetricFamily<Container>[] Summary =
    [
        Of("container_cpu_usage_seconds_total", "CPU time.", one => one.Statistics?.Usage.Cpu.TotalSeconds),
        Of("container_memory_working_set_bytes", "Memory without inactive files.",
            one => one.Statistics?.WorkingSet ?? one.Statistics?.Usage.Memory.Value),
        Of("container_start_time_seconds", "When this attempt started.", one => one.Statistics?.StartedAt?.UnixMilliseconds / 1000),
    ];

    public static readonly MetricFamily<Container>[] Containers =
    [
        .. Summary,
        Of("container_cpu_cfs_periods_total", "Periods of the CPU limit.", one => one.Statistics?.Throttling?.Periods),
        Of("container_cpu_cfs_throttled_periods_total", "Throttled periods.", one => one.Statistics?.Throttling?.ThrottledPeriods),
        Of("container_cpu_cfs_throttled_seconds_total", "Throttled time.", one => one.Statistics?.Throttling?.Throttled.TotalSeconds),
        Of("container_memory_usage_bytes", "Memory with all of its file cache.", one => one.Statistics?.Memory),
        Of("container_memory_rss", "Anonymous memory, in bytes.", one => one.Statistics?.Anonymous),
        Of("container_memory_cache", "File cache, in bytes.", one => one.Statistics?.Cache),
        Of("container_oom_events_total", "Kills for lack of memory, across restarts of the container.", one => one.OomKills),
        Of("container_processes", "Processes.", one => one.Statistics?.Usage.Processes is > 0 and var count ? count : null),
        Of("container_last_seen", "When it was last seen running.",
            one => one.Statistics is null ? null : DateTimeOffset.UtcNow.ToUnixTimeSeconds()),
        Of("container_spec_memory_limit_bytes", "The memory limit; 0 for none.", one => one.Spec?.Limits.Memory.Value),
        Of("container_spec_cpu_period", "The period of the CPU limit, in microseconds.", one => one.Spec is null ? null : CpuPeriod),
        Of("container_spec_cpu_quota", "The CPU limit in each period, in microseconds.",
            one => one.Spec?.Limits.Cpu.Value is > 0 and var limit ? limit * CpuPeriod / 1000 : null),
    ];

    public static readonly MetricFamily<(byte[] Labels, InterfaceStatistics Statistics)>[] Interfaces =
        [.. Traffic("receive", "received", one => one.Received), .. Traffic("transmit", "sent", one => one.Transmitted)];

    public static readonly MetricFamily<(byte[] Labels, ClaimStatistics Statistics)>[] Claims =
    [
        Of<ClaimStatistics>("kubelet_volume_stats_capacity_bytes", "The size of the claim's file system.", one => one.Capacity),
        Of<ClaimStatistics>("kubelet_volume_stats_used_bytes", "Space used in the claim's file system.", one => one.Used),
        Of<ClaimStatistics>("kubelet_volume_stats_available_bytes", "Space left in the claim's file system.", one => one.Available),
    ];

    public static readonly MetricFamily<(byte[] Labels, MachineSample Sample)>[] Machine =
    [
        Of<MachineSample>("machine_cpu_cores", "The machine's logical cores.", one => one.Cores),
        Of<MachineSample>("machine_memory_bytes", "The machine's memory.", one => one.Memory),
    ];

    public static readonly MetricFamily<(byte[] Labels, MachineSample Sample)>[] MachineSummary =
    [
        Of<MachineSample>("node_cpu_usage_seconds_total", "The machine's CPU time.", one => one.Cpu.TotalSeconds),
        Of<MachineSample>("node_memory_working_set_bytes", "The machine's memory without inactive files.", one => one.WorkingSet),
    ];

    public static async Task WriteAsync(
        MetricsText text, string node, MachineSample? machine, IReadOnlyList<PodStatistics> pods, OomKills kills, CancellationToken cancel)
    {
        List<Container> containers = [.. pods.SelectMany(pod => ContainersOf(pod, node, kills))];
        if (machine is not null)
        {
            var whole = new ContainerStatistics(new ContainerUsage("", machine.Cpu, new Bytes(machine.WorkingSet), 0), null);
            containers.Add(new Container(MetricsText.Encode(("id", "/"), ("node", node)), whole));
            await text.WriteAsync(Machine, [(MetricsText.Encode(("node", node)), machine)], cancel).ConfigureAwait(false);
        }
        await text.WriteAsync(Containers, containers, cancel).ConfigureAwait(false);
        var interfaces = pods.SelectMany(pod => pod.Interfaces.Select(one =>
            ((byte[])[.. LabelsOf(pod.Launch, null, node), (byte)',', .. MetricsText.Encode(("interface", one.Name))], one)));
        await text.WriteAsync(Interfaces, interfaces, cancel).ConfigureAwait(false);
        var claims = pods.SelectMany(pod => pod.Claims.Select(claim => (pod.Launch.Namespace, Statistics: claim)))
            .DistinctBy(one => (one.Namespace, one.Statistics.Claim))
            .Select(one => (
                MetricsText.Encode(("namespace", one.Namespace), ("node", node), ("persistentvolumeclaim", one.Statistics.Claim)),
                one.Statistics));
        await text.WriteAsync(Claims, claims, cancel).ConfigureAwait(false);
    }

    /// <summary>The kubelet's <c>/metrics/resource</c>. Its readers take rates from the times of the samples.</summary>
    public static async Task WriteSummaryAsync(
        MetricsText text, MachineSample? machine, IReadOnlyList<PodStatistics> pods, CancellationToken cancel)
    {
        text.UnixMilliseconds = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        if (machine is not null) await text.WriteAsync(MachineSummary, [([], machine)], cancel).ConfigureAwait(false);
        // These labels do not tell a pod from the one of its name that is still ending.
        var containers = pods.OrderByDescending(pod => pod.Launch.Pod.Epoch).DistinctBy(pod => (pod.Launch.Namespace, pod.Launch.Name))
            .SelectMany(pod => pod.Containers.Select(one => new Container(
                MetricsText.Encode(("container", one.Usage.Container), ("namespace", pod.Launch.Namespace), ("pod", pod.Launch.Name)),
                one)));
        await text.WriteAsync(Summary, containers, cancel).ConfigureAwait(false);
    }

    static IEnumerable<Container> ContainersOf(PodStatistics pod, string node, OomKills kills)
    {
        foreach (var spec in pod.Launch.Template.AllContainers)
        {
            var running = pod.Containers.FirstOrDefault(one => one.Usage.Container == spec.Name);
            var ended = kills.Of(pod.Launch.Pod, spec.Name);
            if (running is null && ended == 0) continue;
            yield return new Container(
                LabelsOf(pod.Launch, spec, node), running, running is null ? null : spec,
                ended > 0 ? ended + (running?.OomKills ?? 0) : running?.OomKills);
        }
    }

    /// <summary>
    /// None changes when a container restarts, so its series go on. Queries pick containers by a non-empty image or name, and a pod's
    /// network by an empty container.
    /// </summary>
    static byte[] LabelsOf(PodLaunch pod, ContainerSpec? container, string node) => MetricsText.Encode(
        ("container", container?.Name ?? ""), ("id", container is null ? $"/pods/{pod.Uid}" : $"/pods/{pod.Uid}/{container.Name}"),
        ("image", (container ?? pod.Template.Containers[0]).Image is { Length: > 0 } image ? image : pod.Template.RuntimeClass),
        ("name", $"k8s_{container?.Name ?? "POD"}_{pod.Name}_{pod.Namespace}"), ("namespace", pod.Namespace), ("node", node),
        ("pod", pod.Name));

    static MetricFamily<(byte[], InterfaceStatistics)>[] Traffic(
        string direction, string done, Func<InterfaceStatistics, InterfaceTraffic> of) =>
    [
        Of<InterfaceStatistics>($"container_network_{direction}_bytes_total", $"Bytes {done}.", one => of(one).Bytes),
        Of<InterfaceStatistics>($"container_network_{direction}_packets_total", $"Packets {done}.", one => of(one).Packets),
        Of<InterfaceStatistics>($"container_network_{direction}_errors_total", $"Errors in packets {done}.", one => of(one).Errors),
        Of<InterfaceStatistics>($"container_network_{direction}_packets_dropped_total", "Packets dropped.", one => of(one).Dropped),
    ];

    static MetricFamily<Container> Of(string name, string help, Func<Container, double?> value) =>
        new(name, help, (text, one) => text.Sample(one.Labels, value(one)));

    static MetricFamily<(byte[] Labels, T Row)> Of<T>(string name, string help, Func<T, double?> value) =>
        new(name, help, (text, one) => text.Sample(one.Labels, value(one.Row)));
}
