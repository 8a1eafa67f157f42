using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Driving;

/// <summary>
/// Reports when an app's <c>Main</c> only waits for its host. <c>Run</c> blocks from when <c>StartAsync</c> has returned its task until
/// the host is disposed.
/// </summary>
sealed class ObservedHost(IHost inner, Action<bool> onMainWaits) : IHost, IAsyncDisposable
{
    public IServiceProvider Services => inner.Services;

    /// <summary>Wraps the host that a builder has registered.</summary>
    public static void Register(IServiceCollection services, Action<bool> onMainWaits)
    {
        if (services.LastOrDefault(service => service.ServiceType == typeof(IHost))?.ImplementationFactory is not { } create) return;
        services.AddSingleton<IHost>(provider => new ObservedHost((IHost)create(provider), onMainWaits));
    }

    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        var start = inner.StartAsync(cancellationToken);
        onMainWaits(true);
        return start;
    }

    public Task StopAsync(CancellationToken cancellationToken = default) => inner.StopAsync(cancellationToken);

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public async ValueTask DisposeAsync()
    {
        try
        {
            if (inner is IAsyncDisposable disposable) await disposable.DisposeAsync();
            else inner.Dispose();
        }
        finally
        {
            onMainWaits(false);
        }
    }
}
