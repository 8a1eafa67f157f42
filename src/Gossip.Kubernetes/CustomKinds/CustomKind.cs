using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.CustomKinds.Printing;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Models;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>
/// A kind that somebody defined, in one of its versions.
/// All versions show the same objects, through its conversion webhook if it has one.
/// </summary>
sealed class CustomKind : ServedKind
{
    /// <summary>In the stored metadata, and never shown. An object's own apiVersion is fixed when it is created.</summary>
    public const string StoredVersion = "storedVersion";

    readonly JsonObject version;
    readonly string? webhook;
    readonly Lazy<CustomKind> storage;
    readonly IReadOnlyList<string> shortNames;

    /// <param name="spec">Of the definition.</param>
    /// <param name="version">One of its versions.</param>
    [SetsRequiredMembers]
    public CustomKind(JsonNode spec, JsonObject version)
    {
        var names = spec.Below("names");
        this.version = version;
        (Kind, Plural, Group) = (names.Below("kind").AsText(), names.Below("plural").AsText(), spec.Below("group").AsText());
        Singular = names.Below("singular").AsText() is { Length: > 0 } singular ? singular : Kind.ToLowerInvariant();
        Version = version["name"].AsText();
        Namespaced = spec.Below("scope").AsText() != "Cluster";
        Model = typeof(CustomObject);
        shortNames = [.. (names.Below("shortNames") as JsonArray ?? []).Select(name => name.AsText())];
        ListKind = names.Below("listKind").AsText() is { Length: > 0 } list ? list : $"{Kind}List";
        Categories = [.. (names.Below("categories") as JsonArray ?? []).Select(name => name.AsText())];
        Deprecation = $"{version["deprecated"]}" != "true" ? ""
            : version["deprecationWarning"]?.ToString() ?? $"{ApiVersion} {Kind} is deprecated";
        webhook = spec.Below("conversion", "strategy").AsText() == "Webhook" ? spec.Below("conversion", "webhook")?.ToJsonString() : null;
        var stored = (spec["versions"] as JsonArray ?? []).OfType<JsonObject>().FirstOrDefault(one => $"{one["storage"]}" == "true");
        storage = new(() => stored is null || stored == version ? this : new CustomKind(spec, stored));
        Schema = version.Below("schema", "openAPIV3Schema") as JsonObject ?? [];
        Columns = PrinterColumns.Of(version);
        SelectableFields = [.. (version["selectableFields"] as JsonArray
            ?? []).Select(field => FieldPath.Plain(field.Below("jsonPath").AsText()))
            .OfType<string[]>().Select(steps => new SelectableField(string.Join('.', steps)))];
        StatusIs = version.Below("subresources", "status") is null ? StatusRole.PartOfDocument : StatusRole.WrittenApart;
    }

    /// <summary>Other groups may have a kind of the same name: what the tables call it names the group too.</summary>
    public override string TableKind => $"{Kind}.{Group}";

    public override string? WhyNotCreated(ClusterIndex cluster) =>
        cluster.Find(new(Core.Kinds.CustomResourceDefinitionKind.Kind, "", Resource)) is { Deleting: true }
            ? "create not allowed while custom resource definition is terminating"
            : null;

    public override IReadOnlyList<string> ShortNames => shortNames;

    public override IReadOnlyList<string> Categories { get; }

    public override string ListKind { get; }

    public override string Deprecation { get; }

    public bool HasConversionWebhook => webhook is not null;

    /// <summary>A copy of <c>spec.conversion.webhook</c>.</summary>
    public JsonNode? ConversionWebhook() => JsonNode.Parse(webhook ?? "null");

    /// <summary>The same kind in its storage version, which need not be served.</summary>
    public CustomKind Storage => storage.Value;

    public override string StoredApiVersion => Storage.ApiVersion;

    public override JsonObject Schema { get; }

    public override IReadOnlyList<Column> Columns { get; }

    public override IReadOnlyList<SelectableField> SelectableFields { get; }

    public override StatusRole StatusIs { get; }

    public override ScalePaths? Scale => version.Below("subresources", "scale") is { } paths
        && FieldPath.Plain(paths.Below("specReplicasPath").AsText()) is { } spec
            ? new ScalePaths(spec, FieldPath.Plain(paths.Below("statusReplicasPath").AsText()) ?? [],
                FieldPath.Plain(paths.Below("labelSelectorPath").AsText()))
            : null;

    public override IReadOnlyList<Subresource> Subresources =>
        [.. StatusIs == StatusRole.WrittenApart ? [StatusWrites.Of(this)] : Array.Empty<Subresource>(), .. Scale is null ? []
            : new[] { Scales.Subresource }];

    public override IReadOnlyList<ManifestRule> Rules { get; } = [CustomSchemaRule.Instance];

    /// <summary>As an apiVersion.</summary>
    public static string StoredVersionOf(ObjectView held) =>
        held[$"metadata.{StoredVersion}"] is { IsEmpty: false } json ? JsonNode.Parse(json.Span).AsText() : held.ApiVersion;

    /// <summary>With a conversion webhook it is left in its stored version: see <see cref="Webhooks.Conversions"/>.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        root["metadata"]!.AsObject().Remove(StoredVersion);
        root["apiVersion"] = HasConversionWebhook ? StoredVersionOf(held) : ApiVersion;
        if (root["apiVersion"].AsText() != ApiVersion) return root;
        // The schema may have lost fields or got defaults since the object was written. It stays readable even if those do not all fit.
        StructuralSchema.Prune(root, Schema, isRoot: true);
        StructuralSchema.TryComplete(root, Schema, new(ExpansionBudget.RequestBytes));
        return root;
    }

    public override JsonObject Normalize(JsonObject root)
    {
        var normal = (JsonObject)root.DeepClone();
        StructuralSchema.TryComplete(normal, Schema, new(ExpansionBudget.RequestBytes)); // CustomSchemaRule reports a failure
        Prune(normal);
        RewriteWholeNumbers(normal);
        return normal;
    }

    /// <summary>Python clients send 2.0 for an integer, and Kubernetes stores 2.</summary>
    static void RewriteWholeNumbers(JsonNode node)
    {
        const double MaxExact = 1L << 53;
        if (node is JsonObject fields)
            for (var i = 0; i < fields.Count; i++)
                if (Rewritten(fields.GetAt(i).Value) is { } whole) fields.SetAt(i, whole);
        if (node is JsonArray items)
            for (var i = 0; i < items.Count; i++)
                if (Rewritten(items[i]) is { } whole) items[i] = whole;

        static JsonNode? Rewritten(JsonNode? part)
        {
            if (part is JsonObject or JsonArray) RewriteWholeNumbers(part);
            if (part?.GetValueKind() != JsonValueKind.Number || part.AsInteger() is not null) return null;
            var number = double.Parse(part.ToJsonString(), CultureInfo.InvariantCulture);
            return double.IsInteger(number) && Math.Abs(number) <= MaxExact ? (long)number : null;
        }
    }

    /// <summary>Takes out what the schema does not know; what every object has stays.</summary>
    public IReadOnlyList<string> Prune(JsonObject root)
    {
        var (metadata, others) = (root["metadata"], new JsonObject());
        foreach (var name in (string[])["apiVersion", "kind", "metadata"])
            if (root.Remove(name, out var value)) others[name] = value;
        var pruned = StructuralSchema.Prune(root, Schema).ToArray();
        foreach (var (name, value) in others.ToArray())
        {
            others.Remove(name);
            root[name] = value;
        }
        return pruned;
    }
}
