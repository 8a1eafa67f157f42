using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;

namespace Gossip.Cli.Verbs;

/// <param name="File">The unit's text, with its drop-ins.</param>
sealed record UnitReport(string Unit, string Workload, IEnumerable<UnitStatus> Status, string File);

/// <summary>What fleetctl does with units after they are submitted.</summary>
sealed class UnitsVerb
{
    readonly Option<string> server = ServerOption.Create();
    readonly Option<bool> json = ServerOption.Json();

    readonly Option<string> ns = new("--namespace", "-n")
    {
        Description = "The namespace of the units",
        DefaultValueFactory = _ => ObjectMeta.DefaultNamespace,
    };

    public static Command Create() => new UnitsVerb().Build();

    Command Build()
    {
        server.Recursive = json.Recursive = ns.Recursive = true;
        var command = new Command("units", """
            List, start, stop and show systemd units.

            Units come from 'gossip apply -f web.service'. A name without a type is a service,
            and a pattern such as 'web@*' selects several. Changes are not waited for.

            Examples:
              gossip units
              gossip units show web@1
              gossip units stop 'web@*' backup.timer
            """) { ns, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var units = new ClusterUnits(node, parsed.GetValue(ns)!);
            var rows = await units.StatusAsync(await units.ListAsync(cancel), cancel);
            if (parsed.GetValue(json)) Output.Json(rows, ReportJson.Default.UnitStatusArray);
            else if (rows.Length == 0)
                Output.Note($"no units in this namespace; add one with 'gossip apply -n {parsed.GetValue(ns)} -f FILE'");
            else Screen.Draw(Table(rows).Draw());
            return 0;
        });
        Add(command, "show", "Print the state and the file of units.", ShowAsync);
        Add(command, "start", "Start units that are stopped or have ended.", Change(UnitAction.Start, "starting"));
        Add(command, "stop", "Stop units, and free their machines.", Change(UnitAction.Stop, "stopping"));
        Add(command, "restart", "Stop units and start them again.", Change(UnitAction.Restart, "restarting"));
        Add(command, "destroy", "Stop units and remove them. A timer and its service go together.", async (call, cancel) =>
        {
            var found = await call.Units.FindAsync(call.Names, cancel);
            var plan = await call.Units.PlanDestructionAsync(found.Select(each => each.Unit).Distinct(), cancel);
            await ChangePrinter.PerformAsync(new ApiObjectStore(call.Node), plan, call.Json, cancel);
        });
        return command;
    }

    sealed record Call(NodeClient Node, ClusterUnits Units, string[] Names, bool Json);

    void Add(Command parent, string verb, string description, Func<Call, CancellationToken, Task> run)
    {
        var names = new Argument<string[]>("unit") { Arity = ArgumentArity.OneOrMore, Description = "Unit names or patterns" };
        var command = new Command(verb, description) { names };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            await run(new(node, new ClusterUnits(node, parsed.GetValue(ns)!), parsed.GetValue(names)!, parsed.GetValue(json)), cancel);
            return 0;
        });
        parent.Subcommands.Add(command);
    }

    static Func<Call, CancellationToken, Task> Change(UnitAction action, string doing) => async (call, cancel) =>
    {
        List<string> lines = [];
        foreach (var (name, unit) in await call.Units.FindAsync(call.Names, cancel))
        {
            await call.Units.ChangeAsync(name, unit, action, cancel);
            lines.Add($"{name} {doing}");
            if (!call.Json) Output.Line(lines[^1]);
        }
        if (call.Json) Output.Json([.. lines], ReportJson.Default.StringArray);
    };

    static async Task ShowAsync(Call call, CancellationToken cancel)
    {
        var found = await call.Units.FindAsync(call.Names, cancel);
        var rows = await call.Units.StatusAsync([.. found.Select(each => each.Unit).Distinct()], cancel);
        UnitReport[] reports = [.. found.Select(each => new UnitReport(
            $"{each.Name}", $"{each.Unit.Workload}", rows.Where(row => row.Unit == $"{each.Name}"),
            each.Name == each.Unit.Timer ? each.Unit.TimerText : each.Unit.ServiceText))];
        if (call.Json) Output.Json(reports, ReportJson.Default.UnitReportArray);
        else
        {
            // The state is in comments, so the output is a unit file that can be applied again.
            foreach (var report in reports)
            {
                Output.Line($"# {report.Unit} ({report.Workload})");
                foreach (var (_, state, machine, pod, detail) in report.Status)
                {
                    var where = machine.Length > 0 ? $" on {machine} in pod {pod}" : "";
                    Output.Line($"# {state}{where}{(detail.Length > 0 ? $": {detail}" : "")}");
                }
                Output.Document(report.File);
            }
        }
    }

    static TextTable Table(UnitStatus[] rows)
    {
        var table = new TextTable("UNIT", "STATE", "MACHINE", "POD", "DETAIL");
        foreach (var (unit, state, machine, pod, detail) in rows)
            table.Add(
                unit, new Cell(state, state switch { "active" or "waiting" => Tone.Good, "failed" => Tone.Bad, _ => Tone.Waiting }),
                machine.Length > 0 ? machine : "-", pod.Length > 0 ? pod : "-", detail);
        return table;
    }
}
