using System.CommandLine;
using System.Globalization;
using System.Text.Json;

namespace Gossip.Bench.Transports;

/// <summary>The two transports side by side. Each measurement alternates between them, so that both see the same machine.</summary>
static class TransportBench
{
    const int Nodes = 5;

    /// <summary>The connections of the join close after 30 s without use.</summary>
    static readonly TimeSpan Settling = TimeSpan.FromSeconds(40), IdleWindow = TimeSpan.FromSeconds(30);

    sealed record Row(string Measurement, double Sockets, double Lidgren)
    {
        public double Ratio => Sockets == 0 ? 0 : Lidgren / Sockets;
    }

    public static Command Create()
    {
        var json = Options.Json();
        var quick = new Option<bool>("--quick") { Description = "Few samples and no settling time, to check that it runs" };
        var command = new Command("transports", "Sockets against Lidgren: latency, throughput, idle cost, and a write to all nodes")
        {
            json, quick,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            timeout.CancelAfter(TimeSpan.FromMinutes(10));
            var isQuick = parsed.GetValue(quick);
            Row[] rows = [.. await PairsAsync(isQuick), .. await ClustersAsync(isQuick, timeout.Token)];
            if (parsed.GetValue(json)) Console.WriteLine(JsonSerializer.Serialize(rows, JsonSerializerOptions.Web));
            else Print(rows);
        });
        return command;
    }

    static async Task<Row[]> PairsAsync(bool isQuick)
    {
        Console.Error.WriteLine("measuring round trips and throughput");
        await using TransportPair sockets = new("sockets"), lidgren = new("lidgren");
        return
        [
            Compare("Datagram of 1,100 B, round trip, µs", pair => pair.RoundTrip(isFrame: false, 1100, 2000)),
            Compare("Frame of 4 kB, round trip, µs", pair => pair.RoundTrip(isFrame: true, 4096, 100)),
            Compare("Frames of 60 kB on one stream, MB/s", pair => pair.Throughput(300)),
        ];

        Row Compare(string name, Func<TransportPair, double> measure)
        {
            // The first turn warms up.
            var turns = Enumerable.Range(0, isQuick ? 2 : 8)
                .Select(_ => (Sockets: measure(sockets), Lidgren: measure(lidgren))).ToList()[1..];
            return new Row(name, Median(turns.Select(turn => turn.Sockets)), Median(turns.Select(turn => turn.Lidgren)));
        }
    }

    static async Task<List<Row>> ClustersAsync(bool isQuick, CancellationToken cancel)
    {
        Console.Error.WriteLine($"starting {Nodes} nodes of each transport, and measuring them idle");
        await using TransportCluster sockets = new(), lidgren = new();
        await sockets.StartAsync("sockets", Nodes, cancel);
        await lidgren.StartAsync("lidgren", Nodes, cancel);
        if (!isQuick) await Task.Delay(Settling, cancel);
        var window = isQuick ? IdleWindow / 10 : IdleWindow;
        var idle = await Task.WhenAll(sockets.IdleAsync(window, cancel), lidgren.IdleAsync(window, cancel));
        List<Row> rows =
        [
            new("Idle CPU per node, % of a core", idle[0].Cpu, idle[1].Cpu),
            new("Idle resident memory per node, MB", idle[0].Resident, idle[1].Resident),
        ];

        Console.Error.WriteLine("measuring writes");
        await Task.WhenAll(sockets.WatchAsync(cancel), lidgren.WatchAsync(cancel));
        foreach (var (size, bytes) in new[] { ("100 B", 100), ("20 kB", 20_000) })
        {
            List<double> bySockets = [], byLidgren = [];
            for (var i = 0; i < (isQuick ? 5 : 40); i++)
            {
                bySockets.Add(await sockets.WriteAsync(bytes, cancel));
                byLidgren.Add(await lidgren.WriteAsync(bytes, cancel));
                await Task.Delay(200, cancel);
            }
            rows.Add(new Row($"Write of {size} seen on all {Nodes} nodes, median, ms", Median(bySockets), Median(byLidgren)));
        }
        return rows;
    }

    static double Median(IEnumerable<double> values) => values.Order().ToArray() is var all ? all[all.Length / 2] : 0;

    static void Print(Row[] rows)
    {
        Console.WriteLine($"{"",-52}{"sockets",10}{"lidgren",10}{"ratio",8}");
        foreach (var row in rows)
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{row.Measurement,-52}{row.Sockets,10:F2}{row.Lidgren,10:F2}{row.Ratio,8:F2}"));
    }
}
