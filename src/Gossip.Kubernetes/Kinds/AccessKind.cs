using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Kubernetes.Kinds;

/// <summary>What roles and their bindings have in common: names, and those that every cluster has without an object.</summary>
abstract class AccessKind : ServedKind
{
    protected const string AccessGroup = "rbac.authorization.k8s.io";

    /// <summary>One part of a path, such as <c>system:node</c>.</summary>
    public override string? NameProblem(string name) =>
        name.Length is 0 or > 253 || name is "." or ".." || name.AsSpan().ContainsAny('/', '%') || name.Any(char.IsControl)
            ? $"'{(name.Length <= 80 ? name : name[..80])}' cannot be part of a path: use at most 253 characters without '/' and '%'"
            : null;

    public override Entry? Find(ObjectName name, ClusterIndex cluster) =>
        DefaultRoles.Of(Kind).FirstOrDefault(one => NameOf(one) == name) is { } builtIn
            ? Default(builtIn)
            : base.Find(name, cluster);

    protected override IEnumerable<Entry> ListWith(ClusterIndex cluster, IEnumerable<Entry> stored) =>
        DefaultRoles.Of(Kind).Select(Default).Concat(stored);

    public override string WhyNotWritten(string name, JsonObject shown) =>
        $"{Singular} {name} is built in and cannot be changed: create one with another name";

    ObjectName NameOf(JsonObject document) => Name(document.Below("metadata", "namespace").AsText(), Roles.NameOf(document));

    Entry Default(JsonObject document)
    {
        var name = NameOf(document);
        return new Entry(name, () =>
        {
            var root = (JsonObject)document.DeepClone();
            var metadata = (JsonObject)root["metadata"]!;
            metadata["uid"] = StableHash.GuidText(StableHash.Of(Kind), StableHash.Of(name.Name));
            metadata["resourceVersion"] = "1";
            return Complete(root);
        });
    }

    /// <summary>A default as it is shown.</summary>
    protected virtual JsonObject Complete(JsonObject root) => root;
}

/// <summary>Gives the rules of a role to subjects. Which role, never changes: who could change it could take more than was given.</summary>
abstract class BindingKind : AccessKind
{
    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Role", (binding, _) => $"{binding.Below("roleRef", "kind").AsText()}/{binding.Below("roleRef", "name").AsText()}"),
        Column.OfAge,
        new("Users", (binding, _) => Subjects(binding, "User"), Wide: true),
        new("Groups", (binding, _) => Subjects(binding, "Group"), Wide: true),
        new("ServiceAccounts", (binding, _) => Subjects(binding, "ServiceAccount"), Wide: true),
    ];

    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted)
    {
        if (!JsonNode.DeepEquals(present["roleRef"], wanted["roleRef"]))
            yield return new ForbiddenChange("roleRef", FaultReason.Invalid, "cannot change: delete the binding and create it again");
    }

    static string Subjects(JsonObject binding, string kind) => string.Join(", ",
        from subject in (binding["subjects"] as JsonArray ?? []).OfType<JsonObject>()
        where subject["kind"].AsText() == kind
        select subject["namespace"].AsText() is { Length: > 0 } of ? $"{of}/{subject["name"].AsText()}" : subject["name"].AsText());
}
