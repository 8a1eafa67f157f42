using System.Collections.Concurrent;
using BenchmarkDotNet.Running;

namespace Gossip.Bench.Convergence;

/// <summary>One row of the summary.</summary>
sealed record ConvergenceCase(Scenario Scenario, int Nodes, int LossPercent, bool IsBaseline)
{
    /// <summary>BenchmarkDotNet passes no value from a benchmark to a column, so the benchmarks run in this process.</summary>
    public static ConcurrentDictionary<ConvergenceCase, ConvergenceResult> Results { get; } = new();

    public ConvergenceResult? Result => Results.GetValueOrDefault(this);

    public static ConvergenceCase Of(BenchmarkCase benchmark) => new(
        (Scenario)benchmark.Parameters[nameof(Scenario)], (int)benchmark.Parameters[nameof(Nodes)],
        (int)benchmark.Parameters[nameof(LossPercent)], benchmark.Descriptor.Baseline);
}
