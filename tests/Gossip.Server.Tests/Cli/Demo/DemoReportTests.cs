using System.Text.Json;
using Gossip.Cli.Demo;
using Gossip.Cli.Display;
using Gossip.Cli.Verbs;

namespace Gossip.Cli.Tests.Demo;

[Collection<ChangesTheProcess>]
public sealed class DemoReportTests
{
    [Theory]
    [InlineData(0, 0, false)]
    [InlineData(12, 11, false)]
    [InlineData(12, 12, true)]
    public void Failover_passes_only_if_pods_were_lost_and_all_came_back(int lost, int back, bool passes) =>
        Assert.Equal(passes, DemoScript.Recovery(lost, back, "node-2").Held);

    [Fact]
    public void The_table_has_only_measurements_and_the_JSON_keeps_its_fields()
    {
        var report = new DemoReport(Held: true, [], [new DemoFigure("failover", 1.25, 3)], Failure: null);
        var before = Screen.Console;
        using var table = new StringWriter();
        try
        {
            Screen.Console = VerbRun.On(table);
            new DemoScreen(quiet: false).Report(report);
        }
        finally
        {
            Screen.Console = before;
        }

        Assert.Matches(@"^\W*MEASURED\W+SECONDS\W+failover\W+1\.25\W*$", table.ToString());
        var figure = JsonSerializer.SerializeToNode(report, ReportJson.Default.DemoReport)!["figures"]![0]!.AsObject();
        Assert.Equal(["name", "seconds", "aim", "met"], figure.Select(field => field.Key));
    }
}
