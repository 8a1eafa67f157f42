using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Applying;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.OpenApi;
using Gossip.Kubernetes.Tests.Api;
using k8s.Models;

namespace Gossip.Kubernetes.Tests.Applying;

/// <summary>Applies to subresources, nulls, order, and types whose shape changes.</summary>
public class ApplyDetailsTests
{
    const string Core = "/api/v1/namespaces/default", Web = "/apis/apps/v1/namespaces/default/deployments/web";
    const string Deployment = """
        {"metadata": {"name": "web", "labels": {"a": "b"}}, "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}},
         "template": {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}}}
        """;

    static JsonObject Json(string text) => JsonNode.Parse(text)!.AsObject();

    static Task<(HttpStatusCode Code, JsonNode Body)> ApplyAsync(ServedCluster served, string path, string by, string body) =>
        served.SendAsync(HttpMethod.Patch, $"{path}?fieldManager={by}", body, "application/apply-patch+yaml");

    static (JsonObject? Applied, IReadOnlyList<FieldConflict> Conflicts) Apply(JsonObject? live, string spec, string by, ServedKind kind) =>
        Ownership.Apply(
            live, Json($$"""{"metadata": {}, "spec": {{spec}} }"""), new FieldManager(by, Applies: true, ""), force: false, kind, default);

    static ServedKind KindWith(string field) => CustomResourceDefinitionKind.KindsOf(Json($$"""
        {"metadata": {"name": "xs.example.com"}, "spec": {"group": "example.com", "scope": "Cluster",
         "names": {"plural": "xs", "kind": "X"},
         "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object", "properties": {
          "spec": {"type": "object", "properties": {"f": {{field}} } } } } } }]} }
        """)).Single();

    [Fact]
    public async Task An_apply_to_the_scale_takes_the_replicas_from_their_owner()
    {
        const string Scale = """{"apiVersion": "autoscaling/v1", "kind": "Scale", "spec": {"replicas": 3}}""";
        await using var served = await ServedCluster.StartAsync();
        await ApplyAsync(served, Web, "a", Deployment);

        Assert.Equal(3, (await ApplyAsync(served, $"{Web}/scale", "s", Scale)).Body.Below("spec", "replicas").AsInteger());

        var (code, conflict) = await ApplyAsync(served, Web, "a", Deployment);
        Assert.Equal(HttpStatusCode.Conflict, code);
        Assert.Contains("\"s\"", conflict["message"].AsText(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("scale", """{"spec": {"replicas": 2}}""")]
    [InlineData("status", """{"status": {"conditions": [{"type": "example.com/Checked", "status": "True"}]}}""")]
    public void Kubectls_first_apply_to_a_subresource_keeps_what_it_applied_on_the_client_side(string subresource, string config)
    {
        var live = DeploymentKind.Instance.AsShown(Json(Deployment));
        live["metadata"]!["annotations"] = new JsonObject { ["kubectl.kubernetes.io/last-applied-configuration"] = Deployment };

        var applied = Ownership.Apply(
            live, Json(config), new FieldManager("kubectl", Applies: true, subresource), force: false, DeploymentKind.Instance, default);

        applied.Applied!["metadata"]!.AsObject().Remove("managedFields");
        applied.Applied.Remove("status");
        Assert.Equal($"{live}", $"{applied.Applied}");
    }

    [Fact]
    public async Task A_null_in_a_map_of_strings_is_applied_as_an_empty_string()
    {
        await using var served = await ServedCluster.StartAsync();
        await ApplyAsync(served, $"{Core}/configmaps/m", "a", """{"data": {"a": "1", "b": "1"}}""");

        var (_, map) = await ApplyAsync(served, $"{Core}/configmaps/m", "a", """{"data": {"a": null, "c": null}}""");

        Assert.Equal("""{"a":"","c":""}""", map["data"]!.ToJsonString());
    }

    [Fact]
    public async Task The_second_apply_to_a_default_account_is_no_write()
    {
        const string Account = $"{Core}/serviceaccounts/default", Config = """{"metadata": {"labels": {"a": "b"}}}""";
        await using var served = await ServedCluster.StartAsync();

        var first = await ApplyAsync(served, Account, "a", Config);

        Assert.Equal($"{first.Body}", $"{(await ApplyAsync(served, Account, "a", Config)).Body}");
    }

    /// <summary>The results are those of kube-apiserver 1.32.</summary>
    [Theory]
    [InlineData("axbycz", "cba", "xyczba")]
    [InlineData("axbycz", "bac", "xbyzac")]
    [InlineData("axbycz", "acnb", "axycznb")]
    [InlineData("xabyc", "cnab", "xycnab")]
    public void Other_managers_items_land_where_Kubernetes_puts_them(string live, string applied, string expected)
    {
        static JsonArray Items(string letters) => [.. letters.Select(letter => (JsonNode)$"{letter}")];

        var merged = OwnedFields.Merge(Items(live), Items(applied), new Shape(typeof(V1ObjectMeta)).Of("finalizers"));

        Assert.Equal(expected, string.Concat(merged.AsArray().Select(item => item.AsText())));
    }

    [Theory]
    [InlineData("""{"additionalProperties": {}, "x-kubernetes-map-type": "SHAPE"}""", "granular", """{"a": 1}""", """{"b": 1}""")]
    [InlineData("""{"items": {}, "x-kubernetes-list-type": "SHAPE"}""", "set", "[1]", "[2]")]
    public void What_becomes_atomic_belongs_to_the_owners_of_its_parts(string schema, string before, string first, string second)
    {
        var live = Apply(null, $$"""{"f": {{first}} }""", "a", KindWith(schema.Replace("SHAPE", before, StringComparison.Ordinal))).Applied;

        var after = Apply(live, $$"""{"f": {{second}} }""", "b", KindWith(schema.Replace("SHAPE", "atomic", StringComparison.Ordinal)));

        Assert.Equal(new FieldConflict("a", "example.com/v1", ".spec.f"), Assert.Single(after.Conflicts));
    }

    [Fact]
    public void The_owner_of_a_list_that_has_got_keys_still_removes_its_items()
    {
        var live = Apply(null, """{"f": [1, 2]}""", "a", KindWith("""{"items": {}}""")).Applied;

        var after = Apply(live, """{"f": [2, 3]}""", "a", KindWith("""{"items": {}, "x-kubernetes-list-type": "set"}""")).Applied;

        Assert.Equal("[2,3]", after.Below("spec", "f")!.ToJsonString());
    }

    [Fact]
    public void Every_keyed_list_of_Kubernetes_has_its_keys()
    {
        var lists = (
            from name in ModelCatalog.Names
            let model = typeof(V1Pod).Assembly.GetType($"k8s.Models.V{string.Concat(name.Split('.')[^2..])[1..]}")
            where model is not null
            from field in ModelCatalog.Find(name)!["properties"] as JsonObject ?? []
            where field.Value.Below("x-kubernetes-list-type").AsText() is "map" or "set"
            let keys = new Shape(model).Of(field.Key).Keys
            select (name, field.Key, IsKnown: keys?.SequenceEqual(StructuralSchema.MapKeys(field.Value!.AsObject())) == true)).ToArray();

        Assert.True(lists.Length > 50);
        Assert.DoesNotContain(lists, list => !list.IsKnown);
    }
}
