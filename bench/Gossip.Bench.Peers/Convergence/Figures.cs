namespace Gossip.Bench.Peers.Convergence;

enum Figure { WriteMedian, WriteWorst, Start, Cpu, Traffic, TrafficWithObjects, StartMemory, Memory, PrivateMemory, Kill, Stop }

/// <summary>The results of all systems, and the goals that they are held against.</summary>
sealed class Figures
{
    public const string Gossip = "gossip", Serf = "serf", Akka = "akka";

    const string Header = "| Measurement | Gossip | serf | Akka.NET | Ratio | Goal | Met |\n|---|---|---|---|---|---|---|";

    readonly Dictionary<(string System, Figure Figure), double> values = [];

    public void Add(string system, Figure figure, double value) => values[(system, figure)] = value;

    /// <summary>A Markdown table of the figures that were taken. A goal that needs a missing figure is left open.</summary>
    public IEnumerable<string> Table(int objects)
    {
        string?[] rows =
        [
            Write(Figure.WriteMedian, "median", 25),
            Write(Figure.WriteWorst, "worst", 100),
            BesideSerf(Figure.Start, "Start until all agree", "s", 3),
            BesideSerf(Figure.Cpu, "Idle CPU", "%", 1),
            BesideSerf(Figure.Traffic, "Idle traffic", "kB/s", 1.5),
            Line(Figure.TrafficWithObjects, $"Idle traffic with {objects:N0} objects", "kB/s", Of(Gossip, Figure.Traffic),
                "at most 1.2 times Gossip's without", (_, ratio) => AtMost(ratio, 1.2)),
            Resident(Figure.StartMemory, "Resident memory after the start"),
            Resident(Figure.Memory, "Idle resident memory"),
            Line(Figure.PrivateMemory, "Of that, private", "MB", Of(Serf, Figure.PrivateMemory), "", (_, _) => null),
            BesideSerf(Figure.Kill, "kill -9 seen by all", "s", 1),
            BesideSerf(Figure.Stop, "SIGSTOP seen by all", "s", 1),
        ];
        return [Header, .. rows.OfType<string>()];
    }

    string? Write(Figure figure, string which, double max) => Line(
        figure, $"Write seen on every node, {which}", "ms", new[] { Of(Serf, figure), Of(Akka, figure) }.Min(),
        $"at most {max} ms, and 0.2 times the best peer", (ours, ratio) => AtMost(ours, max) & AtMost(ratio, 0.2));

    string? Resident(Figure figure, string what) =>
        Line(figure, what, "MB", Of(Serf, figure), "at most 40 MB", (ours, _) => AtMost(ours, 40));

    string? BesideSerf(Figure figure, string what, string unit, double max) => Line(
        figure, what, unit, Of(Serf, figure), max == 1 ? "at most serf's" : $"at most {max} times serf", (_, ratio) => AtMost(ratio, max));

    string? Line(Figure figure, string what, string unit, double? baseline, string goal, Func<double?, double?, bool?> isMet)
    {
        double?[] all = [Of(Gossip, figure), Of(Serf, figure), Of(Akka, figure)];
        if (all.All(value => value is null)) return null;
        var ratio = all[0] / baseline;
        var verdict = isMet(all[0], ratio) switch { true => "yes", false => "**no**", null => "" };
        var cells = all.Select(value => value is { } taken ? $"{Row.Number(taken)} {unit}" : "");
        return $"| {what} | {string.Join(" | ", cells)} | {(ratio is { } known ? Row.Number(known) : "")} | {goal} | {verdict} |";
    }

    double? Of(string system, Figure figure) => values.TryGetValue((system, figure), out var value) ? value : null;

    static bool? AtMost(double? value, double max) => value is null ? null : value <= max;
}
