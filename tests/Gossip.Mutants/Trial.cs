using System.Diagnostics;
using System.Globalization;

namespace Gossip.Mutants;

/// <summary>How a mutant ended.</summary>
/// <param name="Caught">By which law, or which test; null when it survived everything.</param>
/// <param name="Runs">Of the simulator until then; null when a unit test caught it.</param>
internal sealed record Outcome(Mutant Mutant, string? Caught, int? Runs, TimeSpan Took)
{
    /// <summary>The time was over before anything caught it.</summary>
    public bool IsCut { get; init; }
}

/// <summary>
/// A place for one mutant at a time: copies of what the build made, in which only Gossip.Core is another. Whatever a mutant does (never
/// end, eat all memory) it does in a process of its own.
/// </summary>
internal sealed class Workshop : IDisposable
{
    const string Core = "Gossip.Core.dll";
    const string Simulations = "Gossip.Simulation.Tests*";

    /// <summary>One of each kind that <see cref="Seeds"/> has.</summary>
    const int FirstRuns = 8;

    /// <summary>Of processor time. A run takes a second or less; one that is silent for so long hangs.</summary>
    static readonly TimeSpan HangsAfter = TimeSpan.FromSeconds(60);
    static readonly TimeSpan TestsWithin = TimeSpan.FromMinutes(8);

    readonly CoreSources sources;
    readonly string folder, simulator, coreTests;

    /// <param name="tests">The folder of the test projects, built.</param>
    public Workshop(CoreSources sources, string tests, string folder)
    {
        this.sources = sources;
        this.folder = folder;
        simulator = Copy(AppContext.BaseDirectory, "simulator");
        var output = Path.GetRelativePath(Path.Combine(tests, "Gossip.Mutants"), AppContext.BaseDirectory);
        coreTests = Copy(Path.Combine(tests, "Gossip.Core.Tests", output), "core-tests");
    }

    /// <param name="isQuick">Only the first runs and the unit tests, which catch most.</param>
    public Outcome Try(Mutant mutant, bool isQuick, Func<int, bool> isSound, CancellationToken end)
    {
        var clock = Stopwatch.StartNew();
        Put(mutant);
        Outcome As(string? caught, int? after) =>
            new(mutant, caught, after, clock.Elapsed) { IsCut = caught is null && end.IsCancellationRequested };
        Outcome? Simulate(int from, int to)
        {
            // A run that breaks without the mutant as well shows nothing.
            for (; from < to && RunSeeds(from, to, end) is { } broken; from = broken.Number + 1)
                if (isSound(broken.Number)) return As($"{broken.Rule} ({broken.Name})", broken.Number + 1);
            return null;
        }
        Outcome? Test(params string[] only) => RunTests(coreTests, "Gossip.Core.Tests", only, end) is { } test ? As(test, null) : null;

        // The cheapest first: all the runs take as long as the unit tests ten times over.
        return (mutant.Scenarios is null ? null : Test("-namespace", Simulations, "-class", "*." + mutant.Scenarios))
            ?? Simulate(0, FirstRuns)
            ?? Test("-namespace", mutant.NearTests + "*") ?? Test("-namespace-", Simulations)
            ?? (isQuick ? null : Simulate(FirstRuns, Seeds.Most) ?? Test("-namespace", Simulations)) ?? As(null, null);
    }

    /// <summary>Whether a run is green without any mutant.</summary>
    /// <remarks>Of a workshop that has tried no mutant.</remarks>
    public bool IsSound(int number) => RunSeeds(number, number + 1, CancellationToken.None) is null;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    void Put(Mutant mutant)
    {
        var made = Path.Combine(folder, Core);
        sources.Compile(mutant, made);
        foreach (var place in (string[])[simulator, coreTests])
            File.Copy(made, Path.Combine(place, Core), overwrite: true);
    }

    /// <summary>The first run that broke a rule, ended in an exception or never ended; null when all are green.</summary>
    (int Number, string Rule, string Name)? RunSeeds(int from, int to, CancellationToken end)
    {
        var (number, name) = (from - 1, "the first run");
        (int, string, string)? found = null;
        var isWhole = Run(simulator, "Gossip.Mutants", ["seeds", Say(from), Say(to)], HangsAfter, eachLine: true, end, line =>
        {
            var parts = line.Split('\t');
            if (parts.Length != 3) return;
            (number, name) = (int.Parse(parts[0], CultureInfo.InvariantCulture), parts[2]);
            if (parts[1].Length > 0) found = (number, parts[1], name);
        });
        if (found is not null || isWhole == Ended.Well || end.IsCancellationRequested) return found;
        return (Math.Min(number + 1, to - 1), isWhole == Ended.Hung ? "never ends" : "the process dies", "after " + name);
    }

    /// <summary>The first test that fails; null when all are green.</summary>
    string? RunTests(string place, string assembly, string[] only, CancellationToken end)
    {
        string? failed = null;
        var how = Run(place, assembly, ["-noColor", "-noLogo", "-stopOnFail", .. only], TestsWithin, eachLine: false, end, line =>
        {
            if (failed is null && line.EndsWith("[FAIL]", StringComparison.Ordinal)) failed = line[..^6].Trim();
        });
        if (failed is not null || end.IsCancellationRequested || how == Ended.Well) return failed;
        return $"{assembly} {(how == Ended.Hung ? "never ends" : "fails")}";
    }

    enum Ended { Well, Badly, Hung }

    /// <param name="eachLine">The time is counted from the last line that it wrote, not from its start.</param>
    static Ended Run(
        string place, string assembly, string[] arguments, TimeSpan within, bool eachLine, CancellationToken end, Action<string> heard)
    {
        var start = new ProcessStartInfo("dotnet", [Path.Combine(place, assembly + ".dll"), .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (eachLine) start.Environment["DOTNET_TieredCompilation"] = "0"; // the simulator would compile nearly everything twice
        using var process = Process.Start(start)!;
        var lines = 0;
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is null) return;
            heard(line.Data);
            if (eachLine) Interlocked.Increment(ref lines);
        };
        process.ErrorDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        if (!ProcessorTimeout.WaitForExit(process, within, () => Volatile.Read(ref lines), end))
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            return Ended.Hung;
        }
        process.WaitForExit(); // until every line was heard
        return process.ExitCode == 0 ? Ended.Well : Ended.Badly;
    }

    string Copy(string from, string name)
    {
        if (!Directory.Exists(from)) throw new InvalidOperationException($"build the solution first: there is no {from}");
        var to = Path.Combine(folder, name);
        foreach (var path in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(to, Path.GetRelativePath(from, path));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(path, copy, overwrite: true);
        }
        return to;
    }

    static string Say(int number) => number.ToString(CultureInfo.InvariantCulture);
}
