using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>
/// What a pod will use, before it is measured: what a sibling or predecessor last used. Without one, its requests are believed. Where it
/// has none, it counts as the cluster's median workload.
/// </summary>
sealed class UseEstimates
{
    /// <summary>The least that a guess comes to. kube-scheduler assumes the same of a pod without requests.</summary>
    static readonly Load MinGuess = new(100, 200 << 20);

    const int MaxWorkloads = 16_384;

    /// <summary>On a node for so many typical pods, their bursts even out.</summary>
    const int PodsThatEvenOut = 32;

    readonly Dictionary<Uid, Load> byWorkload = [];
    Load? median;

    /// <summary>The most CPU and the most memory that any node offers.</summary>
    public Load LargestNode { get; set; }

    /// <summary>
    /// A burst takes cores and bytes, not a share, so it overloads a small node first. Free capacity therefore counts as a share of at
    /// least this size. It is zero while pods use next to nothing.
    /// </summary>
    public Load MinScale
    {
        get
        {
            var typical = median ??= Median();
            return Load.Min(LargestNode, new Load(PodsThatEvenOut * typical.Cpu, PodsThatEvenOut * typical.Memory));
        }
    }

    /// <summary>For a pod of which only the template is known.</summary>
    public static Load Guess(PodTemplate pod) => Guess(pod, MinGuess);

    public Load Of(Slot slot) =>
        byWorkload.TryGetValue(slot.Id.Workload, out var use) ? use : Guess(slot.Template, Load.Max(MinGuess, median ??= Median()));

    public void Learn(Slot slot)
    {
        if (slot.Admissions is not [{ Use: { } use }, ..] || byWorkload.GetValueOrDefault(slot.Id.Workload) == use) return;

        // Entries outlive their pods for the sake of successors, so those of deleted workloads pile up.
        if (byWorkload.Count >= MaxWorkloads) byWorkload.Clear();
        byWorkload[slot.Id.Workload] = use;
        median = null;
    }

    /// <summary>An instance is far smaller than any process, and shows in its host's load.</summary>
    static Load Guess(PodTemplate pod, Load usual) => pod.Hash == InstanceSetKind.TemplateHash && pod.Requests.Pods == 0
        ? default
        : new Load(pod.Requests.Cpu.Value == 0 ? usual.Cpu : 0, pod.Requests.Memory.Value == 0 ? usual.Memory : 0);

    Load Median()
    {
        return new Load(Middle(use => use.Cpu), Middle(use => use.Memory));

        long Middle(Func<Load, long> part) =>
            byWorkload.Values.Select(part).Order(Comparer<long>.Default).ElementAtOrDefault(byWorkload.Count / 2);
    }
}
