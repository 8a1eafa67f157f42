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

    static readonly DerivedIndex<ObjectView, ObjectView> Aggregated =
        ObjectIndex.Subset(held => held.Name.Kind == Roles.ClusterKind && held[Roles.Aggregation] is not null);

    public override IReadOnlyList<Column> Columns { get; } =
        [Column.OfName, new("Created At", (role, _) => role.Below("metadata", "creationTimestamp").AsText())];

    /// <summary>Aggregated roles follow the others.</summary>
    public override IEnumerable<ObjectName>? Changed(ClusterChange change) =>
        change.Touches(Kind) ? change.Names(Kind).Concat(change.After.View.ObjectIndex.Get(Aggregated).Select(held => held.Name)) : [];

    /// <summary>An aggregated one changes with others.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) =>
        held["aggregationRule"] is null ? base.StampOf(held, cluster) : null;

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster) =>
        WithRules(base.Show(held, cluster), cluster.View.ObjectIndex);

    /// <summary>As it is without roles of users, who see theirs in <c>kubectl auth can-i --list</c>.</summary>
    protected override JsonObject Complete(JsonObject root) => WithRules(root, ObjectIndex.Empty);

    static JsonObject WithRules(JsonObject role, ObjectIndex objects)
    {
        if (!Roles.IsAggregated(role)) return role;
        var rules = Roles.Of(objects).RulesOf(Instance.Name("", Roles.NameOf(role)));
        role["rules"] = new JsonArray([.. rules.Select(rule => (JsonNode)rule.ToJson())]);
        return role;
    }
}
