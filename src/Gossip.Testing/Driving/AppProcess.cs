using System.Diagnostics;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Driving;

/// <summary>
/// Runs the user's app as a process would. Every host builder announces its <c>Build</c> to diagnostic listeners, which lets this replace
/// services after the app has registered its own.
/// </summary>
sealed class AppProcess(Action<IServiceCollection> configure) : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    static readonly AsyncLocal<AppProcess?> current = new();

    readonly TaskCompletionSource exit = new();
    volatile IHost? host;
    volatile IHostApplicationLifetime? lifetime;
    Action<bool> onMainWaits = _ => { };

    /// <summary>Null until the app has built it.</summary>
    public IHost? Host => host;

    public bool HasStarted => lifetime?.ApplicationStarted.IsCancellationRequested == true;
    public Task Exit => exit.Task;

    /// <summary>Calls an assembly's <c>Main</c>, which returns when the app has stopped.</summary>
    public static Task RunMainAsync(Assembly app, string[] args)
    {
        var main = app.EntryPoint
            ?? throw new InvalidOperationException($"{app.GetName().Name} has no entry point. Name a type of the app.");
        main.Invoke(null, BindingFlags.DoNotWrapExceptions, null, main.GetParameters().Length == 0 ? [] : [args], null);
        return Task.CompletedTask;
    }

    /// <param name="run">Builds a host and runs it until it stops. It may block.</param>
    public void Start(PoolWork pool, Func<Task> run) => pool.StartThread(() =>
    {
        var main = Thread.CurrentThread;
        onMainWaits = waits => pool.ExpectBlocking(main, waits);
        _ = RunAsync(run);
    });

    /// <summary>Like SIGTERM. The app's callbacks run on the thread pool, because they may block.</summary>
    public void Stop() => _ = Task.Run(() => lifetime?.StopApplication());

    async Task RunAsync(Func<Task> run)
    {
        current.Value = this;
        try
        {
            using (DiagnosticListener.AllListeners.Subscribe(this)) await run();
            exit.SetResult();
        }
        catch (Exception error)
        {
            exit.SetException(error);
        }
    }

    public void OnNext(DiagnosticListener value)
    {
        if (current.Value == this && value.Name == "Microsoft.Extensions.Hosting") value.Subscribe(this);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (current.Value != this || host is not null) return;
        if (value is { Key: "HostBuilding", Value: IHostBuilder builder })
            builder.ConfigureServices((_, services) =>
            {
                services.RemoveAll<IHostLifetime>().AddSingleton<IHostLifetime, NoSignals>();
                configure(services);
                ObservedHost.Register(services, onMainWaits);
            });
        if (value is { Key: "HostBuilt", Value: IHost built })
            (lifetime, host) = (built.Services.GetRequiredService<IHostApplicationLifetime>(), built);
    }

    public void OnCompleted() { }
    public void OnError(Exception error) { }

    /// <summary>The default lifetime would take over Ctrl+C and SIGTERM of the test's process.</summary>
    sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;
        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
