using System.CommandLine;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Filters;
using BenchmarkDotNet.Running;

namespace Gossip.Bench.Convergence;

static class ConvergenceCommand
{
    public static Command Create()
    {
        var full = new Option<bool>("--full") { Description = "Every scenario with 1,000 nodes too, not only one write" };
        var scenario = new Option<Scenario?>("--scenario") { Description = "Only this scenario, with all sizes" };
        var nodes = new Option<int?>("--nodes") { Description = "Only this size" }.AcceptOnlyFromAmong("10", "100", "1000");
        var plot = new Option<string>("--plot")
        {
            Description = "Where to write the convergence curves, as SVG",
            DefaultValueFactory = _ => Path.Combine("BenchmarkDotNet.Artifacts", "convergence.svg"),
        };
        var command = new Command("convergence", "Simulated clusters until they agree again, against memberlist, with BenchmarkDotNet")
        {
            full, scenario, nodes, plot,
        };
        command.SetAction(parsed => Run(parsed.GetValue(full), parsed.GetValue(scenario), parsed.GetValue(nodes), parsed.GetValue(plot)!));
        return command;
    }

    static int Run(bool isFull, Scenario? scenario, int? nodes, string plot)
    {
        var isQuick = !isFull && scenario is null && nodes is null;
        bool IsChosen(ConvergenceCase row) => isQuick
            ? row.Nodes < (row.Scenario == Scenario.AgedHeal ? 100 : 1000) || row.Scenario == Scenario.Write
            : row.Scenario == (scenario ?? row.Scenario) && row.Nodes == (nodes ?? row.Nodes);
        var summary = BenchmarkRunner.Run<ConvergenceBench>(
            DefaultConfig.Instance.AddFilter(new SimpleFilter(benchmark => IsChosen(ConvergenceCase.Of(benchmark)))));
        if (summary.HasCriticalValidationErrors || summary.Reports.Any(report => !report.Success)) return 1;
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(plot))!);
        ConvergencePlot.Draw(ConvergenceCase.Results).Save(plot);
        Console.WriteLine($"The curves are in {plot}");
        return 0;
    }
}
