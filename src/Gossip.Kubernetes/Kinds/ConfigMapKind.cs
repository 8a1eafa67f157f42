using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Aggregation;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Security;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>ConfigMaps as they were sent, and in each namespace one with the cluster's root certificates.</summary>
sealed class ConfigMapKind : ServedKind
{
    const string DescriptionKey = "kubernetes.io/description", Description = "The certificates with which to verify the cluster's API.";

    public static readonly ConfigMapKind Instance = new()
    {
        Kind = "ConfigMap",
        Plural = "configmaps",
        Singular = "configmap",
        ShortName = "cm",
        Model = typeof(V1ConfigMap),
    };

    /// <summary>The root certificates may be given an object, such as for labels.</summary>
    public override bool TakesSettings => true;

    public override IEnumerable<Entry> Candidates(ClusterIndex cluster, Choice choice) =>
        Labelled(cluster, choice).Concat(BuiltIn(cluster, choice.Namespace)).OrderBy(entry => entry.Name);

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) => stored.Concat(BuiltIn(cluster, ""));

    public override Entry? Find(ObjectName name, ClusterIndex cluster) => base.Find(name, cluster)
        ?? BuiltIn(cluster, name.Namespace).Where(entry => entry.Name == name).Cast<Entry?>().FirstOrDefault();

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.RotatesKeys ? null
        : change.Names(Kind).Concat(change.Names(NamespaceKind.Instance.Kind).Select(one => Name(one.Name, ApiAccess.AuthorityMap)));

    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) =>
        held.Name.Name == ApiAccess.AuthorityMap ? null : base.StampOf(held, cluster);

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster) =>
        held.Name.Name == ApiAccess.AuthorityMap ? WithCertificates(base.Show(held, cluster), cluster) : base.Show(held, cluster);

    /// <summary>Stored certificates would not follow a key rotation. The description tells ours from a user's own.</summary>
    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster) =>
        root.Below("metadata", "annotations", DescriptionKey).AsText() == Description
        && (root["data"] as JsonObject)?.Remove(ApiAccess.AuthorityKey) == true;

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new ConfigDataRule()];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Data", (map, _) => Cells.Count(map["data"]) + Cells.Count(map["binaryData"]), Type: "integer"),
        Column.OfAge,
    ];

    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted) =>
        ImmutableData.Changes(present, wanted);

    /// <param name="only">Empty for all namespaces.</param>
    IEnumerable<Entry> BuiltIn(ClusterIndex cluster, string only)
    {
        var (all, name) = (RootCertificates(cluster, only), Name("kube-system", FrontProxy.ConfigMap));
        if (only is not ("" or "kube-system") || cluster.Credentials is not ClusterCredentials keys || cluster.Find(name) is not null)
            return all;
        return all.Append(new Entry(name, () =>
        {
            var root = ShownObject.Of(this, name, StableHash.GuidText(0, StableHash.Of(name.Name)), 1);
            root["data"] = keys.FrontProxy.Describe(Encoding.ASCII.GetString(keys.Authority.Span));
            return root;
        }));
    }

    IEnumerable<Entry> RootCertificates(ClusterIndex cluster, string only) =>
        from @namespace in cluster.Credentials is null ? [] : only.Length == 0 ? NamespaceKind.ActiveNames(cluster) : [only]
        let name = Name(@namespace, ApiAccess.AuthorityMap)
        where cluster.HasNamespace(@namespace) && cluster.Find(name) is null
        select new Entry(name, () => WithCertificates(
            ShownObject.Of(this, name, StableHash.GuidText(StableHash.Of(@namespace), StableHash.Of(name.Name)), 1), cluster));

    static JsonObject WithCertificates(JsonObject root, ClusterIndex cluster)
    {
        if (cluster.Credentials is not { } credentials || root.Below("data", ApiAccess.AuthorityKey) is not null) return root;
        (root["metadata"]!["annotations"] ??= new JsonObject())[DescriptionKey] = Description;
        (root["data"] ??= new JsonObject())[ApiAccess.AuthorityKey] = Encoding.ASCII.GetString(credentials.Authority.Span);
        return root;
    }
}
