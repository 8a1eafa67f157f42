using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Bounds;

/// <summary>What a namespace's quotas and ranges refuse, and what they fill in.</summary>
[Collection(nameof(TwoNodes))]
public class NamespaceBoundsTests(TwoNodes nodes) : IAsyncLifetime
{
    readonly RealCluster served = nodes.Cluster;
    string core = "", apps = "";

    string Sets => $"{apps}/replicasets";

    public async ValueTask InitializeAsync() => (core, apps) = await nodes.NamespaceAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    static string Set(int replicas, string resources)
    {
        const string set = """
            {"metadata":{"name":"web"},"spec":{"replicas":REPLICAS,"selector":{"matchLabels":{"a":"b"}},
             "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i","resources":RESOURCES}]}}}}
            """;
        return set.Replace("REPLICAS", $"{replicas}", StringComparison.Ordinal).Replace("RESOURCES", resources, StringComparison.Ordinal);
    }

    async Task WithAsync(string kind, string spec) =>
        await nodes.OkAsync("POST", $"{core}/{kind}", $$"""{"metadata":{"name":"bound"},"spec":{{spec}}}""");

    static string Pod(string name, string resources) =>
        $$"""{"metadata":{"name":"{{name}}"},"spec":{"containers":[{"name":"c","image":"i","resources":{{resources}} }]} }""";

    async Task ForbiddenAsync(string plural, string body, string message)
    {
        var (code, status) = await served.PostAsync($"{core}/{plural}", body);
        Assert.Equal(HttpStatusCode.Forbidden, code);
        Assert.Contains(message, (string)status["message"]!, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_quota_rejects_pods_beyond_it_and_a_workload_says_which_it_lacks()
    {
        await WithAsync("resourcequotas", """{"hard":{"pods":"3","cpu":"1","secrets":"1"}}""");
        Assert.Equal(HttpStatusCode.Created, (await served.PostAsync(Sets, Set(5, """{"limits":{"cpu":"400m"}}"""))).Code);
        var (_, quota) = await served.GetAsync($"{core}/resourcequotas/bound");
        Assert.Equal("""{"pods":"2","cpu":"800m","secrets":"0"}""", quota["status"]!["used"]!.ToJsonString());
        var pods = (await served.GetAsync($"{core}/pods")).Body["items"]!.AsArray();
        Assert.Equal(["400m", "400m"], pods.Select(pod => (string?)pod!["spec"]!["containers"]![0]!["resources"]!["requests"]!["cpu"]));
        var status = (await served.GetAsync($"{Sets}/web")).Body["status"]!;
        Assert.Equal((2, "ReplicaFailure"), ((int)status["replicas"]!, (string?)status["conditions"]![0]!["type"]));

        await ForbiddenAsync("pods", Pod("big", """{"requests":{"cpu":"300m"}}"""),
            "exceeded quota: bound, requested: cpu=300m, used: cpu=800m, limited: cpu=1");
        await ForbiddenAsync("pods", Pod("vague", "{}"), "failed quota: bound: must specify cpu for: c");
        Assert.Equal(HttpStatusCode.Created, (await served.PostAsync($"{core}/pods", Pod("free", """{"requests":{"cpu":"0"}}"""))).Code);
        Assert.Equal(HttpStatusCode.Created, (await served.PostAsync($"{core}/secrets", """{"metadata":{"name":"a"}}""")).Code);
        await ForbiddenAsync("secrets", """{"metadata":{"name":"b"}}""", "requested: secrets=1, used: secrets=1");
    }

    [Theory, InlineData("pods", "{}"), InlineData("secrets", "{}"), InlineData("secrets", """{"gossip.dev/consistency":"strong"}""")]
    public async Task Concurrent_creates_through_one_node_do_not_exceed_a_quota(string plural, string annotations)
    {
        await WithAsync("resourcequotas", $$"""{"hard":{"{{plural}}":"3"} }""");
        string Document(int i) =>
            plural == "pods" ? Pod($"p{i}", "{}") : $$"""{"metadata":{"name":"s{{i}}","annotations":{{annotations}} } }""";

        var responses = await Task.WhenAll(Enumerable.Range(0, 16).Select(i => served.PostAsync($"{core}/{plural}", Document(i))));

        Assert.Equal(3, responses.Count(response => response.Code == HttpStatusCode.Created));
        Assert.Equal(13, responses.Count(response => response.Code == HttpStatusCode.Forbidden));
    }

    [Fact]
    public async Task Concurrent_writes_of_one_object_count_once()
    {
        await WithAsync("resourcequotas", """{"hard":{"secrets":"1"}}""");

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => served.PostAsync($"{core}/secrets", """{"metadata":{"name":"a"}}""")));

        Assert.Equal([HttpStatusCode.Created, .. Enumerable.Repeat(HttpStatusCode.Conflict, 7)], responses.Select(one => one.Code).Order());
    }

