using Gossip.Core.Queues;
using Gossip.Node.Work;
using Gossip.Node.Workloads;

namespace Gossip;

/// <summary>
/// How a queue is run and stored. Give every host the same values, except for <see cref="Concurrency"/> and <see cref="Priority"/>.
/// The placement options choose the hosts that store it; every host with the handler runs its items.
/// </summary>
public sealed class QueueOptions : PlacementOptions
{
    readonly ResourceAmounts requests = new();
    int? maxRunning;
    int maxBurst = 1;
    (int Starts, TimeSpan Per)? rate;

    /// <summary>How many items this host runs at a time, from 1 to 1,024. Default: 16.</summary>
    public int Concurrency { get; set; } = 16;

    /// <summary>
    /// This host's free slot goes to the queue with the highest priority that has a job ready, and equal ones share. The slots are
    /// <see cref="GossipOptions.MaxConcurrentJobs"/>, which must be set unless the queues use <see cref="Requests"/>. Default: 0.
    /// </summary>
    public int Priority { get; set; }

    /// <summary>After so many failed attempts an item is a dead letter. 1 means no retries. Default: 5.</summary>
    public int MaxAttempts { get; set; } = QueuePolicy.Default.MaxAttempts;

    /// <summary>
    /// How long a run may take, at most 45 days. Then its token is cancelled, and the attempt has failed. Default: null, for no limit.
    /// </summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>The wait after the first failure. It doubles with each further one, plus up to 25 % of jitter. Default: 1 s.</summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromMilliseconds(QueuePolicy.Default.RetryDelay);

    /// <summary>The longest wait between two attempts, unless <see cref="RetryDelay"/> is longer. Default: 5 minutes.</summary>
    public TimeSpan MaxRetryDelay { get; set; } = TimeSpan.FromMilliseconds(QueuePolicy.Default.MaxRetryDelay);

    /// <summary>
    /// With so many waiting items, running items and dead letters, an enqueue fails. At most 10,000,000. Default: 100,000.
    /// </summary>
    public int MaxBacklog { get; set; } = QueuePolicy.Default.MaxBacklog;

    /// <summary>
    /// How long the id, history and result of a finished item are kept, from 1 minute. Beyond 100,000 finished items or 64 MiB of
    /// results, the oldest go earlier. Default: 1 hour.
    /// </summary>
    public TimeSpan Retention { get; set; } = TimeSpan.FromMilliseconds(QueuePolicy.Default.Retention);

    /// <summary>
    /// A finished job keeps its payload and headers for <see cref="Retention"/>, so that it can be run again. Beyond 64 MiB of payloads
    /// and results, the oldest payloads go earlier. Default: false.
    /// </summary>
    public bool KeepPayloads { get; set; }

    /// <summary>
    /// A dead letter is deleted so long after its last attempt, from 1 minute. That cancels the jobs which wait for its success.
    /// Default: null, which keeps it until it is retried or deleted.
    /// </summary>
    public TimeSpan? DeadLetterRetention { get; set; }

    /// <summary>
    /// Over how many owners the items are spread, from 1 to 64. It can be changed at any time. With more than one, a queue can outgrow a
    /// host, but <see cref="MaxBacklog"/> is no longer exact. Default: 1.
    /// </summary>
    public int Shards { get; set; } = QueueSpec.Default.Shards;

    /// <summary>How many hosts store each item before its enqueue returns, if there are so many. From 1 to 5. Default: 2.</summary>
    public int Copies { get; set; } = QueueSpec.Default.Copies;

    /// <summary>An enqueue fails while fewer hosts can store the item. From 1 to <see cref="Copies"/>. Default: 1.</summary>
    public int MinCopies { get; set; } = QueueSpec.Default.MinCopies;

    /// <summary>
    /// True by default: jobs with a key or a concurrency limit never overlap, so they wait for a majority and for hosts that are out of
    /// reach. A minority leaves the backlog to the majority. If false, each side of a partition runs the jobs that it has, with keys and
    /// limits of its own.
    /// </summary>
    public bool RequireMajority { get; set; } = true;

    /// <summary>Lets at most so many items run at a time in the whole cluster. See <see cref="RequireMajority"/>.</summary>
    public QueueOptions LimitConcurrency(int items)
    {
        maxRunning = items;
        return this;
    }

    /// <summary>
    /// Lets at most so many runs start in any such period, in the whole cluster. They are evenly spaced, and retries count. In a
    /// partition, each side has the whole limit.
    /// </summary>
    /// <param name="per">From 100 ms to 366 days.</param>
    public QueueOptions LimitRate(int starts, TimeSpan per) => LimitRate(starts, per, burst: 1);

    /// <summary>
    /// Limits the average rate of starts in the whole cluster, as a token bucket does. Starts that are not used are saved up, so one
    /// period can have <paramref name="burst"/> - 1 more of them.
    /// </summary>
    /// <param name="per">From 100 ms to 366 days.</param>
    /// <param name="burst">How many runs may start at once, from 1.</param>
    public QueueOptions LimitRate(int starts, TimeSpan per, int burst)
    {
        rate = (starts, per);
        maxBurst = burst;
        return this;
    }

