using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Links;
using Gossip.Node.Loop;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Node;

/// <summary>What a node uses of its host app. A node without one has no loggers and no services.</summary>
sealed record HostApp(ILoggerFactory? Loggers = null, IServiceProvider? Services = null)
{
    readonly TokenCanceller canceller = new(Loggers?.CreateLogger("Gossip.Node") ?? NullLogger.Instance);
    readonly IHealthSource[] healthSources = [.. Services?.GetService<IEnumerable<IHealthSource>>() ?? []];

    public ILogger Logger { get; } = Loggers?.CreateLogger("Gossip.Node") ?? NullLogger.Instance;

    public IHostEnvironment? Environment { get; } = Services?.GetService<IHostEnvironment>();

    /// <summary>Null outside of a test cluster.</summary>
    public ISandbox? Sandbox { get; init; }

    /// <summary>Completes when the hosted services that were registered before the node have started.</summary>
    public Task Ready { get; init; } = Task.CompletedTask;

    /// <summary>Cancelled when all hosted services have started, the web server among them. Null without a host.</summary>
    public CancellationToken? Started { get; init; }

    /// <summary>Set by Gossip.AspNetCore when the web server starts.</summary>
    public LinkedApp? Web { get; set; }

    /// <summary>The source of every time and delay outside of Core.</summary>
    public TimeProvider Time => Sandbox?.Time ?? TimeProvider.System;

    /// <summary>Both clocks, as the event loop gives them to Core.</summary>
    public Now Now => Clocks.Read(Time);

    /// <summary>The problems that Core cannot see.</summary>
    public IEnumerable<HealthProblem> CheckHealth() =>
        healthSources is [] ? [] : healthSources.Select(source => source.Check(Time)).OfType<HealthProblem>();

    /// <summary>If the app is still starting, reports that now, and later that it has started.</summary>
    public void ReportServing(IPodReports reports)
    {
        if (Started is not { IsCancellationRequested: false, CanBeCanceled: true } started) return;
        reports.Report(new HostServing(false));
        started.Register(() => reports.Report(new HostServing(true)));
    }

    public LinkedTimeout Timeout(TimeSpan delay, CancellationToken cancel) => new(delay, Time, cancel);

    /// <summary>Shows a test cluster that the app's code of this name runs here, until the result is disposed.</summary>
    /// <param name="index">Of a shard or a replica.</param>
    public IDisposable? Track(string name, int index = 0) => Sandbox?.Track(name, index);

    public ILogger LoggerOf(string category) => Loggers?.CreateLogger(category) ?? NullLogger.Instance;

    /// <summary>Starts work off the event loop, without the caller's ambient state, such as its trace.</summary>
    public Task Run(Func<Task> work)
    {
        using (ExecutionContext.SuppressFlow()) return Task.Run(work);
    }

    /// <summary>
    /// Cancels a token that the app's code sees. Callbacks, and so linked tokens, wait neither for the thread pool nor for another
    /// token's callbacks, and never run on the caller's thread.
    /// </summary>
    public void Cancel(CancellationTokenSource source)
    {
        if (source.IsCancellationRequested) return;
        // A test cluster advances its clock when the pool is idle, and would not see another thread.
        if (Sandbox is not null) _ = source.CancelAsync();
        else canceller.Cancel(source);
    }

    /// <summary>Calls a class of the app: the registered service if there is one, or else an instance for this call.</summary>
    public static async Task CallAsync<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        IServiceProvider services, Func<T, Task> call) where T : class
    {
        if (services.GetService<T>() is { } registered)
        {
            await call(registered); // The scope disposes it.
            return;
        }
        var created = ActivatorUtilities.CreateInstance<T>(services);
        try
        {
            await call(created);
        }
        finally
        {
            if (created is IAsyncDisposable disposable) await disposable.DisposeAsync();
            else (created as IDisposable)?.Dispose();
        }
    }
}

sealed class NoServices : IServiceProvider
{
    public static readonly NoServices Instance = new();

    public object? GetService(Type serviceType) => null;
}
