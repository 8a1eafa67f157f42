using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>
/// Who may do what, as one view's roles and bindings have it: by subject, so that a decision looks at its own rules only. Immutable.
/// </summary>
sealed class AccessTable(ClusterIndex cluster)
{
    static readonly string[] BindingKinds = [ClusterRoleBindingKind.Instance.Kind, RoleBindingKind.Instance.Kind];

    static readonly DerivedIndex<ObjectView, Grant> BySubject = new(
        held => BindingKinds.Contains(held.Name.Kind) && !held.Deleting && !held.NameConflict
            ? GrantsOf(ManifestMapper.ToJson(held), held.Uid)
            : [],
        Compare);

    static readonly SortedChunks<Grant> Defaults =
        BySubject.Empty.With([], BindingKinds.SelectMany(DefaultRoles.Of).SelectMany(binding => GrantsOf(binding, default)));

    readonly SortedChunks<Grant> grants = cluster.View.ObjectIndex.Get(BySubject);
    readonly Roles roles = Roles.Of(cluster.View.ObjectIndex);

    /// <summary>What a binding gives a subject. It names the role, whose rules may change without it.</summary>
    /// <param name="Namespace">Where it holds; empty for everywhere.</param>
    sealed record Grant(bool IsToGroup, string Subject, string Namespace, string Binding, Uid Uid, ObjectName Role);

    readonly ref struct Query(bool isGroup, string subject, ReadOnlySpan<char> @namespace)
    {
        readonly ReadOnlySpan<char> scope = @namespace;

        public Roles? Roles { get; init; }
        public AccessRequest Request { get; init; }

        public int OrderOf(Grant grant) => grant.IsToGroup != isGroup ? grant.IsToGroup.CompareTo(isGroup)
            : string.CompareOrdinal(grant.Subject, subject) is not 0 and var order ? order
            : grant.Namespace.AsSpan().SequenceCompareTo(scope);
    }

    public bool IsSameAs(AccessTable other) => grants == other.grants && roles == other.roles;

    /// <summary>Whether a caller may. Allocates nothing.</summary>
    public bool Allows(Caller caller, in AccessRequest asked)
    {
        if (caller.IsMaster || Allows(isGroup: false, caller.Name, asked)) return true;
        foreach (var group in caller.Groups)
            if (Allows(isGroup: true, group, asked)) return true;
        return false;
    }

    /// <summary>What a caller may do in a namespace, by rules; empty for what it may everywhere.</summary>
    public IEnumerable<PolicyRule> RulesOf(Caller caller, string @namespace) =>
        caller.Groups.SelectMany(group => GrantsTo(isGroup: true, group, @namespace))
            .Concat(GrantsTo(isGroup: false, caller.Name, @namespace)).SelectMany(grant => roles.RulesOf(grant.Role));

    /// <summary>The rules of the role that a binding names.</summary>
    /// <param name="namespace">The binding's; empty for one of the whole cluster.</param>
    public PolicyRule[] RulesOf(JsonNode? reference, string @namespace) => roles.RulesOf(RoleOf(reference, @namespace));

    bool Allows(bool isGroup, string subject, in AccessRequest asked) =>
        Allows(new Query(isGroup, subject, "") { Roles = roles, Request = asked })
        || asked.Path.IsEmpty && Allows(new Query(isGroup, subject, asked.Namespace) { Roles = roles, Request = asked });

    bool Allows(Query query) => Defaults.AnyIn(query, Locate, Permits) || grants.AnyIn(query, Locate, Permits);

    static int Locate(Grant grant, Query query) => query.OrderOf(grant);

    static bool Permits(Grant grant, Query query)
    {
        foreach (var rule in query.Roles!.RulesOf(grant.Role))
            if (rule.Allows(query.Request)) return true;
        return false;
    }

    IEnumerable<Grant> GrantsTo(bool isGroup, string subject, string @namespace) =>
        from scope in new[] { "", @namespace }.Distinct()
        from list in new[] { Defaults, grants }
        from grant in list.Range(scope, (one, key) => new Query(isGroup, subject, key).OrderOf(one))
        select grant;

    static int Compare(Grant one, Grant other) =>
        new Query(other.IsToGroup, other.Subject, other.Namespace).OrderOf(one) is not 0 and var order ? order
        : string.CompareOrdinal(one.Binding, other.Binding) is not 0 and var byName ? byName
        : one.Uid.CompareTo(other.Uid);

    static ObjectName RoleOf(JsonNode? reference, string @namespace) => reference.Below("kind").AsText() == Roles.ClusterKind
        ? new(Roles.ClusterKind, "", reference.Below("name").AsText())
        : new(Roles.NamespacedKind, @namespace, reference.Below("name").AsText());

    static IEnumerable<Grant> GrantsOf(JsonObject binding, Uid uid)
    {
        var @namespace = Roles.NamespaceOf(binding);
        var role = RoleOf(binding["roleRef"], @namespace);
        foreach (var subject in (binding["subjects"] as JsonArray ?? []).OfType<JsonObject>())
        {
            var kind = subject["kind"].AsText();
            var home = subject["namespace"].AsText() is { Length: > 0 } named ? named : @namespace;
            var name = kind switch
            {
                "User" or "Group" => subject["name"].AsText(),
                "ServiceAccount" => Caller.ServiceAccountName(home, subject["name"].AsText()),
                _ => "",
            };
            if (name.Length > 0) yield return new Grant(kind == "Group", name, @namespace, Roles.NameOf(binding), uid, role);
        }
    }
}
