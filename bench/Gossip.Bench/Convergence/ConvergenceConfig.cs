using System.Globalization;
using BenchmarkDotNet.Columns;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Engines;
using BenchmarkDotNet.Filters;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Reports;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.NoEmit;

namespace Gossip.Bench.Convergence;

/// <summary>One iteration in this process, and columns for what the simulation measured.</summary>
sealed class ConvergenceConfig : ManualConfig
{
    public ConvergenceConfig()
    {
        AddJob(Job.Default.WithStrategy(RunStrategy.ColdStart).WithIterationCount(1)
            .WithToolchain(new InProcessNoEmitToolchain(TimeSpan.FromHours(1), logOutput: true)));
        AddFilter(new SimpleFilter(benchmark => ConvergenceCase.Of(benchmark).IsMeasured));
        HideColumns(Column.Error, Column.Ratio, Column.RatioSD);
        AddColumn(
            new ResultColumn(1, "Converged", "Virtual time until the last node", (result, _) => Text(result.Until(1))),
            new ResultColumn(2, "P99", "Virtual time until 99 % of the nodes", (result, _) => Text(result.Until(0.99))),
            new ResultColumn(3, "Time ratio", "Converged, divided by the baseline's", (result, baseline) =>
                result.Until(1) / baseline?.Until(1) is { } ratio ? ratio.ToString("0.000", CultureInfo.InvariantCulture) : "-"),
            new ResultColumn(4, "Messages/node", "Datagrams and frames beyond idle traffic", (result, _) =>
                result.Messages.ToString("N1", CultureInfo.InvariantCulture)),
            new ResultColumn(5, "Bytes/node", "Bytes beyond idle traffic, with headers and encryption", (result, _) =>
                result.Bytes.ToString("N0", CultureInfo.InvariantCulture)));
    }

    static string Text(TimeSpan? time) => time switch
    {
        null => FormattableString.Invariant($"> {ConvergenceRun.Timeout.TotalSeconds} s"),
        { TotalSeconds: < 1 } => FormattableString.Invariant($"{time.Value.TotalMilliseconds:0.0} ms"),
        _ => FormattableString.Invariant($"{time.Value.TotalSeconds:0.00} s"),
    };

    /// <param name="text">Gets the row's result and that of its baseline.</param>
    sealed class ResultColumn(int order, string name, string legend, Func<ConvergenceResult, ConvergenceResult?, string> text) : IColumn
    {
        public string Id => name;
        public string ColumnName => name;
        public string Legend => legend;
        public bool AlwaysShow => true;
        public ColumnCategory Category => ColumnCategory.Custom;
        public int PriorityInCategory => order;
        public bool IsNumeric => true;
        public UnitType UnitType => UnitType.Dimensionless;

        public bool IsAvailable(Summary summary) => true;
        public bool IsDefault(Summary summary, BenchmarkCase benchmarkCase) => false;
        public string GetValue(Summary summary, BenchmarkCase benchmarkCase, SummaryStyle style) => GetValue(summary, benchmarkCase);

        public string GetValue(Summary summary, BenchmarkCase benchmarkCase)
        {
            var row = ConvergenceCase.Of(benchmarkCase);
            return row.Result is { } result ? text(result, (row with { IsBaseline = true }).Result) : "-";
        }
    }
}
