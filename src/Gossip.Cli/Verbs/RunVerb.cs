using System.CommandLine;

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
            adopts them. To install a node as a service, use 'gossip init' or 'gossip join'.

            Examples:
              gossip run
              gossip run --name b --port 7374 --api 127.0.0.1:8081 --join 127.0.0.1:7373
              gossip run --bind 10.0.0.5 --key-file cluster.key --join 10.0.0.4 --data data
              gossip run --bind fd00::5 --key-file cluster.key --join [fd00::4]:7373
            """);
        foreach (var option in options.All) command.Options.Add(option);
        command.SetAction((parsed, cancel) => NodeHost.RunAsync(options.Read(parsed), cancel));
        return command;
    }
}
