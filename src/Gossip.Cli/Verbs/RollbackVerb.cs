using System.CommandLine;
using System.Net;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Services;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Formats.Units;

namespace Gossip.Cli.Verbs;

/// <summary>Restores an application's previous version.</summary>
static class RollbackVerb
{
    public static Command Create()
    {
        var name = new Argument<string>("application")
        {
            Description = "A Compose project, a unit, a Score workload, or the --name of manifests; FORMAT/NAME if several have the name",
        };
        var ns = new Option<string?>("--namespace", "-n") { Description = "The application's namespace, if several have one of this name" };
        var (wait, timeout) = (WaitPrinter.WaitOption(), WaitPrinter.TimeoutOption());
        var (server, json) = (ServerOption.Create(), ServerOption.Json());
        var command = new Command("rollback", """
            Restore an application's previous version.

            Restores its workloads, Services, ConfigMaps and Secrets as they were before
            the last apply that changed them. Volumes and their data stay as they are.
            One version is kept, so a second rollback goes forward again.

            Examples:
              gossip rollback shop --wait
              gossip rollback unit/web -n staging
            """) { name, ns, wait, timeout, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            var (limit, asJson) = (DrainVerb.ReadTimeout(parsed.GetValue(timeout)!), parsed.GetValue(json));
            using var node = server.Connect(parsed);
            var store = new ApiObjectStore(node) { Time = Invocation.Of(parsed).Time };
            var current = await FindAsync(store, parsed.GetValue(name)!, parsed.GetValue(ns), cancel);
            var previous = (await PreviousVersion.FindAsync(store, current, cancel))?.ToApplication() ?? throw new CliFailure(
                $"{current.Name} has no previous version: one is saved when an apply changes it. Apply the earlier files instead");
            await UnitState.KeepPinAsync(previous, store, cancel);
            var diagnostics = new Diagnostics();
            var plan = await ChangePlan.OfRollbackAsync(store, previous, diagnostics, cancel);
            if (diagnostics.Errors.Count > 0) throw CheckedFiles.Conflicts(diagnostics.Errors);
            await ChangePrinter.PerformAsync(store, plan, asJson, cancel);
            if (plan.Removals.Any(removal => removal.Action == ObjectAction.Kept))
                Output.Note("what was kept is as the last apply left it: volumes, rights and cluster-wide objects are not rolled back");
            if (parsed.GetValue(wait)) await WaitPrinter.WaitAsync(store, [previous], limit, asJson, cancel);
            if (previous.Format == FileFormats.Compose)
                await SiteReport.PrintAsync(node, previous, parsed.GetValue(wait) ? limit : null, store.Time, cancel);
            return 0;
        });
        return command;
    }

    static async Task<Inventory> FindAsync(ApiObjectStore store, string name, string? @namespace, CancellationToken cancel)
    {
        IReadOnlyList<Inventory> all;
        try
        {
            all = await store.InventoriesAsync(@namespace ?? "", cancel);
        }
        catch (CliFailure denied) when (denied.Status == HttpStatusCode.Forbidden && @namespace is null)
        {
            throw new CliFailure($"you may not search all namespaces for {name}: name its namespace with --namespace");
        }
        Inventory[] applications = [.. all.Where(each => each.Format is not (FileFormats.Component or FileFormats.Approval))];
        return Array.FindAll(applications, each => each.Name == name || $"{each.Format}/{each.Name}" == name) switch
        {
            [var only] => only,
            [] when applications.Length == 0 => throw new CliFailure($"there is no application {name}. Manifests are one only with --name"),
            [] => throw new CliFailure($"there is no application {name}. These exist:", 1, applications.Select(Arguments)),
            var several => throw new CliFailure($"several applications are named {name}. Choose one:", 2, several.Select(Arguments)),
        };

        static string Arguments(Inventory application) => $"{application.Format}/{application.Name} -n {application.Namespace}";
    }
}
