using System.Numerics;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>How one host's latest runs of a queue have ended, and how rarely it gets a job while it is suspected.</summary>
sealed class HostResults
{
    /// <summary>More than a host can start before it is suspected.</summary>
    const int MaxJobs = 2 * QueueLimits.MaxConcurrency;

    const int Window = 32;
    const uint LastThree = 0b111;

    static readonly TimeSpan MinProbeInterval = TimeSpan.FromMilliseconds(250), MaxProbeInterval = TimeSpan.FromSeconds(30);

    /// <summary>Less than this is the jitter of reports.</summary>
    static readonly TimeSpan MinFailureTime = TimeSpan.FromMilliseconds(100);

    /// <summary>A bit for each result, set for a failure. The lowest is the latest.</summary>
    uint failures;
    int count;
    TimeSpan probeInterval;

    /// <summary>The jobs that have failed here since the last success, and on no sound host, with the attempts lost.</summary>
    public Dictionary<Dot, int> Jobs { get; } = [];

    public Instant? SucceededAt { get; private set; }

    public Instant? FailedAt { get; private set; }

    /// <summary>The type of the last exception, or another short cause.</summary>
    public string Cause { get; private set; } = "";

    /// <summary>A run that lasts longer does not end like the last failure. Null unless the last result is a failure.</summary>
    public TimeSpan? FailureTime { get; private set; }

    public double FailureRate => count == 0 ? 0 : (double)BitOperations.PopCount(failures) / count;

    /// <summary>Also true for a host without results.</summary>
    public bool IsWorking => (failures & LastThree) != LastThree && FailureRate < 1;

    public bool IsSucceeding => IsWorking && count > 0;

    /// <summary>When another host was last seen to do better.</summary>
    public Instant OutdoneAt { get; private set; }

    /// <summary>Since when it has failed more often in a row than chance explains, while another host works.</summary>
    public Instant? SuspectedSince { get; private set; }

    /// <summary>It is suspected, and another host has succeeded since.</summary>
    public bool IsFailing { get; set; }

    /// <summary>When it gets its next job, while it is suspected.</summary>
    public Instant ProbeAt { get; private set; }

    /// <summary>When it gets a job that no other host has room for. Until that is proven, a row of bad jobs may be the cause.</summary>
    public Instant OverflowAt { get; private set; }

    public bool IsDue(Instant now) => SuspectedSince is null || now >= ProbeAt;

    public bool MayGetJob(Instant now) => IsDue(now) || (!IsFailing && now >= OverflowAt);

    public void OnGranted(Instant now)
    {
        if (SuspectedSince is null) return;
        OverflowAt = now + MinProbeInterval;
        if (now < ProbeAt) return;
        probeInterval = 2 * probeInterval < MaxProbeInterval ? 2 * probeInterval : MaxProbeInterval;
        ProbeAt = now + probeInterval;
    }

    /// <param name="isRetry">Many jobs succeed at their second attempt anywhere, so that does not make this host look better.</param>
    public void OnSucceeded(bool isRetry, Instant now)
    {
        OnGoodRuns(isRetry ? 0 : 1);
        SucceededAt = now;
    }

    public void OnGoodRuns(int runs)
    {
        for (var run = 0; run < Math.Min(runs, Window); run++) Add(isFailure: false);
        FailureTime = null;
        Jobs.Clear();
    }

    /// <param name="job">Null for one that says nothing about the host.</param>
    public void OnFailed(Dot? job, string cause, TimeSpan took, Instant now)
    {
        Add(isFailure: true);
        FailureTime = MinFailureTime + (2 * took);
        FailedAt = now;
        Cause = cause;
        if (job is { } key && Jobs.Count < MaxJobs) Jobs.TryAdd(key, 0);
    }

    public void Suspect(Instant now)
    {
        OutdoneAt = now;
        if (SuspectedSince is not null) return;
        SuspectedSince = now;
        probeInterval = MinProbeInterval;
        ProbeAt = OverflowAt = now + probeInterval;
    }

    public void Trust()
    {
        SuspectedSince = null;
        IsFailing = false;
    }

    void Add(bool isFailure)
    {
        failures = (failures << 1) | (isFailure ? 1u : 0);
        count = Math.Min(count + 1, Window);
    }
}
