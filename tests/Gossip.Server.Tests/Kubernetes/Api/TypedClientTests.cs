using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>What typed Go clients do: they write back whole objects, as protobuf.</summary>
[Collection(nameof(TwoNodes))]
public sealed class TypedClientTests(TwoNodes nodes)
{
    static JsonNode PodOf(string name, string container = "", string spec = "") => JsonNode.Parse($$"""
        {"apiVersion":"v1","kind":"Pod","metadata":{"name":"{{name}}","labels":{"static":"true"},"annotations":{"path":"one"} },
         "spec":{ {{spec}} "terminationGracePeriodSeconds":1,"containers":[{ {{container}} "name":"a","image":"a:1"}]} }
        """)!;

    static JsonNode[] Readiness(TwoNodes.Response pod, string status) => [.. (pod.Body.Below("status", "conditions") as JsonArray ?? [])
        .OfType<JsonNode>().Where(one => one["type"].AsText() is "Ready" or "ContainersReady" && one["status"].AsText() == status)];

    async Task<TwoNodes.Response> OkAsync(string method, string path, JsonNode body)
    {
        var response = await nodes.SendProtobufAsync(method, path, body);
        Assert.True(response.Code is HttpStatusCode.OK or HttpStatusCode.Created, $"{method} {path}: {response.Body}");
        return response;
    }

    [Fact]
    public async Task A_pod_is_annotated_patched_given_a_status_and_deleted_without_being_replaced()
    {
        var pods = $"{(await nodes.NamespaceAsync()).Core}/pods";
        var created = await OkAsync("POST", pods, PodOf("p", """
            "env":[{"name":"A","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.annotations['path']"}}}],
            "volumeMounts":[{"name":"v","mountPath":"/sub","subPathExpr":"$(A)/b"},{"name":"v","mountPath":"/all"}],
            """, """
            "volumes":[{"name":"v","emptyDir":{}}],"dnsPolicy":"None","dnsConfig":{"nameservers":["192.0.2.1"],"searches":["a.local"]},
            """));
        var pod = await nodes.UntilAsync($"{pods}/p", shown => Readiness(shown, "True").Length == 2);
        pod.Body["metadata"]!["annotations"]!["path"] = "two";
        Assert.Empty((await OkAsync("PUT", $"{pods}/p", pod.Body)).Warnings);
        await nodes.OkAsync("PATCH", $"{pods}/p", """
            {"metadata":{"creationTimestamp":null,"labels":{"patched":"true"}},"status":{},
             "spec":{"terminationGracePeriodSeconds":1,"containers":[{"name":"a","image":"a:2","resources":{}}]}}
            """, isStrategic: true);
        pod = await nodes.OkAsync("GET", $"{pods}/p/status");
        Assert.Equal(2, Readiness(pod, "True").Length);
        foreach (var condition in Readiness(pod, "True")) condition["status"] = "False";

        var written = await OkAsync("PUT", $"{pods}/p/status", pod.Body);

        Assert.Equal((2, created["metadata", "uid"]), (Readiness(written, "False").Length, written["metadata", "uid"]));
        await nodes.OkAsync("DELETE", $"{pods}?labelSelector=static%3Dtrue", """{"gracePeriodSeconds":1}""");
        await nodes.UntilGoneAsync($"{pods}/p");
    }

    [Fact]
    public async Task A_node_takes_a_resource_for_which_a_critical_pod_of_another_namespace_preempts()
    {
        const string Status = "/api/v1/nodes/n1/status", Foo = "scheduling.k8s.io/foo", Critical = "/api/v1/namespaces/kube-system/pods";
        const string Resources = $$""" "resources":{"requests":{"{{Foo}}":"2"},"limits":{"{{Foo}}":"2"} }, """;
        var pods = $"{(await nodes.NamespaceAsync()).Core}/pods";
        var node = (await nodes.OkAsync("GET", Status)).Body;
        node["status"]!["capacity"]![Foo] = "3";
        node["metadata"]!.AsObject().Remove("resourceVersion");
        Assert.Empty((await OkAsync("PUT", Status, node)).Warnings);
        await OkAsync("POST", pods, PodOf("low", Resources));
        await nodes.UntilAsync($"{pods}/low", pod => pod["status", "phase"] == "Running");

        await OkAsync("POST", Critical, PodOf("critical", Resources, """ "priorityClassName":"system-cluster-critical", """));

        await nodes.UntilAsync($"{Critical}/critical", pod => pod["status", "phase"] == "Running");
        await nodes.UntilGoneAsync($"{pods}/low");
        await nodes.OkAsync("DELETE", $"{Critical}/critical", """{"gracePeriodSeconds":0}""");
        await nodes.OkAsync("PATCH", Status, $$"""{"status":{"capacity":{"{{Foo}}":null} } }""", isStrategic: true);
    }

