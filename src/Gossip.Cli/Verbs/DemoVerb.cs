using System.CommandLine;
using Gossip.Cli.Demo;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>A cluster on this machine, from nothing to healed, in a minute.</summary>
static class DemoVerb
{
    const int Size = 5;
    const int SsdNode = 2; // the third: it survives, the first and the last do not

    public static Command Create()
    {
        var port = PortOption.Create(
            "The first of five consecutive gossip ports; 0 picks free ones", 0, least: 0, most: ushort.MaxValue - Size + 1);
        var json = ServerOption.Json();
        var command = new Command("demo", """
            Start five local nodes, kill two and watch their pods recover.

            Takes about half a minute. Stops all its processes and deletes its files, also
            on Ctrl-C. Exits with 0 if every step passed.

            Examples:
              gossip demo
              gossip demo --json
            """) { port, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var machine = parsed.GetValue(json);
            var screen = new DemoScreen(quiet: machine);
            DemoReport report;
            await using (var cluster = await DemoCluster.StartAsync(Size, parsed.GetValue(port), SsdNode))
                report = await screen.DuringAsync(() => new DemoScript(cluster, screen, cancel).RunAsync());
            screen.Report(report);
            if (machine) Output.Json(report, ReportJson.Default.DemoReport);
            return report.Held ? 0 : 1;
        });
        return command;
    }
}
