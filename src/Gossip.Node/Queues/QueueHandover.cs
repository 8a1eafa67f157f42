using Gossip.Core.Queues;
using Gossip.Node.Features;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Queues;

/// <summary>Keeps a stopping host alive while it has items that no remaining host has, and logs what it leaves behind.</summary>
sealed partial class QueueHandover(FeatureContext context)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250), WarnInterval = TimeSpan.FromSeconds(5);

    /// <summary>For a handover without progress, since a host's shutdown timeout can be infinite.</summary>
    public static readonly TimeSpan MaxStall = TimeSpan.FromMinutes(1);

    readonly ILogger logger = context.App.Logger;

    /// <summary>The process may be killed before its own timeout, and the last of these lines then has the count.</summary>
    public async Task WarnWhileSlowAsync()
    {
        while (true)
        {
            await Task.Delay(WarnInterval, context.App.Time).ConfigureAwait(false);
            if (await CountAsync().ConfigureAwait(false) is not { } left) return;
            if (left.Unsent > 0) LogSlow(left.Unsent);
        }
    }

    /// <param name="hurry">The host's shutdown timeout.</param>
    /// <returns>False if items are lost, or were left behind for lack of time.</returns>
    public async Task<bool> FinishAsync(CancellationToken hurry)
    {
        var time = context.App.Time;
        var maxStall = hurry.CanBeCanceled ? MaxStall : context.Options.LeaveWithin;
        var progressAt = time.GetTimestamp();
        if (await CountAsync().ConfigureAwait(false) is not { } left) return true;
        while (left.Unsent > 0 && !hurry.IsCancellationRequested && time.GetElapsedTime(progressAt) < maxStall)
        {
            await Task.Delay(PollInterval, time, hurry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (await CountAsync().ConfigureAwait(false) is not { } now) break;
            if (now.Unsent < left.Unsent) progressAt = time.GetTimestamp();
            left = now;
        }
        if (context.Options.DataFolder is { } directory)
        {
            if (left.Unsent > 0) LogStranded(left.Unsent, directory);
            if (left.WithoutHost > 0) LogKept(left.WithoutHost, directory);
            return left.Unsent == 0;
        }
        if (left.Unsent > 0) LogLost(left.Unsent);
        if (left.WithoutHost > 0) LogDiscarded(left.WithoutHost);
        return left.Unsent + left.WithoutHost == 0;
    }

    /// <summary>Null once the node has stopped.</summary>
    async Task<ItemsLeft?> CountAsync() =>
        await context.Loop.AskAsync(new CountItemsLeft(), CancellationToken.None).ConfigureAwait(false) as ItemsLeft;

    [LoggerMessage(125, LogLevel.Error,
        "{Count} unfinished queue items are lost: there is no other host to take them. "
        + "That includes schedules that were added at run time. Set DataFolder to keep them across a restart")]
    partial void LogDiscarded(int count);

    [LoggerMessage(126, LogLevel.Warning, "{Count} unfinished queue items are not handed over yet. Do not kill this process")]
    partial void LogSlow(int count);

    [LoggerMessage(127, LogLevel.Error, "{Count} unfinished queue items were not handed over in time, and are lost unless another host "
        + "still has them. Raise HostOptions.ShutdownTimeout, stop one host at a time, or set DataFolder")]
    partial void LogLost(int count);

    [LoggerMessage(128, LogLevel.Error,
        "{Count} unfinished queue items were not handed over in time. Start a host on {Directory} again, or they are lost")]
    partial void LogStranded(int count, string directory);

    [LoggerMessage(129, LogLevel.Information, "{Count} unfinished queue items stay in {Directory}: there is no other host to take them")]
    partial void LogKept(int count, string directory);
}
