using System.Collections.Concurrent;
using System.Globalization;
using Gossip.Core.Primitives;

namespace Gossip.Node.Scheduling;

/// <summary>What a rule returned, or how it failed.</summary>
/// <param name="Fault">For people, with the rule's name; empty if it returned.</param>
readonly record struct RuleResult<T>(T? Value, string Fault = "", bool IsTimeout = false);

/// <summary>
/// Calls one rule of the host app with a timeout. A call that outlives its timeout cannot be stopped, so it counts until it returns. The
/// rule is not called again for its pod meanwhile, nor at all while too many are overdue.
/// </summary>
/// <param name="name">For people: <c>host filter disk-quota</c>.</param>
sealed class RuleCaller(string name, TimeSpan timeout, int maxOverdue, HostApp app, TaskScheduler threads)
{
    /// <summary>When each of those calls began.</summary>
    readonly ConcurrentDictionary<PodId, long> overdue = [];

    public async Task<RuleResult<T>> CallAsync<T>(PodId pod, Func<CancellationToken, Task<T>> rule, CancellationToken stop)
    {
        if (OverdueSince(pod) is { } since)
            return TimedOut<T>($"has not returned for {app.Time.GetElapsedTime(since).TotalSeconds:0} s");

        var began = app.Time.GetTimestamp();
        var cancel = new CancellationTokenSource();
        var call = Task.Factory.StartNew(() => rule(cancel.Token), stop, TaskCreationOptions.DenyChildAttach, threads).Unwrap();
        await ((Task)call).WaitAsync(timeout, app.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!call.IsCompleted)
        {
            overdue[pod] = began;
            app.Cancel(cancel);
            _ = ForgetAsync(pod, call);
            return TimedOut<T>($"took longer than {timeout.TotalMilliseconds} ms");
        }
        cancel.Dispose();
        try
        {
            return new RuleResult<T>(await call.ConfigureAwait(false));
        }
        catch (Exception error)
        {
            return new RuleResult<T>(default, $"{name} failed: {error.Message}");
        }
    }

    long? OverdueSince(PodId pod)
    {
        if (overdue.TryGetValue(pod, out var began)) return began;
        var all = overdue.Values;
        return all.Count >= maxOverdue ? all.Min() : null;
    }

    async Task ForgetAsync(PodId pod, Task call)
    {
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        overdue.TryRemove(pod, out _);
    }

    RuleResult<T> TimedOut<T>(FormattableString what) => new(default, $"{name} {what.ToString(CultureInfo.InvariantCulture)}", true);
}
