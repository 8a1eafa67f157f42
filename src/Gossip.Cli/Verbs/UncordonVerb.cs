using System.CommandLine;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Draining;

namespace Gossip.Cli.Verbs;

/// <summary>Lets a node have pods again.</summary>
static class UncordonVerb
{
    public static Command Create()
    {
        var node = new Argument<string>("NODE") { Description = "The node's name" };
        var server = ServerOption.Create();
        var command = new Command("uncordon", """
            Make a node schedulable again.

            Undoes 'gossip drain' or 'kubectl cordon'. Pods that were moved do not move back.
            A drain that still runs is stopped.

            Examples:
              gossip uncordon node-3
            """) { node, server };
        command.SetAction(async (parsed, cancel) =>
        {
            using var client = server.Connect(parsed);
            await client.PatchAsync(Drain.PathOfNode(parsed.GetValue(node)!), Drain.CordonPatch(isOn: false), cancel);
            Output.Line($"node/{parsed.GetValue(node)} uncordoned");
            return 0;
        });
        return command;
    }
}
