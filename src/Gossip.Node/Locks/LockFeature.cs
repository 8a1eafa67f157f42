using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.State;
using Gossip.Node.Features;
using Gossip.Node.Metrics;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Locks;

/// <summary>Connects the app's callers with the node's <see cref="LockClient"/>.</summary>
sealed partial class LockFeature : IHostFeature
{
    /// <summary>How long a shutdown waits for the app to dispose its locks. The others expire.</summary>
    static readonly TimeSpan DisposeTimeout = TimeSpan.FromSeconds(1);

    readonly FeatureContext context;
    readonly ILogger logger;
    readonly Histogram<double> waitDuration;
    readonly Counter<long> losses;
    readonly ConcurrentDictionary<long, HeldLock> open = [];
    long lastId;
    volatile bool isStopping, hasEnded;

    public LockFeature(FeatureContext context)
    {
        (this.context, logger) = (context, context.App.Logger);
        var meter = context.Meter.Meter;
        waitDuration = meter.CreateHistogram(
            "gossip.lock.wait.duration", "s", "time until a lock was acquired or the wait ended", advice: NodeMeter.Seconds);
        losses = context.Meter.Totals.FromZero(
            meter.CreateCounter<long>("gossip.lock.losses", "{lock}", "locks that could not be renewed"));
    }

    public bool IsStopping => isStopping;

    /// <summary>Waits without a timeout.</summary>
    /// <exception cref="OperationCanceledException">Also when the node has stopped.</exception>
    public async Task<IGossipLock> AcquireAsync(LockScope scope, string name, CancellationToken cancel) =>
        (await AcquireAsync(scope, name, Timeout.InfiniteTimeSpan, cancel).ConfigureAwait(false))!;

    /// <summary>For declared work, which has no caller to tell that this host holds too many locks, and so keeps trying.</summary>
    public async Task<IGossipLock> AcquireForWorkAsync(LockScope scope, string name, bool fastFailover, CancellationToken cancel)
    {
        while (true)
            try
            {
                return (await AcquireAsync(scope, name, Timeout.InfiniteTimeSpan, fastFailover, cancel).ConfigureAwait(false))!;
            }
            catch (GossipRefusedException error)
            {
                LogRejected(ShownText.Of(FullName(scope, name)), error);
                await Task.Delay(RestartDelay.Max, context.App.Time, cancel).ConfigureAwait(false);
            }
    }

    /// <param name="timeout">Null not to wait for a holder: the result is then null if there is one.</param>
    public Task<IGossipLock?> AcquireAsync(LockScope scope, string name, TimeSpan? timeout, CancellationToken cancel) =>
        AcquireAsync(scope, name, timeout, fastFailover: false, cancel);

    async Task<IGossipLock?> AcquireAsync(LockScope scope, string name, TimeSpan? timeout, bool fastFailover, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var held = new HeldLock(Interlocked.Increment(ref lastId), scope, name, ReleaseAsync);
        using var activity = scope == LockScope.Lock ? GossipActivity.AcquireLock(name) : null;
        var (started, result) = (context.App.Time.GetTimestamp(), "cancelled");
        open[held.Id] = held;
        try
        {
            var outcome = await WaitAsync(held, timeout, fastFailover, cancel).ConfigureAwait(false);
            if (outcome.Status == LockStatus.Unavailable) throw new TimeoutException();
            result = outcome.Status == LockStatus.Held ? "acquired" : "busy";
            return outcome.Status == LockStatus.Held ? held : null;
        }
        catch (TimeoutException)
        {
            result = "timeout";
            var why = await ReleaseAsync(held).ConfigureAwait(false);
            if (held.Outcome.Task is { IsCompletedSuccessfully: true, Result.Why: { Length: > 0 } reported }) why = reported;
            activity?.SetStatus(ActivityStatusCode.Error, why);
            throw new TimeoutException($"Lock '{ShownText.Of(name)}' was not acquired in time{(why.Length > 0 ? $": {why}" : "")}.");
        }
        finally
        {
            if (result != "acquired") await ReleaseAsync(held).ConfigureAwait(false);
            activity?.SetTag("gossip.lock.result", result);
            var waited = context.App.Time.GetElapsedTime(started);
            if (scope == LockScope.Lock) waitDuration.Record(waited.TotalSeconds, new KeyValuePair<string, object?>("result", result));
        }
    }

