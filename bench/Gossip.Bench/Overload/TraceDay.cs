using System.Globalization;
using System.IO.Compression;
using Gossip.Core.Primitives;

namespace Gossip.Bench.Overload;

/// <param name="Use">Of each replica, for each step of the day.</param>
/// <param name="Guess">Its mean use, wrong by up to a factor of two.</param>
sealed record TraceWorkload(string Name, int Replicas, Load[] Use, Load Mean, Load Guess, int Born, int Redeployed);

/// <param name="Minutes">In which a node's pods used more than it has, summed over the nodes.</param>
readonly record struct DayResult(double Minutes, double Moves);

/// <summary>80 pods on eight unequal nodes. They arrive in two hours, each is deployed once more, and the nodes reboot in turn.</summary>
sealed class TraceDay
{
    public const int Steps = 288, StepMinutes = 5, PodCount = 80;

    const int ArrivalSteps = 24, FirstReboot = 96;

    static readonly int[] Shape = [1, 1, 2, 2, 2, 4, 4, 4], ReplicaCounts = [1, 2, 3, 2];

    readonly int[] rebootOrder = [.. Enumerable.Range(0, Shape.Length)];

    public TraceDay(Load[][] series, int percentFull, ulong seed, bool hasReplicas)
    {
        var random = new RandomStream(StableHash.Mix(seed));
        Load[][] drawn = [.. series];
        random.Shuffle(drawn.AsSpan());
        random.Shuffle(rebootOrder.AsSpan());
        var counts = hasReplicas ? ReplicaCounts : [1];
        Workloads = [.. drawn.Take(PodCount * counts.Length / counts.Sum()).Select(Draw)];
        Sizes = [.. Shape.Select(units => new Load(units * Unit(use => use.Cpu), units * Unit(use => use.Memory)))];

        TraceWorkload Draw(Load[] use, int index)
        {
            var mean = new Load((long)use.Average(one => one.Cpu), (long)use.Average(one => one.Memory));
            return new TraceWorkload(
                $"job{index}", counts[index % counts.Length], use, mean, new Load(Guess(mean.Cpu), Guess(mean.Memory)),
                random.Below(ArrivalSteps), ArrivalSteps + random.Below(Steps - ArrivalSteps));
        }

        long Guess(double mean) => (long)(mean * Math.Pow(2, (2 * random.Unit()) - 1));

        long Unit(Func<Load, long> part) =>
            (long)(Workloads.Sum(one => one.Replicas * one.Use.Average(part)) * 100 / percentFull / Shape.Sum());
    }

    public TraceWorkload[] Workloads { get; }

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
}
