using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Security.Access;

/// <summary>Roles and bindings over the served API: who may do what, and that nobody gives what they have not.</summary>
public sealed class AccessTests : IAsyncLifetime
{
    const string Rbac = "/apis/rbac.authorization.k8s.io/v1";

    readonly SecuredApi api = SecuredApi.Start(new FakeCluster().WithNode("n1", "process"));
    readonly List<HttpClient> clients = [];
    HttpClient admin = null!;

    public async ValueTask InitializeAsync()
    {
        admin = As("admin", Caller.Masters);
        await PostAsync(admin, "/api/v1/namespaces", 201, """{"metadata": {"name": "shop"}}""");
        await BindAsync("shop", "viewers", "ClusterRole", "view", "Group", "dev");
        await BindAsync("shop", "editors", "ClusterRole", "edit", "User", "ann");
        await BindAsync("shop", "owners", "ClusterRole", "admin", "User", "olga");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients) client.Dispose();
        await api.DisposeAsync();
    }

    [Theory]
    [InlineData("GET", "/api/v1/namespaces/shop/pods", 200, 200)]
    [InlineData("GET", "/api/v1/namespaces/shop/secrets", 403, 200)]
    [InlineData("GET", "/api/v1/namespaces/default/pods", 403, 403)]
    [InlineData("GET", "/api/v1/pods", 403, 403)]
    [InlineData("GET", "/api/v1/nodes", 403, 403)]
    [InlineData("GET", "/api/v1/namespaces/shop", 200, 200)]
    [InlineData("GET", "/api/v1/namespaces/default", 403, 403)]
    [InlineData("GET", "/gossip/v1/members", 403, 403)]
    [InlineData("GET", "/gossip/v1/voters", 403, 403)]
    [InlineData("GET", "/apis", 200, 200)]
    [InlineData("GET", "/api/v1", 200, 200)]
    [InlineData("GET", "/api//v1/secrets", 404, 404)]
    [InlineData("GET", "/API/v1/secrets", 403, 403)]
    [InlineData("DELETE", "/api/v1/namespaces/shop/configmaps/none", 403, 404)]
    public async Task A_role_holds_where_it_is_bound_and_for_what_it_names(string method, string path, int viewer, int editor)
    {
        Assert.Equal((viewer, editor), (await CodeAsync(As("vic", "dev"), method, path), await CodeAsync(As("ann"), method, path)));
    }

    [Fact]
    public async Task A_refusal_says_who_may_not_do_what_and_where()
    {
        var (_, body) = await SecuredApi.GetAsync(As("vic", "dev"), "/apis/apps/v1/namespaces/default/deployments/web");
        Assert.Contains("deployments.apps \\\"web\\\" is forbidden: User \\\"vic\\\" cannot get resource \\\"deployments\\\" "
            + "in API group \\\"apps\\\" in the namespace \\\"default\\\"", body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_of_resources_bound_a_rule()
    {
        await PostAsync(admin, $"{Rbac}/namespaces/shop/roles", 201, """
            {"metadata": {"name": "one"},
             "rules": [{"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["tls"], "verbs": ["*"]}]}
            """);
        await BindAsync("shop", "one", "Role", "one", "User", "bob");
        var bob = As("bob");
        Assert.Equal(404, await CodeAsync(bob, "GET", "/api/v1/namespaces/shop/secrets/tls")); // may, and there is none
        Assert.Equal(403, await CodeAsync(bob, "GET", "/api/v1/namespaces/shop/secrets/other"));
        Assert.Equal(403, await CodeAsync(bob, "GET", "/api/v1/namespaces/shop/secrets"));
        Assert.Equal(200, await CodeAsync(bob, "GET", "/api/v1/namespaces/shop/secrets?fieldSelector=metadata.name%3Dtls"));
    }

    [Fact]
    public async Task An_aggregated_role_grows_with_the_roles_that_it_chooses()
    {
        var vic = As("vic", "dev");
        Assert.Equal(403, await CodeAsync(vic, "GET", "/api/v1/namespaces/shop/secrets"));
        await PostAsync(admin, $"{Rbac}/clusterroles", 201, """
            {"metadata": {"name": "see-secrets", "labels": {"rbac.authorization.k8s.io/aggregate-to-view": "true"}},
             "rules": [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["list"]}]}
            """);
        Assert.Equal(200, await CodeAsync(vic, "GET", "/api/v1/namespaces/shop/secrets"));
        Assert.Equal(403, await CodeAsync(vic, "GET", "/api/v1/namespaces/shop/secrets/any"));
    }

    [Fact]
    public async Task Nobody_gives_what_they_have_not()
    {
        var olga = As("olga"); // may write roles and bindings of her namespace
        var roles = $"{Rbac}/namespaces/shop/roles";
        await PostAsync(olga, roles, 201, """
            {"metadata": {"name": "pods"}, "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]}
            """);
        await PostAsync(olga, roles, 403, """
            {"metadata": {"name": "nodes"}, "rules": [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}]}
            """);
        await PostAsync(olga, roles, 403, """
            {"metadata": {"name": "all"}, "rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]}
            """);
        // Neither by a patch of what she may have, nor by a binding.
        using var patch = new HttpRequestMessage(HttpMethod.Patch, $"{roles}/pods")
        {
            Content = new StringContent("""{"rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]}""", Encoding.UTF8,
                "application/merge-patch+json"),
        };
        using var patched = await olga.SendAsync(patch, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.Forbidden, patched.StatusCode);
        await PostAsync(olga, $"{Rbac}/namespaces/shop/rolebindings", 403, Binding("up", "ClusterRole", "cluster-admin", "User", "olga"));
        await PostAsync(olga, $"{Rbac}/namespaces/shop/rolebindings", 403, Binding("later", "Role", "not-yet", "User", "olga"));
        await PostAsync(olga, $"{Rbac}/namespaces/shop/rolebindings", 201, Binding("mate", "ClusterRole", "view", "User", "max"));
        await PostAsync(olga, $"{Rbac}/clusterrolebindings", 403, Binding("up", "ClusterRole", "view", "User", "olga"));
        Assert.Equal(403, await CodeAsync(olga, "GET", "/api/v1/nodes"));
    }

    [Fact]
    public async Task The_role_of_a_binding_stays()
    {
        using var patch = new HttpRequestMessage(HttpMethod.Patch, $"{Rbac}/namespaces/shop/rolebindings/viewers")
        {
            Content = new StringContent("""{"roleRef": {"name": "cluster-admin"}}""", Encoding.UTF8, "application/merge-patch+json"),
        };
        using var answer = await admin.SendAsync(patch, TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, answer.StatusCode);
        await PostAsync(admin, $"{Rbac}/namespaces/shop/rolebindings", 422, Binding("odd", "Rolle", "view", "User", "max"));
        await PostAsync(admin, $"{Rbac}/clusterrolebindings", 422, Binding("odd", "Role", "view", "User", "max"));
    }

    [Fact]
    public async Task Reviews_tell_what_the_door_would_do()
    {
        const string Reviews = "/apis/authorization.k8s.io/v1";
        const string MayList = """{"spec": {"resourceAttributes": {"verb": "list", "resource": "pods", "namespace": "shop"}}}""";
        Assert.True(Allowed(await PostAsync(As("vic", "dev"), $"{Reviews}/selfsubjectaccessreviews", 201, MayList)));
        Assert.False(Allowed(await PostAsync(As("eve"), $"{Reviews}/selfsubjectaccessreviews", 201, MayList)));
        Assert.False(Allowed(await PostAsync(admin, $"{Reviews}/subjectaccessreviews", 201, """
            {"spec": {"user": "vic", "groups": ["dev"],
              "resourceAttributes": {"verb": "delete", "resource": "pods", "namespace": "shop"}}}
            """)));
        await PostAsync(As("eve"), $"{Reviews}/subjectaccessreviews", 403, """{"spec": {"user": "vic"}}""");

        var rules = await PostAsync(As("vic", "dev"), $"{Reviews}/selfsubjectrulesreviews", 201, """{"spec": {"namespace": "shop"}}""");
        Assert.Contains("deployments", rules["status"]!["resourceRules"]!.ToJsonString(), StringComparison.Ordinal);
        var who = await PostAsync(As("vic", "dev"), "/apis/authentication.k8s.io/v1/selfsubjectreviews", 201, "{}");
        Assert.Equal("""{"username":"vic","groups":["dev","system:authenticated"]}""", who["status"]!["userInfo"]!.ToJsonString());
    }

    [Fact]
    public async Task Who_may_impersonate_is_judged_as_the_other()
    {
        var acting = As("root", Caller.Masters);
        acting.DefaultRequestHeaders.Add("Impersonate-User", "vic");
        acting.DefaultRequestHeaders.Add("Impersonate-Group", "dev");
        Assert.Equal(200, await CodeAsync(acting, "GET", "/api/v1/namespaces/shop/pods"));
        Assert.Equal(403, await CodeAsync(acting, "GET", "/api/v1/nodes"));
        var eve = As("eve");
        eve.DefaultRequestHeaders.Add("Impersonate-User", "admin");
        eve.DefaultRequestHeaders.Add("Impersonate-Group", Caller.Masters);
        Assert.Equal(403, await CodeAsync(eve, "GET", "/api/v1/namespaces/shop/pods"));
    }

    static bool Allowed(JsonNode review) => review["status"]!["allowed"]!.GetValue<bool>();

    HttpClient As(string user, params string[] groups)
    {
        clients.Add(api.Client(api.Keyring, user, groups));
        return clients[^1];
    }

    Task BindAsync(string @namespace, string name, string kind, string role, string subject, string who) =>
        PostAsync(admin, $"{Rbac}/namespaces/{@namespace}/rolebindings", 201, Binding(name, kind, role, subject, who));

    static string Binding(string name, string kind, string role, string subject, string who) => $$"""
        {"metadata": {"name": "{{name}}"}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "{{kind}}", "name": "{{role}}"},
         "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "{{subject}}", "name": "{{who}}"}]}
        """;

    static async Task<int> CodeAsync(HttpClient client, string method, string path)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        using var answer = await client.SendAsync(request, TestContext.Current.CancellationToken);
        return (int)answer.StatusCode;
    }

    static async Task<JsonNode> PostAsync(HttpClient client, string path, int code, string body)
    {
        using var answer = await client.PostAsync(
            path, new StringContent(body, Encoding.UTF8, "application/json"), TestContext.Current.CancellationToken);
        var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True(code == (int)answer.StatusCode, $"{path}: {(int)answer.StatusCode}, not {code}: {text}");
        return JsonNode.Parse(text)!;
    }
}
