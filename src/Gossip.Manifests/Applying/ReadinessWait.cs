using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>What a wait has left unready.</summary>
/// <param name="Lines">One for each workload, followed by the last log lines of its failing container. Empty if all are ready.</param>
sealed record WaitOutcome(bool HasFailed, IReadOnlyList<string> Lines);

/// <summary>Waits for the workloads of applications.</summary>
static class ReadinessWait
{
    const int LogLines = 20, MaxLineLength = 500;
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns when all are ready, one has failed, or the time is over.</summary>
    /// <param name="report">Is called whenever a workload's state or message changes.</param>
    public static async Task<WaitOutcome> RunAsync(
        IObjectStore store, IReadOnlyList<Application> applications, TimeSpan timeout, Action<ObjectName, Readiness> report,
        CancellationToken cancel)
    {
        var names = AwaitedIn(applications);
        // In Kubernetes a failing readiness probe is no error: a slow start looks the same.
        var failures = new FailureDetector([.. AwaitedIn(applications.Where(each => each.Format == FileFormats.Compose))]);
        var (known, started) = (new Dictionary<ObjectName, Readiness>(), store.Time.GetTimestamp());
        while (true)
        {
            // Those that were ready are checked again, because they may crash while others start.
            var read = new Dictionary<ObjectName, Readiness>();
            foreach (var name in names) read[name] = await store.ReadinessAsync(name, cancel);
            var elapsed = store.Time.GetElapsedTime(started);
            foreach (var (name, now) in failures.Judge(read, elapsed))
            {
                if (known.GetValueOrDefault(name) is not { } last || last.State != now.State || last.Message != now.Message)
                    report(name, now);
                known[name] = now;
            }
            var open = Array.FindAll(names, name => known[name].State != ReadyState.Ready);
            var hasFailed = open.Any(name => known[name].State == ReadyState.Failed);
            if (open.Length == 0 || hasFailed || elapsed >= timeout)
            {
                List<string> lines = [];
                foreach (var name in open)
                {
                    lines.Add($"{name}: {known[name].Message}");
                    if (known[name].Trouble is { } trouble && (!hasFailed || known[name].State == ReadyState.Failed))
                        lines.AddRange(await LastLinesAsync(store, name.Namespace, trouble, cancel));
                }
                return new WaitOutcome(hasFailed, lines);
            }
            await Task.Delay(Interval, store.Time, cancel);
        }
    }

    /// <summary>Of Services, only a load balancer can fail: its ports may be taken.</summary>
    public static ObjectName[] AwaitedIn(IEnumerable<Application> applications) =>
    [
        .. (from application in applications
            from manifest in application.Objects
            where manifest.Kind == "Service" ? NeedsPorts(manifest) : Readiness.AppliesTo(manifest.Kind)
            select application.NameOf(manifest)).Distinct(),
    ];

    static bool NeedsPorts(Manifest service) => service.Spec.Below("type").AsText() == "LoadBalancer"
        || service.Root.Annotation(ServiceSpec.PublishedAnnotation) == ServiceSpec.Loopback;

    static async Task<string[]> LastLinesAsync(IObjectStore store, string @namespace, PodTrouble trouble, CancellationToken cancel)
    {
        var log = await store.LogAsync(@namespace, trouble.Pod, trouble.Container, new(Tail: LogLines), cancel);
        // One that was just restarted has not said anything yet.
        if (log.Length == 0 && trouble.Starts > 1)
            log = await store.LogAsync(@namespace, trouble.Pod, trouble.Container, new(Tail: LogLines, Previous: true), cancel);
        if (log.Length == 0) return [];
        var lines = log.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n').TakeLast(LogLines)
            .Select(line => $"  {Names.Shorten(line, MaxLineLength)}");
        return [$"last log lines of {trouble.Container} in {trouble.Pod}:", .. lines];
    }
}
