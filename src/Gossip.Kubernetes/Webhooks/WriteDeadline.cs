using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Cel;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// Runs the schema, rules, policies and match conditions of one write, within one time limit. Nearly all end at once, on the request's
/// thread. One that needs more starts again in the next lane, which few may use at a time, on threads of their own. So costly rules
/// hold a bounded amount of memory together, and leave the thread pool to other requests. Not thread-safe.
/// </summary>
sealed class WriteDeadline
{
    const long QuickBytes = 4 << 20;

    static readonly TimeSpan QuickTime = TimeSpan.FromMilliseconds(25), MaxWait = TimeSpan.FromSeconds(30);

    /// <summary>The lanes leave this much, so that one slow policy does not disable the quick ones after it.</summary>
    static readonly TimeSpan Reserve = TimeSpan.FromMilliseconds(250);

    /// <summary>A rule that is only somewhat costly does not wait behind those that run to their limit.</summary>
    static readonly Lane[] Lanes =
    [
        new(TimeSpan.FromMilliseconds(200), 24 << 20, new(Math.Clamp(Environment.ProcessorCount / 2, 1, 2))),
        new(Meter.MaxTime, Meter.MaxBytes, new(1)),
    ];

    TimeSpan spent;

    sealed record Lane(TimeSpan Time, long Bytes, SemaphoreSlim Places);

    /// <param name="evaluate">May be called several times, so it has no side effects. It reports an exceeded limit in its result.</param>
    /// <exception cref="RequestRejected">The node is too busy with costly rules.</exception>
    public async ValueTask<T> RunAsync<T>(Func<Meter, T> evaluate, CancellationToken ct) where T : class
    {
        // A write with many policies shares its thread with other requests.
        if (spent > QuickTime) await Task.Yield();
        var result = Attempt(evaluate, Min(QuickTime, Meter.MaxTime - spent), QuickBytes, ct, out var problem);
        foreach (var lane in Lanes)
        {
            if (problem is null) break;
            var time = Min(lane.Time, Meter.MaxTime - Reserve - spent);
            // What is missing is the time for a lane with more memory, and the result must say so.
            if (time <= TimeSpan.Zero) return problem == Meter.TooSlow ? result : Attempt(evaluate, time, QuickBytes, ct, out _);
            result = await InLaneAsync(lane, () => Attempt(evaluate, time, lane.Bytes, ct, out problem), ct);
            spent = Min(spent, Meter.MaxTime - Reserve);
        }
        return result;
    }

    static async Task<T> InLaneAsync<T>(Lane lane, Func<T> attempt, CancellationToken ct)
    {
        if (!await lane.Places.WaitAsync(MaxWait, ct))
            throw new RequestRejected(Statuses.TooMany("this node is busy with costly rules: try again") with { RetryAfter = 5 });
        try
        {
            const TaskCreationOptions OwnThread = TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;
            return await Task.Factory.StartNew(attempt, ct, OwnThread, TaskScheduler.Default);
        }
        finally
        {
            lane.Places.Release();
        }
    }

    T Attempt<T>(Func<Meter, T> evaluate, TimeSpan time, long bytes, CancellationToken ct, out string? problem)
    {
        var meter = new Meter(time, bytes, ct);
        var result = evaluate(meter);
        problem = meter.Problem;
        spent += meter.Elapsed;
        return result;
    }

    static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
