using System.CommandLine;
using System.Globalization;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>Who is in the cluster, as one node sees it.</summary>
static class MembersVerb
{
    public static Command Create()
    {
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        var command = new Command("members", """
            List the nodes of the cluster, with their state and version.

            FREE is what no pod has requested. USED is what pods and other programs use
            of the node now. It shows as - for about 45 s after the node has started.

            Examples:
              gossip members
              gossip members --server https://127.0.0.1:8081 --json
            """) { server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var members = await node.MembersAsync(cancel);
            if (parsed.GetValue(json)) Output.Json(members, ResponseJson.Default.IReadOnlyListMemberInfo);
            else Screen.Draw(Table(members).Draw());
            return 0;
        });
        return command;
    }

    internal static TextTable Table(IReadOnlyList<MemberInfo> members)
    {
        var table = new TextTable(
            "NAME", "STATE", "ADDRESS", "INCARNATION", "PODS", "FREE CPU", "FREE MEMORY", "USED CPU", "USED MEMORY", "RUNTIMES", "VERSION",
            "CONDITIONS");
        foreach (var member in members)
            table.Add(
                member.Name + (member.Self ? " *" : "") + (member.Guest ? " (guest)" : "") + (member.Cordoned ? " (cordoned)" : ""),
                new Cell(member.State, member.State switch { "Alive" => Tone.Good, "Suspect" => Tone.Waiting, _ => Tone.Bad }),
                member.Address, member.Incarnation, member.Pods.ToString(CultureInfo.InvariantCulture),
                $"{member.FreeMilliCpu}m", $"{member.FreeMemory >> 20}Mi",
                member.Used is null ? "-" : $"{member.Used.MilliCpu}m", member.Used is null ? "-" : $"{member.Used.Memory >> 20}Mi",
                string.Join(',', member.Runtimes),
                member.Version.Length > 0 ? member.Version : "unknown",
                new Cell(string.Join("; ", member.Conditions), Tone.Bad));
        return table;
    }
}
