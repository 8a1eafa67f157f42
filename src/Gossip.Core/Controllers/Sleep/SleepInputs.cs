using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Core.Sleep;

/// <summary>This node holds a connection to the Service. Repeated while it does. The reply is a <see cref="WakeStatus"/>.</summary>
sealed record WakeService(ObjectName Service) : DisklessRequest
{
    /// <summary>The Service's ports that were called, or <see cref="CalledPorts.Any"/>.</summary>
    public ImmutableArray<ushort> Ports { get; init; } = [];
}

/// <summary>Part of a drain: the pods that sleep on the node will wake as if they had been evicted.</summary>
sealed record EvictSleepers(string Node) : Request;

sealed record SleepersEvicted : Reply;

/// <param name="Failure">Null while waiting may help.</param>
sealed record WakeStatus(WakeFailure? Failure) : Reply;

/// <summary>What this node has counted, after its rules and proxies were set as <paramref name="Routed"/> says.</summary>
/// <param name="Used">The Services that have an open connection, or have had one since the last sample.</param>
sealed record TrafficSampled(SleeperIndex Routed, ImmutableArray<ObjectName> Used) : PodReport
{
    /// <summary>The kernel forgets a connection 10 s after its reset, and a sample must still see it.</summary>
    static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(5);

    /// <summary>Until the next sample; null if all are asleep. A workload sleeps at most this much after its timeout.</summary>
    public static TimeSpan? IntervalFor(SleeperIndex sleepers)
    {
        var interval = sleepers.All.Where(one => one.State.Phase != SleepPhase.Asleep).Min(one => (TimeSpan?)one.Timeout) / 4;
        return interval > MaxInterval ? MaxInterval : interval;
    }
}
