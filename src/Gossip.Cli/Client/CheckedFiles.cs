using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Formats.Applying;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Plans;

namespace Gossip.Cli.Client;

/// <summary>Converted files, checked by the API server's rules before any node is asked.</summary>
sealed class CheckedFiles(Conversion conversion, string defaultNamespace)
{
    /// <summary>What the files alone tell. Only here do errors have a file and a line.</summary>
    public ApplyPlan Offline { get; } = Planner.Plan(
        new ManifestSet([.. conversion.Objects], [.. conversion.Diagnostics.Errors], [.. conversion.Diagnostics.Warnings]),
        view: null, defaultNamespace);

    /// <exception cref="CliFailure">With every error, a line each.</exception>
    public CheckedFiles ThrowIfInvalid() =>
        Offline.IsSound ? this : throw ManifestPlan.Refusal(Offline.Faults.Select(fault => fault.ToString()));

    public void PrintWarnings()
    {
        foreach (var warning in Offline.Warnings) Output.Note($"warning: {warning}");
    }

    /// <exception cref="CliFailure">An object belongs to someone else.</exception>
    public async Task<ChangePlan> PlanChangesAsync(IObjectStore store, CancellationToken cancel)
    {
        var changes = await ChangePlan.OfApplyAsync(store, conversion.Applications, conversion.Diagnostics, cancel);
        return conversion.Diagnostics.Errors is { Count: > 0 } errors
            ? throw new CliFailure("some names are taken, so nothing was changed:", 1, errors.Select(error => error.ToString()))
            : changes;
    }

    /// <summary>The plan as a node sees it, with the steps that follow from the inventories.</summary>
    /// <param name="place">Whether the node also says where the pods would run.</param>
    public async Task<JsonObject> AskForPlanAsync(NodeClient node, bool place, CancellationToken cancel)
    {
        var changes = conversion.Applications.Any(each => each.IsTracked) ? await PlanChangesAsync(new ApiObjectStore(node), cancel) : null;
        // The node would reject a changed Job, because it does not know that the old one is deleted first.
        var documents = changes?.Writes.Where(write => write.Action != ObjectAction.Recreated)
                .Select(write => ObjectUpdate.Decide(write.Wanted!, write.Present).Document)
            ?? conversion.Objects.Select(manifest => manifest.Root.DeepClone());
        var plan = (await node.PostAsync($"gossip/v1/plan?{(place ? "place=true&" : "")}namespace={Uri.EscapeDataString(defaultNamespace)}",
            new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", ["items"] = new JsonArray([.. documents]) }, cancel)).Fields();
        if (changes is null) return plan;
        plan["warnings"] = Offline.ToJson()["warnings"]!.DeepClone();
        var more = changes.Writes.Where(write => write.Action == ObjectAction.Recreated).Concat(changes.Removals)
            .Select(change => new ObjectChange(change.Name, change.Action));
        foreach (var change in more.Concat(changes.Components))
            plan.Items("steps").Add((JsonNode)new JsonObject
            {
                ["action"] = change.Action switch
                {
                    ObjectAction.Created => "create",
                    ObjectAction.Replaced => "replace",
                    ObjectAction.Unchanged => "unchanged",
                    ObjectAction.Recreated => "recreate",
                    ObjectAction.Deleted => "delete",
                    _ => "keep",
                },
                ["kind"] = change.Kind,
                ["namespace"] = change.Namespace,
                ["name"] = change.Name,
                ["changes"] = new JsonArray(),
                ["outlook"] = new JsonArray(),
            });
        return plan;
    }
}
