using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>What one run of one copy of a workload is told. Immutable; tests may make their own.</summary>
public sealed record WorkloadContext
{
    /// <summary>The workload's name.</summary>
    public required string Workload { get; init; }

    /// <summary>The replica's number: from 0, less than <see cref="Copies"/>, and the same wherever it runs.</summary>
    public required int Ordinal { get; init; }

    /// <summary>How many copies the cluster wanted when this run began.</summary>
    public required int Copies { get; init; }

    /// <summary>The name under which <c>kubectl</c> and <see cref="IGossip.WhyAsync"/> know this copy.</summary>
    public required string PodName { get; init; }

    /// <summary>
    /// How often the replica has been placed, from 1. It repeats in a partition and starts over when the declaration changes:
    /// use <see cref="RunId"/> to tell runs apart.
    /// </summary>
    public required long Run { get; init; }

    /// <summary>Unique to this run, also across restarts and partitions. It is random, so it is not a fencing token.</summary>
    public Guid RunId { get; init; } = Guid.NewGuid();

    /// <summary>How often it started anew in this place: from 0.</summary>
    public required int Restarts { get; init; }

    /// <summary>The host's name in the cluster.</summary>
    public required string Node { get; init; }

    /// <summary>A scope of the app's services, which ends with the run.</summary>
    public required IServiceProvider Services { get; init; }

    /// <summary>Of the category <c>Gossip.Workload.NAME</c>.</summary>
    public required ILogger Logger { get; init; }
}
