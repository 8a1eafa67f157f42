using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Networking.Names;

namespace Gossip.Bench.Network;

/// <summary>DNS answers a second beside dnsmasq, which has the same names from a file.</summary>
static class NamesPart
{
    const int Names = 1000, Callers = 8;
    static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(500);

    public static async Task RunAsync()
    {
        var plan = new NetworkPlanner().Plan(new PretendView().Services(Names, 80, _ => []).View);
        IPEndPoint ours = new(IPAddress.Loopback, 5300), theirs = new(IPAddress.Loopback, 5301);
        using var server = new NameServer(ours, () => []);
        server.Use(new NameTable(plan.Names));
        var hosts = Path.GetTempFileName();
        await File.WriteAllLinesAsync(hosts, Enumerable.Range(0, Names).Select(i => $"{PretendView.AddressOf(i)} {NameOf(i)}"));
        using var dnsmasq = NetworkBench.Start(
            "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", $"--addn-hosts={hosts}", "--port=5301",
            "--listen-address=127.0.0.1", "--bind-interfaces", "--user=root", "--pid-file=", "--cache-size=10000");
        List<double> our = [], their = [];
        await Task.Delay(500); // it says nothing when it is ready
        try
        {
            await NetworkBench.CompareAsync(
                "DNS answers", "/s", ("ours", () => RateAsync(ours, our)), ("dnsmasq", () => RateAsync(theirs, their)));
        }
        finally
        {
            dnsmasq.Kill();
            await dnsmasq.WaitForExitAsync();
            File.Delete(hosts);
        }
        our.Sort();
        their.Sort();
        var (late, others) = (our[our.Count * 99 / 100], their[their.Count * 99 / 100]);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{"  99 of 100 within",-34} ours {late:F2} ms, dnsmasq {others:F2}: {late / others:F2} x"));
    }

    static string NameOf(int service) => string.Create(CultureInfo.InvariantCulture, $"s{service}.default.svc.{AddressPlan.Domain}");

    /// <param name="took">Takes how long each answer took, ms.</param>
    static async Task<double> RateAsync(IPEndPoint server, List<double> took)
    {
        var clock = Stopwatch.StartNew();
        var all = await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(async () =>
        {
            using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(server);
            var answer = new byte[512];
            var times = new List<double>();
            for (var i = caller; clock.Elapsed < Turn; i += Callers)
            {
                var began = Stopwatch.GetTimestamp();
                await socket.SendAsync(Question(NameOf(i % Names)));
                using var patience = new CancellationTokenSource(2000);
                var length = await socket.ReceiveAsync(answer, patience.Token);
                if (length < 12 || answer[7] != 1) throw new InvalidOperationException($"{server} has no address for {NameOf(i % Names)}");
                times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
            return times;
        })));
        took.AddRange(all.SelectMany(times => times));
        return all.Sum(times => times.Count) / clock.Elapsed.TotalSeconds;
    }

    /// <summary>For the address of a name (RFC 1035, 4.1).</summary>
    static byte[] Question(string name) =>
    [
        0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0,
        .. name.Split('.').SelectMany(label => (byte[])[(byte)label.Length, .. label.Select(c => (byte)c)]),
        0, 0, 1, 0, 1,
    ];
}
