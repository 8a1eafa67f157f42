using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Beacons;

/// <summary>
/// Finds seeds on the local network with multicast <see cref="Beacon"/>s. A beacon only names an address: joining still takes the key.
/// A cluster of any size sends about one a second, so two groups that can suddenly reach each other meet within seconds.
/// </summary>
sealed partial class LanDiscovery : IDisposable
{
    /// <summary>In the IPv4 local scope (RFC 2365). The nodes of a machine share the port, so it is not the gossip port.</summary>
    public static readonly IPEndPoint Group = new(new IPAddress([239, 255, 73, 73]), 7370);

    const int RespondersPerQuery = 3, MinResponseGapMs = 100, WarningGapMs = 60_000;
    static readonly TimeSpan QueryTimeout = TimeSpan.FromMilliseconds(300);

    readonly Socket socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
    readonly NetworkTransport transport;
    readonly string cluster;
    readonly ILogger logger;
    readonly Lock gate = new();
    readonly BeaconTable table = new();
    readonly TaskCompletionSource foundAny = new(TaskCreationOptions.RunContinuationsAsynchronously);
    Func<int> members = () => 1;
    Action<ImmutableArray<NodeAddress>>? changed;
    ImmutableArray<NodeAddress> seeds = [];
    IPAddress? joinedAs;
    long nextResponse, nextWarning;

    LanDiscovery(NetworkTransport transport, string cluster, ILogger logger) =>
        (this.transport, this.cluster, this.logger) = (transport, cluster, logger);

    /// <exception cref="GossipStartException">It cannot listen for beacons.</exception>
    public static LanDiscovery Open(NetworkTransport transport, string cluster, ILogger logger)
    {
        if (!transport.Address.IsV4)
            throw new GossipStartException(nameof(GossipOptions.Discover),
                $"discovery needs IPv4, and this node has the address {transport.Address}; bind an IPv4 address, or use seeds");
        var discovery = new LanDiscovery(transport, cluster, logger);
        try
        {
            discovery.socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            // Bound to the group, it receives no unicast. Windows cannot bind a multicast address.
            discovery.socket.Bind(OperatingSystem.IsWindows() ? new IPEndPoint(IPAddress.Any, Group.Port) : Group);
            discovery.socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.MulticastTimeToLive, 1);
            discovery.JoinGroup();
        }
        catch (SocketException error)
        {
            discovery.Dispose();
            throw new GossipStartException(nameof(GossipOptions.Discover),
                $"cannot listen for discovery on {Group}: {error.Message}; free UDP port {Group.Port}, or use seeds", error);
        }
        _ = Task.Run(discovery.ReceiveAsync);
        return discovery;
    }

    /// <summary>Queries once, so that a starting node can check its name with the nodes that are already there.</summary>
    public async Task<ImmutableArray<NodeAddress>> FindAsync(CancellationToken cancel)
    {
        Send(isQuery: true);
        await foundAny.Task.WaitAsync(QueryTimeout, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        lock (gate) return seeds;
    }

    /// <summary>Sends beacons until cancelled.</summary>
    /// <param name="onChange">Gets the current seeds, whenever they change.</param>
    public async Task RunAsync(Func<int> liveMembers, Action<ImmutableArray<NodeAddress>> onChange, CancellationToken cancel)
    {
        lock (gate)
        {
            (members, changed) = (liveMembers, onChange);
            onChange(seeds);
        }
        while (true)
        {
            // Short steps, because the members may all be gone a moment later.
            await Task.Delay(Random.Shared.Next(1000, 3000), cancel).ConfigureAwait(false);
            if (Random.Shared.Next(liveMembers()) < 2) Send(isQuery: false);
            lock (gate) Publish();
        }
    }

    public void Dispose() => socket.Dispose();

    /// <summary>Uses only the device that has the node's address, and follows when that changes.</summary>
    void JoinGroup()
    {
        var own = transport.Address.ToIPAddress();
        if (own.Equals(joinedAs)) return;
        var device = MachineFacts.HasAddress(own) ? own : MachineFacts.Address(AddressFamily.InterNetwork);
        socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.MulticastInterface, device.GetAddressBytes());
        try
        {
            socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.AddMembership, new MulticastOption(Group.Address, device));
        }
        catch (SocketException same) when (joinedAs is not null && same.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            // A new address of the same device.
        }
        joinedAs = own;
    }

    void Send(bool isQuery)
    {
        var beacon = new Beacon(transport.Address, transport.Kind, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), isQuery);
        lock (gate)
            try
            {
                JoinGroup();
                socket.SendTo(beacon.Seal(transport.Keyring, cluster), Group);
            }
            catch (SocketException error)
            {
                if (MayWarn()) CannotSend(Group, error.Message);
            }
    }

    async Task ReceiveAsync()
    {
        var buffer = new byte[256];
        while (true)
            try
            {
                var length = await socket.ReceiveAsync(buffer).ConfigureAwait(false);
                if (Beacon.Open(buffer.AsSpan(0, length), transport.Keyring, cluster) is { } beacon)
                    lock (gate) OnBeacon(beacon);
            }
            catch (SocketException)
            {
                await Task.Delay(50).ConfigureAwait(false); // too long to be a beacon, or the socket is closing
            }
            catch (ObjectDisposedException)
            {
                return;
            }
    }

    void OnBeacon(Beacon beacon)
    {
        // Nodes of one machine hear each other's devices, but a node on loopback can only be in a cluster with its like.
        if (beacon.Address == transport.Address || IsLoopback(beacon.Address) != IsLoopback(transport.Address)) return;
        if (beacon.Transport != transport.Kind)
        {
            if (MayWarn()) OtherTransport(beacon.Address, beacon.Transport.Name(), transport.Kind.Name(), TransportKinds.MismatchRemedy);
            return;
        }
        var now = Environment.TickCount64;
        if (!table.Add(beacon, now)) return;
        Publish();
        foundAny.TrySetResult();
        if (!beacon.IsQuery || now < nextResponse || Random.Shared.Next(members()) >= RespondersPerQuery) return;
        nextResponse = now + MinResponseGapMs;
        Send(isQuery: false);
    }

    void Publish()
    {
        var current = table.Seeds(Environment.TickCount64);
        if (current.SequenceEqual(seeds)) return;
        seeds = current;
        changed?.Invoke(current);
    }

    bool MayWarn()
    {
        if (Environment.TickCount64 < nextWarning) return false;
        nextWarning = Environment.TickCount64 + WarningGapMs;
        return true;
    }

    static bool IsLoopback(NodeAddress address) => IPAddress.IsLoopback(address.ToIPAddress());

    [LoggerMessage(52, LogLevel.Warning, "cannot send a discovery beacon to {Group}: {Error}; allow multicast, or use seeds")]
    partial void CannotSend(IPEndPoint group, string error);

    [LoggerMessage(53, LogLevel.Warning, "discovered {Address}, but it uses the transport {Its}, and this node uses {Own}: {Remedy}")]
    partial void OtherTransport(NodeAddress address, string its, string own, string remedy);
}
