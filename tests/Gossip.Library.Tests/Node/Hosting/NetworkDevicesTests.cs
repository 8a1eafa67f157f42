namespace Gossip.Node.Tests.Hosting;

public sealed class NetworkDevicesTests
{
    [Fact]
    public void The_kernel_and_the_devices_agree_on_the_loopback_address()
    {
        var ofDevices = MachineAddresses.FromDevices().Find(one => one.Address.Equals(System.Net.IPAddress.Loopback));

        Assert.NotNull(ofDevices);
        Assert.Contains(ofDevices, MachineAddresses.All());
        Assert.Contains(LocalAddress.All(), one => one.Address.Equals(ofDevices.Address) && one.IsUnreachable);
    }

    [Fact]
    public void A_listing_that_an_interface_disturbed_is_repeated()
    {
        var attempts = 0;
        Assert.Empty(NetworkDevices.All(() => ++attempts < 3 ? throw new ArgumentException("An invalid IP address was specified.") : []));
        Assert.Equal(3, attempts);
    }

    [Fact]
    public void A_listing_that_always_fails_is_an_error() =>
        Assert.Throws<ArgumentException>(() => NetworkDevices.All(() => throw new ArgumentException("invalid address")));
}