    [Theory]
    [InlineData("requests.storage", "1Gi", "persistentvolumeclaims", "requests.storage=2Gi")]
    [InlineData("local.storageclass.storage.k8s.io/persistentvolumeclaims", "0", "persistentvolumeclaims", "persistentvolumeclaims=1")]
    [InlineData("services.nodeports", "1", "services", "services.nodeports=2"), InlineData("services.loadbalancers", "0", "services", "=1")]
    public async Task A_quota_counts_storage_and_ports(string resource, string hard, string plural, string requested)
    {
        await WithAsync("resourcequotas", $$"""{"hard":{"{{resource}}":"{{hard}}"} }""");
        var spec = plural == "services"
            ? """{"type":"LoadBalancer","ports":[{"name":"a","port":1},{"name":"b","port":2}]}"""
            : """{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"2Gi"}}}""";
        await ForbiddenAsync(plural, $$"""{"metadata":{"name":"x"},"spec":{{spec}} }""", $"{requested}, used:");
    }

    [Fact]
    public async Task A_range_gives_defaults_to_pods_and_not_to_templates_and_rejects_what_is_beyond_it()
    {
        await WithAsync("limitranges", """
            {"limits":[{"type":"Container","defaultRequest":{"cpu":"250m"},"max":{"cpu":"1"},"min":{"cpu":"50m"},
             "maxLimitRequestRatio":{"cpu":"4"}}]}
            """);
        var (_, set) = await served.PostAsync(Sets, Set(1, "{}"));
        Assert.Equal("{}", set["spec"]!["template"]!["spec"]!["containers"]![0]!["resources"]!.ToJsonString());
        Assert.Equal(HttpStatusCode.Created, (await served.PostAsync($"{core}/pods", Pod("bare", "{}"))).Code);
        var pods = (await served.GetAsync($"{core}/pods")).Body["items"]!.AsArray();
        var filled = JsonNode.Parse("""{"limits":{"cpu":"1"},"requests":{"cpu":"250m"}}""");
        Assert.Equal(2, pods.Count(pod => JsonNode.DeepEquals(filled, pod!["spec"]!["containers"]![0]!["resources"])));
        await ForbiddenAsync("pods", Pod("a", """{"limits":{"cpu":"2"}}"""), "per Container is 1, but limit is 2");
        await ForbiddenAsync("pods", Pod("b", """{"requests":{"cpu":"10m"}}"""), "is 50m, but request is 10m");
        await ForbiddenAsync("pods", Pod("c", """{"requests":{"cpu":"100m"}}"""), "but provided ratio is 10.0");
        var aboveDefault = await served.PostAsync($"{core}/pods", Pod("d", """{"requests":{"cpu":"3"}}"""));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, aboveDefault.Code);
    }

    [Fact]
    public async Task A_pod_with_only_limits_that_is_sent_back_stays_the_same_pod()
    {
        var (_, made) = await served.PostAsync($"{core}/pods", Pod("bare", """{"limits":{"memory":"0.5Gi"}}"""));
        Assert.Equal("512Mi", (string?)made["spec"]!["containers"]![0]!["resources"]!["requests"]!["memory"]);
        var (_, back) = await served.SendAsync(0, HttpMethod.Put, $"{core}/pods/bare", made.ToJsonString());
        Assert.Equal((string?)made["metadata"]!["uid"], (string?)back["metadata"]!["uid"]);
    }
}
