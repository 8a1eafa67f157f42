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

    public override IReadOnlyList<string> ShortNames => [ShortName, "crds"];

    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted)
    {
        foreach (var field in (string[])["spec.scope", "spec.names.kind"])
            if (!JsonNode.DeepEquals(present.Below(field.Split('.')), wanted.Below(field.Split('.'))))
                yield return new ForbiddenChange(field, FaultReason.Invalid, "field is immutable");
        if (present.Below("spec", "conversion", "strategy").AsText() != "Webhook") yield break;
        var stored = (present.Below("status", "storedVersions") as JsonArray ?? []).Select(version => version.AsText());
        foreach (var version in stored.Except(Cells.Texts(wanted.Below("spec", "versions"), "name")))
            yield return new ForbiddenChange(
                "spec.versions", FaultReason.Invalid,
                $"must keep {version}, which is in status.storedVersions: first change the storage version and rewrite every object");
    }

    /// <summary>Its <c>storedVersions</c> follow the objects that come, go or move to another version.</summary>
    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(Kind).Concat(
        from held in change.After.ObjectsOf(Kind)
        where ConvertedKind(held) is { } kind
            && change.Objects(kind).CountBy(one => (one.Uid, CustomKind.StoredVersionOf(one))).Any(states => states.Value == 1)
        select held.Name);

    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => VersionsInUse(held, cluster)
        .Aggregate(ShownObject.StampOf(held), (stamp, version) => StableHash.Mix(stamp, StableHash.Of(version)));

    /// <summary>What the tables call its objects; null without a conversion webhook, when their stored version does not matter.</summary>
    static string? ConvertedKind(ObjectView held)
    {
        return Spec("conversion").Below("strategy").AsText() == "Webhook" ? $"{Spec("names").Below("kind")}.{Spec("group")}" : null;

        JsonNode? Spec(string field) => held[$"spec.{field}"] is { IsEmpty: false } json ? JsonNode.Parse(json.Span) : null;
    }

    static IEnumerable<string> VersionsInUse(ObjectView held, ClusterIndex cluster) => ConvertedKind(held) is { } kind
        ? cluster.ObjectsOf(kind).Select(one => CustomKind.StoredVersionOf(one).Split('/')[^1]).Distinct().Order(StringComparer.Ordinal)
        : [];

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

    /// <summary>Of a written status only other conditions count. The rest is computed, also <c>storedVersions</c>.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var versions = (root.Below("spec", "versions") as JsonArray ?? []).Where(one => one.Below("storage")?.ToJsonString() == "true");
        var written = (root.Below("status", "conditions") as JsonArray ?? []).OfType<JsonObject>()
            .Where(one => one["type"].AsText() is not ("NamesAccepted" or "Established" or "Terminating"));
        root["status"] = new JsonObject
        {
            ["acceptedNames"] = root.Below("spec", "names") is JsonObject names
                ? Defaults.FillIn((JsonObject)names.DeepClone(), typeof(V1CustomResourceDefinitionNames))
                : null,
            ["storedVersions"] = new JsonArray(
                [.. VersionsInUse(held, cluster).Union(versions.Select(one => one.Below("name").AsText())).Select(one => (JsonNode)one)]),
            ["conditions"] = new JsonArray([Condition("NamesAccepted", "NoConflicts", held),
                Condition("Established", "InitialNamesAccepted", held), .. written.Select(one => one.DeepClone())]),
        };
        if (held.Deleting)
            ((JsonArray)root["status"]!["conditions"]!).Add((JsonNode)Condition("Terminating", "InstanceDeletionInProgress", held));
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
