using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>By whose majority singletons run.</summary>
static class VotersVerb
{
    const string Path = "gossip/v1/voters";

    public static Command Create()
    {
        // Recursive: of the same name before 'add' and after it, or what is given before would be the other verb's and go unread.
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        server.Recursive = json.Recursive = true;
        var command = new Command("voters", """
            Show or change the nodes that vote on Leases and singletons.

            Writing a Lease or running a singleton pod needs a majority of the voters. The
            cluster maintains the list itself if its first node started without --join.
            Otherwise name an odd number of nodes once, while all are up. Later changes add
            or remove one node at a time, and need a majority of the voters.

            Examples:
              gossip voters
              gossip voters add n1 n2 n3
              gossip voters remove n2
            """) { server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            Print(await node.GetAsync(Path, cancel), parsed.GetValue(json));
            return 0;
        });
        command.Subcommands.Add(Change("add", server, json, "Add voters: any number at first, then one at a time."));
        command.Subcommands.Add(Change("remove", server, json, """
            Remove a voter. Do this for one that lost its disk, before you add it again.

            A node that keeps running may get its vote back after 15 s. To keep it from
            voting, restart it with --guest.
            """));
        command.Subcommands.Add(Change("found", server, json, """
            Replace the voters without their consent.

            Use this only if most voters are permanently lost. Leases start over, and a
            singleton may run twice if an old voter is still running in a partition.
            """));
        return command;
    }

    static Command Change(string verb, Option<string> server, Option<bool> json, string says)
    {
        var names = new Argument<string[]>("node") { Arity = ArgumentArity.OneOrMore, Description = "Node names" };
        var command = new Command(verb, says) { names };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            var body = new JsonObject { [verb] = new JsonArray([.. parsed.GetValue(names)!.Select(name => (JsonNode)name)]) };
            Print(await node.PostAsync(Path, body, cancel), parsed.GetValue(json));
            if (verb == "remove" && !parsed.GetValue(json))
                Output.Note("a node that keeps running may get its vote back after 15 s. To prevent that, restart it with --guest");
            return 0;
        });
        return command;
    }

    static void Print(JsonNode answer, bool json)
    {
        if (json)
        {
            Output.Json(answer.ToJsonString(ResponseJson.Default.Options));
            return;
        }
        var names = answer.Texts("voters");
        Output.Line(names.Length == 0
            ? "no voters, so singletons cannot run and Leases cannot be written. Run: gossip voters add NODE NODE NODE"
                + ", or start as many nodes as --expect names"
            : $"{string.Join(' ', names)} (version {answer["version"]}; a majority is {names.Length / 2 + 1} of {names.Length})");
        if (names.Length > 0 && names.Length % 2 == 0)
            Output.Line($"{names.Length} voters tolerate no more failures than {names.Length - 1}: add or remove one");
    }
}
