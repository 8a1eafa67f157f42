using System.CommandLine;
using System.Globalization;
using Gossip.Cli.Client;
using Gossip.Cli.Services;
using Gossip.Core.Primitives;

namespace Gossip.Cli.Verbs;

/// <summary>What a container says.</summary>
static class LogsVerb
{
    public static Command Create()
    {
        var pod = PodOptions.Pod();
        var ns = PodOptions.Namespace();
        var container = PodOptions.Container();
        var follow = new Option<bool>("--follow", "-f") { Description = "Stream new lines until the container or the service ends" };
        var tail = new Option<int?>("--tail") { Description = "Print only this many recent lines of each container" };
        var since = new Option<string?>("--since") { Description = "Print only lines newer than this, such as 30s, 5m or 1.5h" };
        var previous = new Option<bool>("--previous", "-p") { Description = "Print the logs of the container's previous run" };
        var timestamps = new Option<bool>("--timestamps") { Description = "Start each line with a timestamp" };
        var noPrefix = new Option<bool>("--no-prefix") { Description = "Do not start a service's lines with the pod's name" };
        var server = ServerOption.Create();
        var command = new Command("logs", """
            Print the logs of a service or a pod.

            The lines of a service's replicas are merged, each after the name of its pod.
            --follow then also covers restarts and new replicas.

            Examples:
              gossip logs -f -n shop web
              gossip logs -f --tail 20 web-1234abcd-0 -c main
              gossip logs --previous --since 10m --timestamps redis
            """) { pod, ns, container, follow, tail, since, previous, timestamps, noPrefix, server };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            if (parsed.GetValue(tail) < 0) throw new CliFailure($"--tail {parsed.GetValue(tail)}: must not be negative", 2);
            var request = new LogRequest(
                parsed.GetValue(container), parsed.GetValue(follow), parsed.GetValue(tail)?.ToString(CultureInfo.InvariantCulture),
                parsed.GetValue(since) is { } text ? Seconds(text) : null, parsed.GetValue(previous));
            var target = await PodOptions.FindAsync(node, parsed, parsed.GetValue(pod)!, ns, cancel);
            request = request with { Container = await target.ContainerAsync(node, request.Container, cancel) };
            if (target.Service is { } service)
                return await new ServiceLog(node, service, request, StandardStream.Output)
                {
                    HasPrefix = !parsed.GetValue(noPrefix),
                    HasTimestamps = parsed.GetValue(timestamps),
                }.PrintAsync(cancel);
            await using var log = await node.StreamAsync(PodOptions.Path(target.Namespace, target.Name, "log",
                ("container", request.Container),
                ("follow", PodOptions.If(request.Follow)),
                ("tailLines", request.Tail),
                ("sinceSeconds", request.SinceSeconds),
                ("previous", PodOptions.If(request.Previous)),
                ("timestamps", PodOptions.If(parsed.GetValue(timestamps)))), cancel);
            await NodeClient.CarryAsync(log, StandardStream.Output, cancel);
            return 0;
        });
        return command;
    }

    /// <summary>Whole ones, rounded up.</summary>
    static string Seconds(string text) => Duration.TryRead(text, max: TimeSpan.FromDays(36_500), out var time)
        ? ((long)Math.Ceiling(time.TotalSeconds)).ToString(CultureInfo.InvariantCulture)
        : throw new CliFailure($"--since '{text}' is not a duration such as 30s, 5m or 1.5h", 2);
}
