using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Namespaces: the initial ones, which need no object, and those that users made.</summary>
sealed class NamespaceKind : ServedKind
{
    /// <summary>Of requests and documents that name none.</summary>
    public const string Default = "default";

    const string ContentsFinalizer = Core.Kinds.NamespaceKind.ContentsFinalizer;

    /// <summary>Every cluster has them.</summary>
    public static readonly IReadOnlyList<string> Initial = [Default, "kube-node-lease", "kube-public", "kube-system"];

    public static readonly NamespaceKind Instance = new()
    {
        Kind = "Namespace",
        Plural = "namespaces",
        Singular = "namespace",
        ShortName = "ns",
        Namespaced = false,
        Model = typeof(V1Namespace),
    };

    public override IReadOnlyList<SelectableField> SelectableFields { get; } = ["status.phase"];

    public override string? NameProblem(string name) => Names.Label(name);

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new SecurityLabelsRule()];

    /// <summary>An initial namespace can be given labels and annotations.</summary>
    public override bool TakesSettings => true;

    /// <summary>What is in it can only be written once it is there.</summary>
    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Status", (shown, _) => shown.Below("status", "phase").AsText()),
        Column.OfAge,
    ];

    /// <summary>Of all namespaces that are not being deleted.</summary>
    public static IEnumerable<string> ActiveNames(ClusterIndex cluster) => cluster.ObjectsOf(Instance.Kind).Where(held => !held.Deleting)
        .Select(held => held.Name.Name).Union(Initial, StringComparer.Ordinal);

    public override Entry? Find(ObjectName name, ClusterIndex cluster) =>
        base.Find(name, cluster) ?? (Initial.Contains(name.Name) ? EntryOfInitial(name) : null);

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) => stored
        .Concat(Initial.Select(name => Name("", name)).Where(name => cluster.Find(name) is null).Select(EntryOfInitial))
        .OrderBy(entry => entry.Name);

    public override IReadOnlyList<Subresource> Subresources { get; } = [NamespaceFinalize.Subresource];

    /// <summary>One that is terminating shows what is left in it.</summary>
    public override IEnumerable<ObjectName>? Changed(ClusterChange change) =>
        change.Names(Kind).Concat(change.After.Deleting(Kind).Select(held => held.Name));

    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => held.Deleting ? null : base.StampOf(held, cluster);

    /// <summary>The core keeps all finalizers in one list, and Kubernetes has this one in the spec.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = Complete(base.Show(held, cluster), held.Deleting);
        if (!held.Deleting) return root;
        var finalizers = root.Below("metadata", "finalizers") as JsonArray ?? [];
        if (finalizers.RemoveAll(name => name.AsText() == ContentsFinalizer) == 0) root["spec"] = new JsonObject();
        if (finalizers.Count == 0) ((JsonObject)root["metadata"]!).Remove("finalizers");
        root["status"]!["conditions"] = NamespaceConditions.Of(held, cluster);
        return root;
    }

    public override string? WhyNotDeleted(string name) => Initial.Contains(name) ? "this namespace may not be deleted" : null;

    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster)
    {
        var isChanged = (root["spec"] as JsonObject)?.Remove("finalizers") == true;
        if (isChanged && root["spec"] is JsonObject { Count: 0 }) root.Remove("spec");
        if (cluster.Find(Name("", root.Below("metadata", "name").AsText())) is { Deleting: true } held
            && Terminating.FinalizersOf(ManifestMapper.ToJson(held)).Contains(ContentsFinalizer))
        {
            ((JsonArray)(root["metadata"]!["finalizers"] ??= new JsonArray())).Add((JsonNode)ContentsFinalizer);
            isChanged = true;
        }
        if (root.Below("metadata", "labels") is not JsonObject labels || !labels.Remove(PodSetReader.NameOfNamespace)) return isChanged;
        if (labels.Count == 0) ((JsonObject)root["metadata"]!).Remove("labels");
        return true;
    }

    /// <summary>It has no row, so no creation time: it is as old as the cluster.</summary>
    Entry EntryOfInitial(ObjectName name) =>
        new(name, () => Complete(ShownObject.Of(this, name, StableHash.GuidText(0, StableHash.Of(name.ToString())), 1), false));

    /// <summary>Adds, in place, what every namespace is shown with.</summary>
    public static JsonObject Complete(JsonObject root, bool deleting)
    {
        var metadata = root["metadata"]!;
        (metadata["labels"] ??= new JsonObject())[PodSetReader.NameOfNamespace] = metadata["name"].AsText();
        root["spec"] = new JsonObject { ["finalizers"] = new JsonArray((JsonNode)ContentsFinalizer) };
        root["status"] = new JsonObject { ["phase"] = deleting ? "Terminating" : "Active" };
        return root;
    }
}
