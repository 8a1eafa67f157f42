using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Tests.Watching;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>What Kubernetes accepts is accepted, and comes back as Kubernetes writes it.</summary>
public sealed class KubernetesShapeTests : ServedTest
{
    const string Core = "/api/v1/namespaces/default", Rbac = "/apis/rbac.authorization.k8s.io/v1";
    const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Things = "/apis/test.example/v1/things";
    const string Pod = """
        {runtimeClassName: process, restartPolicy: '', hostNetwork: false, nodeSelector: {}, tolerations: null, containers: [{name: c,
         command: [x], args: [], imagePullPolicy: '', resources: {limits: {cpu: 0.5, memory: 1024Mi}}, env: [{name: A, value: ''},
         {name: B, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: '0'}}}],
         livenessProbe: {exec: {command: [x]}, timeoutSeconds: 0}}]}
        """;

    [Theory]
    [InlineData($"{Rbac}/namespaces/default/rolebindings", "roleRef: {kind: Role, name: r}, subjects: [{kind: ServiceAccount, name: a}]",
        "roleRef.apiGroup", "rbac.authorization.k8s.io")]
    [InlineData($"{Core}/services", "spec: {type: '', ports: [{port: 80, targetPort: 0, protocol: ''}]}",
        "spec.ports", "[{port:80,protocol:TCP,targetPort:80}]")]
    [InlineData($"{Core}/configmaps", "data: {a: null}", "data", "{a:}")]
    [InlineData($"{Core}/pods", $"spec: {Pod}", "spec.serviceAccountName", "default")]
    [InlineData($"{Core}/pods", $"spec: {Pod}", "spec.containers.0.resources",
        "{limits:{cpu:500m,memory:1Gi},requests:{cpu:500m,memory:1Gi}}")]
    [InlineData($"{Core}/pods", $"spec: {Pod}", "spec.containers.0.env.0", "{name:A}")]
    [InlineData("/apis/networking.k8s.io/v1/namespaces/default/networkpolicies", "spec: {egress: [{}]}",
        "spec.policyTypes", "[Ingress,Egress]")]
    [InlineData("/apis/storage.k8s.io/v1/csidrivers", "spec: {}", "spec.attachRequired", "true")]
    public async Task Empty_values_get_their_defaults(string path, string document, string field, string expected)
    {
        // The namespace is there for cluster-scoped kinds too, as in many charts.
        JsonNode? found = await CreateAsync(
            path, $"{{metadata: {{generateName: x-, namespace: default, annotations: {{Example.com/a: b}}}}, {document}}}");
        Assert.Equal("x-", $"{found["metadata"]!["generateName"]}");
        foreach (var step in field.Split('.')) found = found is JsonArray items ? items[int.Parse(step, null)] : found?[step];
        Assert.Equal(expected, Plain(found));
    }

    [Theory]
    [InlineData($"{Core}/pods", $"spec: {Pod}")]
    [InlineData($"{Core}/replicationcontrollers", "spec: {template: {metadata: {labels: {a: b}, annotations: {}}, spec: " + Pod + "}}")]
    public async Task Writing_back_what_was_read_changes_no_stored_byte(string path, string document)
    {
        var shown = await CreateAsync(path, $"{{metadata: {{name: x}}, {document}}}");
        var before = Stored();
        await OkAsync(SendAsync(HttpMethod.Put, $"{path}/x", shown.ToJsonString()));
        Assert.Equal(before, Stored());

        string Stored() => ManifestMapper.ToJson(Served.Cluster.View().Objects.Single()).ToJsonString();
    }

    [Fact]
    public async Task Events_are_the_same_in_both_groups()
    {
        const string Events = "/apis/events.k8s.io/v1/namespaces/default/events";
        Served.Cluster.WithEvent(new ObjectName("Node", "", "n1"), "NodeReady", "it is");
        await CreateAsync(Events, """
            {metadata: {name: 'system:a.1'}, regarding: {kind: Pod, name: p}, note: 'a,b', reason: 'x,y',
             eventTime: '2026-01-01T00:00:00.000000Z'}
            """);
        await OkAsync(PatchAsync($"{Events}/system:a.1", "{series: {count: 2}}"));

        var core = (await OkAsync(Served.GetAsync($"{Core}/events?fieldSelector=reason=x%5C,y")))["items"]!.AsArray().Single()!;
        Assert.Equal("v1 p a,b 2", $"{core["apiVersion"]} {core["involvedObject"]!["name"]} {core["message"]} {core["series"]!["count"]}");
        var own = (await OkAsync(Served.GetAsync($"{Events}?fieldSelector=regarding.kind=Node")))["items"]!.AsArray().Single()!;
        Assert.Equal("events.k8s.io/v1 it is 2", $"{own["apiVersion"]} {own["note"]} {own["deprecatedCount"]}");
    }

    [Theory]
    [InlineData($"{Core}/secrets", "type=Opaque", "type: Opaque")]
    [InlineData($"{Core}/pods", "spec.hostNetwork=false,spec.serviceAccountName=default", $"spec: {Pod}")]
    [InlineData("/apis/certificates.k8s.io/v1/certificatesigningrequests", "spec.signerName=a.io/b", "spec: {signerName: a.io/b}")]
    public async Task Field_selectors_see_defaults(string path, string selector, string document)
    {
        await CreateAsync(path, $"{{metadata: {{name: x}}, {document}}}");
        Assert.Single((await OkAsync(Served.GetAsync($"{path}?fieldSelector={selector}")))["items"]!.AsArray());
    }

