using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Formats.Applying;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Plans;

/// <summary>A <see cref="ChangePlan"/> as <c>gossip plan --json</c> and <c>POST /gossip/v1/plan</c> show it.</summary>
static class PlanReport
{
    /// <summary>Plans an apply of the documents, and says what would change and become of each. Never throws for what is in them.</summary>
    /// <param name="view">What a node knows; null to plan without a cluster.</param>
    /// <param name="place">Also where every pod would go, under <c>placement</c>; null while there are faults.</param>
    public static JsonObject Of(
        ManifestSet set, ClusterView? view, string defaultNamespace = ManifestValidator.DefaultNamespace, bool place = false,
        CancellationToken cancel = default)
    {
        set = ManifestValidator.Check(set, defaultNamespace);
        Manifest[] named = [.. set.Manifests.Where(manifest => ServedKinds.Of(manifest.Root) is not null && manifest.Name.Length > 0)];
        var (applications, diagnostics) = Conversion.Of(ManifestSet.Empty with { Manifests = [.. named] }, defaultNamespace);
        var manifests = named.ToDictionary(manifest => manifest.Root);
        // An invalid document cannot be merged with an object.
        var plan = ChangePlan.OfWrites(applications, view is null || !set.IsSound ? null : name => Find(view, name), diagnostics);
        var steps = new JsonArray();
        List<Intent> intents = [];
        foreach (var write in plan.Writes)
        {
            var (manifest, kind) = (manifests[write.Wanted!], ServedKinds.Of(write.Wanted!)!);
            var fields = manifest.Fields;
            string[] changes = [];
            if (write is { Action: ObjectAction.Replaced or ObjectAction.Unchanged, Present: { } present })
            {
                var document = write.Action == ObjectAction.Replaced
                    ? ObjectUpdate.Decide(write, ObjectUpdate.MatchesStored).Document
                    : present;
                fields = FieldsOf(document, kind);
                changes = [.. Differing(FieldsOf(present, kind), fields)];
                foreach (var change in kind.ForbiddenChanges(Shown(present, write.Name, kind, view!), kind.AsShown(document)))
                    diagnostics.Error(manifest.Fault(change.Field, change.Reason, change.Message));
            }
            var action = write.Action == ObjectAction.Replaced && changes.Length == 0 ? ObjectAction.Unchanged : write.Action;
            steps.Add(Step(new ObjectChange(write.Name, action), changes, kind.Outlook(manifest, view, named)));
            intents.Add(new Intent(write.Name, fields));
        }
        ManifestFault[] faults = [.. set.Faults, .. diagnostics.Errors];
        var report = new JsonObject { ["steps"] = steps, ["faults"] = Lines(faults), ["warnings"] = Lines(set.Warnings) };
        if (view is not null && faults.Length == 0 && FailoverWarnings.OfWrites(intents, view) is [_, ..] defeats)
            report["failoverWarnings"] = new JsonArray([.. defeats.Select(warning => (JsonNode)warning)]);
        if (place) report["placement"] = faults.Length == 0 ? ShownPlacement.Of(Placing.Of(view!, [.. intents], cancel)) : null;
        return report;
    }

    /// <param name="changes">The fields that a replacement touches.</param>
    /// <param name="outlook">Sentences for a reader: <c>3 pods x (100m cpu, 100Mi)</c>.</param>
    public static JsonNode Step(ObjectChange change, IEnumerable<string> changes, IEnumerable<string> outlook) => new JsonObject
    {
        ["action"] = change.Action switch
        {
            ObjectAction.Created => "create",
            ObjectAction.Replaced => "replace",
            ObjectAction.Unchanged => "unchanged",
            ObjectAction.Recreated => "recreate",
            ObjectAction.Restarted => "restart",
            ObjectAction.Deleted => "delete",
            _ => "keep",
        },
        ["kind"] = change.Kind,
        ["namespace"] = change.Namespace,
        ["name"] = change.Name,
        ["changes"] = new JsonArray([.. changes.Select(path => (JsonNode)path)]),
        ["outlook"] = new JsonArray([.. outlook.Select(line => (JsonNode)line)]),
    };

    public static JsonArray Lines(IEnumerable<ManifestFault> faults) => new([.. faults.Select(fault => (JsonNode)new JsonObject
    {
        ["source"] = fault.Source,
        ["document"] = fault.Document,
        ["line"] = fault.At.Line,
        ["column"] = fault.At.Column,
        ["about"] = fault.About,
        ["field"] = fault.Field,
        ["reason"] = fault.Reason.ToString(),
        ["rule"] = fault.Rule,
        ["message"] = fault.Message,
    })]);

    static JsonObject? Find(ClusterView view, ObjectName name) => view.ObjectIndex.Find(name) is { Deleting: false } held
        ? ServedKinds.Of(name.Kind)!.AsWritten(ManifestMapper.ToJson(held))
        : null;

    /// <summary>A claim's request can be lowered to the capacity in its status.</summary>
    static JsonObject Shown(JsonObject present, ObjectName name, ServedKind kind, ClusterView view) =>
        kind is PersistentVolumeClaimKind claims
            ? claims.EntryOf(view.ObjectIndex.Find(name)!, new ClusterIndex(view)).Render()
            : kind.AsShown(present);

    /// <summary>The apply's own record is no change that a reader cares about.</summary>
    static ImmutableArray<ObjectField> FieldsOf(JsonObject document, ServedKind kind)
    {
        var copy = (JsonObject)TokenVolume.Without(document).DeepClone();
        if (copy.Below("metadata", "annotations") is JsonObject annotations && annotations.Remove(AppliedKeys.Annotation)
            && annotations.Count == 0) copy["metadata"]!.AsObject().Remove("annotations");
        return ManifestMapper.ToFields(copy, kind);
    }

    static IEnumerable<string> Differing(IEnumerable<ObjectField> present, ImmutableArray<ObjectField> wanted)
    {
        var before = present.ToDictionary(field => field.Path, StringComparer.Ordinal);
        foreach (var field in wanted)
            if (!before.Remove(field.Path, out var old) || !ManifestMapper.Same([old], [field])) yield return field.Path;
        foreach (var gone in before.Keys.Order(StringComparer.Ordinal)) yield return gone;
    }
}
