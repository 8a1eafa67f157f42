using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Applying;

/// <summary>Several managers, each of which applies the fields that it cares for.</summary>
public class ServerSideApplyTests
{
    const string Maps = "/api/v1/namespaces/default/configmaps", Type = "application/apply-patch+yaml";
    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web, labels: {app: web}}
        spec:
          replicas: 2
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              containers: [{name: c, image: "nginx:1", ports: [{containerPort: 53}, {containerPort: 53, protocol: UDP}]}]
        """;

    static Task<(HttpStatusCode Code, JsonNode Body)> ApplyAsync(ServedCluster served, string by, string data, string more = "") =>
        served.SendAsync(
            HttpMethod.Patch, $"{Maps}/m?fieldManager={by}{more}",
                $$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"m"},"data":{{data}}}""", Type);

    static string DataOf(JsonNode map) => map["data"]?.ToJsonString() ?? "";

    [Fact]
    public async Task What_is_not_there_is_made_and_what_is_the_same_stays_at_its_version()
    {
        await using var served = await ServedCluster.StartAsync();
        var (code, made) = await ApplyAsync(served, "a", """{"x":"1"}""");
        Assert.Equal((HttpStatusCode.Created, """{"x":"1"}"""), (code, DataOf(made)));
        Assert.Equal("""{"f:data":{"f:x":{}}}""", made["metadata"]!["managedFields"]![0]!["fieldsV1"]!.ToJsonString());
        var (again, same) = await ApplyAsync(served, "a", """{"x":"1"}""");
        Assert.Equal((HttpStatusCode.OK, made.ToJsonString()), (again, same.ToJsonString()));
    }

    [Fact]
    public async Task A_manager_drops_what_it_applies_no_more_and_leaves_what_others_own()
    {
        await using var served = await ServedCluster.StartAsync();
        await ApplyAsync(served, "a", """{"x":"1","shared":"s"}""");
        await ApplyAsync(served, "b", """{"y":"2","shared":"s"}""");
        Assert.Equal("""{"shared":"s","y":"2"}""", DataOf((await ApplyAsync(served, "a", "{}")).Body));
        Assert.Equal("""{"y":"3"}""", DataOf((await ApplyAsync(served, "b", """{"y":"3"}""")).Body));
    }

    [Fact]
    public async Task Another_value_than_its_owners_is_a_conflict_unless_it_is_forced()
    {
        await using var served = await ServedCluster.StartAsync();
        await ApplyAsync(served, "a", """{"x":"1"}""");
        var (code, status) = await ApplyAsync(served, "b", """{"x":"2"}""");
        Assert.Equal(HttpStatusCode.Conflict, code);
        Assert.Equal("Apply failed with 1 conflict: conflict with \"a\" using v1: .data.x", (string)status["message"]!);
        Assert.Equal(("FieldManagerConflict", ".data.x"),
            ((string)status["details"]!["causes"]![0]!["reason"]!, (string)status["details"]!["causes"]![0]!["field"]!));
        Assert.Equal("""{"x":"2"}""", DataOf((await ApplyAsync(served, "b", """{"x":"2"}""", "&force=true")).Body));
        Assert.Equal(HttpStatusCode.Conflict, (await ApplyAsync(served, "a", """{"x":"1"}""")).Code); // it is b's now
    }

    [Fact]
    public async Task Who_writes_a_field_in_another_way_owns_it_too()
    {
        await using var served = await ServedCluster.StartAsync();
        await ApplyAsync(served, "a", """{"x":"1","y":"1"}""");
        await served.SendAsync(HttpMethod.Patch, $"{Maps}/m?fieldManager=editor", """{"data":{"x":"9"}}""", "application/merge-patch+json");
        var (code, status) = await ApplyAsync(served, "a", """{"x":"1","y":"1"}""");
        Assert.Equal(HttpStatusCode.Conflict, code);
        Assert.Contains("\"editor\"", (string)status["message"]!, StringComparison.Ordinal);
        Assert.Equal("""{"x":"9"}""", DataOf((await ApplyAsync(served, "a", "{}")).Body));
    }

    [Theory]
    [InlineData("", 422, "fieldManager")]
    [InlineData("?fieldManager=a", 400, "managedFields")]
    public async Task What_cannot_be_applied_is_refused(string query, int code, string word)
    {
        await using var served = await ServedCluster.StartAsync();
        var (answer, status) = await served.SendAsync(
            HttpMethod.Patch, $"{Maps}/m{query}", "apiVersion: v1\nkind: ConfigMap\nmetadata: {managedFields: [{}]}\n", Type);
        Assert.Equal(code, (int)answer);
        Assert.Contains(word, (string)status["message"]!, StringComparison.Ordinal);
    }

    [SystemTest]
    [Fact]
    public async Task Kubectl_applies_on_the_server_and_takes_over_what_it_applied_itself()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var served = await ServedCluster.StartAsync();
        var kubectl = served.Kubectl!;
        await kubectl.OkAsync("apply -f -", Web);
        var changed = Web.Replace("replicas: 2", "replicas: 3", StringComparison.Ordinal).Replace(", labels: {app: web}}\nspec",
            "}\nspec", StringComparison.Ordinal);
        Assert.Equal("deployment.apps/web serverside-applied\n", await kubectl.OkAsync("apply --server-side -f -", changed));
        Assert.Equal("3", await kubectl.OkAsync("get deploy web -o jsonpath={.spec.replicas}"));
        Assert.Equal("", await kubectl.OkAsync("get deploy web -o jsonpath={.metadata.labels}")); // dropped, since it was its own
        var version = await kubectl.OkAsync("get deploy web -o jsonpath={.metadata.resourceVersion}");
        await kubectl.OkAsync("apply --server-side -f -", changed);
        Assert.Equal(version, await kubectl.OkAsync("get deploy web -o jsonpath={.metadata.resourceVersion}"));

        var other = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {replicas: 5}\n";
        var refused = await kubectl.RunAsync("apply --server-side --field-manager=scaler -f -", other);
        Assert.NotEqual(0, refused.Code);
        Assert.Contains(".spec.replicas", refused.Error, StringComparison.Ordinal);
        await kubectl.OkAsync("apply --server-side --force-conflicts --field-manager=scaler -f -", other);
        Assert.Equal("5", await kubectl.OkAsync("get deploy web -o jsonpath={.spec.replicas}"));
        Assert.Equal("UDP", await kubectl.OkAsync("get deploy web -o jsonpath={..ports[1].protocol}"));
    }
}
