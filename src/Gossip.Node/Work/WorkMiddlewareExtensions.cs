using System.Diagnostics.CodeAnalysis;
using Gossip.Node;

namespace Gossip;

/// <summary>Adds middleware. The first that is added is the outermost.</summary>
public static class WorkMiddlewareExtensions
{
    /// <summary>Calls a delegate around each run of a queue item, tick, singleton, shard or in-process workload.</summary>
    /// <param name="middleware">As <see cref="IWorkMiddleware.InvokeAsync"/>.</param>
    public static GossipOptions UseMiddleware(this GossipOptions options, Func<WorkContext, Func<Task>, CancellationToken, Task> middleware)
    {
        ArgumentNullException.ThrowIfNull(middleware);
        options.Middleware.Add(middleware);
        return options;
    }

    /// <summary>Calls a class around each run of a queue item, tick, singleton, shard or in-process workload.</summary>
    public static GossipOptions UseMiddleware<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this GossipOptions options) where T : class, IWorkMiddleware =>
        options.UseMiddleware((work, run, stop) => HostApp.CallAsync<T>(work.Services, one => one.InvokeAsync(work, run, stop)));
}
