using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Plans;
using Gossip.Kubernetes.Proxying;
using k8s.Models;
using Fields = Gossip.Core.Replication.Fields;
using PodMetadataKind = Gossip.Core.Kinds.PodMetadataKind;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Pods: the derived ones, and bare Pods with their fate.</summary>
sealed class PodKind : ServedKind
{
    public static readonly PodKind Instance = new()
    {
        Kind = "Pod",
        Plural = "pods",
        Singular = "pod",
        ShortName = "po",
        Model = typeof(V1Pod),
    };

    public override bool IsInAll => true;

    public override IReadOnlyList<Subresource> Subresources { get; } =
    [
        new("log", ["GET"], PodStreams.LogAsync) { Discovered = new DiscoveredSubresource("", "v1", "Pod", ["get"]) },
        Stream("exec", "PodExecOptions", PodStreams.ConsoleAsync),
        Stream("attach", "PodAttachOptions", PodStreams.ConsoleAsync),
        Stream("portforward", "PodPortForwardOptions", PortForward.AnswerAsync),
        DebugContainers.Subresource,
        Bindings.Subresource,
        new PodStatusWrites().SubresourceOf("Pod"),
        ProxySubresource.Of("Pod"),
        new("eviction", ["POST"], Evictions.EvictAsync) { Discovered = new DiscoveredSubresource("policy", "v1", "Eviction", ["create"]) },
    ];

    static Subresource Stream(string name, string kind, Func<ApiCall, Task<ApiAnswer?>> answer) => new(name, ["GET", "POST"], answer)
    {
        Discovered = new DiscoveredSubresource("", "v1", kind, ["create", "get"]),
    };

