using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Machine;

namespace Gossip.Bench.Network;

/// <summary>
/// How much a pod sends to a pod of another machine, by each of the ways that nodes make, beside two network namespaces with one cable.
/// Both machines are such namespaces: every byte of both is this machine's work.
/// </summary>
static class ThroughputPart
{
    const string Encrypted = "wireguard";
    const ushort GossipPort = 7373;

    static readonly End[] Ends =
    [
        new("pod1", "machine1", "10.0.2.1", new(ClusterRanges.Legacy.Pods[0], AddressPlan.PodRangeBits)),
        new("pod2", "machine2", "10.0.2.2", new(ClusterRanges.Legacy.Pods[512], AddressPlan.PodRangeBits)),
    ];

    sealed record End(string Pod, string Machine, string Address, Ipv4Range Range);

    public static async Task RunAsync()
    {
        await WireAsync();
        using var bare = NetworkBench.Start("ip", "netns", "exec", "bare2", "iperf3", "-s");
        using var pod = NetworkBench.Start("ip", "netns", "exec", "pod2", "iperf3", "-s");
        try
        {
            await ComparePathsAsync();
        }
        finally
        {
            // A server that outlived a failure would keep this program's output open, and its reader waiting.
            foreach (var server in (Process[])[bare, pod])
            {
                server.Kill();
                await server.WaitForExitAsync();
            }
        }
        await ShellAsync("ip -n machine1 link delete gsp-wg; ip -n machine2 link delete gsp-wg"); // wireguard-go ends with it
    }

    static async Task ComparePathsAsync()
    {
        foreach (var way in (string[])["routes", "vxlan", Encrypted])
        {
            // Addresses as a cloud gives them: no other machine is on the link.
            if (way == "vxlan")
                foreach (var end in Ends)
                    await ShellAsync($"""
                        ip -n {end.Machine} address flush dev eth0
                        ip -n {end.Machine} address add {end.Address}/32 dev eth0
                        ip -n {end.Machine} route add 10.0.2.0/24 dev eth0
                        """);
            await JoinAsync(way == Encrypted);
            await NetworkBench.CompareAsync(
                $"pod to pod, {way}", "Mbit/s", ("", () => RateAsync("pod1", Ends[1].Range[2].ToString())),
                ("a bare cable", () => RateAsync("bare1", "198.51.100.2")));
        }
    }

    static Task<string> ShellAsync(string script) => NetworkBench.RunAsync("sh", "-ec", script);

    /// <summary>Pods hang on their machines as process pods do.</summary>
    static async Task WireAsync()
    {
        await ShellAsync("""
            for name in bare1 bare2 pod1 pod2 machine1 machine2; do ip netns add $name; ip -n $name link set lo up; done
            ip link add eth0 netns bare1 type veth peer name eth0 netns bare2
            ip link add eth0 netns machine1 type veth peer name eth0 netns machine2
            ip -n bare1 address add 198.51.100.1/24 dev eth0
            ip -n bare2 address add 198.51.100.2/24 dev eth0
            for name in bare1 bare2 machine1 machine2; do ip -n $name link set eth0 up; done
            """);
        foreach (var end in Ends)
            await ShellAsync($"""
                ip -n {end.Machine} address add {end.Address}/24 dev eth0
                ip -n {end.Machine} link add {MachineLinks.Device} up type bridge
                ip -n {end.Pod} link add eth0 type veth peer name gsp-pod netns {end.Machine}
                ip -n {end.Pod} address add {end.Range[2]}/32 dev eth0
                ip -n {end.Machine} address add {end.Range[1]}/32 dev gsp-pod
                ip -n {end.Pod} link set eth0 up
                ip -n {end.Machine} link set gsp-pod up
                ip -n {end.Machine} route add {end.Range[2]} dev gsp-pod
                ip -n {end.Pod} route add {end.Range[1]} dev eth0
                ip -n {end.Pod} route add default via {end.Range[1]} dev eth0
                ip netns exec {end.Machine} sysctl -qw net.ipv4.ip_forward=1
                """);
    }

