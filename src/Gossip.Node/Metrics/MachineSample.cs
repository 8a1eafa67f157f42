using System.Diagnostics;
using System.Net;
using Gossip.Core.Pods.Access;
using Gossip.Core.Primitives;

namespace Gossip.Node.Metrics;

/// <summary>What a machine has and uses now.</summary>
/// <param name="Cpu">Busy time since it started, over all cores.</param>
/// <param name="WorkingSet">Bytes in use, without the file cache that has not been used lately.</param>
/// <param name="Memory">Bytes that it has.</param>
sealed record MachineSample(TimeSpan Cpu, long WorkingSet, double Cores, long Memory)
{
    readonly TimeSpan at = Stopwatch.GetElapsedTime(0);

    /// <summary>Bytes that the kernel cannot reclaim.</summary>
    public long Unreclaimable { get; init; } = WorkingSet;

    /// <summary>Tells this machine from others. A container or a unit with limits is a machine of its own.</summary>
    /// <remarks>On Windows, <see cref="Environment.MachineName"/> has only the first 15 characters.</remarks>
    public string Identity { get; init; } = Dns.GetHostName();

    public MachineUsage Usage => new(Cpu, new Bytes(Unreclaimable), at) { Machine = StableHash.Of($"{Identity} {Size}"), Size = Size };

    public Load Size => new((long)Math.Round(Cores * 1000), Memory);

    /// <summary>The machine, or a cgroup that limits the node, is nearly out of memory. Only Linux reports it.</summary>
    public bool IsMemoryLow { get; init; }
}
