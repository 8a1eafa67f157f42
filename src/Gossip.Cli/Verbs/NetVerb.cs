using System.CommandLine;
using System.Globalization;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Membership;
using Gossip.Core.View;

namespace Gossip.Cli.Verbs;

/// <summary>Who has which addresses, and who is behind each service.</summary>
static class NetVerb
{
    public static Command Create()
    {
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("net", """
            Show pod address ranges and the endpoints of each Service.

            Also shows why a pod gets no traffic.

            Examples:
              gossip net
              gossip net --json
              gossip net check
            """) { server, json };
        server.Recursive = json.Recursive = true;
        command.Subcommands.Add(CheckNetwork(server, json));
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var network = (await node.GetAsync("gossip/v1/network", cancel)).As(ResponseJson.Default.NetworkInfo);
            if (parsed.GetValue(json)) Output.Json(network, ResponseJson.Default.NetworkInfo);
            else
            {
                if (network.PodRange is not null) Output.Line($"Pods: {network.PodRange}, Services: {network.ServiceRange}");
                Screen.Draw(Ranges(network).Draw());
                Output.Line("");
                Screen.Draw(Services(network).Draw());
                foreach (var one in network.Problems) Output.Note($"warning: {one.Problem}. {one.Remedy}");
            }
            return 0;
        });
        return command;
    }

    static Command CheckNetwork(Option<string> server, Option<bool> json)
    {
        var command = new Command("check", """
            Test the network from every node.

            Each node sends a full-size packet through the pod network to every other
            machine, and tries a pod on each, and every Service name.
            It also tries DNS and other pods from inside a pod's network namespace.
            Exits with 1 if a test fails.
            """);
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var check = (await node.GetAsync("gossip/v1/network/check", cancel)).As(ResponseJson.Default.CheckInfo);
            var members = (await node.GetAsync("gossip/v1/members", cancel)).Part("members").As(ResponseJson.Default.ListMemberInfo);
            check = check with { Findings = [.. check.Findings, .. members.SelectMany(LinkProblemsOf)] };
            if (parsed.GetValue(json)) Output.Json(check, ResponseJson.Default.CheckInfo);
            else
            {
                var table = new TextTable("FROM", "TO", "TOOK", "RESULT");
                foreach (var one in check.Findings)
                    table.Add(
                        one.Node, one.About, string.Create(CultureInfo.InvariantCulture, $"{one.Milliseconds:0.0} ms"),
                        one.Problem.Length == 0 ? new Cell("ok", Tone.Good) : new Cell(one.Problem, Tone.Bad));
                Screen.Draw(table.Draw());
            }
            return check.Findings.All(one => one.Problem.Length == 0) ? 0 : 1;
        });
        return command;
    }

    /// <summary>Pods can have a path where logs, exec and images have none. Each node tests that by itself.</summary>
    static IEnumerable<FindingInfo> LinkProblemsOf(MemberInfo member) =>
        from condition in member.Conditions
        where condition.Contains(Capacity.NetworkImpaired, StringComparison.Ordinal)
            || condition.StartsWith("LinkDegraded: ", StringComparison.Ordinal)
        select new FindingInfo(member.Name, "other nodes", 0, condition);

    static TextTable Ranges(NetworkInfo network)
    {
        var table = new TextTable("NODE", "PODS HAVE", "BY WAY OF", "STATE");
        foreach (var range in network.Ranges)
            table.Add(range.Node, range.Range, PathOf(range), new Cell(range.State, range.State == "Alive" ? Tone.Good : Tone.Bad));
        return table;
    }

    static Cell PathOf(RangeInfo range)
    {
        var text = range.Path switch
        {
            { Relay: { Length: > 0 } relay } => $"node {relay}",
            { Endpoint: { Length: > 0 } endpoint } => endpoint,
            _ => range.Address,
        };
        if (range.Encrypted) text += ", encrypted";
        if (range.Path is { Mtu: > 0 and var mtu }) text += string.Create(CultureInfo.InvariantCulture, $", MTU {mtu}");
        return range.Path is { Down: true } ? new Cell($"{text}, unreachable", Tone.Bad) : text;
    }

    static TextTable Services(NetworkInfo network)
    {
        var table = new TextTable("NAMESPACE", "SERVICE", "ADDRESS", "PORTS", "POD", "NODE", "AT", "WHY");
        foreach (var service in network.Services)
        {
            Cell[] head = [service.Namespace, service.Name, service.Address, string.Join(',', service.Ports)];
            var whyNone = service.Asleep ? new Cell(SleepStatus.AsleepMessage, Tone.Quiet) : new Cell("no endpoints", Tone.Bad);
            if (service.Endpoints.Count == 0) table.Add([.. head, "", "", "", whyNone]);
            foreach (var one in service.Endpoints)
            {
                table.Add([.. head, one.Pod, one.Node, one.Address, new Cell(one.Why, one.TakesCalls ? Tone.Good : Tone.Waiting)]);
                head = ["", "", "", ""];
            }
        }
        return table;
    }
}
