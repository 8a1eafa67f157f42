using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A view with the look-ups that showing it needs, made when first asked for.</summary>
sealed class ClusterIndex(ClusterView view)
{
    readonly Dictionary<Uid, (ulong Hash, JsonObject Template)?> templates = [];
    Dictionary<NodeId, NodeView>? nodes;
    ILookup<Uid, PodView>? podsByOwner;
    Dictionary<Uid, ObjectView>? objects;
    Dictionary<string, PodView>? pending;
    ILookup<string, ObjectView>? dependents;
    readonly ConcurrentDictionary<string, ObjectView[]> byKind = new(StringComparer.Ordinal);
    Dictionary<ObjectName, string>? balanced;
    ILookup<ObjectName, PodView>? podsByName;
    readonly ConcurrentDictionary<string, ResourceUse> uses = new(StringComparer.Ordinal);

    public ClusterView View => view;

    /// <summary>What keeps pending pods from every node.</summary>
    public Diagnoses Diagnoses { get; } = new(view);

    /// <summary>Why nobody runs a pod, in one line, as conditions and events have it; empty when somebody does.</summary>
    public string WhyPending(PodView pod) =>
        Diagnoses.Of(pod) is { } diagnosis && (diagnosis.Fit == 0 || pod.Gang.Length == 0 && pod.HasFailedScheduling)
            ? diagnosis.Line
            : pod.PendingBecause;

    /// <summary>The pod that has a uid now, if it is pending.</summary>
    public PodView? Pending(string uid)
    {
        pending ??= view.Pods.Where(pod => pod.PendingBecause.Length > 0).ToDictionary(pod => pod.Uid, StringComparer.Ordinal);
        return pending.GetValueOrDefault(uid);
    }

    public NodeView? Node(NodeId id) => (nodes ??= view.Nodes.ToDictionary(node => node.Member.Id)).GetValueOrDefault(id);

    public ObjectView? Object(Uid uid) => (objects ??= view.Objects.ToDictionary(held => held.Uid)).GetValueOrDefault(uid);

    public PodView? Pod(ObjectName name) =>
        (podsByName ??= view.Pods.ToLookup(pod => PodKind.Instance.Name(pod.Namespace, pod.Name)))[name].LastOrDefault();

    public IEnumerable<PodView> PodsOf(Uid owner) => (podsByOwner ??= view.Pods.ToLookup(pod => pod.OwnerUid))[owner];

    /// <summary>What the objects of a namespace take, by the names of ResourceQuotas. Pods that have ended take nothing.</summary>
    public ResourceUse UseOf(string @namespace) => uses.GetOrAdd(@namespace, _ =>
    {
        var use = new ResourceUse();
        foreach (var held in view.Objects)
            if (held.Name.Namespace == @namespace && held is { Deleting: false, NameConflict: false }
                && ServedKinds.Of(held.Name.Kind) is { } kind
                && !PodsOf(held.Uid).Any(pod => pod.Phase is PodPhase.Succeeded or PodPhase.Failed))
                use.Add(kind, ManifestMapper.ToJson(held));
        return use;
    });

    /// <summary>As <see cref="LoadBalancers.Judge"/> says; null for a service of another type.</summary>
    public string? WhyNotBalanced(ObjectName service) => (balanced ??= LoadBalancers.Judge(view)).GetValueOrDefault(service);

    public BudgetView? Budget(Uid uid)
    {
        foreach (var budget in view.Budgets)
            if (budget.Uid == uid) return budget;
        return null;
    }

    /// <summary>Those that count; of two objects of one name only the one that does.</summary>
    public IEnumerable<ObjectView> ObjectsOf(string kind) =>
        byKind.GetOrAdd(kind, _ => [.. view.Objects.Where(held => held.Name.Kind == kind && !held.NameConflict)]);

    /// <summary>Those that name a uid among their owners.</summary>
    public IEnumerable<ObjectView> DependentsOf(string uid) => (dependents ??= view.Objects
        .SelectMany(OwnersOf, (held, owner) => (held, owner)).ToLookup(pair => pair.owner, pair => pair.held))[uid];

    public static IEnumerable<string> OwnersOf(ObjectView held) =>
        held[Fields.OwnerReferences] is { } json ? Cells.Texts(JsonNode.Parse(json.Span), "uid") : [];

    /// <summary>By binary search: a view's objects are in <see cref="ObjectViews.ByName"/> order.</summary>
    public ObjectView? Find(ObjectName name)
    {
        var (low, high) = (0, view.Objects.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (ObjectViews.ByName.Compare(view.Objects[middle].Name, name) < 0) low = middle + 1;
            else high = middle;
        }
        for (; low < view.Objects.Length && view.Objects[low].Name == name; low++)
            if (!view.Objects[low].NameConflict) return view.Objects[low];
        return null;
    }

    /// <summary>The owner's template that the pod was made of, as it was sent; null when the owner does not keep it.</summary>
    public JsonObject? TemplateOf(PodView pod) =>
        Template(pod.OwnerUid) is { } found && found.Hash == pod.Id.Template ? found.Template
            : Object(pod.OwnerUid)?.Revisions.FirstOrDefault(revision => revision.Template == pod.Id.Template) is { } old
            ? JsonNode.Parse(old.Json.Span) as JsonObject
            : null;

    /// <summary>The hash of a workload's present template, to tell updated pods from old ones; null when it cannot be read.</summary>
    public ulong? TemplateHash(Uid workload) => Template(workload)?.Hash;

    public bool HasNamespace(string name) =>
        name is "" or NamespaceKind.Default || Find(NamespaceKind.Instance.Name("", name)) is { Deleting: false };

    (ulong Hash, JsonObject Template)? Template(Uid workload)
    {
        lock (templates)
        {
            if (!templates.TryGetValue(workload, out var known))
                templates[workload] = known = Object(workload)?[Fields.Template] is { } json ? Read(json) : null;
            return known;
        }
    }
    static (ulong Hash, JsonObject Template)? Read(ReadOnlyMemory<byte> json) =>
        JsonNode.Parse(json.Span) is JsonObject template && PodTemplateReader.TryRead(json, out _) is { } read
            ? (read.Hash, template)
            : null;
}
