using System.Collections.Immutable;
using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Gossip.Cli.Display;
using Gossip.Simulation.Runs;
using Spectre.Console;

namespace Gossip.Cli.Verbs;

/// <summary>Whole clusters under virtual time.</summary>
static class SimVerb
{
    public static Command Create()
    {
        var nodes = new Option<int>("--nodes") { Description = "The number of nodes", DefaultValueFactory = _ => 50 };
        var pods = new Option<int>("--pods") { Description = "The number of pods", DefaultValueFactory = _ => 500 };
        var seeds = new Option<int>("--seeds") { Description = "The number of seeds to run", DefaultValueFactory = _ => 20 };
        var seed = new Option<ulong?>("--seed") { Description = "Run only this seed" };
        var from = new Option<ulong>("--from") { Description = "The first seed", DefaultValueFactory = _ => 1 };
        var only = new Option<string?>("--only")
        {
            Description = "Inject only these of the seed's faults, such as 2,7 or none. Used to replay a shrunk run",
        };
        var anyRules = Flag("--any-rules", "Mix all scheduling rules at random. --pods then counts workloads; try --nodes 6 --pods 14");
        var noFaults = Flag("--no-faults", "Start, scale and roll out without faults. --nodes and --pods (per workload) are then maxima");
        var registers = Flag("--registers", "Simulate five nodes whose clients elect a leader with Leases");
        var deployments = Flag("--deployments", "Simulate hosts that are all replaced, one at a time, under Leases and singletons");
        var library = new Option<string?>("--library") { Description = "Simulate host apps that use this feature of the library" };
        library.AcceptOnlyFromAmong(SimOptions.LibraryFeatures);
        var rotten = Flag("--rotten-disks", "Also corrupt disks: flip bits in logs and snapshots, and delete files");
        var sleep = Flag("--sleep", "Also call workloads that sleep when they are idle");
        var json = ServerOption.Json();
        var command = new Command("sim", """
            Simulate whole clusters under faults, in virtual time.

            Runs the production node code with lost, late and duplicated packets,
            partitions, crashes, failing disks and drifting clocks, and checks invariants
            after every step. The same seeds give the same hash on any machine. A failing
            seed is shrunk to fewer nodes, pods and faults, and printed with the command
            that replays it.

            Examples:
              gossip sim --nodes 50 --pods 500 --seeds 200
              gossip sim --nodes 50 --pods 500 --seed 17
            """) { nodes, pods, seeds, seed, from, only, anyRules, noFaults, registers, deployments, library, rotten, sleep, json };
        command.SetAction((parsed, cancel) =>
        {
            var wantsJson = parsed.GetValue(json);
            var options = new SimOptions(parsed.GetValue(nodes), parsed.GetValue(pods), parsed.GetValue(seeds))
            {
                AnyRules = parsed.GetValue(anyRules),
                NoFaults = parsed.GetValue(noFaults),
                Registers = parsed.GetValue(registers),
                Deployments = parsed.GetValue(deployments),
                Library = parsed.GetValue(library),
                RottenDisks = parsed.GetValue(rotten),
                Sleep = parsed.GetValue(sleep),
                FirstSeed = parsed.GetValue(from),
                Only = parsed.GetValue(only) is { } some ? Numbers(some) : null,
                Shrinks = parsed.GetValue(only) is null && !parsed.GetValue(registers),
                Parallelism = Environment.ProcessorCount,
            };
            if (parsed.GetValue(seed) is { } one) options = options with { Seeds = 1, FirstSeed = one };
            Check(options);
            Refuse(parsed, "--seed", seed, seeds, from);
            Refuse(parsed, "--any-rules", anyRules, rotten, only);
            Refuse(parsed, "--no-faults", noFaults, anyRules, registers, deployments, rotten, only);
            Refuse(parsed, "--registers", registers, nodes, pods, anyRules, rotten, only);
            Refuse(parsed, "--deployments", deployments, nodes, pods, anyRules, registers, rotten, only);
            Refuse(parsed, "--library", library, nodes, pods, anyRules, noFaults, registers, deployments, rotten, only);
            Refuse(parsed, "--sleep", sleep, anyRules, noFaults, registers, deployments, library);
            return Task.FromResult(Run(options, wantsJson, cancel));
        });
        return command;
    }

    static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    static ImmutableArray<int> Numbers(string text)
    {
        if (text == "none") return [];
        var parts = text.Split(',');
        var numbers = parts.Select(
            part => int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1).ToArray();
        return numbers.Contains(-1) ? throw new CliFailure($"--only {text}: expected comma-separated numbers, or none", 2) : [.. numbers];
    }

