using Gossip.Core.Locks;
using Gossip.Core.State;
using Gossip.Node.Features;
using Gossip.Node.Locks;
using Gossip.Node.Queues;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.State;

/// <summary>Gives runs their state, and keeps a stopping host alive until other hosts have its copies.</summary>
sealed partial class StateFeature(FeatureContext context) : IHostFeature
{
    const int MaxNames = 10;

    static readonly TimeSpan WarnInterval = TimeSpan.FromSeconds(5);

    readonly Lazy<QueueJson> json = new(() => new QueueJson(context.Options.Queues.Json, context.Options.Legacy));
    readonly ILogger logger = context.App.Logger;

    public IDurableState Of(LockScope scope, IGossipLock held) =>
        new DurableState(LockFeature.FullName(scope, held.Name), held.FencingToken, json, context.Loop.AskAsync);

    public void Start()
    {
        if (context.Options.AcceptLoss) LogAcceptsAnyLoss();
    }

    /// <param name="hurry">The host's shutdown timeout.</param>
    /// <returns>False if data is lost, or was left behind for lack of time.</returns>
    public async Task<bool> HandOverAsync(CancellationToken hurry)
    {
        var time = context.App.Time;
        var maxStall = hurry.CanBeCanceled ? QueueHandover.MaxStall : context.Options.LeaveWithin;
        var interval = maxStall < WarnInterval ? maxStall : WarnInterval;
        var progressAt = time.GetTimestamp();
        var pending = 0;
        Task handover = context.Loop.AskAsync(new HandOverState(), CancellationToken.None);
        while (true)
        {
            await handover.WaitAsync(interval, time, hurry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var reply = await context.Loop.AskAsync(new CountStateLeft(), CancellationToken.None).ConfigureAwait(false);
            if (reply is not StateLeft left) return true; // The node has failed, which is reported elsewhere.

            if (left.Pending < pending) progressAt = time.GetTimestamp();
            pending = left.Pending;
            if (handover.IsCompleted || hurry.IsCancellationRequested || time.GetElapsedTime(progressAt) >= maxStall) return Report(left);

            // The process may be killed before its own timeout, and the last of these lines then says what is lost.
            if (Describe(left) is { Length: > 0 } what) LogSlow(what);
        }
    }

    bool Report(StateLeft left)
    {
        if (Describe(left) is not { Length: > 0 } what) return true;
        if (context.Options.DataFolder is not { } directory) LogLost(what);
        else if (left.Pending > 0) LogStranded(what, directory);
        else return true;
        return false;
    }

    static string Describe(StateLeft left)
    {
        var named = left.OnlyHere.FindAll(group => !LockNames.IsOfInstance(group));
        List<string> parts = [.. named.Take(MaxNames).Select(group => $"the state of {group}")];
        if (named.Count > MaxNames) parts.Add($"the state of {named.Count - MaxNames} more singletons and shards");
        if (left.OnlyHere.Count > named.Count) parts.Add($"the state of {left.OnlyHere.Count - named.Count} instances");
        if (left.Instances > 0) parts.Add($"the keys and arguments of {left.Instances} instances");
        return string.Join(", ", parts);
    }

    [LoggerMessage(150, LogLevel.Error, "this host exits with the only copy of {What}. That is lost, unless another host still has it. "
        + "Set DataFolder, or start the next host first and raise HostOptions.ShutdownTimeout")]
    partial void LogLost(string what);

    [LoggerMessage(360, LogLevel.Error, "there was no time to hand over {What}. Start a host on {Directory} again, or that is lost")]
    partial void LogStranded(string what, string directory);

    [LoggerMessage(361, LogLevel.Warning, "this host still has the only copy of {What}. Do not kill this process")]
    partial void LogSlow(string what);

    [LoggerMessage(362, LogLevel.Warning, "AcceptLoss is on, so any later outage can become a loss of acknowledged writes. "
        + "Turn it off after this start. AcceptStateLoss accepts one loss only")]
    partial void LogAcceptsAnyLoss();
}
