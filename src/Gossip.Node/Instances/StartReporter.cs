using Gossip.Core.Ports;
using Gossip.Core.Tables;

namespace Gossip.Node.Instances;

/// <summary>Reports that an instance's run is ready, or what a slow start waits for. Thread-safe.</summary>
sealed class StartReporter : IDisposable
{
    /// <summary>Each report is a write to all nodes, so an ordinary start has none.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    readonly ContainerStarted started;
    readonly IPodReports reports;
    readonly Budget budget;
    readonly ITimer timer;
    string? unreported;

    public StartReporter(ContainerStarted started, IPodReports reports, Budget budget, TimeProvider time)
    {
        this.started = started;
        this.reports = reports;
        this.budget = budget;
        timer = time.CreateTimer(_ => ReportWait(), null, Interval, Interval);
    }

    public void WaitsFor(string what) => Volatile.Write(ref unreported, what);

    public void OnReady()
    {
        timer.Dispose();
        reports.Report(started);
    }

    public void Dispose() => timer.Dispose();

    void ReportWait()
    {
        if (Volatile.Read(ref unreported) is null || !budget.TryTake()) return;
        if (Interlocked.Exchange(ref unreported, null) is not { } what) return;
        var message = $"attempt {started.Attempt + 1} waits for {what}";
        reports.Report(new ContainerProgress(started.Pod, started.Container, started.Attempt, PodReasons.SlowStart, message));
    }

    /// <summary>Limits a host's reports: without a majority, all its exclusive instances wait at once. The rest report later.</summary>
    public sealed class Budget(TimeProvider time)
    {
        const int MaxPerInterval = 100;

        readonly Lock gate = new();
        long since;
        int taken;

        public bool TryTake()
        {
            lock (gate)
            {
                if (taken > 0 && time.GetElapsedTime(since) >= Interval) taken = 0;
                if (taken == 0) since = time.GetTimestamp();
                return ++taken <= MaxPerInterval;
            }
        }
    }
}
