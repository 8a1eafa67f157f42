using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Sealing;
using Gossip.Node.Transport;
using Gossip.Node.Transport.Nat;

namespace Gossip.Node.Tests.Transport;

public sealed class MappedTransportTests() : NatTransportContract(isAOpen: true, isBOpen: true);

public sealed class CalledBackTransportTests() : NatTransportContract(isAOpen: true, isBOpen: false);

public sealed class RelayedTransportTests() : NatTransportContract(isAOpen: false, isBOpen: false)
{
    [Fact]
    public async Task A_relay_connects_to_nothing_but_nodes_that_have_shown_the_key()
    {
        using var service = new TcpListener(IPAddress.Loopback, 0);
        service.Start();
        var bridge = new Bridge(BridgeKind.Relay, Ticket: 1, ((IPEndPoint)service.LocalEndpoint).ToNodeAddress());

        await Assert.ThrowsAsync<SocketException>(() => ((SocketTransport)A).OpenBridgeAsync(Exposed.Address, bridge, default));

        Assert.False(service.Pending());
    }

    [Fact]
    public async Task A_stranger_gets_no_relay()
    {
        await using var stranger = (SocketTransport)Create(Keyring.Generate());
        var bridge = new Bridge(BridgeKind.Relay, Ticket: 1, B.Address);

        await Assert.ThrowsAsync<SocketException>(() => stranger.OpenBridgeAsync(Exposed.Address, bridge, default));

        Assert.Equal(Core.Wire.Reject.UnknownKey, await Exposed.Arrivals.RejectAsync());
    }

    [Fact]
    public async Task An_endpoint_that_leads_to_another_node_is_not_taken_for_the_peer()
    {
        var bridge = new Bridge(BridgeKind.Check, Ticket: 1, B.Address);

        await Assert.ThrowsAsync<SocketException>(() => ((SocketTransport)A).OpenBridgeAsync(Exposed.Address, bridge, default));
    }
}

/// <summary>
/// The sockets transport as behind NAT: A and B are known by addresses where nobody listens, and meet through a member. One that is not
/// open takes no TCP connection at all.
/// </summary>
public abstract class NatTransportContract(bool isAOpen, bool isBOpen) : TransportContract
{
    static readonly IPAddress Private = IPAddress.Parse("127.0.1.1"), Translated = IPAddress.Parse("127.0.2.1");

    readonly Arrivals atMember = new();
    SocketTransport? member;

    private protected override StreamFailure FailureToNobody => StreamFailure.Unreachable;

    private protected override (NodeAddress Address, Arrivals Arrivals) Exposed => (member!.Address, atMember);

    public override async ValueTask DisposeAsync()
    {
        if (member is null) return; // skipped
        await base.DisposeAsync();
        await member.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private protected override ITransport Create(Keyring keyring, ushort port = 0, string cluster = "home")
    {
        TestSystem.RequireLinux("several loopback addresses");
        return new SocketTransport(new IPEndPoint(Translated, port), new IPEndPoint(Private, 0), cluster, keyring)
        {
            IsOwn = Private.Equals,
        };
    }

    private protected override async Task MeetAsync()
    {
        if (member is null)
        {
            member = new SocketTransport(new IPEndPoint(IPAddress.Loopback, 0), null, "home", Keyring);
            member.Start(atMember);
        }
        var (a, b) = ((SocketTransport)A, (SocketTransport)B);
        if (!isAOpen) ListenerOf(a).Dispose();
        if (!isBOpen) ListenerOf(b).Dispose();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!Knows(a, member) | !Knows(b, member) || !Knows(a, b) | !Knows(b, a)) await Task.Delay(10, timeout.Token);
    }

    bool Knows(SocketTransport one, SocketTransport peer) =>
        one.Routing.PathTo(peer.Address) is { Node: { } node, Path.IsRelayed: false }
        && (peer == member || member!.Routing.PathTo(peer.Address).Node == node);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "listener")]
    static extern ref Socket ListenerOf(SocketTransport transport);
}
