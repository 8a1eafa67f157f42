namespace Gossip.Bench.Peers;

/// <summary>The command line of the library's benchmarks.</summary>
sealed class BenchOptions
{
    static readonly (string Name, int Full, int Quick, int Max, string Meaning)[] Numbers =
    [
        ("--seconds", 30, 2, 3_600, "How long each side of a rate, or of idle-*, is measured"),
        ("--warm-up", 20, 1, 3_600, "The seconds before that"),
        ("--backlog", 1_000_000, 10_000, 5_000_000, "The items that wait in the large backlog"),
        ("--small-backlog", 10_000, 1_000, 5_000_000, "The items that wait in the small backlog"),
        ("--item-bytes", 1_000, 1_000, 250_000, "The size of a backlog's items"),
        ("--instances", 10_000, 200, 50_000, "The instances in each of two batches, and the keys of instance-calls"),
        ("--shards", 4_096, 64, 4_096, "The shards that idle-shards compares with 4, and those of the matrix"),
        ("--sleepers", 100_000, 500, 100_000, "The instances with state in handover and matrix"),
    ];

    readonly Dictionary<string, int> given = [];

    public static IEnumerable<string> Help =>
        Numbers.Select(number => $"{$"{number.Name} N",-18} {number.Meaning}. Default: {number.Full}.")
            .Append($"{"--column NAME",-18} Limits the matrix to a column, such as OneKilled:no-disks. It can be repeated.");

    public List<string> Columns { get; } = [];

    public List<string> Names { get; } = [];

    public bool IsQuick { get; set; }

    public bool AsTsv { get; private set; }

    public TimeSpan Duration => TimeSpan.FromSeconds(Number("--seconds"));

    public TimeSpan WarmUp => TimeSpan.FromSeconds(Number("--warm-up"));

    public int Backlog => Number("--backlog");

    public int SmallBacklog => Number("--small-backlog");

    public int ItemBytes => Number("--item-bytes");

    public int Instances => Number("--instances");

    public int Sleepers => Number("--sleepers");

    public int Shards => Number("--shards");

    /// <returns>Null after printing an error.</returns>
    public static BenchOptions? Parse(string[] args)
    {
        var options = new BenchOptions();
        for (var rest = new Queue<string>(args); rest.TryDequeue(out var arg);)
        {
            var max = Array.Find(Numbers, number => number.Name == arg).Max;
            if (arg == "--quick") options.IsQuick = true;
            else if (arg == "--tsv") options.AsTsv = true;
            else if (arg == "--column" && rest.TryDequeue(out var column)) options.Columns.Add(column);
            else if (max == 0) options.Names.Add(arg);
            else if (rest.TryDequeue(out var text) && int.TryParse(text, out var value) && value >= 1 && value <= max)
                options.given[arg] = value;
            else
            {
                Console.Error.WriteLine($"{arg} needs a whole number from 1 to {max}");
                return null;
            }
        }
        return options;
    }

    int Number(string name)
    {
        var number = Array.Find(Numbers, number => number.Name == name);
        return given.GetValueOrDefault(name, IsQuick ? number.Quick : number.Full);
    }
}