    /// <summary>
    /// Starts an item only on a host that has so much of its <see cref="GossipOptions.Resources"/> left, beside its workloads and
    /// other jobs. It is not a limit on what the handler uses.
    /// </summary>
    /// <param name="cpu">Cores, such as <c>2</c> or <c>500m</c>.</param>
    /// <param name="memory">Bytes, such as <c>256Mi</c> or <c>1G</c>.</param>
    public QueueOptions Requests(string? cpu = null, string? memory = null)
    {
        requests.Set(cpu, memory);
        return this;
    }

    /// <summary>
    /// Sets <see cref="MaxAttempts"/> and <see cref="MaxRetryDelay"/> so that a failing item is retried for at least this long. The waits
    /// double from <see cref="RetryDelay"/> up to a 24th of it: for a day, that makes 36 attempts, the later ones hourly.
    /// </summary>
    /// <param name="duration">From 1 second to 366 days.</param>
    public QueueOptions RetryFor(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(duration, TimeSpan.FromDays(366));
        if (RetryDelay <= TimeSpan.Zero) RetryDelay = TimeSpan.FromMilliseconds(1);
        MaxRetryDelay = duration / 24;
        MaxAttempts = 1;
        var policy = ToPolicy();
        for (var waited = 0L; waited < duration.TotalMilliseconds; MaxAttempts++) waited += policy.DelayAfter(MaxAttempts, jitter: 0);
        return this;
    }

    internal RunCost Cost => new(1, requests.MilliCpu, requests.MemoryBytes);

    internal QueueSpec ToSpec() => new(Shards, Copies, MinCopies, ToRules()) { KeepsPayloads = KeepPayloads };

    internal QueuePolicy ToPolicy() => new(
        MaxAttempts, QueueCodec.Milliseconds(RetryDelay), QueueCodec.Milliseconds(RetryDelay > MaxRetryDelay ? RetryDelay : MaxRetryDelay),
        MaxBacklog, Math.Max(QueueCodec.Milliseconds(Retention), RefillTime))
    {
        MaxRunning = maxRunning ?? 0,
        RequiresMajority = RequireMajority,
        Rate = rate?.Starts ?? 0,
        RatePeriod = QueueCodec.Milliseconds(rate?.Per ?? default),
        ExtraBurst = maxBurst - 1,
        DeadLetterRetention = QueueCodec.Milliseconds(DeadLetterRetention ?? default),
    };

    /// <summary>Finished items are kept at least this long, because a new owner learns the last start from them.</summary>
    long RefillTime => rate is ( > 0 and var starts, var per)
        ? (long)Math.Min(Math.Ceiling(per.TotalMilliseconds / starts * maxBurst), QueueCodec.MaxDuration)
        : 0;

    internal IEnumerable<string> Errors()
    {
        if (Concurrency is < 1 or > QueueLimits.MaxConcurrency)
            yield return $"Concurrency: {Concurrency} must be from 1 to {QueueLimits.MaxConcurrency}";
        if (MaxAttempts < 1) yield return $"MaxAttempts: {MaxAttempts} must be at least 1";
        if (WorkTimeout.Error(Timeout) is { } timeout) yield return timeout;
        if (RetryDelay < TimeSpan.Zero) yield return $"RetryDelay: {RetryDelay} must not be negative";
        if (MaxRetryDelay < TimeSpan.Zero) yield return $"MaxRetryDelay: {MaxRetryDelay} must not be negative";
        if (MaxBacklog is < 1 or > QueueLimits.MaxBacklog)
            yield return $"MaxBacklog: {MaxBacklog} must be from 1 to {QueueLimits.MaxBacklog}";
        if (Shards is < 1 or > QueueSlots.Total) yield return $"Shards: {Shards} must be from 1 to {QueueSlots.Total}";
        if (Copies is < 1 or > QueueSpec.MaxCopies) yield return $"Copies: {Copies} must be from 1 to {QueueSpec.MaxCopies}";
        else if (MinCopies < 1 || MinCopies > Copies) yield return $"MinCopies: {MinCopies} must be from 1 to Copies, which is {Copies}";
        if (maxRunning < 1) yield return $"LimitConcurrency: {maxRunning} must be at least 1";
        if (rate is var (starts, per) && (starts < 1 || per.TotalMilliseconds < 100 || per.TotalDays > 366))
            yield return $"LimitRate: {starts} per {per} must be at least 1, in a period from 100 ms to 366 days";
        if (maxBurst < 1) yield return $"LimitRate: a burst of {maxBurst} must be at least 1";
        if (DeadLetterRetention < TimeSpan.FromMinutes(1))
            yield return $"DeadLetterRetention: {DeadLetterRetention} must be at least one minute, or null to keep dead letters";
        foreach (var error in requests.Errors()) yield return $"Requests: {error}";
        if (Shards > 1 && (maxRunning is not null || rate is not null))
            yield return "Shards: must be 1 with LimitConcurrency or LimitRate, because one owner counts for the whole cluster";
        foreach (var error in PlacementErrors()) yield return error;
        // An enqueue is repeated for up to 30 s, and only the remembered id keeps it from being stored twice.
        if (Retention < TimeSpan.FromMinutes(1)) yield return $"Retention: {Retention} must be at least one minute";
    }
}
