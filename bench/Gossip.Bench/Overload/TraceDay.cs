using System.Globalization;
using System.IO.Compression;
using Gossip.Core.Primitives;

namespace Gossip.Bench.Overload;

/// <summary>A pod of the trace.</summary>
/// <param name="Use">For each step of the day.</param>
/// <param name="Guess">Its mean use, wrong by up to a factor of two.</param>
sealed record TracePod(string Name, Load[] Use, Load Guess, int Born, int Redeployed);

/// <summary>80 pods on eight unequal nodes. They arrive in two hours, each is deployed once more, and the nodes reboot in turn.</summary>
sealed class TraceDay
{
    public const int Steps = 288, StepMinutes = 5, PodCount = 80;

    const int ArrivalSteps = 24, FirstReboot = 96;

    static readonly int[] Shape = [1, 1, 2, 2, 2, 4, 4, 4];

    readonly int[] rebootOrder = [.. Enumerable.Range(0, Shape.Length)];

    public TraceDay(Load[][] series, int percentFull, ulong seed)
    {
        var random = new RandomStream(StableHash.Mix(seed));
        Load[][] drawn = [.. series];
        random.Shuffle(drawn.AsSpan());
        random.Shuffle(rebootOrder.AsSpan());
        long Guess(double mean) => (long)(mean * Math.Pow(2, 2 * random.Unit() - 1));
        Pods =
        [
            .. drawn.Take(PodCount).Select((use, index) => new TracePod(
                $"job{index}", use, new Load(Guess(use.Average(one => one.Cpu)), Guess(use.Average(one => one.Memory))),
                random.Below(ArrivalSteps), ArrivalSteps + random.Below(Steps - ArrivalSteps))),
        ];
        long Unit(Func<Load, long> part) => (long)(Pods.Sum(pod => pod.Use.Average(part)) * 100 / percentFull / Shape.Sum());
        Sizes = [.. Shape.Select(units => new Load(units * Unit(use => use.Cpu), units * Unit(use => use.Memory)))];
    }

    public TracePod[] Pods { get; }

    public Load[] Sizes { get; }

    /// <summary>The job-days of every second job. One per cent of the trace is 40 thousandths of a core, or 80 MiB.</summary>
    public static Load[][] Read(string file, int half)
    {
        using var reader = new StreamReader(new GZipStream(File.OpenRead(file), CompressionMode.Decompress));
        var lines = reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(','));
        return
        [
            .. lines.GroupBy(line => line[0]).Where((_, job) => job % 2 == half).SelectMany(job => job.Chunk(2))
                .Select(day => day[0][3..].Zip(day[1][3..], (cpu, memory) => new Load(Scale(cpu, 40), Scale(memory, 80 << 20))).ToArray()),
        ];

        static long Scale(string percent, long unit) => (long)(double.Parse(percent, CultureInfo.InvariantCulture) * unit);
    }

    /// <summary>The node that is off during a step; null for none.</summary>
    public int? DownAt(int step) =>
        step >= FirstReboot && step % 2 == 0 && (step - FirstReboot) / 2 < Shape.Length ? rebootOrder[(step - FirstReboot) / 2] : null;

    /// <summary>Overloaded node-minutes under kube-scheduler's default scores, whose sum ranks by the scarcer resource.</summary>
    public double ByGuessedRequests()
    {
        var nodes = Sizes.Select(_ => new List<TracePod>()).ToArray();
        var minutes = 0;
        for (var step = 0; step < Steps; step++)
        {
            var up = Enumerable.Range(0, nodes.Length).Where(node => node != DownAt(step)).ToArray();
            if (DownAt(step) is { } down) nodes[down].Clear();
            foreach (var node in nodes) node.RemoveAll(pod => pod.Redeployed == step);
            foreach (var pod in Pods.Where(pod => pod.Born <= step).Except(nodes.SelectMany(node => node)).ToArray())
                nodes[up.MinBy(node => nodes[node].Aggregate(pod.Guess, (sum, one) => sum + one.Guess).SharesOf(Sizes[node]).Max)].Add(pod);
            minutes += StepMinutes
                * up.Count(node => nodes[node].Aggregate(default(Load), (sum, pod) => sum + pod.Use[step]).Above(Sizes[node]) != default);
        }
        return minutes;
    }
}
