using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.CustomKinds;

/// <summary>A kind that a user defines, and its objects.</summary>
public class CustomKindTests
{
    const string Shops = "/apis/shops.example/v1/namespaces/default/shops";
    const string Definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: shops.shops.example}
        spec:
          group: shops.example
          scope: Namespaced
          names: {kind: Service, plural: shops, singular: shop, shortNames: [sh]}
          versions:
          - name: v1
            served: true
            storage: true
            subresources: {status: {}, scale: {specReplicasPath: .spec.tills, statusReplicasPath: .status.open}}
            additionalPrinterColumns:
            - {name: Tills, type: integer, jsonPath: .spec.tills}
            - {name: Open, type: string, jsonPath: '.status.conditions[?(@.type=="Open")].status'}
            schema:
              openAPIV3Schema:
                type: object
                required: [spec]
                properties:
                  spec:
                    type: object
                    required: [town]
                    properties:
                      town: {type: string, description: Where it is., enum: [Rome, Oslo]}
                      tills: {type: integer, default: 2, minimum: 1, maximum: 9}
                      phone: {type: string, pattern: '^[0-9]+$'}
                      labels: {type: object, additionalProperties: {type: string}}
                  status: {type: object, x-kubernetes-preserve-unknown-fields: true}
          - name: v1beta1
            served: true
            storage: false
            schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
        """;

    static string Shop(string spec) => $$"""{"apiVersion":"shops.example/v1","kind":"Service","metadata":{"name":"a"},"spec":{{spec}}}""";

    static async Task<ServedCluster> StartAsync()
    {
        var served = await ServedCluster.StartAsync();
        var (code, made) = await served.SendAsync(
            HttpMethod.Post, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Definition, "application/yaml");
        Assert.True(code == HttpStatusCode.Created, made.ToJsonString());
        return served;
    }

    [Fact]
    public async Task Defaults_are_filled_in_and_what_the_schema_does_not_know_is_dropped()
    {
        await using var served = await StartAsync();
        var (code, made) = await served.PostAsync(Shops, Shop("""{"town":"Rome","labels":{"a":"b"},"odd":1}"""));
        Assert.Equal((HttpStatusCode.Created, """{"labels":{"a":"b"},"tills":2,"town":"Rome"}"""), (code, made["spec"]!.ToJsonString()));
        var (_, older) = await served.GetAsync(Shops.Replace("/v1/", "/v1beta1/", StringComparison.Ordinal) + "/a");
        Assert.Equal(("shops.example/v1beta1", "Service", "Rome"),
            ((string)older["apiVersion"]!, (string)older["kind"]!, (string)older["spec"]!["town"]!));
        var (_, services) = await served.GetAsync("/api/v1/namespaces/default/services");
        // Another group's kind of that name.
        Assert.Equal("kubernetes", (string)Assert.Single((JsonArray)services["items"]!)!["metadata"]!["name"]!);
    }

    [Theory, InlineData(-1, 422), InlineData(0, 201), InlineData(int.MaxValue, 201), InlineData(1L << 31, 422)]
    public async Task The_replicas_must_fit_a_scale_whatever_the_schema_allows(long tills, int code)
    {
        await using var served = await ServedCluster.StartAsync();
        var unbounded = Definition.Replace(", minimum: 1, maximum: 9", "", StringComparison.Ordinal);
        await served.SendAsync(HttpMethod.Post, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", unbounded, "application/yaml");

        var (actual, _) = await served.PostAsync(Shops, Shop($$"""{"town":"Rome","tills":{{tills}}}"""));

        Assert.Equal(code, (int)actual);
    }

    [Theory]
    [InlineData("""{"town":"Paris"}""", "spec.town")]
    [InlineData("{}", "spec.town")]
    [InlineData("""{"town":"Rome","tills":10}""", "spec.tills")]
    [InlineData("""{"town":"Rome","tills":"2"}""", "spec.tills")]
    [InlineData("""{"town":"Rome","phone":"x1"}""", "spec.phone")]
    [InlineData("""{"town":"Rome","labels":{"a":1}}""", "spec.labels.a")]
    public async Task What_does_not_fit_the_schema_is_refused_with_its_field(string spec, string field)
    {
        await using var served = await StartAsync();
        var (code, status) = await served.PostAsync(Shops, Shop(spec));
        Assert.Equal(((HttpStatusCode)422, field), (code, (string)status["details"]!["causes"]![0]!["field"]!));
    }

    [SystemTest]
    [Fact]
    public async Task Kubectl_uses_it_like_any_other_kind()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var served = await StartAsync();
        var kubectl = served.Kubectl!;
        await kubectl.OkAsync("apply -f -", Shop("""{"town":"Oslo"}"""));
        await kubectl.OkAsync("scale shop a --replicas=3");
        await served.SendAsync(
            HttpMethod.Patch, $"{Shops}/a/status", """{"status":{"conditions":[{"type":"Open","status":"True"}]}}""",
            "application/merge-patch+json");
        Assert.Matches(@"NAME\s+TILLS\s+OPEN\na\s+3\s+True", await kubectl.OkAsync("get sh"));
        Assert.Matches("town.*string(.|\n)*Where it is", await kubectl.OkAsync("explain shops.spec"));
        Assert.Contains("odd", (await kubectl.RunAsync("apply -f -", Shop("""{"town":"Oslo","odd":1}"""))).Error, StringComparison.Ordinal);
        await kubectl.OkAsync("wait --for=condition=Established crd/shops.shops.example --timeout=5s");
        await kubectl.OkAsync("delete crd shops.shops.example");
        Assert.Empty(served.Cluster.View().Objects);
        Assert.Equal(HttpStatusCode.NotFound, (await served.Http.GetAsync(Shops)).StatusCode);
    }

    [Theory]
    [InlineData("group: shops.example", "group: apps", "spec.group")]
    [InlineData("{name: shops.shops.example}", "{name: shops}", "metadata.name")]
    [InlineData("storage: false", "storage: true", "spec.versions")]
    [InlineData("scope: Namespaced", "conversion: {strategy: Webhook}\n  scope: Namespaced", "spec.conversion.webhook.clientConfig")]
    public async Task A_definition_that_cannot_be_kept_is_refused(string right, string wrong, string field)
    {
        await using var served = await ServedCluster.StartAsync();
        var (code, status) = await served.SendAsync(
            HttpMethod.Post, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                Definition.Replace(right, wrong, StringComparison.Ordinal),
            "application/yaml");
        Assert.Equal((HttpStatusCode)422, code);
        Assert.Contains(field, status["details"]!["causes"]!.ToJsonString(), StringComparison.Ordinal);
    }
}
