using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Plans;

namespace Gossip.Kubernetes.Kinds;

/// <summary>What keeps a number of pods of one <c>spec.template</c> running: shown with its pods counted.</summary>
abstract class WorkloadKind : ServedKind
{
    /// <summary>The last columns of each.</summary>
    protected static readonly IReadOnlyList<Column> WideColumns =
    [
        new("Containers", (shown, _) => OfContainers(shown, "name"), Wide: true),
        new("Images", (shown, _) => OfContainers(shown, "image"), Wide: true),
        new("Selector", (shown, _) => SelectorOf(shown), Wide: true),
    ];

    protected static readonly IReadOnlyList<Column> SetColumns =
    [
        Column.OfName,
        new("Desired", (shown, _) => Wanted(shown), Type: "integer", Format: "int32"),
        new("Current", (shown, _) => PodsIn(shown, "replicas"), Type: "integer", Format: "int32"),
        new("Ready", (shown, _) => PodsIn(shown, "readyReplicas"), Type: "integer", Format: "int32"),
        Column.OfAge,
        .. WideColumns,
    ];

    static readonly DerivedIndex<PodView, PodView> Forbidden = PodIndex.Subset(pod => pod.IsForbidden);

    static readonly DerivedIndex<PodView, PodView> Released =
        PodIndex.Subset(pod => pod is { IsReleased: true, Deleting: false, HasEnded: false });

    /// <summary>Whether a document needs a selector, which then never changes; else its template's labels are one.</summary>
    public virtual bool NeedsSelector => true;

    public override bool IsInAll => true;

    public override bool HasDerived => true;

    public override ScalePaths Scale { get; } = new(["spec", "replicas"], ["status", "replicas"], null);

    public override IReadOnlyList<Subresource> Subresources => [Scales.Subresource, StatusWrites.Of(this)];

    /// <summary>Only the conditions of other controllers are stored: see <see cref="WorkloadStatusWrites"/>.</summary>
    public override StatusRole StatusIs => StatusRole.WrittenApart;

    /// <summary>The types of the conditions that are computed.</summary>
    protected virtual string[] OwnConditions => ["ReplicaFailure", SleepStatus.Condition];

    /// <summary>Whether it adopts the bare pods that it selects when it is created.</summary>
    protected virtual bool AdoptsPods => false;

    public override IReadOnlyList<ManifestRule> Rules { get; } =
    [
        new SpecPresentRule(), new ReplicasRule(), new TemplatePresentRule(), new TemplateLabelsRule(), new WorkloadSelectorRule(),
        .. PodRules.All, new RunsForeverRule(),
    ];

    public override PodPart? PodOf(JsonObject root) =>
        root.Below("spec", "template") is JsonObject template && template["spec"] is JsonObject spec
            ? new PodPart(template, spec, "spec.template.")
            : null;

    /// <summary>The selector could be left out.</summary>
    public override void FromFormer(JsonObject root)
    {
        if (NeedsSelector && root.Below("spec", "template", "metadata", "labels") is { } labels)
            root["spec"]!["selector"] ??= new JsonObject { ["matchLabels"] = labels.DeepClone() };
    }