    async Task<LockChanged> WaitAsync(HeldLock held, TimeSpan? timeout, bool fastFailover, CancellationToken cancel)
    {
        var request = new AcquireLock(held.Id, FullName(held.Scope, held.Name), Waits: timeout is not null) { FastFailover = fastFailover };
        if (await context.Loop.AskAsync(request, CancellationToken.None).ConfigureAwait(false) is Refused refused)
            throw refused.Because == RefusedBecause.TooLarge ? new GossipRefusedException(refused.Message) : Stopped();
        if (hasEnded) throw Stopped();
        return await held.Outcome.Task.WaitAsync(timeout ?? Timeout.InfiniteTimeSpan, context.App.Time, cancel).ConfigureAwait(false);
    }

    /// <summary>Returns what a wait was waiting for.</summary>
    public async Task<string> ReleaseAsync(HeldLock held) =>
        open.TryRemove(held.Id, out _)
        && await context.Loop.AskAsync(new ReleaseLock(held.Id), CancellationToken.None).ConfigureAwait(false) is LockReply reply
            ? reply.Why
            : "";

    public async Task<string?> HolderOfAsync(LockScope scope, string name, CancellationToken cancel) =>
        await context.Loop.AskAsync(new FindLockHolder(FullName(scope, name)), cancel).ConfigureAwait(false) switch
        {
            LockHolderIs holder => holder.Node,
            var other => throw new TimeoutException($"The holder of '{ShownText.Of(name)}' is unknown: {((Refused)other).Message}."),
        };

    public void OnEvent(HostEvent hostEvent)
    {
        if (hostEvent is StateTaken taken)
            open.Values.FirstOrDefault(one => one.Outcome.Task is { IsCompletedSuccessfully: true, Result.Token: var token }
                && token == taken.Token && FullName(one.Scope, one.Name) == taken.Group)?.Lose(context.App);
        if (hostEvent is not LockChanged change || !open.TryGetValue(change.Id, out var held)) return;
        if (change.Status != LockStatus.Lost)
        {
            held.Outcome.TrySetResult(change);
            return;
        }
        held.Lose(context.App);
        losses.Add(1);
        LogLost(ShownText.Of(FullName(held.Scope, held.Name)), change.Why);
    }

    public async Task StopAsync(CancellationToken timeout)
    {
        isStopping = true;
        HeldLock[] held = [.. open.Values.Where(one => one is { Scope: LockScope.Lock, Outcome.Task.IsCompletedSuccessfully: true })];
        foreach (var one in held) one.Lose(context.App);
        await Task.WhenAll(held.Select(one => one.Released)).WaitAsync(DisposeTimeout, context.App.Time, timeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void OnLoopEnded()
    {
        (isStopping, hasEnded) = (true, true);
        foreach (var held in open.Values)
        {
            held.Lose(context.App);
            held.Outcome.TrySetCanceled();
        }
    }

    public static string FullName(LockScope scope, string name) => scope switch
    {
        LockScope.Singleton => LockNames.Singleton + name,
        LockScope.Shard => LockNames.Shard + name,
        LockScope.Instance => LockNames.Instance + name,
        _ => LockNames.Lock + name,
    };

    static OperationCanceledException Stopped() => new("The node has stopped.");

    [LoggerMessage(100, LogLevel.Warning, "{Lock} was lost, because it could not be renewed: {Reason}")]
    partial void LogLost(string @lock, string reason);

    [LoggerMessage(112, LogLevel.Error, "{Work} cannot start on this host, which tries again in a minute")]
    partial void LogRejected(string work, Exception error);
}
