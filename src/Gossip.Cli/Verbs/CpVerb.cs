using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Verbs;

/// <summary>Copies files out of a container.</summary>
static class CpVerb
{
    public static Command Create()
    {
        var source = new Argument<string>("POD:PATH") { Description = "A file or directory in a pod, or in one replica of a service" };
        var target = new Argument<string>("DIRECTORY") { Description = "The target directory, created if missing" };
        var ns = PodOptions.Namespace();
        var container = PodOptions.Container();
        var server = ServerOption.Create();
        var command = new Command("cp", """
            Copy a file or directory out of a container.

            The container does not need tar. Links are skipped. To copy into a container,
            use kubectl cp or gossip exec -i.

            Examples:
              gossip cp redis:/data/dump.rdb .
              gossip cp web-1234abcd-0:/var/log logs -c main
            """) { source, target, ns, container, server };
        command.SetAction(async (parsed, cancel) =>
        {
            if (parsed.GetValue(source)!.Split(':', 2) is not [{ Length: > 0 } pod, { Length: > 0 } path])
                throw new CliFailure($"'{parsed.GetValue(source)}' is not POD:PATH", 2);
            using var node = server.Connect(parsed);
            var found = await PodOptions.FindAsync(node, parsed, pod, ns, cancel);
            var name = await found.OnePodAsync(node, cancel);
            var from = $"gossip/v1/pods/{Uri.EscapeDataString(found.Namespace)}/{Uri.EscapeDataString(name)}/copy";
            var chosen = await found.ContainerAsync(node, parsed.GetValue(container), cancel);
            var query = PodOptions.Query(("path", path), ("container", chosen));
            await using var tar = await node.StreamAsync($"{from}?{query}", cancel);
            var copied = await Unpacking.UnpackAsync(tar, parsed.GetValue(target)!, Output.Note, cancel);
            Output.Line($"{copied} {(copied == 1 ? "file" : "files")} copied to {parsed.GetValue(target)}");
            return 0;
        });
        return command;
    }
}
