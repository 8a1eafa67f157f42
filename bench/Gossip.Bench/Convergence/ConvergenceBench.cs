using BenchmarkDotNet.Attributes;

namespace Gossip.Bench.Convergence;

/// <summary>
/// How long a simulated cluster takes to agree again, and what it sends meanwhile. The virtual time and the traffic are the results.
/// "Mean" is only what the simulation costs. A run follows from its seed, so one iteration is enough.
/// </summary>
[Config(typeof(ConvergenceConfig))]
public class ConvergenceBench
{
    [ParamsAllValues]
    public Scenario Scenario { get; set; }

    [Params(10, 100, 1000)]
    public int Nodes { get; set; }

    [Params(0, 10)]
    public int LossPercent { get; set; }

    [Benchmark(Baseline = true)]
    public void Memberlist() => Measure(isBaseline: true, (seed, joins) => new MemberlistCluster(Nodes, seed, joins));

    [Benchmark]
    public void Gossip() => Measure(isBaseline: false, (seed, joins) => Scenario == Scenario.AgedHeal
        ? new GossipCluster(Nodes, seed, joins: true, spareHosts: 60)
        : new GossipCluster(Nodes, seed, joins));

    /// <summary>Keeps the run with the median time of five seeds; of 1,000 nodes there is one run.</summary>
    void Measure(bool isBaseline, Func<ulong, bool, ISimulatedCluster> create)
    {
        var runs = Enumerable.Range(1, Nodes < 1000 ? 5 : 1)
            .Select(seed => new ConvergenceRun(create((ulong)seed, Scenario == Scenario.Join), Nodes, (ulong)seed))
            .Select(run => run.Run(Scenario, LossPercent / 100.0))
            .OrderBy(result => result.Until(1) ?? TimeSpan.MaxValue)
            .ToList();
        ConvergenceCase.Results[new ConvergenceCase(Scenario, Nodes, LossPercent, isBaseline)] = runs[runs.Count / 2];
    }
}