    public override long PodsOf(JsonObject root) => Wanted(root);

    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted)
    {
        if (NeedsSelector && !JsonNode.DeepEquals(present.Below("spec", "selector"), wanted.Below("spec", "selector")))
            yield return new ForbiddenChange(
                "spec.selector", FaultReason.Invalid, "field is immutable: delete the object and create it again");
    }

    /// <summary>A change of its template reaches its pods step by step.</summary>
    protected virtual bool IsRolledOut => false;

    public override IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster)
    {
        if (!IsRolledOut && !JsonNode.DeepEquals(present.Below("spec", "template"), wanted.Below("spec", "template")))
            yield return $"spec.template has changed: all pods of the old template stop at once. A Deployment changes them step by step";
    }

    /// <summary>Copies of the conditions in a status that are not computed.</summary>
    public IEnumerable<JsonNode> OthersConditions(JsonNode? status) => (status.Below("conditions") as JsonArray ?? []).OfType<JsonObject>()
        .Where(condition => !OwnConditions.Contains(condition["type"].AsText())).Select(condition => condition.DeepClone());

    /// <summary>Names a pod that matches the selector, and that this kind does not adopt.</summary>
    public override string CaveatOf(JsonObject root, ClusterView cluster) =>
        !AdoptsPods && LabelSelector.Parse(SelectorOf(root), out _) is { IsEmpty: false } selector
        && Unadopted(root, cluster).FirstOrDefault(pod => selector.Matches(pod.Labels)) is { } bare
            ? $"pod {bare.Name} matches the selector and is not adopted: it runs beside the pods of this {Kind} until you delete it"
            : "";

    /// <summary>Bare pods, and for a kind without replicas the orphans that it does not continue.</summary>
    IEnumerable<PodView> Unadopted(JsonObject root, ClusterView cluster)
    {
        var name = Name(root.Below("metadata", "namespace").AsText(), root.Below("metadata", "name").AsText());
        var bare = cluster.ObjectIndex.OfKind(PodKind.Instance.Kind, name.Namespace).SelectMany(held => cluster.PodIndex.OfOwner(held.Uid));
        return Core.Kinds.ObjectKinds.WorkloadOf(name) is { HasReplicas: true } ? bare : bare.Concat(
            cluster.PodIndex.Get(Released).Range(name.Namespace, PodIndex.CompareNamespace)
                .Where(pod => !(IsRolledOut && pod.Owner == name)));
    }

    /// <summary>Whom a pod of it names as its owner.</summary>
    public virtual JsonObject OwnerOf(PodView pod) =>
        ShownObject.OwnerReference(ApiVersion, Kind, pod.Owner.Name, pod.ShownOwnerUid);

    /// <summary>Adds what Kubernetes sets for pods of this kind, besides labels.</summary>
    public virtual void CompletePod(JsonObject metadata, JsonObject spec, PodView pod) { }

    public override IEnumerable<string> Outlook(Manifest manifest, ClusterView? view, IEnumerable<Manifest> all) =>
        PodOutlook.Of((int)(manifest.Spec.Below("replicas").AsInteger() ?? 1), PodOf(manifest.Root)?.Spec, view, all);

    /// <summary>Its status counts its pods.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => null;

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) =>
        change.Names(Kind).Concat(change.Pods.SelectMany(OwnersOf).Concat(SleepersOf(change)).Where(owner => owner.Kind == Kind));

    /// <summary>A node that is away keeps them awake, and their condition says so.</summary>
    static IEnumerable<ObjectName> SleepersOf(ClusterChange change) =>
        change is { After.View.Sleepers: { IsEmpty: false } sleepers, MovesNodes: true } ? sleepers.All.Select(one => one.Name) : [];

    static ObjectName[] OwnersOf(PodView pod) => pod.Adopter is { } adopter ? [pod.Owner, adopter.Name] : [pod.Owner];

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var replicas = new Replicas(held, cluster.View);
        var status = new JsonObject
        {
            ["observedGeneration"] = held.Generation,
            ["replicas"] = replicas.Count,
            ["readyReplicas"] = replicas.Ready,
            ["availableReplicas"] = replicas.Available,
        };
        Complete(status, held, replicas, (int)Wanted(root), cluster);
        SleepCondition.AddTo(status, held, Wanted(root), cluster.View);
        foreach (var condition in OthersConditions(root["status"])) ((JsonArray)(status["conditions"] ??= new JsonArray())).Add(condition);
        root["status"] = status;
        OwnerReferences.Show((JsonObject)root["metadata"]!, held.Adopter);
        return root;
    }

    /// <summary>Adds to a status what only this kind tells.</summary>
    protected abstract void Complete(JsonObject status, ObjectView held, Replicas replicas, int wanted, ClusterIndex cluster);

    /// <summary>Its pods that a quota or LimitRange forbids. Most namespaces have none.</summary>
    protected static IEnumerable<PodView> ForbiddenOf(ObjectView held, ClusterIndex cluster) =>
        cluster.View.PodIndex.Get(Forbidden).Find(held.Name.Namespace, PodIndex.CompareNamespace) is null
            ? []
            : cluster.PodsOf(held.Uid).Where(pod => pod.IsForbidden);

    /// <summary>Adds the condition ReplicaFailure if a quota or LimitRange forbids one of the pods.</summary>
    protected static void AddReplicaFailure(JsonObject status, IEnumerable<PodView> pods)
    {
        if (pods.FirstOrDefault(pod => pod.IsForbidden) is not { } forbidden) return;
        ((JsonArray)(status["conditions"] ??= new JsonArray())).Add((JsonNode)new JsonObject
        {
            ["type"] = "ReplicaFailure",
            ["status"] = "True",
            ["reason"] = "FailedCreate",
            ["message"] = $"pods \"{forbidden.Name}\" {forbidden.PendingBecause}",
            ["lastTransitionTime"] = ShownTime.Of(forbidden.CreatedAt.UnixMilliseconds),
        });
    }

    protected static long Wanted(JsonObject shown) => shown.Below("spec", "replicas").AsInteger() ?? 1;

    protected static long StatusOf(JsonObject shown, string field) => Cells.Number(shown.Below("status", field));

    /// <summary>Without sleeping replicas, which the status counts.</summary>
    static long PodsIn(JsonObject shown, string field) => SleepCondition.IsAsleep(shown) ? 0 : StatusOf(shown, field);

    protected static string ReadyOf(JsonObject shown) =>
        $"{PodsIn(shown, "readyReplicas")}/{Wanted(shown)}{(SleepCondition.IsAsleep(shown) ? " (asleep)" : "")}";

    protected static string OfContainers(JsonObject shown, string field)
    {
        var containers = shown.Below("spec", "template", "spec", "containers") as JsonArray ?? [];
        return string.Join(",", containers.Select(container => container.Below(field).AsText()));
    }

    /// <summary>A ReplicationController without a selector has its template's labels for one.</summary>
    static string SelectorOf(JsonObject shown)
    {
        var selector = shown.Below("spec", "selector") ?? shown.Below("spec", "template", "metadata", "labels");
        return Cells.Selector(selector);
    }
}
