using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Node.Traffic;

/// <summary>Wakes a workload for a client that is about to open a session with one of its pods.</summary>
static class SessionWake
{
    public const string Caller = "an exec, cp or port-forward session";

    /// <summary>Time for the client's next requests, however short the idle timeout is.</summary>
    static readonly TimeSpan Linger = TimeSpan.FromSeconds(5);

    /// <summary>A pod that has run so long without getting ready is probably what the user wants to look into.</summary>
    static readonly TimeSpan MaxUnready = TimeSpan.FromMinutes(1);

    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <returns>Why it has no usable pod; null once it has one.</returns>
    public static async Task<string?> WakeAsync(ObjectName workload, ObjectName service, ServiceTraffic traffic, CancellationToken cancel)
    {
        var target = new ServiceTarget(traffic, service, ServiceLoad.OneConnection, _ => [], Caller);
        try
        {
            var startedAt = traffic.Time.GetTimestamp();
            while (!HasUsablePod(workload, target.Routes.View, traffic.Time.GetUtcNow()))
            {
                if (traffic.Time.GetElapsedTime(startedAt) > target.Limits.Total) return "no pod became ready in time";
                if (await target.WaitAsync(CheckInterval, cancel).ConfigureAwait(false) is { } failure) return failure;
                cancel.ThrowIfCancellationRequested();
            }
            return null;
        }
        finally
        {
            _ = ReleaseLaterAsync(target, traffic.Time);
        }
    }

    static bool HasUsablePod(ObjectName workload, ClusterView view, DateTimeOffset now) =>
        view.Sleepers.Find(workload) is { State.Phase: SleepPhase.Awake } sleeper
        && view.PodsOf(sleeper.Uid).Any(pod => pod is { Deleting: false, Standing.Status: { Phase: PodPhase.Running } status }
            && (pod.Ready || now - DateTimeOffset.FromUnixTimeMilliseconds(status.StartedAt.UnixMilliseconds) > MaxUnready));

    static async Task ReleaseLaterAsync(ServiceTarget target, TimeProvider time)
    {
        await Task.Delay(Linger, time).ConfigureAwait(false);
        target.Dispose();
    }
}
