using System.Net;
using System.Text;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Security;

namespace Gossip.Kubernetes.Tests.Metrics;

public sealed class MetricsAccessTests
{
    const string Proxy = "/api/v1/nodes/n1/proxy/metrics";

    static readonly string[] Paths = ["/metrics", "/metrics/cadvisor", "/metrics/resource", "/metrics/state", Proxy];

    [Fact]
    public async Task Each_role_opens_only_its_own_paths()
    {
        await using var api = SecuredApi.Start();
        using var admin = api.Client(api.Keyring, "admin", Caller.Masters);
        await GrantAsync(admin, "url", """ "nonResourceURLs": ["/metrics"] """);
        await GrantAsync(admin, "kubelet", """ "apiGroups": [""], "resources": ["nodes/metrics"] """);
        await GrantAsync(admin, "proxy", """ "apiGroups": [""], "resources": ["nodes/proxy"] """);
        await BindAsync(admin, "view");

        Assert.Empty(await OpenAsync(api, null));
        Assert.Empty(await OpenAsync(api, "view"));
        Assert.Equal(["/metrics"], await OpenAsync(api, "url"));
        Assert.Equal(Paths[..3], await OpenAsync(api, "kubelet"));
        Assert.Equal([Proxy], await OpenAsync(api, "proxy"));
        Assert.Equal(Paths[..4], await OpenAsync(api, "someone", "system:monitoring"));
    }

    /// <summary>This API has no node to scrape, so most paths that are open respond with 503.</summary>
    static async Task<List<string>> OpenAsync(SecuredApi api, string? user, params string[] groups)
    {
        using var client = api.Client(api.Keyring, user, groups);
        List<string> open = [];
        foreach (var path in Paths)
            if ((await SecuredApi.GetAsync(client, path)).Code is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden))
                open.Add(path);
        return open;
    }

    static async Task GrantAsync(HttpClient admin, string name, string rule)
    {
        await PostAsync(admin, "clusterroles", $$"""{"metadata": {"name": "{{name}}"}, "rules": [{ {{rule}}, "verbs": ["get"]}]}""");
        await BindAsync(admin, name);
    }

    static Task BindAsync(HttpClient admin, string name) => PostAsync(admin, "clusterrolebindings", $$"""
        {"metadata": {"name": "{{name}}"}, "subjects": [{"kind": "User", "name": "{{name}}"}],
         "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "{{name}}"} }
        """);

    static async Task PostAsync(HttpClient admin, string plural, string body)
    {
        using var content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await admin.PostAsync($"apis/rbac.authorization.k8s.io/v1/{plural}", content);
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
    }
}
