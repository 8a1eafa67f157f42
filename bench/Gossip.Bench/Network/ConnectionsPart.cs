using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Bench.Network;

/// <summary>New connections a second to a service's address beside its endpoint itself, with one service and with thousands.</summary>
static class ConnectionsPart
{
    const int Callers = 2;
    const ushort Port = 8080;
    static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(500);
    static readonly Ipv4 Pod = ClusterRanges.Legacy.Pods[2];

    public static async Task RunAsync()
    {
        await NetworkBench.RunAsync("ip", "address", "add", $"{Pod}/32", "dev", "lo");
        await NetworkBench.RunAsync("ip", "route", "add", AddressPlan.Services.ToString(), "dev", "lo");
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        var direct = new IPEndPoint(IPAddress.Parse(Pod.ToString()), Port);
        listener.Bind(direct);
        listener.Listen(512);
        var accepting = new Thread(() => Accept(listener)) { IsBackground = true };
        accepting.Start();
        foreach (var services in (int[])[1, 5000])
        {
            await Rules.ReplaceAsync(new NetworkPlanner().Plan(new PretendView().Services(services, Port, _ => [Pod]).View));
            // A connection that is over is soon forgotten, or the kernel's table fills.
            await File.WriteAllTextAsync("/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close", "1");
            var service = new IPEndPoint(IPAddress.Parse(PretendView.AddressOf(services / 2).ToString()), 80);
            await NetworkBench.CompareAsync(
                $"connections, {services} services", "/s", ("by the service", () => RateAsync(service)),
                ("endpoint itself", () => RateAsync(direct)), turns: 9);
        }
        await NetworkBench.RunAsync("nft", "delete", "table", "ip", "gossip");
    }

    static void Accept(Socket listener)
    {
        try
        {
            while (true) listener.Accept().Dispose();
        }
        catch (SocketException)
        {
            // The part is over.
        }
    }

    static async Task<double> RateAsync(IPEndPoint to)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Factory.StartNew(() =>
        {
            var count = 0;
            for (; clock.Elapsed < Turn; count++)
            {
                using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                socket.LingerState = new LingerOption(true, 0); // else its port would be taken for a minute
                socket.Connect(to);
            }
            return count;
        }, TaskCreationOptions.LongRunning)));
        return counts.Sum() / clock.Elapsed.TotalSeconds;
    }
}
