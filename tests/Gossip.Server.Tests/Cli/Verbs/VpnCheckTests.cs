using Gossip.Cli.Doctor;
using Gossip.Cli.Setup;

namespace Gossip.Cli.Tests.Verbs;

public sealed class VpnCheckTests : IDisposable
{
    readonly DirectoryInfo root = Directory.CreateTempSubdirectory("gossip-vpn-");

    public void Dispose() => root.Delete(recursive: true);

    [Fact]
    public void A_VPN_that_the_unit_does_not_wait_for_is_named_until_the_user_orders_it()
    {
        foreach (var device in (string[])["tun0", "tailscale0", "wg0"]) Write($"sys/class/net/{device}", "tun_flags", "0x1001");
        Write("etc/wireguard", "wg0.conf", "");
        Write("etc/systemd/system/gossip.service.d", "other.conf", "[Service]\n# After=a.service\nNice=1\n");
        var needs = new BootNeeds(["eth0", "tun0", "tailscale0", "wg0"], []);

        Assert.Contains("is on tun0", Assert.Single(VpnCheck.Run(needs, root.FullName)).Detail);

        Write("etc/systemd/system/gossip.service.d", "override.conf", "[Unit]\nAfter=openvpn-client@office.service\n");
        Assert.Empty(VpnCheck.Run(needs, root.FullName));
    }

    void Write(string directory, string name, string text) =>
        File.WriteAllText(Path.Combine(root.CreateSubdirectory(directory).FullName, name), text);
}
