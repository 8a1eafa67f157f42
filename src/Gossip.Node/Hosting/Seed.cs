using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;

namespace Gossip.Node;

/// <summary>One seed as it was given, and what it stands for now; no addresses for a name that nobody could resolve.</summary>
/// <param name="IsGuess">Nobody gave it: it is one of the <see cref="Neighbours"/>.</param>
sealed record Seed(string Text, ImmutableArray<NodeAddress> Addresses, string Problem = "", bool IsGuess = false)
{
    /// <inheritdoc cref="Core.Membership.NodeConfig.SeedHints"/>
    public bool IsHint { get; init; }

    /// <summary>Looks its name up: every address that it has now.</summary>
    /// <exception cref="FormatException">It is no <c>host:port</c>.</exception>
    public static async Task<Seed> FindAsync(string text, CancellationToken cancel)
    {
        if (!AddressReader.TryReadSeed(text, out var read, out var problem)) throw new FormatException(problem);
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(read.Host, cancel).ConfigureAwait(false);
            return new Seed(text, [.. addresses.Select(address => Transport.Addresses.ToNodeAddress(address, read.Port))]);
        }
        catch (SocketException unknown)
        {
            return new Seed(text, [], unknown.Message);
        }
    }
}
