using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using Gossip.Core.Ports;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes;

/// <summary>Measures all pods for a scrape: from their cgroups and network namespaces, or plain pods from /proc. Thread-safe.</summary>
sealed class PodStatisticsReader(ProcessContext context)
{
    readonly ConditionalWeakTable<ContainerProcess, CpuTotal> totals = [];

    public ImmutableArray<PodStatistics> Read()
    {
        var machine = new Lazy<List<(ProcessStat Process, string? Mark)>>(() => ProcessTable.WithVariable(PodEnvironment.Mark));
        return [.. context.Pods.Values.Where(pod => pod.Containers().Length > 0 && !pod.Folder.Rests).Select(pod => new PodStatistics(
            pod.Launch, [.. pod.Containers().Select(container => Of(container, machine)).OfType<ContainerStatistics>()],
            [.. InterfacesOf(pod)], pod.Volumes.MeasureClaims()))];
    }

    /// <summary>Null unless it runs, also after it was read: the files of a cgroup that is gone read as zeros.</summary>
    ContainerStatistics? Of(ContainerProcess container, Lazy<List<(ProcessStat Process, string? Mark)>> machine)
    {
        if (container.First is not { } first) return null;
        var measured = container.Group is { } group
            ? group.AddTo(new ContainerStatistics(PodAccess.UsageOf(container.Name, group), container.StartedAt))
            : OfPlain(container, first.Pid, machine.Value);
        return container.First is null || measured.Usage.Processes == 0 ? null : measured;
    }

    ContainerStatistics OfPlain(ContainerProcess container, int session, List<(ProcessStat Process, string? Mark)> machine)
    {
        var family = machine.Where(one => one.Process.Session == session || one.Mark == container.Folder.Path).Select(one => one.Process);
        var usage = PodAccess.UsageOf(container.Name, [.. family]);
        return new ContainerStatistics(usage with { Cpu = totals.GetOrCreateValue(container).Advance(usage.Cpu) }, container.StartedAt)
        {
            Anonymous = usage.Memory.Value,
        };
    }

    /// <summary>A line of net/dev has the interface, eight numbers of what it received, and eight of what it sent.</summary>
    static IEnumerable<InterfaceStatistics> InterfacesOf(ProcessPod pod)
    {
        if (pod.Launch.Template.HostNetwork || pod.Sandbox is not { IsAlive: true } sandbox) yield break;
        var table = ProcessTable.ReadText(string.Create(CultureInfo.InvariantCulture, $"/proc/{sandbox.HolderPid}/net/dev")) ?? "";
        foreach (var line in table.Split('\n').Skip(2))
        {
            if (line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries) is not [not "lo" and var name, .. { Length: 16 } words])
                continue;
            var counts = Array.ConvertAll(words, word => long.Parse(word, CultureInfo.InvariantCulture));
            yield return new InterfaceStatistics(
                name, new(counts[0], counts[1], counts[2], counts[3]), new(counts[8], counts[9], counts[10], counts[11]));
        }
    }

    /// <summary>A family's sum falls when an orphan ends. Prometheus would take that for a restart, and count the rest again.</summary>
    sealed class CpuTotal
    {
        readonly Lock gate = new();
        TimeSpan last, total;

        public TimeSpan Advance(TimeSpan sum)
        {
            lock (gate)
            {
                if (sum > last) total += sum - last;
                last = sum;
                return total;
            }
        }
    }
}
