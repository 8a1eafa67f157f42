using System.Text;
using Gossip.Kubernetes.Security;

namespace Gossip.Kubernetes.Tests.Security.Access;

/// <summary>Ann and Bob may edit the namespace. Only Bob may read the queue <c>mail</c>.</summary>
public sealed class BacklogGuardTests : IAsyncLifetime
{
    const string Rbac = "/apis/rbac.authorization.k8s.io/v1", All = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
    const string Backlog = "7654321k";

    readonly SecuredApi api = SecuredApi.Start();

    public async ValueTask InitializeAsync()
    {
        await SendAsync("admin", 201, "POST", $"{Rbac}/namespaces/default/rolebindings", Binding("edit", "Group", "dev"));
        await SendAsync("admin", 201, "POST", $"{Rbac}/clusterroles", """
            {"metadata":{"name":"mail"},
             "rules":[{"apiGroups":["gossip.dev"],"resources":["queues"],"resourceNames":["mail"],"verbs":["list"]}]}
            """);
        await SendAsync("admin", 201, "POST", $"{Rbac}/clusterrolebindings", Binding("mail", "User", "bob"));
        await SendAsync("bob", 201, "POST", All, Autoscaler("a", "mail"));
    }

    public ValueTask DisposeAsync() => api.DisposeAsync();

    [Fact]
    public async Task Only_a_reader_of_the_queue_sets_the_spec()
    {
        Assert.Contains("queue mail", await SendAsync("ann", 403, "POST", All, Autoscaler("b", "mail")), StringComparison.Ordinal);
        await SendAsync("ann", 403, "POST", $"{All}?dryRun=All", Autoscaler("b", "mail"));
        await SendAsync("bob", 403, "POST", All, Autoscaler("b", "other"));
        foreach (var path in (string[])[All, All.Replace("v2", "v1", StringComparison.Ordinal)])
            await SendAsync("ann", 403, "PATCH", $"{path}/a", """{"spec":{"maxReplicas":1000}}""");
        await SendAsync("ann", 200, "PATCH", $"{All}/a", """{"spec":{"metrics":null}}""");
    }

    [Theory, InlineData("ann", false), InlineData("bob", true)]
    public async Task Only_a_reader_of_the_queue_sees_the_value(string user, bool sees)
    {
        await SendAsync("admin", 200, "PATCH", $"{All}/a/status", $$"""
            {"status":{"desiredReplicas":2,
             "currentMetrics":[{"type":"External","external":{ {{Metric("mail")}},"current":{"value":"{{Backlog}}"} } }]} }
            """);
        using var client = api.Client(api.Keyring, user, "dev");
        using var watch = new StreamReader(await client.GetStreamAsync($"{All}?watch=true"));
        client.DefaultRequestHeaders.Accept.ParseAdd("application/json;as=Table;v=v1;g=meta.k8s.io");

        string?[] responses =
        [
            await watch.ReadLineAsync(),
            await client.GetStringAsync(All),
            await SendAsync(user, 200, "GET", All),
            await SendAsync(user, 200, "GET", $"{All}/a"),
            await SendAsync(user, 200, "PATCH", $"{All}/a?dryRun=All", """{"metadata":{"labels":{"a":"b"}}}"""),
            await SendAsync(user, 200, "PATCH", $"{All}/a", """{"metadata":{"finalizers":["example.com/keep"]}}"""),
            await watch.ReadLineAsync(),
            await SendAsync(user, 200, "DELETE", $"{All}/a"),
        ];

        Assert.All(responses, text => Assert.Equal(sees, text!.Contains(Backlog, StringComparison.Ordinal)));
        Assert.Contains(Backlog, await SendAsync("admin", 200, "GET", $"{All}/a"), StringComparison.Ordinal);
    }

    static string Metric(string queue) =>
        $$""" "metric":{"name":"gossip_queue_backlog","selector":{"matchLabels":{"queue":"{{queue}}"} } } """;

    static string Autoscaler(string name, string queue) => $$"""
        {"metadata":{"name":"{{name}}"},"spec":{"maxReplicas":2,"scaleTargetRef":{"kind":"Deployment","name":"a"},
         "metrics":[{"type":"External","external":{ {{Metric(queue)}},"target":{"type":"Value","value":"1"} } }]} }
        """;

    static string Binding(string role, string kind, string who) => $$"""
        {"metadata":{"name":"b"},"roleRef":{"kind":"ClusterRole","name":"{{role}}"},"subjects":[{"kind":"{{kind}}","name":"{{who}}"}]}
        """;

    async Task<string> SendAsync(string user, int code, string method, string path, string? body = null)
    {
        using var client = api.Client(api.Keyring, user, user == "admin" ? Caller.Masters : "dev");
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        var type = method == "PATCH" ? "application/merge-patch+json" : "application/json";
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        using var response = await client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(code == (int)response.StatusCode, $"{method} {path}: {text}");
        return text;
    }
}
