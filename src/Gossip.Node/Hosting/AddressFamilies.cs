using System.Net;
using System.Net.Sockets;
using Gossip.Node.Transport;

namespace Gossip.Node;

/// <summary>Chooses between IPv4 and IPv6 for a node without a bind address. It stays with IPv4 wherever that works.</summary>
static class AddressFamilies
{
    /// <summary>The family of the address to advertise.</summary>
    /// <param name="own">The machine's usable addresses.</param>
    public static AddressFamily Choose(IEnumerable<Seed> seeds, IReadOnlyList<LocalAddress> own) =>
        OfSeeds(seeds) ?? (own.Count > 0 && !HasIPv4(own) ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork);

    /// <summary>The network or its DNS is not up yet, and the seeds may turn out to have only IPv6.</summary>
    public static bool IsUndecided(IReadOnlyList<Seed> seeds, IReadOnlyList<LocalAddress> own)
    {
        var mayUseIPv6 = own.Any(local => local.Address.AddressFamily == AddressFamily.InterNetworkV6)
            || !HasIPv4(own.Where(local => local.HasGateway));
        return seeds.Count > 0 && seeds.All(seed => seed.Addresses.IsEmpty) && mayUseIPv6;
    }

    /// <summary>The best address of the seeds' family; null if there is none, or the seeds do not decide.</summary>
    /// <param name="own">The machine's usable addresses, the best first.</param>
    public static IPAddress? AddressFor(IReadOnlyList<Seed> seeds, IEnumerable<LocalAddress> own)
    {
        var family = OfSeeds(seeds);
        var addresses = own.Select(local => local.Address).Where(address => address.AddressFamily == family).ToList();
        return addresses.Find(address => Fits(seeds, address)) ?? addresses.FirstOrDefault();
    }

    /// <summary>Whether a seed has an address of this kind. A private IPv6 network may not reach its machines' public addresses.</summary>
    public static bool Fits(IEnumerable<Seed> seeds, IPAddress own) =>
        seeds.Where(seed => !seed.IsGuess).SelectMany(seed => seed.Addresses).Select(address => address.ToIPAddress())
            .Any(seed => seed.AddressFamily == own.AddressFamily && seed.IsIPv6UniqueLocal == own.IsIPv6UniqueLocal);

    /// <summary>Null if the seeds have addresses of both families, or none.</summary>
    public static AddressFamily? OfSeeds(IEnumerable<Seed> seeds)
    {
        var addresses = seeds.Where(seed => !seed.IsGuess).SelectMany(seed => seed.Addresses).Select(one => one.ToIPAddress()).ToList();
        // A machine's own name often resolves to 127.0.1.1, whatever its network has.
        if (!addresses.TrueForAll(IPAddress.IsLoopback)) addresses.RemoveAll(IPAddress.IsLoopback);
        return addresses.Select(address => address.AddressFamily).Distinct().ToList() is [var only] ? only : null;
    }

    static bool HasIPv4(IEnumerable<LocalAddress> own) => own.Any(local => local.Address.AddressFamily == AddressFamily.InterNetwork);
}
