using System.Net;
using Gossip.Node.Transport.Nat;

namespace Gossip.Images.Registries;

/// <summary>
/// Connects to whichever address of a name answers first. .NET tries one after another, so on a network that drops IPv6 it would time
/// out before it came to IPv4. Source: RFC 8305.
/// </summary>
static class RegistryDialer
{
    const int HeadStartMs = 300;

    public static async ValueTask<Stream> ConnectAsync(DnsEndPoint server, CancellationToken cancel)
    {
        var addresses = await Dns.GetHostAddressesAsync(server.Host, cancel).ConfigureAwait(false);
        var alternating = addresses.GroupBy(address => address.AddressFamily).SelectMany(family => family.Index())
            .OrderBy(one => one.Index);
        return await ConnectAsync([.. alternating.Select(one => new IPEndPoint(one.Item, server.Port))], cancel).ConfigureAwait(false);
    }

    public static async Task<Stream> ConnectAsync(List<IPEndPoint> addresses, CancellationToken cancel)
    {
        var failures = 0;
        // The last failure is final, so that the error names its cause.
        var (_, stream) = await DialRace.RunAsync(
            addresses, _ => HeadStartMs, (address, ended) => Dialer.OpenAsync(address, Timeout.InfiniteTimeSpan, ended),
            isFinal: (_, _) => ++failures == addresses.Count, cancel).ConfigureAwait(false);
        return stream;
    }
}
