using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>
/// CustomResourceDefinitions: kinds that users add. A definition is in force on a node as soon as the node has heard of it.
/// </summary>
[method: SetsRequiredMembers]
sealed class CustomResourceDefinitionKind() : StoredKind(typeof(V1CustomResourceDefinition), "crd", namespaced: false)
{
    public static readonly CustomResourceDefinitionKind Instance = new();

    public override StatusRole StatusIs => StatusRole.Computed;

    public override IReadOnlyList<string> ShortNames => [ShortName, "crds"];

    /// <summary>Stored objects are named by these.</summary>
    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted) =>
        from field in (string[])["spec.scope", "spec.names.kind"]
        where !JsonNode.DeepEquals(present.Below(field.Split('.')), wanted.Below(field.Split('.')))
        select new ForbiddenChange(field, FaultReason.Invalid, "field is immutable");

    public override bool IsAppliedFirst => true;

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new DefinitionRule()];

    public override IReadOnlyList<Column> Columns { get; } = [Column.OfName, Column.At("Created At", "metadata.creationTimestamp")];

    /// <summary>The kinds that a definition adds, one for each version that it serves.</summary>
    public static IEnumerable<CustomKind> KindsOf(ObjectView held) => KindsOf(ManifestMapper.ToJson(held));

    public static IEnumerable<CustomKind> KindsOf(JsonObject definition)
    {
        var spec = definition["spec"];
        return from version in (spec.Below("versions") as JsonArray ?? []).OfType<JsonObject>()
               where version["served"] is JsonValue served && served.GetValueKind() == System.Text.Json.JsonValueKind.True
               select new CustomKind(spec!, version);
    }

    /// <summary>Its objects go with it.</summary>
    public override IEnumerable<ObjectName> DeletedWith(ObjectName name, ClusterIndex cluster)
    {
        var kinds = cluster.Find(name) is { } held
            ? KindsOf(held).Select(kind => kind.TableKind).ToHashSet(StringComparer.Ordinal) : [];
        return cluster.View.Objects.Where(one => kinds.Contains(one.Name.Kind) && !one.Deleting).Select(one => one.Name).Distinct();
    }

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var versions = (root.Below("spec", "versions") as JsonArray ?? []).Where(one => one.Below("storage")?.ToJsonString() == "true");
        root["status"] = new JsonObject
        {
            ["acceptedNames"] = root.Below("spec", "names") is JsonObject names
                ? Defaults.FillIn((JsonObject)names.DeepClone(), typeof(V1CustomResourceDefinitionNames))
                : null,
            ["storedVersions"] = new JsonArray([.. versions.Select(one => one.Below("name")?.DeepClone())]),
            ["conditions"] = new JsonArray(Condition("NamesAccepted", "NoConflicts", held),
                Condition("Established", "InitialNamesAccepted", held)),
        };
        if (held.Deleting) ((JsonArray)root["status"]!["conditions"]!).Add((JsonNode)Condition("Terminating", "InstanceDeletionInProgress", held));
        return root;
    }

    static JsonObject Condition(string type, string reason, ObjectView held) => new()
    {
        ["type"] = type,
        ["status"] = "True",
        ["reason"] = reason,
        ["message"] = "",
        ["lastTransitionTime"] = ShownTime.Of(held.CreatedAt.UnixMilliseconds),
    };
}