    static void Check(SimOptions options)
    {
        if (options.Nodes is < 1 or > SimOptions.NodesMax)
            throw new CliFailure($"--nodes {options.Nodes}: must be 1 to {SimOptions.NodesMax}", 2);
        if (options.Pods is < 0 or > SimOptions.PodsMax)
            throw new CliFailure($"--pods {options.Pods}: must be 0 to {SimOptions.PodsMax}", 2);
        if (options.Seeds < 1) throw new CliFailure($"--seeds {options.Seeds}: must be at least 1", 2);
    }

    /// <summary>An option that would do nothing beside another is refused: who gave it would read the result wrongly.</summary>
    static void Refuse(ParseResult parsed, string because, Option given, params Option[] useless)
    {
        if (parsed.GetResult(given) is null or { Implicit: true }) return;
        foreach (var option in useless)
            if (parsed.GetResult(option) is { Implicit: false })
                throw new CliFailure($"{option.Name} has no effect with {because}: remove it", 2);
    }

    static int Run(SimOptions options, bool wantsJson, CancellationToken cancel)
    {
        var report = WithProgress(options, wantsJson, cancel);
        if (wantsJson) Output.Json(JsonSerializer.Serialize(Summary(report), OneLine.SimSummary));
        else Print(report);
        return report.Violations.Count == 0 ? 0 : 1;
    }

    static ReportJson OneLine => new(new JsonSerializerOptions(JsonSerializerDefaults.Web));

    static SimSummary Summary(SimReport report) => new(
        report.SeedsRun, report.Violations.Count, Math.Round(report.EventsPerSecond), Math.Round(report.EventsPerCoreSecond),
        report.Events, Math.Round(report.NodeSecondsPerCoreSecond), report.NeverRan, report.HashText,
        report.Violations.Select(violation => violation.Replay).Distinct());

    static SimReport WithProgress(SimOptions options, bool quiet, CancellationToken cancel)
    {
        if (quiet || !Screen.IsLive) return SimulationRun.Run(options, null, cancel);
        return new Progress(Screen.Console) { AutoClear = true }.Start(context =>
        {
            var task = context.AddTask("seeds", maxValue: options.Seeds);
            return SimulationRun.Run(options, new Reporter(task), cancel);
        });
    }

    /// <summary>Not <see cref="Progress{T}"/>: that one reports on another thread, after the end too.</summary>
    sealed class Reporter(ProgressTask task) : IProgress<SimProgress>
    {
        public void Report(SimProgress value)
        {
            task.Value = value.SeedsDone;
            task.Description = string.Create(
                CultureInfo.InvariantCulture, $"{value.SeedsDone} of {value.Seeds} seeds, {value.Violations} violations");
        }
    }

    static void Print(SimReport report)
    {
        foreach (var line in report.Violations.SelectMany(violation => violation.ToString().Split('\n'))) Output.Line(line);
        if (report.Violations.Count > 0) Output.Line();
        foreach (var (what, value) in Figures(report)) Output.Line($"{what,-18} {value}");
        Output.Line("rare paths that ran:");
        foreach (var (path, count) in report.Sometimes.Where(path => path.Value > 0))
            Output.Line(string.Create(CultureInfo.InvariantCulture, $"  {count,8:N0}  {path}"));
        if (!report.NeverRan.Any()) return;
        Output.Line("rare paths that never ran (more seeds may reach them):");
        foreach (var path in report.NeverRan) Output.Line($"            {path}");
    }

    static IEnumerable<(string What, string Value)> Figures(SimReport report)
    {
        var culture = CultureInfo.InvariantCulture;
        yield return ("seeds run", report.SeedsRun.ToString(culture));
        yield return ("violations", report.Violations.Count.ToString(culture));
        yield return ("events", report.Events.ToString("N0", culture));
        yield return ("events a second", string.Create(culture, $"{report.EventsPerSecond:N0} ({report.EventsPerCoreSecond:N0} a core)"));
        var rate = report.NodeSecondsPerCoreSecond;
        yield return ("searched", string.Create(culture, $"{report.NodeSeconds:N0} virtual seconds of nodes ({rate:N0} a core-second)"));
        yield return ("slowest heal", string.Create(culture, $"{report.SlowestConvergence.TotalSeconds:0.0} s of virtual time"));
        yield return ("hash", report.HashText);
    }
}
