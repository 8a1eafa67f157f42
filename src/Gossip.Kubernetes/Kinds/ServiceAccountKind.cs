using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Security.Tokens;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Who pods are at the API. Each namespace has one named default without an object.</summary>
sealed class ServiceAccountKind : ServedKind
{
    /// <summary>Of pods that name none.</summary>
    public const string Default = "default";

    public static readonly ServiceAccountKind Instance = new()
    {
        Kind = "ServiceAccount",
        Plural = "serviceaccounts",
        Singular = "serviceaccount",
        ShortName = "sa",
        Model = typeof(V1ServiceAccount),
    };

    public override IReadOnlyList<Column> Columns { get; } =
        [Column.OfName, new("Secrets", (account, _) => (account["secrets"] as JsonArray)?.Count ?? 0, Type: "integer"), Column.OfAge];

    public override IReadOnlyList<Subresource> Subresources { get; } =
    [
        new("token", ["POST"], TokenRequests.AnswerAsync)
        {
            Discovered = new DiscoveredSubresource("authentication.k8s.io", "v1", "TokenRequest", ["create"]),
        },
    ];

    /// <summary>The default one may be given an object, such as for labels.</summary>
    public override bool TakesSettings => true;

    public override Entry? Find(ObjectName name, ClusterIndex cluster) =>
        base.Find(name, cluster) ?? (name is { Name: Default, Namespace.Length: > 0 } ? DefaultIn(name.Namespace, cluster) : null);

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) =>
        change.Names(Kind).Concat(change.Names(NamespaceKind.Instance.Kind).Select(@namespace => Name(@namespace.Name, Default)));

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        WithDefaults(stored, NamespaceKind.ActiveNames(cluster), cluster);

    public override IEnumerable<Entry> Candidates(ClusterIndex cluster, Choice choice) => choice.Namespace.Length == 0
        ? base.Candidates(cluster, choice)
        : WithDefaults(Labelled(cluster, choice), [choice.Namespace], cluster);

    IEnumerable<Entry> WithDefaults(IEnumerable<Entry> stored, IEnumerable<string> namespaces, ClusterIndex cluster) =>
        stored.Concat(namespaces.Select(@namespace => DefaultIn(@namespace, cluster)).OfType<Entry>()).OrderBy(entry => entry.Name);

    Entry? DefaultIn(string @namespace, ClusterIndex cluster)
    {
        var name = Name(@namespace, Default);
        var isActive = NamespaceKind.Initial.Contains(@namespace)
            || cluster.View.ObjectIndex.Named(NamespaceKind.Instance.Name("", @namespace))
                .Any(held => !held.Deleting && !held.NameConflict);
        return isActive && cluster.Find(name) is null ? new(name, () => OfNamespace(name)) { Stamp = StableHash.Of(@namespace) } : null;
    }

    public override IEnumerable<ObjectName> DeletedWith(ObjectName name, ClusterIndex cluster) =>
        SecretKind.TokensOf(name, cluster).Select(secret => secret.Name);

    /// <summary>Whether pods of a namespace can be it.</summary>
    public static bool IsThere(string @namespace, string name, ClusterIndex cluster) =>
        name == Default || cluster.Find(Instance.Name(@namespace, name)) is { Deleting: false };

    JsonObject OfNamespace(ObjectName name)
    {
        var root = ShownObject.Of(this, name, StableHash.GuidText(StableHash.Of(name.Namespace), StableHash.Of(Default)), 1);
        // Like their namespaces, those of the system have no creation time, and so stay out of backups.
        if (name.Namespace == NamespaceKind.Default || !NamespaceKind.Initial.Contains(name.Namespace))
            root["metadata"]!["creationTimestamp"] = ShownTime.Of(0);
        return root;
    }
}
