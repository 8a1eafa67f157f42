using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Access;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>What may be done everywhere, or in any namespace that binds it. An aggregated one has the rules of its parts.</summary>
sealed class ClusterRoleKind : AccessKind
{
    public static readonly ClusterRoleKind Instance = new()
    {
        Kind = "ClusterRole",
        Plural = "clusterroles",
        Singular = "clusterrole",
        Group = AccessGroup,
        Namespaced = false,
        Model = typeof(V1ClusterRole),
    };

    public override IReadOnlyList<Column> Columns { get; } =
        [Column.OfName, new("Created At", (role, _) => role.Below("metadata", "creationTimestamp").AsText())];

    /// <summary>Aggregated roles follow the others.</summary>
    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Touches(Kind) ? null : [];

    /// <summary>An aggregated one changes with others.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) =>
        held["aggregationRule"] is null ? base.StampOf(held, cluster) : null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster) => WithRules(base.Show(held, cluster),
        () => cluster.ObjectsOf(Kind).Select(ManifestMapper.ToJson));

    /// <summary>As it is without roles of users, who see theirs in <c>kubectl auth can-i --list</c>.</summary>
    protected override JsonObject Complete(JsonObject root) => WithRules(root, () => []);

    static JsonObject WithRules(JsonObject role, Func<IEnumerable<JsonObject>> others)
    {
        if (!Roles.IsAggregated(role)) return role;
        var rules = new Roles(DefaultRoles.Of(Instance.Kind).Concat(others())).RulesOf(Roles.NameOf(role));
        role["rules"] = new JsonArray([.. rules.Select(rule => (JsonNode)rule.ToJson())]);
        return role;
    }
}
