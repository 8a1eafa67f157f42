using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Node;
using Gossip.Node.Sealing;
using Gossip.Node.Store;

namespace Gossip.Bench.Disk;

/// <summary>
/// What durability costs: a write beside the same disk's bare fsync, many writers at once, how much of the disk a node takes for what it
/// keeps, and how soon it starts on it.
/// </summary>
static class DiskBench
{
    const int Writes = 400, Askers = 32, Value = 300;

    /// <summary>The first writes of a process wait for its compiler, not for the disk.</summary>
    const int Warming = 1000;

    static readonly Keyring Key = Keyring.Generate();

    public static Command Create()
    {
        var folder = new Option<string?>("--folder") { Description = "On the disk to measure; default: the system's temporary folder" };
        var rows = new Option<int>("--rows") { Description = "Objects that a node starts on", DefaultValueFactory = _ => 100_000 };
        var command = new Command("disk", "What durability costs on a disk") { folder, rows };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(folder), parsed.GetValue(rows)));
        return command;
    }

    static async Task<int> RunAsync(string? on, int rows)
    {
        var folder = on is null
            ? Directory.CreateTempSubdirectory("gossip-disk-").FullName
            : Directory.CreateDirectory(Path.Combine(on, "gossip-disk")).FullName;
        try
        {
            Store(Path.Combine(folder, "store"));
            var data = Path.Combine(folder, "node");
            await WriteAsync(data, rows);
            await StartAsync(data);
            return 0;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>In turns, so that both meet the same disk: another program's load changes it from one second to the next.</summary>
    static async Task CompareAsync(string path, Func<Task> write)
    {
        using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        var record = new byte[Value];
        List<TimeSpan> bare = [], ours = [];
        for (var i = 0; i < Warming + 4 * Writes; i++)
        {
            var since = Stopwatch.GetTimestamp();
            file.Write(record);
            Posix.Sync(file.SafeFileHandle);
            var between = Stopwatch.GetTimestamp();
            await write();
            if (i < Warming) continue;
            bare.Add(Stopwatch.GetElapsedTime(since, between));
            ours.Add(Stopwatch.GetElapsedTime(between));
        }
        Print("bare write + fsync", bare);
        Print("node: one writer, in turns", ours);
        Line("  times the bare", $"p50 {Text(At(ours, 50) / At(bare, 50), 2)}, p99 {Text(At(ours, 99) / At(bare, 99), 2)}");
    }

    static TimeSpan At(List<TimeSpan> sorted, int percentile) => sorted[sorted.Count * percentile / 100];

    static void Store(string path)
    {
        using var store = new FileStore(path, "bench");
        store.Open();
        var record = new byte[Value];
        Print("store: append + sync", Time(() =>
        {
            store.Append(record);
            store.Sync();
            return Task.CompletedTask;
        }).Result);
    }

    static async Task WriteAsync(string data, int rows)
    {
        await using var node = new GossipNode(Microsoft.Extensions.Options.Options.Create(Options(data)));
        await node.StartAsync(default);
        var made = 0;
        await CompareAsync(data + ".bare", () => CreateAsync(node, made++));
        var clock = Stopwatch.StartNew();
        var took = await Task.WhenAll(
            Enumerable.Range(0, Askers).Select(_ => Time(() => CreateAsync(node, Interlocked.Increment(ref made)))));
        Print($"node: {Askers} writers", [.. took.SelectMany(each => each)]);
        Line("  writes a second", Text(Askers * Writes / clock.Elapsed.TotalSeconds, 0));
        clock.Restart();
        var before = made;
        var many = new ParallelOptions { MaxDegreeOfParallelism = 256 };
        await Parallel.ForAsync(made, rows, many, async (i, _) => await CreateAsync(node, i + rows));
        Line($"{rows - before:N0} more, 256 writers", $"{Text((rows - before) / clock.Elapsed.TotalSeconds, 0)} a second");
        await node.StopAsync(default);
    }

    static async Task StartAsync(string data)
    {
        var onDisk = new DirectoryInfo(data).GetFiles().Where(file => file.Name is "log" or "snapshot").Sum(file => file.Length);
        Line("log + snapshot", $"{Text(onDisk / 1e6, 1)} MB");
        var clock = Stopwatch.StartNew();
        await using var node = new GossipNode(Microsoft.Extensions.Options.Options.Create(Options(data)));
        await node.StartAsync(default);
        await node.LookAsync();
        Line("node started and asked", $"{Text(clock.Elapsed.TotalSeconds, 2)} s");
        await node.StopAsync(default);
    }

    static GossipOptions Options(string data) =>
        new() { Name = "bench", DataFolder = data, Keyring = Key, Port = 0, LeaveWithin = TimeSpan.Zero };

    static async Task CreateAsync(GossipNode node, int number)
    {
        var name = new ObjectName("ConfigMap", "default", $"map-{number}");
        var reply = await node.AskAsync(new CreateObject(name, "v1", [new ObjectField("data.value", Quoted)]));
        if (reply is not ObjectStored) throw new InvalidOperationException(reply.ToString());
    }

    static readonly ReadOnlyMemory<byte> Quoted = System.Text.Encoding.UTF8.GetBytes($"\"{new string('x', Value)}\"");

    static async Task<List<TimeSpan>> Time(Func<Task> act)
    {
        List<TimeSpan> took = [];
        for (var i = 0; i < Writes; i++)
        {
            var since = Stopwatch.GetTimestamp();
            await act();
            took.Add(Stopwatch.GetElapsedTime(since));
        }
        return took;
    }

    static void Print(string what, List<TimeSpan> took)
    {
        took.Sort();
        Line(what, $"p50 {Text(At(took, 50).TotalMilliseconds, 2)} ms, p99 {Text(At(took, 99).TotalMilliseconds, 2)} ms");
    }

    static void Line(string what, string value) => Console.WriteLine($"{what,-32} {value}");

    static string Text(double value, int digits) => value.ToString("F" + digits, CultureInfo.InvariantCulture);
}
