namespace Gossip.Bench.Peers.Convergence;

enum Figure { WriteMedian, WriteWorst, Start, Cpu, Traffic, TrafficWithObjects, StartMemory, Memory, PrivateMemory, Kill, Stop }

/// <summary>The results of all systems.</summary>
sealed class Figures
{
    public const string Gossip = "gossip", Serf = "serf", Akka = "akka";

    const string Header = "| Measurement | Gossip | serf | Akka.NET | Ratio |\n|---|---|---|---|---|";

    readonly Dictionary<(string System, Figure Figure), double> values = [];

    public void Add(string system, Figure figure, double value) => values[(system, figure)] = value;

    /// <summary>A Markdown table of the figures that were taken.</summary>
    public IEnumerable<string> Table(int objects)
    {
        string?[] rows =
        [
            Line(Figure.WriteMedian, "Write seen on every node, median", "ms"),
            Line(Figure.WriteWorst, "Write seen on every node, worst", "ms"),
            Line(Figure.Start, "Start until all agree", "s"),
            Line(Figure.Cpu, "Idle CPU", "%"),
            Line(Figure.Traffic, "Idle traffic", "kB/s"),
            Line(Figure.TrafficWithObjects, $"Idle traffic with {objects:N0} objects", "kB/s", Of(Gossip, Figure.Traffic)),
            Line(Figure.StartMemory, "Resident memory after the start", "MB"),
            Line(Figure.Memory, "Idle resident memory", "MB"),
            Line(Figure.PrivateMemory, "Of that, private", "MB"),
            Line(Figure.Kill, "kill -9 seen by all", "s"),
            Line(Figure.Stop, "SIGSTOP seen by all", "s"),
        ];
        return [Header, .. rows.OfType<string>()];
    }

    /// <param name="baseline">What the ratio is to, if not to the best peer.</param>
    string? Line(Figure figure, string what, string unit, double? baseline = null)
    {
        double?[] all = [Of(Gossip, figure), Of(Serf, figure), Of(Akka, figure)];
        if (all.All(value => value is null)) return null;
        var ratio = all[0] / (baseline ?? all[1..].Min());
        var cells = all.Select(value => value is { } taken ? $"{Row.Number(taken)} {unit}" : "");
        return $"| {what} | {string.Join(" | ", cells)} | {(ratio is { } known ? Row.Number(known) : "")} |";
    }

    double? Of(string system, Figure figure) => values.TryGetValue((system, figure), out var value) ? value : null;
}
