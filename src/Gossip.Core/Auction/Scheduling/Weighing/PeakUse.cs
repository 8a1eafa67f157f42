using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>A pod's peak use. It rises at once and falls slowly, since to underrate a pod costs more than to overrate it.</summary>
sealed class PeakUse(Load estimate, Instant firstSample)
{
    /// <summary>Many programs need far more CPU to start than to run, and have not taken their memory yet.</summary>
    static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(25);

    /// <summary>The time constant of a half-life of one hour.</summary>
    const long DecaySeconds = 5194;

    readonly Instant warmAt = firstSample + WarmUp;
    Instant last;

    public bool IsWarm { get; private set; }

    /// <summary>Of about the last minute.</summary>
    public Load Recent { get; private set; }

    public Load Peak { get; private set; }

    /// <summary>A burst of CPU within one sample counts by a third.</summary>
    public static Load Smooth(Load before, Load sample) => sample with { Cpu = (2 * before.Cpu + sample.Cpu) / 3 };

    public void Add(Load sample, Instant now)
    {
        if (IsWarm)
        {
            var seconds = Math.Clamp((long)(now - last).TotalSeconds, 0, 300);
            Recent = Smooth(Recent, sample);
            Peak = new Load(Decay(Peak.Cpu, Recent.Cpu, seconds), Decay(Peak.Memory, Recent.Memory, seconds));
        }
        else
        {
            IsWarm = now >= warmAt;
            Recent = sample;
            Peak = IsWarm ? sample : Load.Max(sample, estimate);
        }
        last = now;
    }

    /// <summary>The step is rounded up, or a small gap would never close.</summary>
    static long Decay(long peak, long recent, long seconds) =>
        peak <= recent ? recent : peak - ((peak - recent) * seconds + DecaySeconds - 1) / DecaySeconds;
}
