using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Storage;

namespace Gossip.Cli.Verbs;

/// <summary>The way out when a replicated volume's only current copy is lost.</summary>
static class VolumePromoteVerb
{
    public static Command Create(Option<string?> ns, Option<string> server, Option<bool> json)
    {
        var claim = new Argument<string>("CLAIM") { Description = "The claim, as NAME or NAMESPACE/NAME" };
        var node = new Argument<string>("NODE") { Description = "The node with the older copy" };
        var accept = new Option<bool>("--accept-loss") { Description = "Confirm that the writes which this copy lacks are lost" };
        var command = new Command("promote", """
            Continue a replicated volume from an older copy.

            Only for a volume whose current copy is gone for good. If that copy returns, it
            is overwritten.

            Examples:
              gossip volume promote data-db-0 node-2 --accept-loss
            """) { claim, node, accept };
        command.SetAction(async (parsed, cancel) =>
        {
            var (name, target) = (parsed.GetValue(claim)!, parsed.GetValue(node)!);
            if (!parsed.GetValue(accept))
                throw new CliFailure($"this loses the writes that the copy on {target} lacks: add --accept-loss to go on", 2);
            using var client = server.Connect(parsed);
            var path = await VolumeInfo.FindAsync(client, name, parsed.GetValue(ns), cancel);
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{path}/promote?node={Uri.EscapeDataString(target)}");
            using var response = await client.SendAsync(request, cancel);
            var result = await NodeClient.ReadAsync(response, cancel);
            if (parsed.GetValue(json)) Output.Json(result.ToJsonString(ResponseJson.Default.Options));
            else Output.Line($"volume/{name} continues on {target}");
            return 0;
        });
        return command;
    }
}
