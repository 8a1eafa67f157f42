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

    /// <summary>A wave ends after a pause this long, or half as long as it has lasted.</summary>
    public static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(250);

    public static readonly TimeSpan MaxLength = TimeSpan.FromSeconds(3);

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

        var length = now - wave.Start;
        var pause = length / 2 > MinPause ? length / 2 : MinPause;
        wave.End = length + pause < MaxLength ? now + pause : wave.Start + MaxLength;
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
