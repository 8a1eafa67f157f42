using System.CommandLine;
using System.Globalization;
using Gossip.Cli.Chaos;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>Real nodes under real faults, and what became of them.</summary>
static class ChaosVerb
{
    const int NodesMost = 50, ShownViolations = 20;

    public static Command Create()
    {
        var minutes = new Option<double>("--minutes") { Description = "How long to inject faults", DefaultValueFactory = _ => 2 };
        var nodes = new Option<int>("--nodes") { Description = "The number of nodes", DefaultValueFactory = _ => 5 };
        var seed = new Option<int>("--seed") { Description = "The seed that picks the faults; default: random" };
        var json = ServerOption.Json();
        var asNode = new Option<string?>(ChaosMachine.NodeOption) { Hidden = true };
        var command = new Command("chaos", """
            Run real nodes under injected faults, and check that they recover.

            Each node runs in its own namespaces on an emulated network. While clients
            write objects, start pods, and use locks, schedules, shards and queues, it drops
            and delays packets, cuts links and streams, kills and pauses processes, shortens
            shutdowns, cuts power, rolls disks back, and steps the clocks of single nodes.
            It reports what was lost or over 2 s late, and what ran twice in each class of
            work. Exits with 0 if the cluster recovered from every fault, lost nothing, ran
            nothing early, doubled no work that forbids it, and never gave a lock to two
            hosts. A holder that was paused beyond its lease may briefly use its old token.
            Each overlap is listed with its tokens and cause, and a broken lock also with
            the nodes' logs. Needs Linux and root, and leaves nothing behind.

            Examples:
              gossip chaos --minutes 10 --nodes 5
            """) { minutes, nodes, seed, json, asNode };
        command.SetAction(async (parsed, cancel) =>
        {
            if (parsed.GetValue(asNode) is { } words)
            {
                var (options, flags) = RunOptions.Parse(words.Split('\n')[1..]);
                return await new ChaosApp(options.Read(flags)).RunAsync(cancel);
            }
            var (count, length) = (parsed.GetValue(nodes), parsed.GetValue(minutes));
            if (count is < 2 or > NodesMost) throw new CliFailure($"--nodes {count}: must be 2 to {NodesMost}", 2);
            if (length is not (> 0 and <= 1440)) throw new CliFailure($"--minutes {length}: must be above 0 and at most 1440", 2);
            if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
                throw new CliFailure("chaos creates network namespaces: run it on Linux, as root");
            var drawn = parsed.GetResult(seed) is { Implicit: false } ? parsed.GetValue(seed) : Random.Shared.Next(1_000_000);
            var quiet = parsed.GetValue(json);
            var run = new ChaosRun(count, drawn, what =>
            {
                if (!quiet) Output.Line(what);
            });
            var report = await run.RunAsync(TimeSpan.FromMinutes(length), cancel);
            if (quiet) Output.Json(report, ReportJson.Default.ChaosReport);
            else Print(report);
            return report.Held ? 0 : 1;
        });
        return command;
    }

    static void Print(ChaosReport report)
    {
        var culture = CultureInfo.InvariantCulture;
        Output.Line();
        foreach (var fault in report.Faults)
        {
            var healed = fault.HealedAfter is { } after ? string.Create(culture, $"healed after {after:0.0} s") : "NOT HEALED";
            Output.Line($"{fault.What,-36} {healed}");
            foreach (var stalled in fault.Stalled) Output.Line($"  STALLED: {stalled}");
        }
        var copies = report.Copies;
        Output.Line(string.Create(culture,
            $"replicas: {copies.Wanted} desired, {copies.Least} to {copies.Most} ran; "
            + $"too few for {copies.SecondsTooFew:0.0} s, too many for {copies.SecondsTooMany:0.0} s"));
        Output.Line($"over time (second:replicas): {string.Join(' ', copies.OverTime.Select(
            change => string.Create(culture, $"{change.At:0.0}:{change.Copies}")))}");
        Output.Line(string.Create(culture,
            $"writes: {report.Writes.Acknowledged} acknowledged, {report.Writes.Unanswered} unanswered, {report.Writes.Lost.Count} LOST"));
        foreach (var lost in report.Writes.Lost) Output.Line($"  {lost}");
        foreach (var feature in report.Library)
        {
            Output.Line(string.Create(culture,
                $"{feature.Name}: {feature.Runs} runs, {feature.Lost} lost, {feature.Doubled} doubled, {feature.Late} late, "
                + $"longest delay {feature.MaxDelay:0.0} s, {feature.Violations.Count} VIOLATIONS"));
            foreach (var violation in feature.Violations.Take(ShownViolations)) Output.Line($"  {violation}");
            foreach (var overlap in feature.Overlaps.Where(overlap => overlap.IsPausedHolder))
                Output.Line($"  paused holder: {overlap.What}");
            foreach (var overlap in feature.Overlaps.Where(overlap => !overlap.IsPausedHolder).Take(ShownViolations))
            {
                Output.Line($"  BROKEN LOCK: {overlap.What}");
                foreach (var line in overlap.Events) Output.Line($"    {line}");
            }
        }
        foreach (var work in report.Work)
        {
            Output.Line(string.Create(
                culture, $"{work.Class}: {work.Runs} runs, {work.Doubled} doubled, {work.Violations.Count} VIOLATIONS"));
            foreach (var violation in work.Violations.Take(ShownViolations)) Output.Line($"  {violation}");
        }
        Output.Line(string.Create(culture, $"{report.Seconds:0} s, seed {report.Seed}"));
    }
}
