using System.CommandLine;
using System.Net;
using Gossip.Cli.Display;
using Gossip.Cli.Setup;
using Gossip.Node;

namespace Gossip.Cli.Verbs;

/// <summary>A node, until it is stopped.</summary>
static class RunVerb
{
    public static Command Create()
    {
        var options = new RunOptions();
        var command = new Command("run", """
            Run a node in the foreground.

            With --data, pods keep running while the node is stopped, and the next start
            adopts them. Without it, the node stops its pods, and keeps its objects and
            volumes in a directory of this user, which the next start finds again.
            To install a node as a service, use 'gossip init' or 'gossip join'.

            Examples:
              gossip run
              gossip run --name b --port 7374 --api 127.0.0.1:8081 --join 127.0.0.1:7373
              gossip run --bind 10.0.0.5 --key-file cluster.key --join 10.0.0.4 --data data
              gossip run --bind fd00::5 --key-file cluster.key --join [fd00::4]:7373
            """);
        foreach (var option in options.All) command.Options.Add(option);
        command.SetAction((parsed, cancel) => NodeHost.RunAsync(Read(options, parsed, cancel), cancel));
        return command;
    }

    /// <summary>An installed node takes its device's new address in place of one that the machine no longer has.</summary>
    static NodeHost.Settings Read(RunOptions options, ParseResult parsed, CancellationToken stop)
    {
        var paths = NodePaths.Current;
        if (AddressChange.FindInstalled(parsed.GetValue<string?>("--key-file"), parsed.GetValue<string?>("--data"), paths) is not { } node)
            return DefaultData.Apply(options.Read(parsed));
        var current = node.AtCurrentAddress(LocalAddress.All()).Bind.Address;
        if (IPAddress.TryParse(parsed.GetValue<string>("--bind"), out var named) && !MachineFacts.HasAddress(named)
            && MachineFacts.HasAddress(current) && node.Device is not null)
        {
            Output.Note($"this machine no longer has the address {named}, so the node uses {current}");
            (options, parsed) = RunOptions.Parse(RunFlags.Given(parsed, options.All).Moved(named, current).Words);
        }
        return options.Read(parsed) with
        {
            OnStarted = running => _ = AddressChange.FollowAsync(running, paths, stop),
            OnKeyChanged = new LoginRenewal(paths).RunAsync,
        };
    }
}
