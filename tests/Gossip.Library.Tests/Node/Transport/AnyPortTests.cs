using System.Net.Sockets;
using Gossip.Node.Transport;

namespace Gossip.Node.Tests.Transport;

public sealed class AnyPortTests
{
    [Fact]
    public void A_port_is_found_although_the_system_counts_through_reserved_blocks()
    {
        var next = 50_000;

        var bound = AnyPort.Bind(requested =>
        {
            var port = requested == 0 ? next++ : requested;
            return port is >= 50_000 and < 51_000 ? throw new SocketException((int)SocketError.AccessDenied) : port;
        });

        Assert.NotInRange(bound, 50_000, 50_999);
    }

    [Theory, InlineData(SocketError.AddressAlreadyInUse, 100), InlineData(SocketError.AddressNotAvailable, 1)]
    public void The_search_ends_with_the_last_error(SocketError error, int expectedTries)
    {
        var tries = 0;

        var thrown = Assert.Throws<SocketException>(() => AnyPort.Bind<int>(_ =>
        {
            tries++;
            throw new SocketException((int)error);
        }));

        Assert.Equal((error, expectedTries), (thrown.SocketErrorCode, tries));
    }
}