    /// <summary>Has each machine make its way to the other, by a process that is there.</summary>
    static async Task JoinAsync(bool isEncrypted)
    {
        using var first = StartEnd(Ends[0], Ends[1], isEncrypted);
        using var second = StartEnd(Ends[1], Ends[0], isEncrypted);
        Process[] both = [first, second];
        var keys = await Task.WhenAll(both.Select(end => end.StandardOutput.ReadLineAsync()));
        for (var i = 0; i < 2; i++) await both[i].StandardInput.WriteLineAsync(keys[1 - i]);
        foreach (var end in both)
        {
            var said = await end.StandardOutput.ReadToEndAsync();
            await end.WaitForExitAsync();
            if (end.ExitCode != 0) throw new InvalidOperationException($"a machine has no way to the other: {said}");
        }
    }

    static Process StartEnd(End here, End there, bool isEncrypted) => NetworkBench.Start(
        "ip",
        [
            "netns", "exec", here.Machine, "unshare", "--mount", "sh", "-c", "mount -t tmpfs none /run && exec \"$@\"", "sh",
            .. NetworkBench.Self, "network", "end", here.Address, here.Range.ToString(), there.Address, there.Range.ToString(),
            isEncrypted ? Encrypted : "",
        ]);

    /// <summary>One machine's part: says its key, reads the other's, and makes the way as a node does.</summary>
    public static Command CreateEnd()
    {
        var words = new Argument<string[]>("words");
        var command = new Command("end") { words };
        command.Hidden = true;
        command.SetAction(async (parsed, _) =>
        {
            var (self, own, peer, range, way) = parsed.GetValue(words) is [var a, var b, var c, var d, var e] ? (a, b, c, d, e) : default;
            var ip = SystemTool.Find("ip")!;
            var (tunnel, problem) = way == Encrypted ? await WireGuard.OpenAsync(ip) : (null, "");
            Console.WriteLine(tunnel?.Key);
            var key = Console.ReadLine() ?? "";
            var (here, there) = (Ipv4Range.TryParse(own)!.Value, Ipv4Range.TryParse(range)!.Value);
            var plan = new NetworkPlanner().Plan(new PretendView().View) with
            {
                Routes = [new PodRoute(there, Ipv4.TryParse(peer)!.Value, key)], Home = here.First, Claimed = [here, there],
                // The rules take VXLAN packets only from the machines of nodes.
                Gossip = [new Frontend(Ipv4.TryParse(peer), GossipPort)],
            };
            await Rules.ReplaceAsync(plan);
            var underlay = await Underlay.ReadAsync(ip);
            var (address, other) = (NodeAddress.V4(Ipv4.TryParse(self)!.Value.Value, 0), NodeAddress.V4(plan.Routes[0].Via.Value, 0));
            var selector = new PathSelector();
            selector.Update(
                new LocalMachine("here", address, new NetworkStatus("here"), underlay.MtuAt(address)),
                new PathPlan("here", address, null, [new PodPeer("there", other, [there]) { RequiredKey = key }]), underlay.Locate, now: 0);
            var layout = new RouteLayout(address, here.First, plan.Claimed, selector.Routes());
            if (problem.Length == 0) problem = await new PodRoutes(ip, SystemTool.Find("bridge")).ReplaceAsync(layout, underlay, tunnel);
            Console.WriteLine(problem);
            return problem.Length == 0 ? 0 : 1;
        });
        return command;
    }

    static async Task<double> RateAsync(string from, string to)
    {
        var said = JsonNode.Parse(await NetworkBench.RunAsync("ip", "netns", "exec", from, "iperf3", "-c", to, "-t", "1", "-J"))!;
        return said["end"]!["sum_received"]!["bits_per_second"]!.GetValue<double>() / 1e6;
    }
}
