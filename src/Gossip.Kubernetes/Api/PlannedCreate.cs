using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// A dry run of a create that is a later step of a plan. By then its name is free and its namespace exists, so admission is asked as if
/// both were so already.
/// </summary>
/// <param name="NamespaceLabels">Of the namespace that the plan creates, as <c>KEY=VALUE</c> with commas between them.</param>
sealed record PlannedCreate(string NamespaceLabels)
{
    /// <summary>The query parameter. It counts only beside <c>dryRun</c>.</summary>
    public const string Parameter = "plannedNamespace";

    public static PlannedCreate In(JsonObject? @namespace) =>
        new(string.Join(',', @namespace.Below("metadata", "labels").AsTexts().Select(label => $"{label.Key}={label.Value}")));

    /// <summary>The cluster with the namespace, if it lacks that.</summary>
    public ClusterIndex Assume(ClusterIndex cluster, string @namespace)
    {
        var name = NamespaceKind.Instance.Name("", @namespace);
        if (cluster.HasNamespace(@namespace) || cluster.Find(name) is not null) return cluster;
        var root = ObjectMeta.New("v1", name.Kind, @namespace);
        foreach (var label in NamespaceLabels.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(pair => pair.Split('=', 2)))
            root.WithLabel(label[0], label.ElementAtOrDefault(1) ?? "");
        var fields = ManifestMapper.ToFields(root, NamespaceKind.Instance);
        var assumed = new ObjectView(Uid.None, name, "v1", default, Generation: 1, Version: 0, Deletion: null, NameConflict: false, fields);
        var view = cluster.View with { ObjectIndex = cluster.View.ObjectIndex.With([], [assumed]) };
        return new ClusterIndex(view) { Credentials = cluster.Credentials };
    }
}
