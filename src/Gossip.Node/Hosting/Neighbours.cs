using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>
/// Finds the other hosts of this cluster on this machine, for a host without a <see cref="GossipOptions.Port"/>. Such a host takes the
/// first free port of a list: the default port, which all apps compete for, and then ports that follow from its key. It binds before it
/// looks, so of two hosts that start together, at least one sees the other. Only a host with no peer on an earlier port may found.
/// </summary>
/// <param name="bound">The address that this host listens on.</param>
/// <param name="local">The address at which it looks for the others.</param>
/// <param name="ownPort">0 if every port of the list was taken.</param>
sealed partial class Neighbours(GossipOptions options, IPAddress bound, IPAddress local, int ownPort)
{
    const int PortsPerKey = 16;

    /// <summary>Below Kubernetes' node ports, and below those that systems give to outgoing connections.</summary>
    const int LowestPort = 20_000, PortRange = 10_000 - PortsPerKey;

    /// <summary>A node binds its port before it reads its data, and responds only afterwards.</summary>
    static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The ports to try, in order.</summary>
    public static int[] Ports(GossipOptions options) => [options.UsualPort, .. KeyPorts(options)[..PortsPerKey]];

    /// <summary>Of every key, the primary one first, because a rotation changes that on one host after another.</summary>
    static List<int> KeyPorts(GossipOptions options)
    {
        var ports = new List<int>();
        foreach (var bytes in options.Keyring!.Derive($"gossip ports {options.Cluster}", sizeof(uint)))
        {
            var first = LowestPort + (int)(BinaryPrimitives.ReadUInt32LittleEndian(bytes) % PortRange);
            for (var port = first; port < first + PortsPerKey; port++) ports.Add(port);
        }
        return ports;
    }

    public async Task<IReadOnlyList<Seed>> FindAsync(ILogger logger, CancellationToken cancel)
    {
        var ports = Ports(options);
        var earlier = ownPort == 0 ? ports : ports[..Array.IndexOf(ports, ownPort)];
        // A host on a later port may be waiting for this one to respond, so it is not probed.
        var later = new List<Seed>();
        foreach (var port in KeyPorts(options))
            if (port != ownPort && !earlier.Contains(port) && IsInUse(port)) later.Add(SeedAt(port, isHint: true));
        var taken = Array.FindAll(earlier, IsInUse);
        if (taken.Length == 0) return later;

        // The host's own transport starts with its node, which must know its seeds by then.
        await using var transport = options.CreateTransport(new IPEndPoint(local, 0), null, options.Cluster, options.Keyring!);
        transport.Start(new NoArrivals());
        var probed = await Task.WhenAll(taken.Select(port => ProbeAsync(transport, port, logger, cancel))).ConfigureAwait(false);
        return [.. probed.OfType<Seed>(), .. later];
    }

    /// <returns>Null if no node of this cluster has the port.</returns>
    async Task<Seed?> ProbeAsync(NetworkTransport transport, int port, ILogger logger, CancellationToken cancel)
    {
        var address = Addresses.ToNodeAddress(local, (ushort)port);
        var deadline = Environment.TickCount64 + (long)ResponseTimeout.TotalMilliseconds;
        for (var attempt = 1; Environment.TickCount64 < deadline; attempt++)
        {
            var probe = await SeedProbe.RunAsync(transport, address, cancel).ConfigureAwait(false);
            if (probe.HasSameKey) return SeedAt(port, isHint: false);
            if (probe.Status is SeedStatus.WrongKey or SeedStatus.ConnectionRefused) return null;
            // With this transport, silence is all that another key gets.
            if (transport.Kind == TransportKind.Lidgren) return SeedAt(port, isHint: true);
            if (attempt == 1) LogWaiting(logger, address, ResponseTimeout.TotalSeconds);
            await Task.Delay(options.Timings.JoinRetry, cancel).ConfigureAwait(false);
        }
        // It may be a paused host of this cluster, beside which a second cluster would run every singleton twice.
        LogUnknown(logger, address);
        return SeedAt(port, isHint: false);
    }

    /// <summary>Every node has its port for UDP. Windows reports a conflict only for the very address that the other has bound.</summary>
    bool IsInUse(int port) =>
        new[] { bound, local }.Distinct().Any(address => PortWait.IsInUse(new IPEndPoint(address, port), SocketType.Dgram));

    Seed SeedAt(int port, bool isHint)
    {
        var address = Addresses.ToNodeAddress(local, (ushort)port);
        return new Seed(address.ToString(), [address], IsGuess: true) { IsHint = isHint };
    }

    [LoggerMessage(
        173, LogLevel.Information, "waiting up to {Seconds} s for the process at {Address}, which may be a host of this cluster")]
    static partial void LogWaiting(ILogger logger, NodeAddress address, double seconds);

    [LoggerMessage(174, LogLevel.Warning, "the process at {Address} does not respond, so this host waits to join it. "
        + "If it is not a host of this cluster, restart this host when it responds or has stopped, or set another Port")]
    static partial void LogUnknown(ILogger logger, NodeAddress address);
}
