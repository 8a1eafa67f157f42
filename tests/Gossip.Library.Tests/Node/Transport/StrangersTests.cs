using System.Net;
using System.Net.Sockets;
using Gossip.Node.Transport;

namespace Gossip.Node.Tests.Transport;

public sealed class StrangersTests
{
    static readonly IPAddress Flooder = IPAddress.Parse("192.0.2.1"), Other = IPAddress.Parse("192.0.2.2");

    [Fact]
    public void Who_floods_pushes_out_its_own_and_nobody_else()
    {
        var strangers = new Strangers(most: 8, share: 3);
        using var honest = NewSocket();
        var entered = strangers.Enter(honest, Other);
        var flood = Enumerable.Range(0, 100).Select(_ => NewSocket()).ToList();
        foreach (var socket in flood) strangers.Enter(socket, Flooder);
        Assert.Equal(4, strangers.Count);
        Assert.Equal(97, flood.Count(IsClosed));
        Assert.True(strangers.Leave(entered));
        Assert.False(strangers.Leave(entered));
        foreach (var socket in flood) socket.Dispose();
    }

    [Fact]
    public void Of_many_addresses_who_waited_longest_makes_room()
    {
        var strangers = new Strangers(most: 4, share: 3);
        var sockets = Enumerable.Range(0, 10).Select(_ => NewSocket()).ToList();
        for (var i = 0; i < sockets.Count; i++) strangers.Enter(sockets[i], new IPAddress([192, 0, 2, (byte)i]));
        Assert.Equal(4, strangers.Count);
        Assert.All(sockets[..6], socket => Assert.True(IsClosed(socket)));
        Assert.All(sockets[6..], socket => Assert.False(IsClosed(socket)));
        foreach (var socket in sockets) socket.Dispose();
    }

    static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    static bool IsClosed(Socket socket) => socket.SafeHandle.IsClosed;
}
