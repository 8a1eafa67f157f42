using System.CommandLine;
using Gossip.Cli.Chaos;
using Gossip.Cli.Demo;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>A cluster on this machine, from nothing to healed, in a minute.</summary>
static class DemoVerb
{
    const int Size = 5;
    const int SsdNode = 2; // the third, which always survives

    public static Command Create()
    {
        var port = PortOption.Create(
            "The first of five consecutive gossip ports; 0 picks free ones", 0, least: 0, most: ushort.MaxValue - Size + 1);
        var json = ServerOption.Json();
        var ui = new Option<bool>("--ui") { Description = "Open the dashboard instead, and kill nodes there yourself" };
        var noOpen = DashboardHost.NoOpen();
        var asNode = new Option<string?>(ChaosMachine.NodeOption) { Hidden = true };
        var command = new Command("demo", """
            Start five local nodes, kill two and watch their pods recover.

            A singleton, a schedule and a queue go on too. Where nodes cannot run process
            pods, as on Windows and macOS, it shows only those three.
            Elsewhere an idle service also falls asleep, and a request wakes it. At the end
            a new node joins, and replicas move to it.

            Takes about a minute. Stops all its processes and deletes its files, also
            on Ctrl-C. Exits with 0 if every step passed. With --ui it runs until Ctrl-C.

            Examples:
              gossip demo
              gossip demo --ui
              gossip demo --json
            """) { port, ui, noOpen, json, asNode };
        command.SetAction(async (parsed, cancel) =>
        {
            if (parsed.GetValue(asNode) is { } words)
            {
                var (options, flags) = RunOptions.Parse(words.Split('\n')[1..]);
                return await DemoApp.RunAsync(options.Read(flags), cancel);
            }
            var machine = parsed.GetValue(json);
            var screen = new DemoScreen(quiet: machine);
            if (parsed.GetValue(ui))
            {
                var host = new DashboardHost(Port: 0, OpensBrowser: !parsed.GetValue(noOpen), PrintsJson: machine);
                return await ShowAsync(parsed.GetValue(port), screen, host, cancel);
            }
            DemoReport report;
            await using (var cluster = await DemoCluster.StartAsync(Size, parsed.GetValue(port), SsdNode))
                report = await screen.DuringAsync(() => new DemoScript(cluster, screen, cancel).RunAsync());
            screen.Report(report);
            if (machine) Output.Json(report, ReportJson.Default.DemoReport);
            return report.Held ? 0 : 1;
        });
        return command;
    }

    static async Task<int> ShowAsync(int firstPort, DemoScreen screen, DashboardHost host, CancellationToken cancel)
    {
        await using var cluster = await DemoCluster.StartAsync(Size, firstPort, SsdNode);
        if (!await screen.DuringAsync(new DemoScript(cluster, screen, cancel).PrepareAsync))
            Output.Note("warning: the demo's pods did not start as planned; the dashboard shows why");
        await DemoDashboard.RunAsync(cluster, host, cancel);
        return 0;
    }
}
