using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Node.Runtimes;

namespace Gossip.Node.Tests.Runtimes;

public sealed class PortReservationsTests
{
    static readonly PodRun Pod = new(new PodId(new Uid(1, 1), 0, 7), Epoch.First);

    [Theory, InlineData(false), InlineData(true)]
    public void A_port_that_a_program_has_bound_is_not_free(bool isUdp)
    {
        using var program = new Socket(AddressFamily.InterNetwork, isUdp ? SocketType.Dgram : SocketType.Stream, ProtocolType.Unspecified);
        program.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = new ChosenPort("game", (ushort)((IPEndPoint)program.LocalEndPoint!).Port, isUdp ? PortProtocol.Udp : PortProtocol.Tcp);
        using var node = new PortReservations();

        Assert.False(node.TryReserve(Pod, [port]));
    }

    [Fact]
    public void A_port_on_which_nothing_listens_yet_is_kept_from_the_other_nodes_of_the_machine()
    {
        TestSystem.RequireLinux("abstract Unix sockets");
        using PortReservations one = new(), other = new();
        var port = Enumerable.Range(FreePort.First, 1000).Select(number => new ChosenPort("game", (ushort)number, PortProtocol.Udp))
            .First(candidate => one.TryReserve(Pod, [candidate]));

        Assert.False(other.TryReserve(Pod, [port]));

        // A process that another test is just starting has a copy of the socket for a moment.
        one.Release(Pod);
        Assert.True(SpinWait.SpinUntil(() => other.TryReserve(Pod, [port]), TimeSpan.FromSeconds(30)));
    }
}