    [Fact]
    public async Task A_priority_class_takes_a_new_description_but_no_new_value()
    {
        const string Classes = "/apis/scheduling.k8s.io/v1/priorityclasses";
        var created = (await OkAsync("POST", Classes, JsonNode.Parse(
            """{"apiVersion":"scheduling.k8s.io/v1","kind":"PriorityClass","metadata":{"name":"typed"},"value":2}""")!)).Body;

        created["value"] = 20;
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await nodes.SendProtobufAsync("PUT", $"{Classes}/typed", created)).Code);
        (created["value"], created["description"]) = (2, "new");
        Assert.Equal("new", (await OkAsync("PUT", $"{Classes}/typed", created))["description"]);
        var patched = await nodes.OkAsync("PATCH", $"{Classes}/typed", """{"description":"newer"}""", isStrategic: true);

        Assert.Equal(("2", "newer"), (patched["value"], patched["description"]));
        await nodes.OkAsync("DELETE", $"{Classes}/typed", """{"gracePeriodSeconds":0}""");
    }

    [Fact]
    public async Task A_binding_may_leave_out_its_API_groups_and_name_a_role_that_does_not_exist()
    {
        const string Bindings = "/apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/rolebindings";
        var created = await OkAsync("POST", Bindings, JsonNode.Parse("""
            {"apiVersion":"rbac.authorization.k8s.io/v1","kind":"RoleBinding","metadata":{"name":"typed"},
             "roleRef":{"apiGroup":"","kind":"Role","name":"absent"},
             "subjects":[{"apiGroup":"","kind":"ServiceAccount","name":"default","namespace":"default"}]}
            """)!);

        Assert.Equal("rbac.authorization.k8s.io", created["roleRef", "apiGroup"]);
        await nodes.OkAsync("DELETE", $"{Bindings}/typed");
    }

    [Fact]
    public async Task A_quota_counts_a_pod_that_fits_no_node_until_it_is_deleted()
    {
        var (core, _) = await nodes.NamespaceAsync();
        static JsonNode Requesting(string name, string cpu, int dongles) => PodOf(name, $$"""
            "resources":{"limits":{"example.com/dongle":"{{dongles}}"},
              "requests":{"cpu":"{{cpu}}","memory":"252Mi","ephemeral-storage":"20Gi","example.com/dongle":"{{dongles}}"} },
            """);
        Task UntilUsedAsync(string used) => nodes.UntilAsync($"{core}/resourcequotas/q", quota => used == string.Join(' ',
            ((string[])["pods", "cpu", "memory", "ephemeral-storage", "requests.example.com/dongle", "resourcequotas"])
            .Select(resource => quota["status", "used", resource])));
        await OkAsync("POST", $"{core}/resourcequotas", JsonNode.Parse("""
            {"apiVersion":"v1","kind":"ResourceQuota","metadata":{"name":"q"},"spec":{"hard":{"pods":"5","resourcequotas":"1",
             "cpu":"1","memory":"600Mi","ephemeral-storage":"50Gi","requests.example.com/dongle":"3"}}}
            """)!);

        var pod = (await OkAsync("POST", $"{core}/pods", Requesting("p", "500m", 2))).Body;
        await UntilUsedAsync("1 500m 252Mi 20Gi 2 1");
        foreach (var excess in (JsonNode[])[Requesting("cpu", "600m", 1), Requesting("dongles", "500m", 2)])
            Assert.Equal(HttpStatusCode.Forbidden, (await nodes.SendProtobufAsync("POST", $"{core}/pods", excess)).Code);
        pod["spec"]!["containers"]![0]!["resources"]!["requests"]!["cpu"] = "100m";
        pod["metadata"]!.AsObject().Remove("resourceVersion");
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await nodes.SendProtobufAsync("PUT", $"{core}/pods/p", pod)).Code);

        await nodes.OkAsync("DELETE", $"{core}/pods/p", """{"gracePeriodSeconds":0}""");
        await UntilUsedAsync("0 0 0 0 0 1");
    }
}
