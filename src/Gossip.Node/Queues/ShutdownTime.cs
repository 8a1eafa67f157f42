using Microsoft.Extensions.Options;

namespace Gossip.Node.Queues;

/// <summary>How long running jobs and the handover of a vote may go on once the host begins to stop.</summary>
static class ShutdownTime
{
    const string HostOptions = "Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting";
    const string Accessor = $"Microsoft.Extensions.Options.IOptions`1[[{HostOptions}]], Microsoft.Extensions.Options";

    /// <summary>For cancelled handlers to end, and for the node to leave.</summary>
    static readonly TimeSpan MaxReserve = TimeSpan.FromSeconds(5);

    /// <summary>In place of an infinite timeout. A handler that runs until it is cancelled must not keep its host for ever.</summary>
    static readonly TimeSpan Fallback = TimeSpan.FromSeconds(30);

    /// <summary>A timer takes at most 49 days.</summary>
    static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(45);

    public static TimeSpan ForJobs(GossipOptions options, IServiceProvider? services)
    {
        var least = options.LeaveWithin / 4;
        // An app that has shortened LeaveWithin has asked for a quick stop.
        if (options.LeaveWithin < GossipOptions.DefaultLeaveWithin || TimeoutOf(services) is not { } timeout) return least;
        if (timeout < TimeSpan.Zero || timeout > MaxTimeout) timeout = Fallback;
        var time = timeout - (timeout / 2 < MaxReserve ? timeout / 2 : MaxReserve);
        return time > least ? time : least;
    }

    /// <summary>By name, because a reference would force our version of the generic host, and its many packages, on every app.</summary>
    static TimeSpan? TimeoutOf(IServiceProvider? services) =>
        Type.GetType(Accessor) is { } accessor && services?.GetService(accessor) is IOptions<object> options
            ? Type.GetType(HostOptions)?.GetProperty("ShutdownTimeout")?.GetValue(options.Value) as TimeSpan?
            : null;
}
