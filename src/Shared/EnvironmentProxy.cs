using System.Net;

namespace Gossip;

/// <summary>
/// The proxy of the environment, with the exceptions that kubectl and Docker make and .NET does not: loopback, and in <c>NO_PROXY</c>
/// networks, <c>*</c>, and the subdomains of a name without a leading dot.
/// </summary>
sealed class EnvironmentProxy(IWebProxy proxy, string noProxy) : IWebProxy
{
    public ICredentials? Credentials { get => proxy.Credentials; set => throw new NotSupportedException(); }

    public static EnvironmentProxy Read() => new(
        HttpClient.DefaultProxy, $"{Environment.GetEnvironmentVariable("NO_PROXY")},{Environment.GetEnvironmentVariable("no_proxy")}");

    public Uri? GetProxy(Uri destination) => proxy.GetProxy(destination);

    public bool IsBypassed(Uri host) => host.IsLoopback || proxy.IsBypassed(host)
        || noProxy.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Any(entry => Matches(entry, host));

    static bool Matches(string entry, Uri url)
    {
        if (entry == "*") return true;
        if (IPAddress.TryParse(url.IdnHost, out var address) && IPNetwork.TryParse(entry, out var network))
            return network.Contains(address);
        var suffix = entry.TrimStart('*') is ['.', ..] domain ? domain : $".{entry}";
        return $".{url.IdnHost}".EndsWith(suffix, StringComparison.OrdinalIgnoreCase)
            || $".{url.Host}:{url.Port}".EndsWith(suffix, StringComparison.OrdinalIgnoreCase);
    }
}
