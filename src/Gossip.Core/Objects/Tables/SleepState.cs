using System.Buffers.Binary;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

enum SleepPhase : byte
{
    Awake,

    /// <summary>Its pods still run, but nodes hold new connections, and report whether any is open.</summary>
    Draining,

    /// <summary>It has no pods.</summary>
    Asleep,
}

/// <summary>
/// Whether a workload sleeps: one cell of its facts. The cell's generation counts through the three phases, and the greatest wins. So a
/// wake always overrides the sleep that it follows, whichever nodes wrote them.
/// </summary>
/// <param name="MinEpoch">
/// Earlier runs ended with the last sleep. Without it, a node that sees the wake before their end would send connections to them.
/// </param>
/// <param name="Obstacle">Why it must stay awake; empty if nothing prevents its sleep.</param>
sealed record SleepState(uint Generation, Epoch MinEpoch, string Obstacle = "")
{
    public const string Field = "sleep";
    const uint Phases = 3;

    public static readonly SleepState Initial = new(0, Epoch.None);

    public SleepPhase Phase => (SleepPhase)(Generation % Phases);

    /// <summary>From a cell of their own.</summary>
    public KeptPlacements Placements { get; init; } = KeptPlacements.None;

    /// <summary>Null if the pod had no node at the last sleep, or if a node of release 0.4.0 decided on that sleep.</summary>
    public KeptPlacement? PlacementOf(PodId pod) => Placements.Find(pod) is { } kept && kept.Epoch == MinEpoch ? kept : null;

    /// <summary>The first later state with that phase.</summary>
    public SleepState Next(SleepPhase phase)
    {
        var inThisCycle = Generation - Generation % Phases + (uint)phase;
        return new SleepState(inThisCycle > Generation ? inThisCycle : inThisCycle + Phases, MinEpoch);
    }

    public byte[] ToBytes()
    {
        byte[] bytes = [.. new byte[sizeof(uint)], .. Encoding.UTF8.GetBytes(Obstacle)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, MinEpoch.Value);
        return bytes;
    }

    public static SleepState Read(Cell? cell)
    {
        if (cell is not { Value.Length: >= sizeof(uint) } stored) return Initial;
        var minEpoch = new Epoch(BinaryPrimitives.ReadUInt32BigEndian(stored.Value.Span));
        return new SleepState(stored.Generation, minEpoch, Encoding.UTF8.GetString(stored.Value.Span[sizeof(uint)..]));
    }
}
