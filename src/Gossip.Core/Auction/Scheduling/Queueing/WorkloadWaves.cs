using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Gathers the Deployments that arrive in a namespace in quick succession, so that one round places them. A round for each would cost
/// every node more, and that load would slow the writes that are still to come.
/// </summary>
sealed class WorkloadWaves
{
    /// <summary>A wave starts at once with so many Deployments and pods. Most applications have fewer.</summary>
    public const int FreeWorkloads = 4, FreePods = 200;

    /// <summary>Placing the first ones can delay the next write for most of this.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan MaxLength = TimeSpan.FromSeconds(5);

    sealed class Wave(Instant start)
    {
        public Instant Start => start;
        public Instant End { get; set; }
        public int Workloads { get; set; }
        public long Pods { get; set; }
        public HashSet<Uid> Waiting { get; } = [];
    }

    readonly Dictionary<string, Wave> waves = new(StringComparer.Ordinal); // by namespace

    public void OnCreated(CatalogObject workload, Instant now)
    {
        if (ObjectKinds.WorkloadOf(workload.Name) is not DeploymentKind) return;
        if (waves.GetValueOrDefault(workload.Name.Namespace) is not { } wave || wave.End <= now)
        {
            DropEnded(now);
            waves[workload.Name.Namespace] = wave = new Wave(now);
        }
        if (wave is { Workloads: >= FreeWorkloads, Pods: >= FreePods }) wave.Waiting.Add(workload.Uid);
        wave.Workloads++;
        wave.Pods += workload.Slots.Count;
        wave.End = now + Pause < wave.Start + MaxLength ? now + Pause : wave.Start + MaxLength;
    }

    /// <summary>Until when the pod waits for the rest of its wave. A time in the past if it does not wait.</summary>
    public Instant WaitsUntil(Slot slot) =>
        waves.GetValueOrDefault(slot.Workload.Namespace) is { } wave && wave.Waiting.Contains(slot.Id.Workload) ? wave.End : default;

    void DropEnded(Instant now)
    {
        foreach (var (@namespace, wave) in waves)
            if (wave.End <= now) waves.Remove(@namespace);
    }
}
