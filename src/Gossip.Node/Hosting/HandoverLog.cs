using Gossip.Core.Locks;
using Gossip.Core.Queues;
using Gossip.Core.Shutdown;
using Gossip.Core.State;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Logs the data that a stopping host has not handed over.</summary>
/// <param name="directory">Null if the host has no data directory.</param>
sealed class HandoverLog(ILogger logger, string? directory)
{
    const int MaxNames = 10;

    public void Warn(DataLeft left)
    {
        if (left.Details is ItemsLeft items) ItemsLeftLog.LogSlow(logger, items.Unsent);
        else if (left.Details is StateLeft state) StateLeftLog.LogSlow(logger, Describe(state));
    }

    /// <summary>For the last count.</summary>
    public void Report(DataLeft left)
    {
        if (left.Details is ItemsLeft items) Report(items);
        else if (left.Details is StateLeft state && left.IsLoss(hasDataDirectory: directory is not null)) Report(state);
    }

    void Report(ItemsLeft left)
    {
        if (directory is null)
        {
            if (left.Unsent > 0) ItemsLeftLog.LogLost(logger, left.Unsent);
            if (left.WithoutHost > 0) ItemsLeftLog.LogDiscarded(logger, left.WithoutHost);
            return;
        }
        if (left.Unsent > 0) ItemsLeftLog.LogStranded(logger, left.Unsent, directory);
        if (left.WithoutHost > 0) ItemsLeftLog.LogKept(logger, left.WithoutHost, directory);
    }

    void Report(StateLeft left)
    {
        if (directory is null) StateLeftLog.LogLost(logger, Describe(left));
        else StateLeftLog.LogStranded(logger, Describe(left), directory);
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
}

static partial class ItemsLeftLog
{
    [LoggerMessage(125, LogLevel.Error,
        "{Count} unfinished queue items are lost: there is no other host to take them. "
        + "That includes schedules that were added at run time. Set DataFolder to keep them across a restart")]
    public static partial void LogDiscarded(ILogger logger, int count);

    [LoggerMessage(126, LogLevel.Warning, "{Count} unfinished queue items are not handed over yet. Do not kill this process")]
    public static partial void LogSlow(ILogger logger, int count);

    [LoggerMessage(127, LogLevel.Error, "{Count} unfinished queue items were not handed over in time, and are lost unless another host "
        + "still has them. Raise HostOptions.ShutdownTimeout, stop one host at a time, or set DataFolder")]
    public static partial void LogLost(ILogger logger, int count);

    [LoggerMessage(128, LogLevel.Error,
        "{Count} unfinished queue items were not handed over in time. Start a host on {Directory} again, or they are lost")]
    public static partial void LogStranded(ILogger logger, int count, string directory);

    [LoggerMessage(129, LogLevel.Information, "{Count} unfinished queue items stay in {Directory}: there is no other host to take them")]
    public static partial void LogKept(ILogger logger, int count, string directory);
}

static partial class StateLeftLog
{
    [LoggerMessage(150, LogLevel.Error, "this host exits with the only copy of {What}. That is lost, unless another host still has it. "
        + "Set DataFolder, or start the next host first and raise HostOptions.ShutdownTimeout")]
    public static partial void LogLost(ILogger logger, string what);

    [LoggerMessage(360, LogLevel.Error, "there was no time to hand over {What}. Start a host on {Directory} again, or that is lost")]
    public static partial void LogStranded(ILogger logger, string what, string directory);

    [LoggerMessage(361, LogLevel.Warning, "this host still has the only copy of {What}. Do not kill this process")]
    public static partial void LogSlow(ILogger logger, string what);
}
