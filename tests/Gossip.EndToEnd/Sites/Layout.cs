using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.Sites;

public enum LayoutKind { OneNetwork, MappedAddresses, OneNat, TwoNats, SymmetricNat, SmallMtu, Vpn, Ipv6Only }

/// <summary>A server and two more machines, with the network between them. The switch of the <see cref="Link"/> is the Internet.</summary>
sealed class Layout(Link link) : IAsyncDisposable
{
    readonly List<NetworkNamespace> inner = [];

    public List<FreshMachine> Machines { get; } = [];

    /// <summary>The address that the other two join.</summary>
    public string Seed { get; private set; } = link.Machines[0].Address;

    /// <summary>What each machine must be told, because it cannot know.</summary>
    public string[] Options { get; private set; } = ["", "", ""];

    /// <summary>The namespace that has a machine's public address: its router, or else the machine itself.</summary>
    public NetworkNamespace Uplink(int machine) => link.Machines[machine];

    public static async Task<Layout> CreateAsync(LayoutKind kind, string? release = null)
    {
        var layout = new Layout(await Link.CreateAsync(3, kind == LayoutKind.OneNetwork ? Link.Private : Link.Internet));
        try
        {
            foreach (var network in await layout.WireAsync(kind))
                layout.Machines.Add(await FreshMachine.StartAsync(network, release: release));
            if (kind == LayoutKind.Vpn) await layout.StartVpnAsync();
            return layout;
        }
        catch
        {
            await layout.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Machines.Select(machine => machine.DisposeAsync().AsTask()));
        foreach (var network in inner) await network.DisposeAsync();
        await link.DisposeAsync();
    }

    async Task<NetworkNamespace[]> WireAsync(LayoutKind kind)
    {
        var server = link.Machines[0];
        switch (kind)
        {
            case LayoutKind.MappedAddresses:
                Options = [.. link.Machines.Select(router => $"--advertise {router.Address}")];
                return await Task.WhenAll(Enumerable.Range(0, 3).Select(MappedAsync));
            case LayoutKind.OneNat:
                await RouterAsync(1, "");
                return [server, await BehindAsync(1, "192.168.1.2"), await BehindAsync(1, "192.168.1.3")];
            case LayoutKind.TwoNats or LayoutKind.SymmetricNat:
                // Routers of one make give out the same address.
                await RouterAsync(1, "");
                await RouterAsync(2, kind == LayoutKind.SymmetricNat ? "fully-random" : "");
                return [server, await BehindAsync(1, "192.168.1.2"), await BehindAsync(2, "192.168.1.2")];
            case LayoutKind.SmallMtu:
                // A switch drops what is too large without a word, as a tunnel does whose ICMP errors are filtered.
                await OnSwitchAsync("ip link set port2 mtu 1300; ip link set port3 mtu 1300");
                await RouterAsync(2, "");
                await Uplink(2).RunAsync("nft", "add rule ip home through tcp flags syn tcp option maxseg size set 1260");
                await Uplink(1).RunAsync("ip", "route", "change", "192.0.2.0/24", "dev", "eth0", "advmss", "1260", "mtu", "1300");
                return [server, link.Machines[1], await BehindAsync(2, "192.168.1.2")];
            case LayoutKind.Ipv6Only:
                Seed = "2001:db8::1";
                foreach (var (index, machine) in link.Machines.Index())
                    await machine.RunAsync("sh", "-ec", $"""
                        ip -4 address flush dev eth0
                        ip address add 2001:db8::{index + 1}/64 dev eth0 nodad
                        ip -6 route add default via 2001:db8::fe
                        """);
                return [.. link.Machines];
            default:
                return [.. link.Machines];
        }
    }

    Task<string> OnSwitchAsync(string script) => Command.OkAsync(link.EnterOutside[0], [.. link.EnterOutside[1..], "sh", "-ec", script]);

    /// <summary>As in a cloud: the provider maps a public address to the machine's private one, with all ports.</summary>
    async Task<NetworkNamespace> MappedAsync(int router)
    {
        var address = $"192.168.1.{router + 2}";
        await RouterAsync(router, "");
        await Uplink(router).RunAsync("nft", $$"""
            flush chain ip home through
            add chain ip home mapped { type nat hook prerouting priority -100; }
            add rule ip home mapped iifname eth0 dnat to {{address}}
            """);
        return await BehindAsync(router, address);
    }

    /// <summary>Turns a machine of the link into a home router, which lets in only responses.</summary>
    Task<string> RouterAsync(int router, string masquerade) => Uplink(router).RunAsync("sh", "-ec", $$"""
        ip link add lan up type bridge
        ip address add 192.168.1.1/24 dev lan
        echo 1 >/proc/sys/net/ipv4/ip_forward
        nft 'add table ip home
            add chain ip home out { type nat hook postrouting priority 100; }
            add rule ip home out oifname eth0 masquerade {{masquerade}}
            add chain ip home in { type filter hook input priority 0; }
            add rule ip home in iifname eth0 ct state new drop
            add chain ip home through { type filter hook forward priority 0; }
            add rule ip home through iifname eth0 ct state new drop'
        """);

    async Task<NetworkNamespace> BehindAsync(int router, string address)
    {
        var port = $"in{address.Split('.')[^1]}";
        var machine = await NetworkNamespace.CreateAsync(Uplink(router).Name + port, address);
        lock (inner) inner.Add(machine);
        await Command.OkAsync(
            "ip", "-n", Uplink(router).Name, "link", "add", port, "up", "master", "lan", "type", "veth", "peer", "name", "eth0", "netns",
            machine.Name);
        await machine.RunAsync(
            "sh", "-ec", $"ip address add {address}/24 dev eth0; ip link set eth0 up; ip route add default via 192.168.1.1");
        return machine;
    }

    /// <summary>The operator's own WireGuard, on its usual port. It carries only the machines' addresses. Nothing else passes.</summary>
    async Task StartVpnAsync()
    {
        Seed = "10.9.0.1";
        Options = ["--bind 10.9.0.1", "--bind 10.9.0.2", "--bind 10.9.0.3"];
        var keys = await Task.WhenAll(Machines.Select(machine => machine.OkAsync("umask 77; wg genkey | tee /run/vpn.key | wg pubkey")));
        foreach (var (index, machine) in Machines.Index())
        {
            var peers = keys.Index().Where(peer => peer.Index != index)
                .Select(peer => $"peer {peer.Item.Trim()} allowed-ips 10.9.0.{peer.Index + 1} endpoint 192.0.2.{peer.Index + 1}:51820");
            await machine.OkAsync($$"""
                ip link add vpn type wireguard 2>/dev/null || wireguard-go vpn >/dev/null 2>&1
                wg set vpn listen-port 51820 private-key /run/vpn.key {{string.Join(' ', peers)}}
                ip address add 10.9.0.{{index + 1}}/24 dev vpn
                ip link set vpn up
                nft 'add table ip vpn; add chain ip vpn in { type filter hook prerouting priority 0; }
                    add rule ip vpn in iifname eth0 udp dport 51820 accept; add rule ip vpn in iifname eth0 drop'
                """);
        }
    }
}
