using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>Which rules roles have: their own, or those of the cluster roles whose labels they choose (aggregation). Thread-safe.</summary>
sealed class Roles
{
    public const string ClusterKind = "ClusterRole", NamespacedKind = "Role", Aggregation = "aggregationRule";

    static readonly Role[] Defaults =
        [.. DefaultRoles.Of(ClusterKind).Concat(DefaultRoles.Of(NamespacedKind)).Select(document => Read(document, default))];

    static readonly DerivedIndex<ObjectView, Role> ByName = new(
        held => held is { Name.Kind: ClusterKind or NamespacedKind, Deleting: false, NameConflict: false }
            ? [Read(ManifestMapper.ToJson(held), held.Uid)]
            : [],
        (one, other) => Compare(one, other.Name) is not 0 and var order ? order : one.Uid.CompareTo(other.Uid));

    static readonly ConditionalWeakTable<SortedChunks<Role>, Roles> Shared = [];

    readonly SortedChunks<Role> stored;
    readonly ConcurrentDictionary<string, PolicyRule[]> aggregated = new(StringComparer.Ordinal);

    /// <param name="Parts">Null unless it is aggregated.</param>
    sealed record Role(ObjectName Name, Uid Uid, Labels Labels, PolicyRule[] Rules, Selector[]? Parts);

    Roles(SortedChunks<Role> stored) => this.stored = stored;

    /// <summary>The same instance while no role changes.</summary>
    public static Roles Of(ObjectIndex objects) => Shared.GetValue(objects.Get(ByName), static stored => new Roles(stored));

    public static string NameOf(JsonObject document) => document.Below("metadata", "name").AsText();

    public static string NamespaceOf(JsonObject document) => document.Below("metadata", "namespace").AsText();

    public static bool IsAggregated(JsonObject role) => role[Aggregation] is JsonObject;

    /// <summary>None for a role that is not there. Only the first call for an aggregated one allocates.</summary>
    public PolicyRule[] RulesOf(ObjectName name)
    {
        if (Find(name) is not { } role) return [];
        if (role.Parts is null) return role.Rules;
        return aggregated.TryGetValue(name.Name, out var rules) ? rules : aggregated[name.Name] = [.. RulesOf(role, [])];
    }

    /// <summary>An object that was made elsewhere does not take the place of a built-in cluster role.</summary>
    Role? Find(ObjectName name)
    {
        var own = stored.Find(name, Compare);
        if (own is { Name.Kind: NamespacedKind }) return own;
        foreach (var role in Defaults)
            if (role.Name == name) return role;
        return own;
    }

    /// <param name="above">Roles that this one is part of: two that choose each other end here.</param>
    IEnumerable<PolicyRule> RulesOf(Role role, HashSet<string> above)
    {
        if (!above.Add(role.Name.Name)) return [];
        if (role.Parts is not { } chosen) return role.Rules;
        return Defaults.Where(part => part.Name.Kind == ClusterKind)
            .Concat(stored.Range(ClusterKind, static (part, kind) => string.CompareOrdinal(part.Name.Kind, kind)))
            .Where(part => Array.Exists(chosen, selector => selector.Matches(part.Labels)) && ReferenceEquals(part, Find(part.Name)))
            .SelectMany(part => RulesOf(part, above));
    }

    static int Compare(Role role, ObjectName name) => role.Name.CompareTo(name);

    static Role Read(JsonObject document, Uid uid)
    {
        var name = new ObjectName(document["kind"].AsText(), NamespaceOf(document), NameOf(document));
        var parts = (document.Below(Aggregation, "clusterRoleSelectors") as JsonArray ?? []).OfType<JsonObject>()
            .Select(selector => Selector.TryRead(JsonBytes.Of(selector), out _)).OfType<Selector>().Where(selector => !selector.IsEmpty);
        return new Role(
            name, uid, Labels.Of(document.Below("metadata", "labels").AsTexts()), PolicyRule.ReadAll(document["rules"]),
            name.Kind == ClusterKind && IsAggregated(document) ? [.. parts] : null);
    }
}
