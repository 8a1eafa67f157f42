using System.Text.Json;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>What a label selector may match in a namespace, or with an empty one in all. Each result is in order of name.</summary>
static class Selections
{
    static readonly LabelLookup<ObjectView> ObjectLabels = new(stored => stored.Name, ShownLabelsOf, ObjectIndex.ByName);
    static readonly LabelLookup<ObjectView> TemplateLabels = new(stored => stored.Name, TemplateLabelsOf, ObjectIndex.ByName);
    static readonly LabelLookup<PodView> PodLabels = new(pod => new("", pod.Namespace, pod.Name), LabelsOf, PodIndex.ByName);

    /// <summary>Of several objects with one name, only the one that is shown.</summary>
    public static IEnumerable<ObjectView> Objects(ObjectIndex objects, string kind, string @namespace, Selector selector) =>
        Find(ObjectLabels, objects, kind, @namespace, selector)
            .Where(stored => selector.IsEmpty || ShownLabelsOf(stored) is not { } labels || selector.Matches(labels));

    /// <summary>The Deployments of the ReplicaSets that it may match.</summary>
    public static IEnumerable<ObjectView> Deployments(ObjectIndex objects, string @namespace, Selector selector)
    {
        var inTemplate = Labels.Of(selector.RequiredLabels().Where(label => label.Key != Revisions.HashLabel));
        return Find(TemplateLabels, objects, Core.Kinds.DeploymentKind.Kind, @namespace, new Selector(inTemplate, []));
    }

    /// <summary>For <see cref="PodInstances.Of"/>, which shows the first pod of each name.</summary>
    public static IEnumerable<PodView> Pods(ClusterView view, string @namespace, Selector selector)
    {
        var pods = view.PodIndex;
        if (PodLabels.Candidates(pods.Get, "", @namespace, selector) is not { } found)
            return @namespace.Length == 0 ? pods.All : pods.InNamespace(@namespace);

        // A bare pod is shown with its object's labels.
        var bare = ObjectLabels.Candidates(view.ObjectIndex.Get, Core.Kinds.PodKind.Kind, @namespace, selector)!
            .SelectMany(stored => pods.OfOwner(stored.Uid)).ToList();
        if (bare.Count > 0) found = found.Concat(bare).Order(Comparer<PodView>.Create(PodIndex.ByName));
        return found.Select(pod => pods.Named(pod.Namespace, pod.Name).First());
    }

    static IEnumerable<ObjectView> Find(
        LabelLookup<ObjectView> lookup, ObjectIndex objects, string kind, string @namespace, Selector selector)
    {
        var found = lookup.Candidates(objects.Get, kind, @namespace, selector)?.Where(one => ReferenceEquals(one, objects.Find(one.Name)))
            ?? (@namespace.Length == 0 ? objects.OfKind(kind) : objects.OfKind(kind, @namespace)).Where(one => !one.NameConflict);
        return found.DistinctBy(stored => stored.Name);
    }

    /// <summary>Null for a Job without any, which shows those of its template.</summary>
    static Labels? ShownLabelsOf(ObjectView stored) => stored.Name.Kind switch
    {
        Core.Kinds.NamespaceKind.Kind => Core.Tables.Topology.NamespaceBook.WithName(stored.Name.Name, ShownObject.LabelsOf(stored)),
        Core.Kinds.JobKind.Kind when ShownObject.LabelsOf(stored).Count == 0 => null,
        _ => ShownObject.LabelsOf(stored),
    };

    static IEnumerable<KeyValuePair<string, string>> TemplateLabelsOf(ObjectView stored)
    {
        if (stored.Name.Kind != Core.Kinds.DeploymentKind.Kind) return [];
        if (!stored.Revisions.IsEmpty) return stored.Revisions.SelectMany(revision => In(revision.Json));
        return stored[Fields.Template] is { } template && JsonTexts.TryParse(template)?.ValueKind == JsonValueKind.Object
            ? In(template)
            : [];

        static Labels In(ReadOnlyMemory<byte> json) => Labels.Of(OriginalTemplate.AsWritten(json).Below("metadata", "labels").AsTexts());
    }

    /// <summary>A Pending pod of a StatefulSet may show its predecessor, and an ending one may have lost its object.</summary>
    static IEnumerable<KeyValuePair<string, string>>? LabelsOf(PodView pod) =>
        pod is { Phase: PodPhase.Pending, Owner.Kind: Core.Kinds.StatefulSetKind.Kind }
            or { Deleting: true, Owner.Kind: Core.Kinds.PodKind.Kind }
            ? null
            : pod.InitialLabels.Concat(pod.Edits?.Values.SelectMany(edit => edit.Labels) ?? []);
}
