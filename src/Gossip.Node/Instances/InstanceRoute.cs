using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Loop;

namespace Gossip.Node.Instances;

/// <summary>This host's requests to one run: those that wait for their response's headers, and those that have not ended.</summary>
sealed record OpenRequests(PendingCount Unanswered, PendingCount Unfinished);

/// <summary>Where one instance runs, as Core signals it. Calls share it, so that they need no turn of the loop. Thread-safe.</summary>
/// <param name="prefersSelf">See <see cref="BeginInstanceUse"/>.</param>
sealed class InstanceRoute(InstanceId id, bool prefersSelf, NodeLoop loop)
{
    /// <summary>The message is a datagram, and each failed attempt needs another.</summary>
    public static readonly TimeSpan HurryInterval = TimeSpan.FromSeconds(1);

    /// <summary>A response that has begun may be endless, and new requests wait during a drain.</summary>
    public static readonly TimeSpan MaxStreamDrain = TimeSpan.FromSeconds(5);

    readonly Lock gate = new();
    readonly Dictionary<NodeId, OpenRequests> byHost = [];
    readonly Lazy<Task<Reply>> begun = new(() => loop.AskAsync(new BeginInstanceUse(id, prefersSelf), CancellationToken.None));
    TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    InstanceFound found = new(null, false, false);
    long usedAt = loop.Time.GetTimestamp();
    long? hurriedAt;
    int calls;
    bool isClosed;

    /// <summary>Begins the use. From its completion on, the route is up to date.</summary>
    public Task BeginAsync() => begun.Value;

    public bool TryAddCall()
    {
        lock (gate)
        {
            if (!isClosed) calls++;
            return !isClosed;
        }
    }

    public void RemoveCall()
    {
        lock (gate)
            if (--calls == 0) usedAt = loop.Time.GetTimestamp();
    }

    public (InstanceFound Found, Task Changed) Peek()
    {
        lock (gate) return (found, changed.Task);
    }

    /// <summary>If the instance is callable, this also counts a request, so that no drain can come in between.</summary>
    public (InstanceFound Found, Task Changed, OpenRequests? Counted) Read()
    {
        lock (gate)
        {
            if (found is not { IsCallable: true, Status.Host.Id: var host }) return (found, changed.Task, null);
            if (!byHost.TryGetValue(host, out var open)) byHost[host] = open = new OpenRequests(new(), new());
            open.Unanswered.Increment();
            open.Unfinished.Increment();
            return (found, changed.Task, open);
        }
    }

    public void Update(InstanceFound latest)
    {
        lock (gate)
        {
            found = latest;
            changed.SetResult();
            changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    public void Hurry()
    {
        lock (gate)
        {
            if (hurriedAt is { } last && loop.Time.GetElapsedTime(last) < HurryInterval / 2) return;
            hurriedAt = loop.Time.GetTimestamp();
        }
        _ = loop.AskAsync(new HurryInstance(id), CancellationToken.None);
    }

    public async Task DrainAsync(NodeId host)
    {
        OpenRequests? open;
        lock (gate)
            if (!byHost.TryGetValue(host, out open)) return;
        await open.Unanswered.WaitForZeroAsync().ConfigureAwait(false);
        await open.Unfinished.WaitForZeroAsync().WaitAsync(MaxStreamDrain, loop.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
            if (byHost.GetValueOrDefault(host) == open && open.Unfinished.WaitForZeroAsync().IsCompleted) byHost.Remove(host);
    }

    /// <summary>Ends the use, if it has had no call for a while. That is soon enough for the instance to fall asleep on time.</summary>
    public bool TryClose(TimeSpan maxLinger)
    {
        lock (gate)
        {
            // Clients may ask for any number of unknown keys.
            var linger = found.Status is null ? TimeSpan.Zero : found.IdleTimeout / 2 ?? maxLinger;
            var idleFor = loop.Time.GetElapsedTime(usedAt);
            var isDue = idleFor >= linger || idleFor >= maxLinger;
            if (isClosed || calls > 0 || !isDue) return false;
            isClosed = true;
        }
        _ = EndAsync();
        return true;
    }

    async Task EndAsync()
    {
        await BeginAsync().ConfigureAwait(false);
        await loop.AskAsync(new EndInstanceUse(id, loop.Time.GetElapsedTime(usedAt)), CancellationToken.None).ConfigureAwait(false);
    }
}
