using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Services;

namespace Gossip.Cli.Verbs;

/// <summary>Replaces the pods of services that <c>gossip ps</c> lists.</summary>
static class RestartVerb
{
    public static Command Create()
    {
        var names = new Argument<string[]>("service")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "A service, an application, or APPLICATION/SERVICE, as 'gossip ps' shows them",
        };
        var ns = new Option<string?>("--namespace", "-n") { Description = "The namespace; default: all that you may read" };
        var (wait, timeout) = (WaitPrinter.WaitOption(), WaitPrinter.TimeoutOption());
        var (server, json) = (ServerOption.Create(), ServerOption.Json());
        var command = new Command("restart", """
            Restart services, or all services of an application.

            Pods are replaced in the order of an update, so most services stay up.
            A one-off task runs again only if you name it.

            Examples:
              gossip restart web --wait
              gossip restart shop
            """) { names, ns, wait, timeout, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var (limit, asJson) = (DrainVerb.ReadTimeout(parsed.GetValue(timeout)!), parsed.GetValue(json));
            using var node = server.Connect(parsed);
            var selection = await ServiceSelection.ReadAsync(node, parsed.GetValue(ns), cancel);
            var services = Restartable(parsed.GetValue(names)!.SelectMany(selection.Find));
            var store = new ApiObjectStore(node) { Time = Invocation.Of(parsed).Time };
            var restart = new ServiceRestart(node, store, limit);
            List<string> lines = [];
            foreach (var service in services)
            {
                await restart.RunAsync(service, cancel);
                lines.Add($"{service.Name} restarted");
                if (!asJson) Output.Line(lines[^1]);
            }
            if (asJson) Output.Json([.. lines], ReportJson.Default.StringArray);
            if (parsed.GetValue(wait))
                await WaitPrinter.WaitAsync(store, [.. services.Select(one => one.ToApplication())], limit, asJson, cancel);
            return 0;
        });
        return command;
    }

    /// <exception cref="CliFailure">A service that the user named cannot be restarted, or none can.</exception>
    static SelectedService[] Restartable(IEnumerable<SelectedService> selected)
    {
        var services = selected.OrderByDescending(service => service.IsNamed).DistinctBy(service => service.Name).ToArray();
        var left = Array.FindAll(services, service => ServiceRestart.WhyNot(service) is not null);
        var reasons = left.Select(service => $"{service.Name} {ServiceRestart.WhyNot(service)}");
        if (left.Any(service => service.IsNamed) || left.Length == services.Length)
            throw new CliFailure("nothing was restarted:", 1, reasons);
        foreach (var reason in reasons) Output.Note($"skipped: {reason}");
        return [.. services.Except(left)];
    }
}
