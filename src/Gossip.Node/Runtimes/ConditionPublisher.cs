using System.Threading.Channels;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Node.Loop;

namespace Gossip.Node.Runtimes;

/// <summary>Keeps a node's <see cref="ReportedConditions"/> equal to what its runtimes, network and health checks have set.</summary>
sealed class ConditionPublisher
{
    const int MaxMessageBytes = 1024;

    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Deleting a node deletes its conditions, and a node that was only cut off comes back.</summary>
    static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(30);

    /// <summary>A leftover object does no harm, so it must not hold up a shutdown.</summary>
    static readonly TimeSpan WithdrawTimeout = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    readonly SortedDictionary<string, NodeCondition> conditions = new(StringComparer.Ordinal);
    TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile bool isStored;

    /// <summary>Published too. Null on a node without an API, which then stores nothing while all is well.</summary>
    public MachineInfo? Machine { get; set; }

    /// <summary>Thread-safe, and may be called before the node runs.</summary>
    public void Set(NodeCondition condition)
    {
        condition = condition with { Message = Codec.Cut(condition.Message, MaxMessageBytes) };
        lock (gate)
        {
            if (condition.Message.Length == 0 ? !conditions.Remove(condition.Type) : conditions.ContainsValue(condition)) return;
            if (condition.Message.Length > 0) conditions[condition.Type] = condition;
            changed.TrySetResult();
        }
    }

    public async Task RunAsync(string node, NodeLoop loop, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                NodeCondition[] desired;
                lock (gate) (desired, changed) = ([.. conditions.Values], new(TaskCreationOptions.RunContinuationsAsynchronously));
                // Before the sync, the object of an earlier run may be unknown here.
                var isDone = loop.IsSynced && await StoreAsync(node, desired, loop, stop).ConfigureAwait(false);
                var delay = !isDone ? RetryDelay : desired.Length > 0 ? RecheckInterval : Timeout.InfiniteTimeSpan;
                await changed.Task.WaitAsync(delay, loop.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stop.ThrowIfCancellationRequested();
            }
        }
        catch (Exception end) when (end is ChannelClosedException or OperationCanceledException)
        {
            // The node has stopped.
        }
    }

    /// <summary>For a node that leaves the cluster.</summary>
    public async Task WithdrawAsync(string node, NodeLoop loop, CancellationToken cancel)
    {
        if (!isStored) return;
        Task deleted = loop.AskAsync(new DeleteObject(ReportedConditions.NameOf(node), Grace: null) { NeedsNoMajority = true }, cancel);
        await deleted.WaitAsync(WithdrawTimeout, loop.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task<bool> StoreAsync(string node, NodeCondition[] desired, NodeLoop loop, CancellationToken stop)
    {
        if (await loop.AskAsync(Look.WithoutPods, stop).ConfigureAwait(false) is not Seen { View: var view }) return false;
        isStored = desired.Length > 0 || Machine is not null;
        if (ReportedConditions.Of(node, view).SequenceEqual(desired) && ReportedConditions.MachineOf(node, view) == Machine) return true;
        var name = ReportedConditions.NameOf(node);
        var now = new WallTime(loop.Time.GetUtcNow().ToUnixTimeMilliseconds());
        var fields = ReportedConditions.Fields(node, desired, Machine, view, now);
        Request write = !isStored ? new DeleteObject(name, Grace: null) { NeedsNoMajority = true }
            : view.ObjectIndex.Find(name) is { } stored ? new ReplaceObject(name, stored.Version, fields)
            : new CreateObject(name, "gossip.dev/v1", fields);
        return await loop.AskAsync(write, stop).ConfigureAwait(false) is ObjectStored or Deleted;
    }
}
