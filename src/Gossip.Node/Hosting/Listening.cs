using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Transport;

namespace Gossip.Node;

/// <summary>Where a node listens, under which name, and whom of its own machine it asks first (docs/reference/options.md).</summary>
/// <param name="Name">As set, or the data directory's, or the machine's.</param>
/// <param name="Neighbours">Null when its port was set.</param>
/// <param name="IsClosed">Only this machine reaches it, though nobody asked for that.</param>
sealed record Listening(NetworkTransport Transport, string Name, Neighbours? Neighbours, bool IsClosed)
{
    /// <exception cref="GossipStartException">It cannot listen there.</exception>
    public static Listening Open(GossipOptions options, IReadOnlyList<Seed> seeds, DataFolder folder)
    {
        var isClosed = options.BindAddress is null && options.Advertise is null && !options.HasSeeds;
        var (address, advertised) = isClosed ? (IPAddress.Loopback, null) : AddressesOf(options, seeds);
        var (transport, taken) = options.Port is { } port
            ? (Bind(options, address, port, advertised), port)
            : BindFirstFree(options, address, advertised);
        var name = options.Name ?? DataFolder.StoredName(folder.LastingPath) ?? NewName(options, folder, transport.Address.Port, taken);
        var neighbours = options.Port is null ? new Neighbours(options, address, LocalAddressOf(address, advertised), taken) : null;
        return new Listening(transport, name, neighbours, isClosed);
    }

    /// <summary>The machine's name, with a number wherever another host of the machine may have that.</summary>
    static string NewName(GossipOptions options, DataFolder folder, int port, int requestedPort)
    {
        // A platform that assigns ports may put several replicas on one machine.
        var mayShareMachine = options.Port is null || options.SeedSource is not null;
        var isFirst = folder.Siblings.Count == 0 && (requestedPort == options.UsualPort || !mayShareMachine);
        if (isFirst) return MachineFacts.Name();

        // A name that is stored outlives the port, which another host may have by then.
        return Numbered(MachineFacts.Name(), folder.LastingPath is null ? port : Random.Shared.Next(100_000, 1_000_000));
    }

    /// <summary>Whether the sender may be another app of this machine, which tries the same ports without being told to.</summary>
    public bool MayBeOtherApp(GossipOptions options, NodeAddress sender) =>
        (options.Port is null || options.Port == options.UsualPort)
        && (IPAddress.IsLoopback(sender.ToIPAddress()) || sender.ToIPAddress().Equals(Transport.Address.ToIPAddress()));

    /// <returns>The port is 0 if all of the list are taken, and the system chose one.</returns>
    static (NetworkTransport Transport, int Port) BindFirstFree(GossipOptions options, IPAddress address, IPEndPoint? advertised)
    {
        foreach (var port in Neighbours.Ports(options))
        {
            try
            {
                return (Bind(options, address, port, advertised), port);
            }
            catch (GossipStartException taken) when (taken.Option == nameof(GossipOptions.Port))
            {
                // Try the next.
            }
        }
        return (Bind(options, address, 0, advertised), 0);
    }

    static IPAddress LocalAddressOf(IPAddress bound, IPEndPoint? advertised)
    {
        if (bound.Equals(IPAddress.Any)) return IPAddress.Loopback;
        if (!bound.Equals(IPAddress.IPv6Any)) return bound;
        return advertised?.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Loopback : IPAddress.IPv6Loopback;
    }

    /// <summary>The address to bind, and the one that others are told if it differs.</summary>
    static (IPAddress Bind, IPEndPoint? Advertised) AddressesOf(GossipOptions options, IReadOnlyList<Seed> seeds)
    {
        IPEndPoint? told = null;
        if (options.Advertise is { } text && !AddressReader.TryReadAdvertised(text, out told, out var problem))
            throw new FormatException(problem);
        if (options.BindAddress is { } given)
        {
            if (!AddressReader.TryReadIp(given, out var bind, out var wrong)) throw new FormatException(wrong);
            var isAny = bind.Equals(IPAddress.Any) || bind.Equals(IPAddress.IPv6Any);
            return (bind, told ?? (isAny ? OwnOf(bind.AddressFamily) : null));
        }
        // Discovery uses IPv4 multicast.
        if (!Socket.OSSupportsIPv6 || options.Discover) return (IPAddress.Any, told ?? OwnOf(AddressFamily.InterNetwork));
        var own = LocalAddress.Rank(LocalAddress.All());
        var family = told?.AddressFamily ?? AddressFamilies.Choose(seeds, own);
        // A socket on all IPv6 addresses takes IPv4 too.
        var needsIPv6 = family == AddressFamily.InterNetworkV6 || told is null && AddressFamilies.IsUndecided(seeds, own);
        told ??= AddressFamilies.AddressFor(seeds, own) is { } fitting ? new IPEndPoint(fitting, 0) : OwnOf(family);
        return (needsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, told);

        static IPEndPoint OwnOf(AddressFamily family) => new(MachineFacts.Address(family), 0);
    }

    static NetworkTransport Bind(GossipOptions options, IPAddress address, int port, IPEndPoint? advertised)
    {
        try
        {
            return options.CreateTransport(new IPEndPoint(address, port), advertised, options.Cluster, options.Keyring!);
        }
        catch (SocketException refused)
        {
            throw refused.SocketErrorCode switch
            {
                _ when port == 0 && AnyPort.IsTaken(refused) => new GossipStartException(
                    nameof(GossipOptions.Port), $"found no free port on {address}: {refused.Message}; set one that is free", refused),
                SocketError.AccessDenied when OperatingSystem.IsWindows() => new GossipStartException(
                    nameof(GossipOptions.Port), $"{port} is reserved by Windows, for example for Hyper-V; set another port", refused),
                SocketError.AddressAlreadyInUse => new GossipStartException(
                    nameof(GossipOptions.Port),
                        $"{port} of {address} is in use by another process; set another port, or 0 to use a free one",
                            refused),
                SocketError.AccessDenied =>
                    new GossipStartException(
                        nameof(GossipOptions.Port), $"{port} may not be used by this user; set one above 1023", refused),
                _ => new GossipStartException(
                    nameof(GossipOptions.BindAddress),
                        $"cannot listen on {address}: {refused.Message}; set an address of this machine, or 0.0.0.0 for all", refused),
            };
        }
    }

    /// <summary>Two nodes of one machine need two names.</summary>
    static string Numbered(string name, int number)
    {
        var end = string.Create(CultureInfo.InvariantCulture, $"-{number}");
        return (name.Length + end.Length > Limits.Label ? name[..(Limits.Label - end.Length)].TrimEnd('-') : name) + end;
    }
}