    [Fact]
    public async Task OpenAPI_v2_is_served_as_JSON_too()
    {
        var definitions = (await OkAsync(Served.GetAsync("/openapi/v2", "application/json")))["definitions"]!;
        var target = $"{definitions["io.k8s.api.core.v1.Pod"]!["properties"]!["spec"]!["$ref"]}";
        Assert.NotNull(definitions[target["#/definitions/".Length..]]!["properties"]!["containers"]);
    }

    [Theory, InlineData("/openapi/v2"), InlineData("/openapi/v3/api/v1")]
    public async Task A_model_has_the_name_that_Kubernetes_gives_it(string path)
    {
        var document = await OkAsync(Served.GetAsync(path, "application/json"));
        var models = document["definitions"] ?? document["components"]!["schemas"]!;
        var current = models["io.k8s.api.core.v1.Event"]!.AsObject();

        Assert.True(current.ContainsKey("x-kubernetes-group-version-kind"));
        Assert.Null(models["io.k8s.corev1.Event"]);
    }

    [Fact]
    public async Task The_deprecated_watch_path_is_a_watch()
    {
        using var watch = await OpenWatch.StartAsync(Served, "/api/v1/watch/namespaces/default/secrets");
        await CreateAsync($"{Core}/secrets", "{metadata: {name: a}}");
        Assert.Equal("ADDED a", await watch.TellAsync());
    }

    [Fact]
    public async Task A_kind_that_is_only_stored_says_so()
    {
        using var body = new StringContent(
            "{metadata: {name: p}, spec: {priorityLevelConfiguration: {name: a}}}", null, "application/yaml");
        using var response = await Served.Http.PostAsync("/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas", body);
        Assert.Single(response.Headers.Warning, warning => warning.Text.Contains("NOT ENFORCED", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Server_side_apply_follows_a_definitions_list_and_map_types()
    {
        await CreateAsync(Definitions, Definition("""
            doors: {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name, side], items: {type: object,
             properties: {name: {type: string}, side: {type: string, default: left}, size: {type: integer}}}},
            tags: {type: array, x-kubernetes-list-type: set, items: {type: string}},
            owner: {type: object, x-kubernetes-map-type: atomic, additionalProperties: {type: string}}
            """));
        await OkAsync(ApplyAsync("one", "doors: [{name: front, size: 1}], tags: [a], owner: {a: b}"));
        await OkAsync(ApplyAsync("two", "doors: [{name: back}], tags: [b]"));
        await FailsAsync(409, ".spec.doors[name=\"front\",side=\"left\"].size", ApplyAsync("two", "doors: [{name: front, size: 2}]"));
        await FailsAsync(409, ".spec.owner", ApplyAsync("two", "owner: {c: d}"));
        Assert.Equal("{doors:[{name:back,side:left}],tags:[b]}", Plain((await OkAsync(ApplyAsync("one", "")))["spec"]));
        await FailsAsync(422, "spec.tags[1]: Duplicate value", PatchAsync($"{Things}/t", "{spec: {tags: [b, b]}}"));

        Task<(System.Net.HttpStatusCode, JsonNode)> ApplyAsync(string manager, string spec) =>
            SendAsync(
                HttpMethod.Patch, $"{Things}/t?fieldManager={manager}", $"{{spec: {{{spec}}}}}", "application/apply-patch+yaml");
    }

    [Fact]
    public async Task A_custom_resources_nulls_are_pruned_and_a_stricter_schema_applies_only_to_what_changes()
    {
        const string Fields =
            "a: {type: string}, b: {type: object, properties: {n: {type: string, nullable: true, default: x}}}, "
            + "c: {type: string, pattern: '^[[:alpha:]]+$'}";
        await CreateAsync(Definitions, Definition(Fields + ", at: {type: string}"));
        var made = await CreateAsync(Things, "{metadata: {name: t}, spec: {a: null, b: {n: null}, c: abc, at: soon}}");
        Assert.Equal("{at:soon,b:{n:null},c:abc}", Plain(made["spec"]));

        var stricter = Definition(Fields + ", at: {type: string, format: date-time}, d: {type: integer, default: 1}");
        await OkAsync(SendAsync(HttpMethod.Put, $"{Definitions}/things.test.example", stricter));
        Assert.Equal(1, (int)(await OkAsync(Served.GetAsync($"{Things}/t")))["spec"]!["d"]!);
        await OkAsync(PatchAsync($"{Things}/t", "{spec: {a: new}}"));
        await FailsAsync(422, "spec.at: must be of type date-time", PatchAsync($"{Things}/t", "{spec: {at: later}}"));
        await FailsAsync(422, "spec.c", PatchAsync($"{Things}/t", "{spec: {c: '1'}}"));
    }

    static string Definition(string fields) =>
        "{metadata: {name: things.test.example}, spec: {group: test.example, scope: Cluster, names: {kind: Thing, plural: things}, "
        + "versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: "
        + "{spec: {type: object, properties: {" + fields + "}}}}}}]}}";

    /// <summary>Without quotes, and with sorted keys.</summary>
    static string Plain(JsonNode? node) => node switch
    {
        JsonObject fields => $"{{{string.Join(',', fields.Select(one => $"{one.Key}:{Plain(one.Value)}").Order(StringComparer.Ordinal))}}}",
        JsonArray items => $"[{string.Join(',', items.Select(Plain))}]",
        _ => node?.ToString() ?? "null",
    };
}
