using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>The key of a running cluster.</summary>
static class KeyVerb
{
    public static Command Create()
    {
        var keyFile = new Option<string?>("--key-file")
        {
            Description = "The cluster's key file, which gets the new key; default: that of the installed node",
        };
        var server = ServerOption.Create();
        var without = new Option<string[]>("--without")
        {
            Description = "A member to exclude from the new key, and so from the cluster; repeatable",
        };
        var rotate = new Command("rotate", """
            Replace the key of a running cluster, without downtime.

            Certificates and tokens from the old key stop working, but each node renews
            the logins that 'gossip init' or 'gossip join' wrote on its machine. Every
            node must be up, with its API reachable from here. If the rotation is
            interrupted, run the command again to resume it.

            Examples:
              gossip key rotate --key-file cluster.key
              gossip key rotate --key-file cluster.key --without stolen-laptop
            """) { keyFile, server, without };
        rotate.SetAction(async (parsed, cancel) =>
        {
            var file = parsed.GetValue(keyFile) ?? ClusterKey.InstalledFile
                ?? throw new CliFailure("--key-file is required: this user has no installed node on this machine", 2);
            var api = await new KeyRotation(file, Output.Line)
                .PerformAsync(parsed.GetValue(server)!, parsed.GetValue(without) ?? [], cancel);
            Output.Line($"{file} holds the new key. Old certificates no longer work.");
            Output.Line("Nodes renew the logins that 'gossip init' and 'gossip join' wrote. To renew another, run:");
            Output.Line($"  gossip kubeconfig --merge --key-file {ShellWord.Quote(file)} --server {api}");
            if (parsed.GetValue(without) is [_, ..])
                Output.Line("To bring an excluded node back, run 'gossip join' on it with the new key.");
            return 0;
        });
        return new Command("key", "Rotate the key of a running cluster.") { rotate };
    }
}
