using System.CommandLine;
using Gossip.Cli.Client;

namespace Gossip.Cli.Verbs;

/// <summary>Joins a container's own console.</summary>
static class AttachVerb
{
    public static Command Create()
    {
        var pod = PodOptions.Pod();
        var ns = PodOptions.Namespace();
        var container = PodOptions.Container();
        var stdin = PodOptions.Stdin();
        var tty = PodOptions.Terminal();
        var server = ServerOption.Create();
        var command = new Command("attach", """
            Attach to the main process of a running container.

            Ends when the container exits, or on Ctrl-C. Input reaches only a container that
            has stdin: true.

            Examples:
              gossip attach web-1234abcd-0
              gossip attach -it shell -c main
            """) { pod, ns, container, stdin, tty, server };
        command.SetAction(async (parsed, cancel) =>
        {
            var console = ConsoleSession.For(parsed.GetValue(stdin), parsed.GetValue(tty));
            using var node = server.Connect(parsed);
            var target = await PodOptions.FindAsync(node, parsed, parsed.GetValue(pod)!, ns, cancel);
            return await console.RunAsync(node, PodOptions.Path(target.Namespace, await target.OnePodAsync(node, cancel), "attach",
                [("container", await target.ContainerAsync(node, parsed.GetValue(container), cancel)), .. console.Query]), cancel);
        });
        return command;
    }
}
