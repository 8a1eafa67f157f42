using System.Collections.Concurrent;
using BenchmarkDotNet.Running;

namespace Gossip.Bench.Convergence;

/// <summary>One row of the summary.</summary>
sealed record ConvergenceCase(Scenario Scenario, int Nodes, int LossPercent, bool IsBaseline)
{
    /// <summary>BenchmarkDotNet passes no value from a benchmark to a column, so the benchmarks run in this process.</summary>
    public static ConcurrentDictionary<ConvergenceCase, ConvergenceResult> Results { get; } = new();

    public ConvergenceResult? Result => Results.GetValueOrDefault(this);

    /// <summary>The baseline has no rollouts and moves no pods, and 1,000 nodes would take too long to prepare for these.</summary>
    public bool IsMeasured => Scenario is not (Scenario.AgedHeal or Scenario.Rebalance) || (!IsBaseline && Nodes < 1000);

    public static ConvergenceCase Of(BenchmarkCase benchmark) => new(
        (Scenario)benchmark.Parameters[nameof(Scenario)], (int)benchmark.Parameters[nameof(Nodes)],
        (int)benchmark.Parameters[nameof(LossPercent)], benchmark.Descriptor.Baseline);
}
