using System.CommandLine;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>A fresh key for a cluster's seal.</summary>
static class KeygenVerb
{
    public static Command Create()
    {
        var to = new Option<string?>("--to") { Description = "Write the key to this new file, with mode 0600; default: standard output" };
        var command = new Command("keygen", """
            Generate a cluster key.

            Give the same key to every node, and keep it secret: it gives full access to
            the cluster.

            Examples:
              gossip keygen --to cluster.key
              gossip run --key-file cluster.key
            """) { to };
        command.SetAction(parsed =>
        {
            var key = Keyring.Generate().Reveal();
            if (parsed.GetValue(to) is { } path) NewFile.Write("--to", path, $"{key}\n");
            else Output.Line(key);
        });
        return command;
    }
}
