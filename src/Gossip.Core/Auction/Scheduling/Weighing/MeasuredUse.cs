using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>
/// What a pod uses now, and its forecast. That is a mean, because a sum of peaks would rank nodes by their last bursts.
/// </summary>
sealed class MeasuredUse(Load estimate, Instant firstSample)
{
    /// <summary>Many programs need far more CPU to start than to run, and have not taken their memory yet.</summary>
    static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(25);

    /// <summary>Of the mean. A younger pod's mean covers its whole life.</summary>
    static readonly TimeSpan Window = TimeSpan.FromMinutes(30);

    Instant? warmSince;
    Instant last;
    (double Cpu, double Memory) mean;

    /// <summary>What it was expected to use, which for a moved pod is what it used before.</summary>
    public Load Estimate => estimate;

    public bool IsWarm => warmSince is not null;

    /// <summary>Of about the last minute.</summary>
    public Load Present { get; private set; }

    public Load Forecast => IsWarm ? new((long)Math.Round(mean.Cpu), (long)Math.Round(mean.Memory)) : Load.Max(Present, estimate);

    /// <summary>A burst of CPU within one sample counts by a third.</summary>
    public static Load Smooth(Load before, Load sample) => sample with { Cpu = (2 * before.Cpu + sample.Cpu) / 3 };

    public void Add(Load sample, Instant now)
    {
        if (warmSince is { } since)
        {
            var step = (now - last).TotalSeconds;
            var covered = Math.Min((now - since).TotalSeconds + step, Window.TotalSeconds);
            var weight = step > 0 ? Math.Min(step / covered, 1) : 0;
            Present = Smooth(Present, sample);
            mean = (mean.Cpu + (weight * (sample.Cpu - mean.Cpu)), mean.Memory + (weight * (sample.Memory - mean.Memory)));
        }
        else
        {
            if (now >= firstSample + WarmUp) warmSince = now;
            Present = sample;
            mean = (sample.Cpu, sample.Memory);
        }
        last = now;
    }
}
