namespace Gossip.Bench.Peers;

/// <summary>One system's result. Infinity means that it did not recover in <see cref="Row.MaxSeconds"/>.</summary>
sealed record Result(string System, double Value);

/// <summary>One measurement of Gossip and of its peers.</summary>
sealed record Row(string What, string Unit, double Ours, params Result[] Peers)
{
    public const string Header = "| Measurement | Gossip | Peer | Peer's result | Ratio |\n|---|---|---|---|---|";
    public const int MaxSeconds = 60;

    /// <summary>The nearest-rank percentile.</summary>
    public static double Percentile(IEnumerable<double> samples, double percent)
    {
        var sorted = samples.Order().ToArray();
        return sorted[Math.Max(0, (int)Math.Ceiling(sorted.Length * percent / 100) - 1)];
    }

    public static string Number(double value) => Math.Abs(value) >= 100 ? $"{value:N0}" : $"{value:G3}";

    /// <summary>A line for each peer.</summary>
    public IEnumerable<string> Markdown() => Peers
        .Select(peer => $"| {What} | {Cell(Ours)} | {peer.System} | {Cell(peer.Value)} | {Ratio(peer.Value)} |")
        .DefaultIfEmpty($"| {What} | {Cell(Ours)} | | | |");

    /// <summary>A line for each system, for scripts.</summary>
    public IEnumerable<string> Tsv() =>
        Peers.Prepend(new("Gossip", Ours)).Select(result => $"{What}\t{result.System}\t{result.Value:0.####}\t{Unit}");

    string Cell(double value) => double.IsFinite(value) ? $"{Number(value)} {Unit}" : $"over {MaxSeconds} s";

    string Ratio(double theirs) => double.IsFinite(Ours) && double.IsFinite(theirs) && theirs != 0 ? Number(Ours / theirs) : "";
}
