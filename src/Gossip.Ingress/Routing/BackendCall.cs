using System.Runtime.CompilerServices;
using Gossip.Node.Traffic;

namespace Gossip.Ingress.Routing;

/// <summary>One request or connection to a backend. It counts as the Service's load, and waits while the Service wakes.</summary>
sealed class BackendCall : IDisposable
{
    readonly Snapshot cluster;
    readonly Backend backend;
    readonly ServiceCall? call;

    public BackendCall(Snapshot cluster, Backend backend, ServiceLoad load)
    {
        this.cluster = cluster;
        this.backend = backend;
        if (backend.Service is { } service) call = cluster.Traffic?.Begin(service, load);
    }

    /// <summary>Why the Service did not wake; null if that was not the problem.</summary>
    public string? Failure => call?.Failure is { Length: > 0 } failure ? failure : null;

    /// <summary>The servers to try. Asking for the next means that the last has accepted no connection.</summary>
    public async IAsyncEnumerable<Server> ServersAsync(
        Func<Backend, IEnumerable<Server>> order, [EnumeratorCancellation] CancellationToken cancel)
    {
        if (call is null || backend.FindAgain is not { } find)
        {
            foreach (var server in order(backend)) yield return server;
            yield break;
        }
        Backend current;
        do
        {
            // The request's own view may be from before a drain.
            current = find(cluster.BackendsOf(call.Routes.View));
            foreach (var server in order(current)) yield return server;
        }
        while (await call.WaitAsync(wasRefused: !current.Servers.IsEmpty, cancel));
    }

    public void Dispose() => call?.Dispose();
}
