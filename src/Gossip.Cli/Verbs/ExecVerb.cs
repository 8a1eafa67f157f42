using System.CommandLine;
using Gossip.Cli.Client;

namespace Gossip.Cli.Verbs;

/// <summary>Runs a command in a container.</summary>
static class ExecVerb
{
    public static Command Create()
    {
        var pod = PodOptions.Pod();
        var words = new Argument<string[]>("COMMAND") { Description = "The command, after --", Arity = ArgumentArity.OneOrMore };
        var ns = PodOptions.Namespace();
        var container = PodOptions.Container();
        var stdin = PodOptions.Stdin();
        var tty = PodOptions.Terminal();
        var server = ServerOption.Create();
        var command = new Command("exec", """
            Run a command in a container.

            For a service, it runs in one replica, a ready one if there is any. Exits with the
            command's exit code.

            Examples:
              gossip exec redis -- redis-cli ping
              gossip exec -it web-1234abcd-0 -c main -- sh
              echo hello | gossip exec -i redis -- tee /tmp/greeting
            """) { pod, words, ns, container, stdin, tty, server };
        command.SetAction(async (parsed, cancel) =>
        {
            var console = ConsoleSession.For(parsed.GetValue(stdin), parsed.GetValue(tty));
            using var node = server.Connect(parsed);
            var target = await PodOptions.FindAsync(node, parsed, parsed.GetValue(pod)!, ns, cancel);
            return await console.RunAsync(node, PodOptions.Path(target.Namespace, await target.OnePodAsync(node, cancel), "exec",
                [
                    .. parsed.GetValue(words)!.Select(word => ("command", (string?)word)),
                ("container", await target.ContainerAsync(node, parsed.GetValue(container), cancel)),
                .. console.Query,
                ]), cancel);
        });
        return command;
    }
}