    public override IReadOnlyList<SelectableField> SelectableFields { get; } =
    [
        "spec.nodeName", "spec.restartPolicy", "spec.schedulerName", "spec.serviceAccountName",
        new("spec.hostNetwork", Default: "false"),
        "status.phase", "status.podIP", "status.nominatedNodeName",
    ];

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new SpecPresentRule(), .. PodRules.All];

    public override PodPart? PodOf(JsonObject root) => root["spec"] is JsonObject spec ? new PodPart(root, spec, "") : null;

    public override IEnumerable<string> Outlook(Manifest manifest, ClusterView? view, IEnumerable<Manifest> all) =>
        PodOutlook.Of(1, manifest.Spec, view, all);

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Ready", (pod, now) => PodSummary.Of(pod, now) is var summary ? $"{summary.Ready}/{summary.Containers}" : ""),
        new("Status", (pod, now) => PodSummary.Of(pod, now).Status),
        new("Restarts", (pod, now) => PodSummary.Of(pod, now).Restarts),
        Column.OfAge,
        new("IP", (pod, _) => Cells.OrNone(pod.Below("status", "podIP").AsText()), Wide: true),
        new("Node", (pod, _) => Cells.OrNone(pod.Below("spec", "nodeName").AsText()), Wide: true),
        new("Nominated Node", (_, _) => "<none>", Wide: true),
        new("Readiness Gates", (pod, _) => PodConditions.GatesOf(pod), Wide: true),
    ];

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        PodInstances.Of(cluster.View.PodIndex.All, cluster).Select(pod => EntryOf(pod, cluster))
            .Concat(Ended(cluster.Deleting(Kind), cluster));

    public override IEnumerable<Entry> Candidates(ClusterIndex cluster, Choice choice) =>
        PodInstances.Of(Selections.Pods(cluster.View, choice.Namespace, choice.Labels), cluster)
            .Where(pod => !choice.HasSelectors || MayMatch(pod, choice, cluster)).Select(pod => EntryOf(pod, cluster))
            .Concat(Ended(cluster.Deleting(Kind), cluster));

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => PodInstances.Find(name, cluster) is { } found
        ? EntryOf(found, cluster)
        : Ended(cluster.View.ObjectIndex.Named(name), cluster).Cast<Entry?>().FirstOrDefault();

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) =>
        PodChanges.Of(change).SelectMany(pod => PodInstances.NamesOf(pod, change.After).Select(name => Name(pod.Namespace, name)))
            .Concat(change.Names(Kind));

    public override ObjectName? StoredApart(ObjectName name, ClusterIndex cluster) =>
        cluster.Find(name) is null && PodInstances.Find(name, cluster) is { } pod ? PodMetadataKind.NameOf(pod.Namespace, pod.Run) : null;

    public override ObjectView? StoredOf(ObjectName name, ClusterIndex cluster) =>
        cluster.Find(name) ?? (PodInstances.Find(name, cluster) is { } pod ? MetadataOf(pod, cluster) : null);

    static ObjectView? MetadataOf(PodView pod, ClusterIndex cluster) =>
        pod.Edits is null ? null : cluster.Find(PodMetadataKind.NameOf(pod.Namespace, pod.Run));

    static void Overlay(JsonObject metadata, ObjectView written)
    {
        var stored = ManifestMapper.ToJson(written)["metadata"]!;
        foreach (var field in (string[])["labels", "annotations", "managedFields"])
        {
            if (stored[field] is { } value) metadata[field] = value.DeepClone();
            else metadata.Remove(field);
        }
    }

    /// <summary>Deleted bare pods of which only the object is left, until its finalizers are removed.</summary>
    static IEnumerable<Entry> Ended(IEnumerable<ObjectView> objects, ClusterIndex cluster) =>
        from held in objects
        where held.Deleting && held[Fields.Finalizers] is not null && PodInstances.Find(held.Name, cluster) is null
        select new Entry(held.Name, () => ShowEnded(held));

    /// <summary>Its placement is gone, and with it the number of its instance. Unless it was moved, that was the first.</summary>
    static JsonObject ShowEnded(ObjectView held)
    {
        var root = ShownObject.Of(held);
        if ((held.TemplateHash ?? Core.Kinds.WorkloadSpec.ReadTemplate(held.Name.Kind, held.Fields)?.Template?.Hash) is { } template)
            root["metadata"]!["uid"] = new PodRun(new PodId(held.Uid, 0, template), Epoch.First).Uid;
        root["status"] = new JsonObject { ["phase"] = "Failed", ["reason"] = "Terminating", ["message"] = "it waits for its finalizers" };
        return root;
    }

    Entry EntryOf(PodView pod, ClusterIndex cluster) =>
        new(Name(pod.Namespace, pod.Name), () => Show(pod, cluster)) { Outline = PodOutline.Of(pod, cluster), HasDefaults = true };

    /// <summary>Checks the labels and the most used fields, which takes a hundredth of the time that rendering does.</summary>
    bool MayMatch(PodView pod, Choice choice, ClusterIndex cluster)
    {
        if (!choice.Fields.Allows("status.phase", pod.Phase.ToString())) return false;
        // An address is decoded each time that it is read.
        if (choice.Fields.Mentions("status.podIP") && !choice.Fields.Allows("status.podIP", pod.Ip)) return false;
        // A template may name a node, which is then shown before that node has the pod.
        if (!choice.Fields.Allows("spec.nodeName", pod.NodeName.Length > 0 ? pod.NodeName : pod.Template.NodeName)) return false;
        if (choice.Labels.IsEmpty) return true;
        if (pod.Owner.Kind == Kind)
            return cluster.Object(pod.OwnerUid) is not { } held || choice.Labels.Matches(ShownObject.LabelsOf(held));
        return choice.Labels.Matches(pod.Labels);
    }

    public override bool DeletesDerived => true;

    /// <summary>A second deletion means the instance that is shown, and not the one that waits for it.</summary>
    public override ObjectName DeletedAs(ObjectName name, ClusterIndex cluster) =>
        PodInstances.Find(name, cluster) is { Deleting: true } shown && cluster.Pod(name) is { Deleting: false }
            ? name with { Name = PodName.OfEnding(name.Name, shown.Run.Epoch) }
            : name;

    public override string WhyNotWritten(string name, JsonObject shown)
    {
        var owner = (shown.Below("metadata", "ownerReferences") as JsonArray)?.FirstOrDefault();
        return owner is null
            ? $"pod {name} was made from a workload's template, so only its labels, annotations and owners can be written"
            : $"pod {name} is managed by {owner.Below("kind").AsText()} {owner.Below("name").AsText()}, so only its labels and "
                + "annotations can be written: change its template";
    }

    /// <summary>
    /// A pod that was read and is put back names the node that it got; it must not be bound to it by that. Its priority is said by this
    /// server, and follows from its class; its ephemeral containers are those of its run.
    /// </summary>
    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster)
    {
        if (root["spec"] is not JsonObject spec) return false;
        var isChanged = spec.Remove("priority") | spec.Remove(DebugContainers.Field);
        var metadata = root["metadata"];
        var name = Name(metadata.Below("namespace").AsText(), metadata.Below("name").AsText());
        var held = cluster.Find(name);
        isChanged |= TokenVolume.TakeOut(spec, name.Namespace, held, cluster);
        if (held is null) return isChanged;
        isChanged |= OwnerReferences.TakeOut(root, held.Adopter);
        if (held["spec.nodeName"] is null) isChanged |= spec.Remove("nodeName");
        return isChanged | PodResources.TakeOut(spec, held);
    }

    JsonObject Show(PodView pod, ClusterIndex cluster)
    {
        var isReplica = ReplicaTemplates.Covers(pod, cluster);
        var isBare = pod.Owner.Kind == Kind;
        var root = isBare && cluster.Object(pod.OwnerUid) is { } held ? ManifestMapper.ToJson(held)
            : isReplica ? ReplicaTemplates.Of(this, pod, cluster)
            : PodSpecOf.Template(this, pod, cluster);
        var metadata = (JsonObject)root["metadata"]!;
        metadata["name"] = pod.Name; // An ending instance of a bare pod must not repeat the object's name in a list.
        metadata["uid"] = pod.Uid;
        metadata["resourceVersion"] = ShownObject.Text(pod.Version);
        metadata["creationTimestamp"] = ShownTime.Of(pod.CreatedAt.UnixMilliseconds);
        // Since when nobody wants a pod that its workload outgrew is not written down: the first moment that it is shown counts.
        if (pod.Deleting)
            ShownObject.Tell(cluster.Object(pod.OwnerUid)?.Deletion ?? new Deletion(cluster.View.At, pod.Template.TerminationGrace),
                metadata);
        if (root["spec"] is not JsonObject spec) root["spec"] = spec = [];
        if (!isBare && ServedKinds.Of(pod.Owner.Kind) is WorkloadKind owner)
        {
            if (pod.Labels.Count > 0) metadata["labels"] = PodSpecOf.Map(pod.Labels);
            owner.CompletePod(metadata, spec, pod);
            if (MetadataOf(pod, cluster) is { } written) Overlay(metadata, written);
        }
        OwnerReferences.Show(metadata, pod);
        if (pod.NodeName.Length > 0) spec["nodeName"] = pod.NodeName;
        spec["priority"] = pod.Priority;
        if (!isReplica) PodResources.Show(spec, pod.Template);
        if (!isReplica && TokenVolume.IsShownIn(pod, cluster)) TokenVolume.Show(spec, pod.Template);
        spec.Remove(DebugContainers.Field); // of a workload's template, which has no run
        if (!pod.Added.IsDefaultOrEmpty) spec[DebugContainers.Field] = DebugContainers.Show(pod.Added);
        root["status"] = PodStatus.Of(pod, cluster);
        return isReplica ? root : Defaults.FillIn(root, Model);
    }
}
