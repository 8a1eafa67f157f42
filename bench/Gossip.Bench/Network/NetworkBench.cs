using System.CommandLine;
using System.Diagnostics;
using System.Globalization;

namespace Gossip.Bench.Network;

/// <summary>
/// What services, names and ways between machines cost beside what people use else, each pair in turns so that both meet the same machine.
/// All of it happens in network namespaces that go with the process.
/// </summary>
static class NetworkBench
{
    const string Inside = "GOSSIP_BENCH_INSIDE";

    static readonly (string Name, Func<Task> Run)[] Parts =
    [
        ("connections", ConnectionsPart.RunAsync), ("change", ChangePart.RunAsync), ("names", NamesPart.RunAsync),
        ("proxies", ProxiesPart.RunAsync), ("throughput", ThroughputPart.RunAsync),
    ];

    public static Command Create()
    {
        var only = new Option<string?>("--only") { Description = $"One of {string.Join(", ", Parts.Select(part => part.Name))}" };
        only.AcceptOnlyFromAmong([.. Parts.Select(part => part.Name)]);
        var command = new Command("network", "Connections, names, proxies and ways between machines, beside others' (Linux, as root)")
        {
            only, ThroughputPart.CreateEnd(),
        };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(only)));
        return command;
    }

    static async Task<int> RunAsync(string? only)
    {
        if (Environment.GetEnvironmentVariable(Inside) is null) return await AgainInsideAsync();
        Console.WriteLine($"load average {string.Join(' ', (await File.ReadAllTextAsync("/proc/loadavg")).Split(' ').Take(3))}");
        foreach (var (name, run) in Parts)
            if (only is null || only == name) await run();
        return 0;
    }

    /// <summary>The same command once more, on a machine of its own as far as the network and <c>/run</c> go.</summary>
    static async Task<int> AgainInsideAsync()
    {
        const string Script = "mount -t tmpfs none /run && mkdir /run/netns && ip link set lo up && exec \"$@\"";
        string[] words = ["--net", "--mount", "sh", "-c", Script, "sh", .. Self, .. Environment.GetCommandLineArgs()[1..]];
        using var again = Process.Start(new ProcessStartInfo("unshare", words) { Environment = { [Inside] = "1" } })!;
        await again.WaitForExitAsync();
        return again.ExitCode;
    }

    /// <summary>The words that start this program.</summary>
    public static string[] Self => Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
        ? [Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]]
        : [Environment.ProcessPath!];

    /// <summary>Runs a program to its end; what it wrote.</summary>
    public static async Task<string> RunAsync(string program, params string[] words)
    {
        using var process = Start(program, words);
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output
            : throw new InvalidOperationException($"{program} {string.Join(' ', words)} ended with {process.ExitCode}: {output}");
    }

    public static Process Start(string program, params string[] words) =>
        Process.Start(new ProcessStartInfo(program, words) { RedirectStandardOutput = true, RedirectStandardInput = true })!;

    /// <summary>Measures both in turns, the first one without counting, and prints the medians and that of the turns' ratios.</summary>
    public static async Task CompareAsync(
        string what, string unit, (string Name, Func<Task<double>> Measure) ours, (string Name, Func<Task<double>> Measure) theirs,
        int turns = 5)
    {
        List<double> our = [], their = [], ratios = [];
        for (var turn = -1; turn < turns; turn++)
        {
            var (one, other) = (await ours.Measure(), await theirs.Measure());
            if (turn < 0) continue;
            our.Add(one);
            their.Add(other);
            ratios.Add(one / other);
        }
        var ratio = Median(ratios);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{what,-34} {ours.Name}{(ours.Name.Length > 0 ? " " : "")}{Median(our):F0} {unit}, "
            + $"{theirs.Name} {Median(their):F0}: {ratio:F2} x"));
    }

    public static double Median(List<double> values)
    {
        values.Sort();
        return values[values.Count / 2];
    }
}
