using System.CommandLine;
using System.Globalization;
using System.Text;
using Gossip.Bench.Idle;
using Gossip.Cli.Demo;
using Gossip.Runtimes.Processes;

namespace Gossip.Bench.Cron;

/// <summary>Schedules on real nodes: what many cost while none is due, and how soon a tick's pod runs while nodes are killed.</summary>
static class CronBench
{
    const int Nodes = 3;
    static readonly string[] Plain = ["--process-isolation", "none", "--docker", "none"];

    /// <summary>Each schedule is looked at once a minute, and a quiet node has given its garbage back by then.</summary>
    static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    public static Command Create()
    {
        var idle = new Option<int>("--idle") { Description = "CronJobs that are never due; 0 to skip", DefaultValueFactory = _ => 10_000 };
        var ticks = new Option<int>("--ticks") { Description = "Minutes with a kill at each tick", DefaultValueFactory = _ => 20 };
        var command = new Command("cron", "What idle CronJobs cost, and whether each tick runs once and soon") { idle, ticks };
        command.SetAction(async (parsed, cancel) =>
        {
            var folder = Directory.CreateTempSubdirectory("gossip-cron-");
            try
            {
                if (parsed.GetValue(idle) > 0) await IdleAsync(folder.FullName, parsed.GetValue(idle), cancel);
                return parsed.GetValue(ticks) == 0 || await TicksAsync(folder.FullName, parsed.GetValue(ticks), cancel) ? 0 : 1;
            }
            finally
            {
                await ProcessRuntime.EndAllAsync(folder.FullName);
                folder.Delete(recursive: true);
            }
        });
        return command;
    }

    static async Task IdleAsync(string folder, int count, CancellationToken cancel)
    {
        var port = FreePorts.Take(1)[0];
        await using var node = IdleNode.Start("idle", folder, port, port, Plain);
        using var http = new HttpClient { BaseAddress = new Uri(await node.Api) };
        await CreateAsync(http, "first", "0 0 29 2 *", "true", cancel);
        var empty = node.Read();
        await Parallel.ForAsync(1, count, new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = cancel },
            async (i, stop) => await CreateAsync(http, $"idle{i}", "0 0 29 2 *", "true", stop));
        await Task.Delay(Window, cancel);
        var before = node.Read();
        await Task.Delay(Window, cancel);
        var after = node.Read();
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{count} idle CronJobs: {(after.Cpu - before.Cpu) / Window:P2} of a core for the whole node, "
            + $"{(after.Private - empty.Private) / 1000.0 / count:F1} kB each"));
    }

    /// <returns>Whether each tick ran once.</returns>
    static async Task<bool> TicksAsync(string folder, int ticks, CancellationToken cancel)
    {
        var (ports, ran) = (FreePorts.Take(Nodes), Path.Combine(folder, "ran"));
        IdleNode Start(int i) => IdleNode.Start($"node-{i}", folder, ports[i], ports[0], Plain);
        var nodes = Enumerable.Range(0, Nodes).Select(Start).ToArray();
        try
        {
            foreach (var node in nodes) await node.AgreesAsync(Nodes, cancel);
            using var http = new HttpClient { BaseAddress = new Uri(await nodes[0].Api) };
            await CreateAsync(http, "tick", "* * * * *", $"echo $HOSTNAME $(date +%s%3N) >> {ran}", cancel);
            var first = (DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 10) / 60 + 1;
            var isOnce = true;
            for (var tick = 0; tick < ticks + 3; tick++) // the last three without a kill
            {
                var at = DateTimeOffset.FromUnixTimeSeconds(60 * (first + tick));
                await Task.Delay(at - DateTimeOffset.UtcNow, cancel);
                if (tick < ticks) await nodes[tick % Nodes].DisposeAsync();
                await Task.Delay(Window / 4, cancel);
                if (tick < ticks) nodes[tick % Nodes] = Start(tick % Nodes);
                await Task.Delay(Window / 2, cancel);
                var starts = (File.Exists(ran) ? File.ReadLines(ran) : [])
                    .Where(line => line.Contains($"-{first + tick}", StringComparison.Ordinal))
                    .Select(line => long.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture) - at.ToUnixTimeMilliseconds()).ToArray();
                isOnce &= starts.Length == 1;
                Console.WriteLine($"tick {tick + 1,2}, {(tick < ticks ? $"node-{tick % Nodes}" : "nobody")} killed: "
                    + $"{starts.Length} run, after {string.Join(" and ", starts)} ms");
            }
            return isOnce;
        }
        finally
        {
            foreach (var node in nodes) await node.DisposeAsync();
        }
    }

    static async Task CreateAsync(HttpClient http, string name, string schedule, string script, CancellationToken cancel)
    {
        using var body = new StringContent($$$"""
            {"metadata":{"name":"{{{name}}}"},"spec":{"schedule":"{{{schedule}}}","jobTemplate":{"spec":{"template":{"spec":{
             "runtimeClassName":"process","restartPolicy":"Never","containers":[{"name":"main","command":["sh","-c","{{{script}}}"]}]
            }} }} }}
            """, Encoding.UTF8, "application/json");
        using var answer = await http.PostAsync("/apis/batch/v1/namespaces/default/cronjobs", body, cancel);
        answer.EnsureSuccessStatusCode();
    }
}
