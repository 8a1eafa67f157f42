using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.Explain;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Survival;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Bounds;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A view with the look-ups that showing it needs, made when first asked for.</summary>
sealed class ClusterIndex(ClusterView view)
{
    /// <summary>Pods are listed by name, so those of one workload come together, and a list needs few parsed templates at a time.</summary>
    const int MaxTemplates = 64;

    /// <summary>Reading the template is most of the cost of a workload's status, and views share unchanged objects.</summary>
    static readonly ConditionalWeakTable<ObjectView, StrongBox<ulong?>> Hashes = [];

    static readonly DerivedIndex<ObjectView, ObjectView> BeingDeleted = ObjectIndex.Subset(held => held.Deleting && !held.NameConflict);
    static readonly DerivedIndex<ObjectView, ObjectView> Strong = ObjectIndex.Subset(held => held.Count > 0 && !held.NameConflict);

    static readonly DerivedIndex<ObjectView, Dependent> ByOwner = new(
        held => OwnersOf(held).Select(owner => new Dependent(owner, held)),
        (one, other) => string.CompareOrdinal(one.Owner, other.Owner) is not 0 and var order
            ? order
            : ObjectIndex.ByName(one.Object, other.Object));

    readonly Dictionary<Uid, JsonObject?> templates = [];
    Dictionary<NodeId, NodeView>? nodes;
    Dictionary<ObjectName, string>? balanced;
    readonly ConcurrentDictionary<string, NamespaceUsage> usages = new(StringComparer.Ordinal);

    sealed record Dependent(string Owner, ObjectView Object);

    public ClusterView View => view;

    /// <summary>Null where the cluster's key is not known.</summary>
    public IClusterCredentials? Credentials { get; init; }

    /// <summary>What keeps pending pods from every node.</summary>
    public Diagnoses Diagnoses { get; init; } = new(view);

    /// <summary>For a question about one pod, which can afford not to reuse old results.</summary>
    public Diagnoses FreshDiagnoses => Diagnoses.IsStale ? new(view) : Diagnoses;

    public SurvivalCheck Survival => field ??= new SurvivalCheck(view);

    public NodeStates NodeStates => field ??= new NodeStates(view);

    /// <summary>The view that <see cref="Diagnoses"/> is of: this one, or an earlier one (<see cref="DiagnosisCache"/>).</summary>
    public ClusterView Diagnosed { get => field ?? view; init; }

    /// <summary>Why nobody runs a pod, in one line, as conditions and events have it; empty when somebody does.</summary>
    public string WhyPending(PodView pod) =>
        Diagnoses.Of(pod) is { } diagnosis && (diagnosis.Fit == 0 || pod.Gang.Length == 0 && pod.HasFailedScheduling)
            ? diagnosis.Line
            : pod.PendingBecause;

    public NodeView? Node(NodeId id) => (nodes ??= view.Nodes.ToDictionary(node => node.Member.Id)).GetValueOrDefault(id);

    public ObjectView? Object(Uid uid) => view.ObjectIndex.Find(uid);

    public PodView? Pod(ObjectName name) =>
        name.Kind == PodKind.Instance.Kind ? view.PodIndex.RunsNamed(name.Namespace, name.Name).LastOrDefault() : null;

    public IEnumerable<PodView> PodsOf(Uid owner) => view.PodsOf(owner);

    public NamespaceUsage UsageOf(string @namespace) => usages.GetOrAdd(@namespace, _ => new NamespaceUsage(view, @namespace)
    {
        HasRootCertificates = Credentials is not null,
    });

    /// <summary>As <see cref="LoadBalancers.Judge"/> says; null for a service of another type.</summary>
    public string? WhyNotBalanced(ObjectView service) =>
        LoadBalancers.IsOne(service) ? (balanced ??= LoadBalancers.Judge(view)).GetValueOrDefault(service.Name) : null;

    public FloatingAssignment Floating => field ??= FloatingAssignment.Of(view);

    public BudgetView? Budget(Uid uid)
    {
        foreach (var budget in view.Budgets)
            if (budget.Uid == uid) return budget;
        return null;
    }

    /// <summary>Those that count; of two objects of one name only the one that does.</summary>
    public IEnumerable<ObjectView> ObjectsOf(string kind) => view.ObjectIndex.OfKind(kind).Where(held => !held.NameConflict);

    public IEnumerable<ObjectView> Deleting(string kind) => view.ObjectIndex.Get(BeingDeleted).Range(kind, ObjectIndex.CompareKind);

    public bool HasStrong(string kind) => view.ObjectIndex.Get(Strong).Find(kind, ObjectIndex.CompareKind) is not null;

    /// <summary>Those that name a uid among their owners.</summary>
    public IEnumerable<ObjectView> DependentsOf(string uid) => view.ObjectIndex.Get(ByOwner)
        .Range(KeyOf(uid), static (one, key) => string.CompareOrdinal(one.Owner, key)).Select(one => one.Object);

    /// <summary>The Jobs among them that have not ended.</summary>
    public IEnumerable<ObjectView> ActiveJobsOf(string uid) =>
        DependentsOf(uid).Where(held => held is { NameConflict: false, Job.EndedAt: null });

    /// <summary>As <see cref="KeyOf"/> spells them.</summary>
    public static IEnumerable<string> OwnersOf(ObjectView held) =>
        held[Fields.OwnerReferences] is { } json ? Cells.Texts(JsonNode.Parse(json.Span), "uid").Select(KeyOf) : [];

    /// <summary>One spelling of an owner's uid. Release 0.5.0 writes it unscrambled, and the collector takes both.</summary>
    public static string KeyOf(string uid) => Uid.TryParse(uid)?.ToString() ?? uid;

    public ObjectView? Find(ObjectName name) => view.ObjectIndex.Find(name);

    /// <summary>The owner's template that the pod was made of, as it was sent; null when the owner does not keep it.</summary>
    public JsonObject? TemplateOf(PodView pod) =>
        TemplateHash(pod.OwnerUid) == pod.Id.Template ? Template(pod.OwnerUid)
            : Object(pod.OwnerUid)?.Revisions.FirstOrDefault(revision => revision.Template == pod.Id.Template) is { } old
            ? JsonNode.Parse(old.Json.Span) as JsonObject
            : pod.Ownership is { } record ? JsonNode.Parse(record.TemplateJson.Span) as JsonObject
            : null;

    /// <summary>The hash of a workload's present template, to tell updated pods from old ones; null when it cannot be read.</summary>
    public ulong? TemplateHash(Uid workload) => Object(workload) is { } held
        ? Hashes.GetOrAdd(held, static key => new(HashOf(key))).Value
        : null;

    public bool HasNamespace(string name) =>
        name.Length == 0 || NamespaceKind.Initial.Contains(name) || Find(NamespaceKind.Instance.Name("", name)) is { Deleting: false };

    JsonObject? Template(Uid workload)
    {
        lock (templates)
        {
            if (templates.TryGetValue(workload, out var known)) return known;
            if (templates.Count == MaxTemplates) templates.Clear();
            return templates[workload] = Object(workload)?[Fields.Template] is { } json ? JsonNode.Parse(json.Span) as JsonObject : null;
        }
    }

    static ulong? HashOf(ObjectView held) => held.Name.Kind == Core.Kinds.InstanceSetKind.Kind ? held.TemplateHash
        : held[Fields.Template] is { } json ? PodTemplateReader.TryRead(json, out _)?.Hash : null;
}
