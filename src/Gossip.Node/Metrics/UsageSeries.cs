using Gossip.Core.Pods.Access;
using Gossip.Core.Primitives;

namespace Gossip.Node.Metrics;

/// <summary>The last hour's samples of one machine or pod. Thread-safe.</summary>
sealed class UsageSeries
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    /// <summary>The kernel counts CPU time in steps of 10 ms, so a shorter average is noise.</summary>
    static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    readonly List<MachineUsage> samples = [];
    Load? current;

    /// <summary>The latest memory, and the mean CPU of about the last interval. Null while nothing runs.</summary>
    public Load? Current
    {
        get
        {
            lock (samples) return current;
        }
    }

    /// <summary>CPU takes two samples. Until then it reads as zero.</summary>
    public bool IsMeasured
    {
        get
        {
            lock (samples) return current is not null && samples.Count > 1;
        }
    }

    public void MarkStopped()
    {
        lock (samples) current = null;
    }

    public void Add(MachineUsage sample)
    {
        lock (samples)
        {
            if (samples is [.., var last] && sample.At - last.At < MinInterval) return;
            var before = samples.FindLast(one => sample.At - one.At >= Interval - MinInterval) ?? samples.FirstOrDefault(sample);
            // The counter falls when a container restarts. The previous figure is then the best guess.
            var cpu = sample.CoresSince(before) is { } cores ? (long)Math.Round(cores * 1000) : current?.Cpu ?? 0;
            current = new Load(cpu, sample.Memory.Value);
            // An open page samples more often. That moves the last point, and does not push the old ones out.
            if (samples is [_, .., var previous, var latest] && latest.At - previous.At < Interval - MinInterval) samples[^1] = sample;
            else samples.Add(sample);
            if (samples.Count > UsagePoint.MaxCount) samples.RemoveAt(0);
        }
    }

    /// <summary>Oldest first. A restart resets the CPU counter, so the sample after it gives no point.</summary>
    public List<UsagePoint> PointsAt(TimeSpan now)
    {
        List<UsagePoint> points = [];
        lock (samples)
        {
            foreach (var (before, sample) in samples.Zip(samples.Skip(1)))
                if (now - sample.At <= Interval * UsagePoint.MaxCount && sample.CoresSince(before) is { } cores)
                    points.Add(new UsagePoint(now - sample.At, new MilliCpu((long)Math.Round(cores * 1000)), sample.Memory));
        }
        return points;
    }
}
