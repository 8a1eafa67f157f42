using System.Net;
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
    public ManifestSet Offline { get; } = ManifestValidator.Check(conversion.ToSet(), defaultNamespace);

    public static CliFailure Invalid(IEnumerable<string> faults) => new("the manifests are invalid, so nothing was changed:", 2, faults);

    public static CliFailure Conflicts(IEnumerable<ManifestFault> faults) =>
        new("the objects conflict with the cluster, so nothing was changed:", 1, faults.Select(fault => fault.ToString()));

    /// <exception cref="CliFailure">With every error, a line each.</exception>
    public CheckedFiles ThrowIfInvalid() => Offline.IsSound ? this : throw Invalid(Offline.Faults.Select(fault => fault.ToString()));

    public void PrintWarnings()
    {
        foreach (var warning in Offline.Warnings) Output.Note($"warning: {warning}");
    }

    /// <exception cref="CliFailure">An object belongs to someone else, lacks its namespace, or cannot be changed in this way.</exception>
    public async Task<ChangePlan> PlanChangesAsync(IObjectStore store, CancellationToken cancel)
    {
        var changes = await ChangePlan.OfApplyAsync(store, conversion.Applications, conversion.Diagnostics, restartsEnded: true, cancel);
        return conversion.Diagnostics.Errors is { Count: > 0 } errors ? throw Conflicts(errors) : changes;
    }

    /// <summary>The report of the plan without a cluster.</summary>
    public JsonObject ReportOffline() => PlanReport.Of(conversion.ToSet(), view: null, defaultNamespace);

    /// <summary>The report of the plan. The node adds which fields change, and what would become of the pods.</summary>
    /// <param name="place">Whether the node also says where the pods would run.</param>
    public async Task<JsonObject> ReportAsync(NodeClient node, bool place, CancellationToken cancel)
    {
        var store = new ApiObjectStore(node);
        if (!conversion.Applications.Any(each => each.IsTracked)) return await ReportUntrackedAsync(node, store, place, cancel);
        var plan = await ChangePlan.OfApplyAsync(store, conversion.Applications, conversion.Diagnostics, restartsEnded: true, cancel);
        // The node reports the other errors itself.
        if (conversion.Diagnostics.Errors.Any(error => error.Reason == FaultReason.Duplicate))
            throw Conflicts(conversion.Diagnostics.Errors);
        // A changed Job is left out, because the old one is deleted first.
        var documents = plan.Writes.Where(write => write.Action != ObjectAction.Recreated)
            .Select(write => ObjectUpdate.Decide(write, store.Matches).Document);
        var report = await AskNodeAsync(node, documents, place, cancel);
        var details = report.Items("steps")
            .ToLookup(step => (step.TextOrNone("kind"), step.TextOrNone("namespace"), step.TextOrNone("name")));
        report["warnings"] = PlanReport.Lines(Offline.Warnings);
        report["steps"] = new JsonArray([.. plan.Changes.Select(change =>
        {
            var detail = details[(change.Kind, change.Namespace, change.Name)].ToArray();
            var fields = change.Action == ObjectAction.Replaced ? detail.SelectMany(step => step.Texts("changes")) : [];
            return PlanReport.Step(change, fields, detail.SelectMany(step => step.Texts("outlook")));
        })]);
        return WithDenials(report);
    }

    /// <summary>Without inventories the node's plan is the whole plan. Only admission needs the right to read the objects.</summary>
    async Task<JsonObject> ReportUntrackedAsync(NodeClient node, ApiObjectStore store, bool place, CancellationToken cancel)
    {
        var report = await AskNodeAsync(node, conversion.Objects.Select(manifest => manifest.Root.DeepClone()), place, cancel);
        try
        {
            await ChangePlan.OfApplyAsync(store, conversion.Applications, conversion.Diagnostics, restartsEnded: true, cancel);
        }
        catch (CliFailure denied) when (denied.Status == HttpStatusCode.Forbidden)
        {
            Output.Note($"admission policies were not asked: {denied.Message}");
        }
        return WithDenials(report);
    }

    /// <summary>The node's plan has the other errors, but it does not ask admission.</summary>
    JsonObject WithDenials(JsonObject report)
    {
        var denials = conversion.Diagnostics.Errors.Where(error => new Rejection(error.Message, IsInvalid: false).IsDenial).ToArray();
        if (denials.Length == 0) return report;
        foreach (var denial in PlanReport.Lines(denials)) report.Items("faults").Add(denial!.DeepClone());
        if (report.ContainsKey("placement")) report["placement"] = null;
        return report;
    }

    async Task<JsonObject> AskNodeAsync(NodeClient node, IEnumerable<JsonNode> documents, bool place, CancellationToken cancel) =>
        (await node.PostAsync($"gossip/v1/plan?{(place ? "place=true&" : "")}namespace={Uri.EscapeDataString(defaultNamespace)}",
            new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", ["items"] = new JsonArray([.. documents]) }, cancel)).Fields();
}
