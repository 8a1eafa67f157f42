namespace Gossip.Bench.Peers;

/// <summary>One line of the result table.</summary>
/// <param name="Peer">Null if the goal is an absolute one.</param>
/// <param name="Goal">As text, about the ratio of ours to the peer's if there is a peer.</param>
sealed record Row(string What, string Unit, double Ours, string? Peer, double? Theirs, string Goal, bool IsMet)
{
    public const string Header = "| Measurement | Gossip | Peer | Peer's result | Ratio | Goal | Met |\n|---|---|---|---|---|---|---|";

    /// <summary>The nearest-rank percentile.</summary>
    public static double Percentile(IEnumerable<double> samples, double percent)
    {
        var sorted = samples.Order().ToArray();
        return sorted[Math.Max(0, (int)Math.Ceiling(sorted.Length * percent / 100) - 1)];
    }

    public override string ToString() =>
        $"| {What} | {Number(Ours)} {Unit} | {Peer} | {(Theirs is { } theirs ? $"{Number(theirs)} {Unit}" : "")} "
        + $"| {(Theirs is { } other ? Number(Ours / other) : "")} | {Goal} | {(IsMet ? "yes" : "**no**")} |";

    public static string Number(double value) => Math.Abs(value) >= 100 ? $"{value:N0}" : $"{value:G3}";
}
