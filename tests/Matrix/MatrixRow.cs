using Gossip.Node;
using Microsoft.AspNetCore.Routing;

namespace Gossip.Matrix;

/// <summary>How much data the rows store.</summary>
/// <param name="Interval">Seconds between two steps of running work.</param>
sealed record MatrixSizes(int Sleepers, int Jobs, int Shards, int ShardBytes, int SingletonBytes, int Interval)
{
    /// <summary>In which all running work takes a step, and each schedule ticks.</summary>
    public TimeSpan Period => TimeSpan.FromSeconds((2 * Interval) + 6);
}

/// <summary>One kind of work or data of a host app. Its code runs in the hosts, and reports to the <see cref="MatrixLedger"/>.</summary>
/// <param name="Covers">The <see cref="WorkKind"/>s and the library's services that it stands for.</param>
sealed record MatrixRow(string Name, params object[] Covers)
{
    /// <summary>How many different parts must run, given the number of hosts.</summary>
    public Func<int, int> Parts { get; init; } = _ => 1;

    public Action<GossipOptions, RowContext>? Declare { get; init; }

    public Action<IEndpointRouteBuilder, RowContext>? Map { get; init; }

    /// <summary>On one host of an empty cluster.</summary>
    public Func<RowContext, Task>? Fill { get; init; }

    /// <summary>On a sound host, as another goes bad. The jobs that it accepts must finish while that lasts.</summary>
    public Func<RowContext, Task>? Burst { get; init; }

    /// <summary>On every host, again and again.</summary>
    public Func<RowContext, CancellationToken, Task>? Repeat { get; init; }

    /// <summary>On one host, after an event. It throws if something is missing.</summary>
    public Func<RowContext, Task>? Verify { get; init; }
}
