using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Aggregation;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using V1APIService = k8s.Models.V1APIService;

namespace Gossip.Kubernetes.Kinds;

/// <summary>APIServices: those that register an extension API server, and a local one for each group version that nodes serve.</summary>
[method: SetsRequiredMembers]
sealed class ApiServiceKind() : StoredKind(typeof(V1APIService), namespaced: false)
{
    public static readonly ApiServiceKind Instance = new();

    public override StatusRole StatusIs => StatusRole.Computed;

    public override bool TakesSettings => true;

    /// <summary>That of the core group is <c>v1.</c></summary>
    public override string? NameProblem(string name) => base.NameProblem(name.TrimEnd('.'));

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new SpecPresentRule(), new ApiServiceRule()];

    public override string CaveatOf(JsonObject root, ClusterView cluster) => root.Below("spec", "group").AsText() == PodMetrics.Group
        ? $"{PodMetrics.Group} is built in, and is served whenever this APIService is not available. metrics-server finds no kubelets here"
        : "";

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Service", (shown, _) => shown.Below("spec", "service") is { } service
            ? $"{service.Below("namespace").AsText()}/{service.Below("name").AsText()}" : "Local"),
        new("Available", (shown, _) => (shown.Below("status", "conditions") as JsonArray)?.FirstOrDefault() is var condition
            && condition.Below("status").AsText() == "True" ? "True" : $"False ({condition.Below("reason").AsText()})"),
        Column.OfAge,
    ];

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        stored.Concat(Local(cluster)).DistinctBy(entry => entry.Name).OrderBy(entry => entry.Name);

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => base.Find(name, cluster) ?? Search(name, cluster);

    /// <summary>Availability follows endpoints, and there are few registered ones to look at.</summary>
    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Touches(CustomResourceDefinitionKind.Instance.Kind)
        ? null
        : change.Names(Kind).Concat(change.After.ObjectsOf(Kind).Select(held => held.Name));

    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster) => WithStatus(base.Show(held, cluster), cluster);

    IEnumerable<Entry> Local(ClusterIndex cluster) =>
        from served in Discovery.KindsIn(KindSet.BuiltIn.As(cluster).All).Where(kind => kind is not FormerKind)
        where served.Group != PodMetrics.Group // metrics-server's chart creates this one, and Helm would refuse to if it existed
        let name = Name("", $"{served.Version}.{served.Group}")
        select new Entry(name, () =>
        {
            var root = ShownObject.Of(this, name, StableHash.GuidText(StableHash.Of(Kind), StableHash.Of(name.Name)), 1);
            root["metadata"]!["labels"] = new JsonObject { ["kube-aggregator.kubernetes.io/automanaged"] = "true" };
            root["spec"] = new JsonObject { ["version"] = served.Version, ["groupPriorityMinimum"] = 1000, ["versionPriority"] = 100 };
            if (served.Group.Length > 0) root["spec"]!["group"] = served.Group;
            return WithStatus(root, cluster);
        });

    static JsonObject WithStatus(JsonObject root, ClusterIndex cluster)
    {
        var (status, reason, message) = root.Below("spec", "service") is null ? ("True", "Local", "Local APIServices are always available")
            : new ApiService(root["spec"]!).Reach(cluster).Problem is { } problem ? ("False", problem.Reason, problem.Message)
            : ("True", "Passed", "its Service has a ready endpoint");
        var available = new JsonObject { ["type"] = "Available", ["status"] = status, ["reason"] = reason, ["message"] = message };
        if (root.Below("metadata", "creationTimestamp") is { } created) available["lastTransitionTime"] = created.DeepClone();
        root["status"] = new JsonObject { ["conditions"] = new JsonArray(available) };
        return root;
    }
}
