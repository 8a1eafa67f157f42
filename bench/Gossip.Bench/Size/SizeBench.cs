using System.CommandLine;
using System.Diagnostics;

namespace Gossip.Bench.Size;

/// <summary>
/// What real nodes cost at multiples of a usual cluster. It measures CPU time and bytes, which other load changes little.
/// </summary>
static class SizeBench
{
    const string InNamespace = "GOSSIP_BENCH_NAMESPACE";

    static readonly string[] Rows = ["pending", "deployment", "page", "memory", "join", "deleted"];

    public static Command Create()
    {
        var rows = new Option<string[]>("--row")
        {
            Description = "What to measure; default: all",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => Rows,
        }.AcceptOnlyFromAmong(Rows);
        var sizes = new Option<int[]>("--size")
        {
            Description = "Multiples of a usual cluster of 200 objects and 50 pods, from 1 to 100",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [1, 10, 100],
        };
        sizes.Validators.Add(result =>
        {
            if (result.Tokens.Any(token => !int.TryParse(token.Value, out var size) || size is < 1 or > 100))
                result.AddError("--size must be from 1 to 100: the page has 1,000 replicas for each, and a Deployment at most 100,000.");
        });
        var executable = new Option<FileInfo>("--executable")
        {
            Description = "The gossip to measure",
            DefaultValueFactory = _ => new FileInfo(Path.Combine(AppContext.BaseDirectory, "gossip")),
        }.AcceptExistingOnly();
        var baseline = new Option<FileInfo>("--baseline") { Description = "Another gossip to measure after it" }.AcceptExistingOnly();
        var command = new Command("size", "CPU, memory and traffic of real nodes in large clusters") { rows, sizes, executable, baseline };
        command.SetAction((parsed, _) => Environment.GetEnvironmentVariable(InNamespace) is null
            ? RunInNamespaceAsync()
            : RunAsync(parsed.GetValue(rows)!, parsed.GetValue(sizes)!, parsed.GetValue(executable)!, parsed.GetValue(baseline)));
        return command;
    }

    /// <summary>In a network namespace of its own, all loopback traffic is that of the benchmark.</summary>
    static async Task<int> RunInNamespaceAsync()
    {
        var info = new ProcessStartInfo("unshare",
        [
            "--map-root-user", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh",
            Path.Combine(AppContext.BaseDirectory, "Gossip.Bench"), .. Environment.GetCommandLineArgs()[1..],
        ]);
        info.Environment[InNamespace] = "1";
        using var inner = Process.Start(info)!;
        await inner.WaitForExitAsync();
        return inner.ExitCode;
    }

    static async Task<int> RunAsync(string[] rows, int[] sizes, FileInfo executable, FileInfo? baseline)
    {
        var load = (await File.ReadAllTextAsync("/proc/loadavg")).Split(' ')[0];
        Console.WriteLine($"load average {load}, {Environment.ProcessorCount} cores");
        var isComplete = true;
        foreach (var size in sizes)
        {
            isComplete &= await MeasureAsync("build", executable, rows, size);
            if (baseline is not null) await MeasureAsync("baseline", baseline, rows, size);
        }
        return isComplete ? 0 : 1;
    }

    static async Task<bool> MeasureAsync(string name, FileInfo executable, string[] rows, int size)
    {
        var measure = new SizeRows(executable.FullName, size);
        List<IAsyncEnumerable<SizeResult>> runs = [];
        if (rows.Contains("pending")) runs.Add(measure.PendingAsync());
        if (rows.Contains("deployment")) runs.Add(measure.DeploymentAsync());
        if (rows.Contains("page")) runs.Add(measure.PageAsync());
        var (memory, join, deleted) = (rows.Contains("memory"), rows.Contains("join"), rows.Contains("deleted"));
        if (memory || join || deleted) runs.Add(measure.FilledAsync(memory, join, deleted));
        var isComplete = true;
        foreach (var run in runs)
            await foreach (var result in run)
            {
                Console.WriteLine($"{result.Row,-10} {size,3}x {name,-8} {result.Text}");
                isComplete &= !result.HasFailed;
            }
        return isComplete;
    }
}
