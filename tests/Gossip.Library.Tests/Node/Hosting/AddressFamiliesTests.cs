using System.Net;
using System.Net.Sockets;
using Gossip.Node.Transport;

namespace Gossip.Node.Tests.Hosting;

public sealed class AddressFamiliesTests
{
    [Theory]
    [InlineData("fd00::2", "fd00::1", true, false)]
    [InlineData("fd00::2", "", true, false)]
    [InlineData("fd00::2 127.0.1.1", "10.0.0.1 fd00::1", true, false)]
    [InlineData("fd00::2 10.0.0.2", "fd00::1", true, false)]
    [InlineData("fd00::2 10.0.0.2", "10.0.0.1 fd00::1", false, false)]
    [InlineData("10.0.0.2", "fd00::1", false, false)] // DHCP is slower than router advertisements.
    [InlineData("127.0.0.1", "fd00::1", false, false)]
    [InlineData("", "10.0.0.1", false, false)]
    [InlineData("", "10.0.0.1 fd00::1", false, true)]
    [InlineData("", "fd00::1", true, true)]
    [InlineData("", "", false, true)]
    public void A_node_takes_IPv6_only_where_IPv4_would_not_work(string ofSeed, string ofMachine, bool isIPv6, bool isUndecided)
    {
        Seed[] seeds = [new("app:7373", [.. Parse(ofSeed).Select(address => Addresses.ToNodeAddress(address, 7373))])];
        LocalAddress[] own = [.. Parse(ofMachine).Select(address => new LocalAddress("eth0", address, HasGateway: true))];

        Assert.Equal(isIPv6, AddressFamilies.Choose(seeds, own) == AddressFamily.InterNetworkV6);
        Assert.Equal(isUndecided, AddressFamilies.IsUndecided(seeds, own));
    }

    [Theory]
    [InlineData("fdaa::2", "10.0.0.1 2001:db8::1 fdaa::1", "fdaa::1")]
    [InlineData("2001:db8::2", "fdaa::1 2001:db8::1", "2001:db8::1")]
    [InlineData("fdaa::2", "10.0.0.1 2001:db8::1", "2001:db8::1")]
    [InlineData("10.0.0.2", "10.1.0.1 10.0.0.1 fdaa::1", "10.1.0.1")]
    [InlineData("", "10.0.0.1 fdaa::1", null)]
    public void A_node_takes_an_address_of_the_kind_that_its_seeds_have(string ofSeed, string ofMachine, string? expected)
    {
        Seed[] seeds = [new("app:7373", [.. Parse(ofSeed).Select(address => Addresses.ToNodeAddress(address, 7373))])];
        var own = Parse(ofMachine).Select(address => new LocalAddress("eth0", address, HasGateway: true));

        Assert.Equal(expected, AddressFamilies.AddressFor(seeds, own)?.ToString());
    }

    [Fact]
    public async Task An_advertised_IPv6_address_needs_no_bind_address()
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6, "This machine has no IPv6.");
        var options = new GossipOptions { Keyring = Keyring.Generate(), Advertise = "::1", Port = 0 };

        await using var transport = Listening.Open(options, [], new DataFolder()).Transport;

        Assert.True(transport.IsDualStack);
        Assert.Equal(IPAddress.IPv6Loopback, transport.Address.ToIPAddress());
    }

    static IEnumerable<IPAddress> Parse(string list) => list.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse);
}
