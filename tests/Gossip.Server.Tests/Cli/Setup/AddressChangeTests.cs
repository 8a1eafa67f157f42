using System.Net;
using Gossip.Cli.Setup;
using Gossip.Node;

namespace Gossip.Cli.Tests.Setup;

public sealed class AddressChangeTests
{
    static readonly InstalledNode Node = new(
        RunFlags.None.With("--bind", "10.0.0.5").With("--ingress", "10.0.0.5:80").With("--ingress-tls", "0.0.0.0:443"),
        ServiceKind.None, OwnsData: true);

    [Fact]
    public void A_node_takes_the_new_address_of_its_device_in_every_option()
    {
        var installed = Node.AtCurrentAddress([At("eth0", "203.0.113.7"), At("eth1", "10.0.0.5")]);

        var moved = installed.AtCurrentAddress([At("eth0", "203.0.113.7"), At("eth1", "fd00::9"), At("eth1", "10.0.0.9")]);

        Assert.Equal(
            "--api 10.0.0.9:6443 --bind 10.0.0.9 --ingress 10.0.0.9:80 --ingress-tls 0.0.0.0:443", string.Join(' ', moved.AllFlags.Words));
    }

    [Fact]
    public void A_node_never_moves_to_another_device()
    {
        var installed = Node.AtCurrentAddress([At("eth0", "203.0.113.7"), At("wg0", "10.0.0.5")]);

        Assert.Equal(Node.Bind, installed.AtCurrentAddress([At("eth0", "203.0.113.7")]).Bind);
    }

    [Fact]
    public void A_node_on_a_floating_address_waits_for_it()
    {
        var installed = Node.AtCurrentAddress([At("eth0", "10.0.0.2"), At("eth0", "10.0.0.5") with { IsAdded = true }]);

        Assert.Equal(Node.Bind, installed.AtCurrentAddress([At("eth0", "10.0.0.2")]).Bind);
    }

    static LocalAddress At(string device, string address) => new(device, IPAddress.Parse(address), HasGateway: device == "eth0");
}
