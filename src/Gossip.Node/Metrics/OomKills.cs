using System.Collections.Concurrent;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Metrics;

/// <summary>
/// Passes reports on, and counts the containers that ended for lack of memory. The kernel's own count goes with the container's
/// cgroup, so a scrape would never see the kill that matters most. Thread-safe.
/// </summary>
sealed class OomKills(IPodReports next) : IPodReports
{
    /// <summary>The last attempt is kept because an end may be reported twice.</summary>
    readonly ConcurrentDictionary<(PodRun Pod, string Container), (int Count, int Attempt)> kills = new(1, 0);

    public int Of(PodRun pod, string container) => kills.GetValueOrDefault((pod, container)).Count;

    public void Report(PodReport report)
    {
        if (report is ContainerExited { Reason: "OOMKilled" } ended)
            kills.AddOrUpdate(
                (ended.Pod, ended.Container), static (_, attempt) => (1, attempt),
                static (_, known, attempt) => attempt > known.Attempt ? (known.Count + 1, attempt) : known, ended.Attempt);
        else if (report is PodStopped stopped && !kills.IsEmpty)
            foreach (var key in kills.Keys)
                if (key.Pod == stopped.Pod) kills.TryRemove(key, out _);
        next.Report(report);
    }
}
