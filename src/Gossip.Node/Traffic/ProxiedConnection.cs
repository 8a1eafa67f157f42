using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Traffic;

/// <summary>A <see cref="ServiceCall"/> of the network's proxies.</summary>
/// <param name="caller">Null if no NetworkPolicy applies to it.</param>
sealed class ProxiedConnection(ServiceCall call, Balancer accepted, Ipv4? caller, ushort port) : IServiceConnection
{
    bool isForbidden;

    public Balancer Route()
    {
        if (call.Routes.Find(accepted.Name) is not { } current) return accepted with { To = [] };
        var backends = current.TargetsOf(port);
        if (caller is not { } source || call.Routes.Callers is not { } policies) return current with { To = backends };
        var allowed = backends.RemoveAll(backend => !policies.MayCall(current, source, backend));
        isForbidden = allowed.IsEmpty && !backends.IsEmpty;
        return current with { To = allowed };
    }

    public Task<bool> WaitAsync(bool wasRefused, CancellationToken cancel) =>
        accepted.MaySleep && !isForbidden ? call.WaitAsync(wasRefused, cancel) : Task.FromResult(false);

    public void Dispose() => call.Dispose();
}
