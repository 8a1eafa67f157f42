using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Access;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Security.Access;

public class AccessTableTests
{
    static readonly string[] Resources = ["pods", "secrets", "nodes", "services"];

    [Fact]
    public void After_any_changes_a_table_allows_what_the_bindings_of_its_own_view_say()
    {
        var views = new ChangingViews();
        string Name() => views.One("a", "b");
        string Subject() => $"{{'kind':'{views.One("User", "Group", "ServiceAccount")}','name':'{Name()}'}}";
        Caller[] callers = [Caller.Known("a", []), Caller.Known("b", ["a"]), Caller.Known("system:serviceaccount:a:b", [])];
        var allowed = 0;
        views.Run(800, Change, cluster =>
        {
            var table = new AccessTable(cluster);
            JsonObject[] documents =
                [.. cluster.View.Objects.Where(one => !one.Deleting && !one.NameConflict).Select(ManifestMapper.ToJson)];
            foreach (var caller in callers)
                foreach (var scope in (string[])["", "a", "b"])
                {
                    var expected = Resources.Intersect(Readable(documents, caller, scope)).ToArray();
                    AccessRequest Get(string resource) => new() { Verb = "get", Resource = resource, Namespace = scope };
                    Assert.Equal(expected, Resources.Where(one => table.Allows(caller, Get(one))));
                    Assert.Equal(expected, Resources.Where(one => table.RulesOf(caller, scope).Any(rule => rule.Allows(Get(one)))));
                    Interlocked.Add(ref allowed, expected.Length);
                }
        });
        Assert.True(allowed > 500, $"only {allowed} requests were allowed");

        void Change()
        {
            var kind = views.One("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding");
            var rules = $"rules=[{{'verbs':['get'],'apiGroups':[''],'resources':['{views.One(Resources)}']}}]";
            var parts = $"aggregationRule={{'clusterRoleSelectors':[{{'matchLabels':{{'part':'{Name()}'}}}}]}}";
            string[] fields = kind.EndsWith("Binding", StringComparison.Ordinal)
                ? [$"subjects=[{Subject()},{Subject()}]", $"roleRef={{'kind':'{views.One("Role", "ClusterRole")}','name':'{Name()}'}}"]
                : [$"metadata.labels={{'part':'{Name()}'}}", kind == "Role" ? rules : views.One(rules, parts)];
            views.Write(kind, kind.StartsWith("Cluster", StringComparison.Ordinal) ? "" : Name(), Name(), fields);
        }
    }

    /// <summary>Reads every binding and role. With two cluster roles, aggregation is one level deep.</summary>
    static IEnumerable<string> Readable(JsonObject[] documents, Caller caller, string scope) =>
        from binding in documents
        let home = Roles.NamespaceOf(binding)
        where home.Length == 0 || home == scope
        from subject in binding["subjects"]?.AsArray() ?? []
        where (string?)subject["kind"] switch
        {
            "User" => caller.Name == $"{subject["name"]}",
            "Group" => caller.Groups.Contains($"{subject["name"]}"),
            _ => caller.Name == $"system:serviceaccount:{home}:{subject["name"]}",
        }
        from role in documents
        where $"{role["kind"]} {Roles.NameOf(role)}" == $"{binding["roleRef"]!["kind"]} {binding["roleRef"]!["name"]}"
            && (Roles.NamespaceOf(role).Length == 0 || Roles.NamespaceOf(role) == home)
        let labels = role["aggregationRule"]?["clusterRoleSelectors"]![0]!["matchLabels"]
        from part in documents
        where labels is null ? part == role : $"{part["kind"]}" == "ClusterRole" && JsonNode.DeepEquals(labels, part["metadata"]!["labels"])
        select $"{part["rules"]?[0]!["resources"]![0]}";

    [Fact]
    public async Task A_decision_allocates_nothing()
    {
        await using var served = await ServedCluster.StartAsync();
        await served.PostAsync("/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", """
            {"metadata": {"name": "dev"}, "subjects": [{"kind": "Group", "name": "dev"}],
             "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "view"}}
            """);
        var (table, ann) = (new AccessTable(new ClusterIndex(served.Cluster.View())), Caller.Known("ann", ["dev"]));
        bool May(string resource) => table.Allows(ann, new AccessRequest { Verb = "get", Resource = resource, Namespace = "default" });
        var isRight = May("pods") && !May("secrets");
        Assert.Equal((0, true), (Allocations.Of(100, () => isRight &= May("pods") && !May("secrets")), isRight));
    }
}
