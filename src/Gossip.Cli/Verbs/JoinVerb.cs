using System.CommandLine;
using Gossip.Node.Transport;

namespace Gossip.Cli.Verbs;

/// <summary>Installs a node on this machine that joins an existing cluster.</summary>
static class JoinVerb
{
    public static Command Create()
    {
        var seeds = new Argument<string[]>("SEED")
        {
            Description = "Any node of the cluster, as host or host:port (default port 7373)",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new Command("join", """
            Add this machine to a cluster.

            Asks for the cluster key, which is in /etc/gossip/cluster.key on any node.
            Checks the seed and the key, then sets the node up as 'gossip init' does.
            If the node cannot join, nothing stays installed.

            Also takes the options of 'gossip run', such as --label and --ingress.
            Run it again to start a stopped node, to change an option or the seed, or to
            give the new key to a node that missed a rotation. The node keeps its data.

            Examples:
              sudo gossip join 10.0.0.5
              sudo gossip join 10.0.0.5 --key-file cluster.key
              sudo gossip join 10.0.0.5 --witness
              ssh root@10.0.0.5 cat /etc/gossip/cluster.key | sudo gossip join 10.0.0.5
            """) { seeds };
        var options = new SetupOptions(command, bind: "the one that leads to the seed", key: "standard input or a prompt");
        command.SetAction((parsed, cancel) => options.RunAsync(parsed, [.. parsed.GetValue(seeds)!.Select(Check)], cancel));
        return command;
    }

    /// <summary>An unknown option arrives here as a seed. Its value may be a key, so only its name is shown.</summary>
    static string Check(string seed) =>
        seed.Split('=')[0] == "--key"
            ? throw new CliFailure("join has no --key, because other users can see arguments. Use standard input or --key-file", 2)
        : seed.StartsWith('-') ? throw new CliFailure($"unknown option {seed.Split('=')[0]}: see 'gossip join --help'", 2)
        : AddressReader.TryReadSeed(seed, out _, out var problem) ? seed
        : throw new CliFailure($"seed {problem}", 2);
}
