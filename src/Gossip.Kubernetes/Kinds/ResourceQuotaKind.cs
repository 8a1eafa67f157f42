using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.View;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>ResourceQuotas: how much a namespace may hold, each with what it holds.</summary>
[method: SetsRequiredMembers]
sealed class ResourceQuotaKind() : StoredKind(typeof(V1ResourceQuota), "quota")
{
    public static readonly ResourceQuotaKind Instance = new();

    public override StatusRole StatusIs => StatusRole.Computed;

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new QuotaRule()];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Request", (quota, _) => Used(quota, isLimit: false)),
        new("Limit", (quota, _) => Used(quota, isLimit: true)),
        Column.OfAge,
    ];

    public override IEnumerable<ObjectName>? Changed(ClusterChange change)
    {
        if (change.MovesNodes || change.RotatesKeys
            || change.Touches(Core.Kinds.StorageClassKind.Kind, Core.Kinds.CustomResourceDefinitionKind.Kind)) return null;
        var namespaces = change.AllObjects.Select(held => held.Name.Namespace).Union(change.Pods.Select(pod => pod.Namespace));
        return namespaces.SelectMany(@namespace => change.After.View.ObjectIndex.OfKind(Kind, @namespace)).Select(held => held.Name)
            .Concat(change.Names(Kind));
    }

    /// <summary>What is used follows from the other objects of the namespace.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        if (root.Below("spec", "hard") is not JsonObject hard) return root;
        var used = cluster.UsageOf(held.Name.Namespace).Of(Quota.Read(held.Name.Name, NamespaceUsage.Fields(held)));
        root["status"] = new JsonObject
        {
            ["hard"] = hard.DeepClone(),
            ["used"] = new JsonObject(hard.Select(limit => KeyValuePair.Create(
                limit.Key, (JsonNode?)ResourceList.Format(limit.Key, used.GetValueOrDefault(Usage.Canonical(limit.Key)))))),
        };
        return root;
    }

    static string Used(JsonObject quota, bool isLimit) => string.Join(", ",
        from limit in quota.Below("status", "hard") as JsonObject ?? []
        where limit.Key.StartsWith("limits.", StringComparison.Ordinal) == isLimit
        select $"{limit.Key}: {quota.Below("status", "used", limit.Key).AsText()}/{JsonQuantity.Text(limit.Value)}");
}
