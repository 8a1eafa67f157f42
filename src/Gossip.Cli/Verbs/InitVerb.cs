using System.CommandLine;

namespace Gossip.Cli.Verbs;

/// <summary>Installs the first node of a cluster on this machine.</summary>
static class InitVerb
{
    public static Command Create()
    {
        var command = new Command("init", """
            Create a cluster, with this machine as its first node.

            Creates the key and the data directory, starts the node, writes your
            kubeconfig and prints the command that adds other machines. As root it
            installs a systemd or OpenRC service. Otherwise the node runs in the
            background until the next reboot.
            A new cluster moves replicas to better nodes: see 'gossip rebalance'.

            Also takes the options of 'gossip run', such as --label and --ingress.
            Run it again to start a stopped node or to change an option.

            To replace a lost server whose other nodes are behind NAT, pass the cluster's
            key with --key-file. Then run the printed 'gossip join' on one of those nodes.

            Examples:
              sudo gossip init
              sudo gossip init --floating-address 10.0.0.50
              sudo gossip init --bind 10.0.0.5 --label disk=ssd
            """);
        var options = new SetupOptions(command, bind: "the one with the default route", key: "a new key");
        command.SetAction((parsed, cancel) => options.RunAsync(parsed, [], cancel));
        return command;
    }
}
