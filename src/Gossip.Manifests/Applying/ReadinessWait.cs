using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>Waits for the workloads of applications.</summary>
static class ReadinessWait
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns when all are ready, one has failed, or the time is over.</summary>
    /// <param name="report">Is called whenever a workload's state or message changes.</param>
    /// <returns>Those that are not ready.</returns>
    public static async Task<IReadOnlyList<(ObjectName Name, Readiness Readiness)>> RunAsync(
        IObjectStore store, IEnumerable<Application> applications, TimeSpan timeout, Action<ObjectName, Readiness> report,
        CancellationToken cancel)
    {
        var names = AwaitedIn(applications);
        var (known, started) = (new Dictionary<ObjectName, Readiness>(), store.Time.GetTimestamp());
        while (true)
        {
            // Those that were ready are checked again, because a pod without a probe counts as ready until it crashes.
            foreach (var name in names)
            {
                var now = await store.ReadinessAsync(name, cancel);
                if (now != known.GetValueOrDefault(name)) report(name, known[name] = now);
            }
            (ObjectName Name, Readiness Readiness)[] open =
                [.. names.Where(name => known[name].State != ReadyState.Ready).Select(name => (name, known[name]))];
            if (open.Length == 0 || open.Any(each => each.Readiness.State == ReadyState.Failed)) return open;
            if (store.Time.GetElapsedTime(started) >= timeout) return open;
            await Task.Delay(Interval, store.Time, cancel);
        }
    }

    /// <summary>Of Services, only a load balancer can fail: its ports may be taken.</summary>
    public static ObjectName[] AwaitedIn(IEnumerable<Application> applications) =>
    [
        .. (from application in applications
            from manifest in application.Objects
            where manifest.Kind == "Service" ? manifest.Spec.Below("type").AsText() == "LoadBalancer" : Readiness.AppliesTo(manifest.Kind)
            select application.NameOf(manifest)).Distinct(),
    ];
}
