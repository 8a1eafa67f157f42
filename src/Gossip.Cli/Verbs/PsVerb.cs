using System.CommandLine;
using System.Globalization;
using Gossip.Cli.Display;
using Gossip.Cli.Services;
using Gossip.Cli.Storage;

namespace Gossip.Cli.Verbs;

/// <summary>What runs, how it is doing, and where to reach it.</summary>
static class PsVerb
{
    public static Command Create()
    {
        var applications = new Argument<string[]>("APPLICATION") { Description = "Show only these applications or services" };
        var ns = new Option<string?>("--namespace", "-n") { Description = "The namespace; default: all that you may read" };
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("ps", """
            List applications and services, with health and addresses.

            A service is a Compose service, a unit, a Score workload, or any other workload.
            SURVIVES LOSS names the machines without which it would stay down.

            Examples:
              gossip ps
              gossip ps shop --json
            """) { applications, ns, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var rows = Select(await ServiceStatus.ListAsync(node, parsed.GetValue(ns), cancel), parsed.GetValue(applications) ?? []);
            if (parsed.GetValue(json)) Output.Json(rows, ReportJson.Default.ServiceStatusArray);
            else if (rows.Length == 0) Output.Note("no services: start some with 'gossip apply -f FILE'");
            else Show(rows);
            return 0;
        });
        return command;
    }

    static void Show(ServiceStatus[] rows)
    {
        Screen.Draw(Table(rows).Draw());
        foreach (var line in SurvivalInfo.Explain(rows.Select(row => ($"{row.Namespace}/{row.Service}", row.Risks)))) Output.Note(line);
    }

    static ServiceStatus[] Select(ServiceStatus[] rows, string[] names)
    {
        if (names.FirstOrDefault(name => !rows.Any(row => Matches(row, name))) is { } unknown)
            throw new CliFailure($"no application or service is named '{unknown}'. 'gossip ps' lists them");
        return names.Length == 0 ? rows : [.. rows.Where(row => names.Any(name => Matches(row, name)))];

        static bool Matches(ServiceStatus row, string name) =>
            PodTarget.Spellings(name).Any(spelling => spelling == row.Application || spelling == row.Service);
    }

    /// <summary>Problems have a column only if there are any.</summary>
    internal static TextTable Table(ServiceStatus[] rows)
    {
        string[] columns = ["NAMESPACE", "APPLICATION", "SERVICE", "STATE", "READY", "RESTARTS", "ADDRESSES", "SURVIVES LOSS", "MESSAGE"];
        var count = columns.Length - (rows.Any(row => row.Message.Length > 0) ? 0 : 1);
        var table = new TextTable(columns[..count]);
        foreach (var row in rows)
        {
            Cell[] cells =
            [
                row.Namespace, OrDash(row.Application), row.Service, StateOf(row), $"{row.Ready}/{row.Desired}",
                row.Restarts.ToString(CultureInfo.InvariantCulture), OrDash(string.Join(", ", row.Ports.Select(Text).Concat(row.Urls))),
                SurvivalInfo.CellOf(row.SurvivesNodeLoss, row.Risks), row.Message,
            ];
            table.Add(cells[..count]);
        }
        return table;
    }

    static Cell StateOf(ServiceStatus row) => new(
        row.ExitCode is not { } code ? row.State : row.State == "exited" ? $"exited ({code})" : $"{row.State}, exited ({code})",
        row switch
        {
            { State: "healthy" or "running" } => Tone.Good,
            { State: "unhealthy" or "restarting" or "degraded" } or { ExitCode: not (null or 0) } => Tone.Bad,
            { State: "starting" or "pending" } => Tone.Waiting,
            _ => Tone.Quiet,
        });

    /// <summary>As Docker writes it. Of the addresses of all nodes, one is enough to connect to.</summary>
    static string Text(PublishedPort port)
    {
        var address = port.Addresses.FirstOrDefault("<pending>");
        return $"{(address.Contains(':', StringComparison.Ordinal) ? $"[{address}]" : address)}:{port.Port}->{port.TargetPort}"
            + (port.Protocol == "TCP" ? "" : $"/{port.Protocol.ToLowerInvariant()}");
    }

    static string OrDash(string text) => text.Length > 0 ? text : "-";
}
