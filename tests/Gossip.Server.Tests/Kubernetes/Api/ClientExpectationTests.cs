using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Proxying;
using Gossip.Kubernetes.Tests.Security;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Details of the API that Kubernetes' own clients and its conformance suite rely on.</summary>
public sealed class ClientExpectationTests : ServedTest
{
    const string Definitions = "apis/apiextensions.k8s.io/v1/customresourcedefinitions";

    const string Schema = """
        {"description": "A thing", "type": "object", "properties": {"spec": {"type": "object", "required": ["size"],
         "properties": {"size": {"type": "string", "pattern": "a|b"}}}}}
        """;

    Task<JsonNode> DefineAsync(string schema) => CreateAsync(Definitions, $$"""
        metadata: {name: things.example.com}
        spec:
          {group: example.com, scope: Namespaced, names: {plural: things, kind: Thing},
           versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {{schema.ReplaceLineEndings(" ")}} } }]}
        """);

    [Theory]
    [InlineData(Schema, Schema)]
    [InlineData("""{"type": "object", "description": "Any", "x-kubernetes-preserve-unknown-fields": true}""", """{"type": "object"}""")]
    [InlineData(
        """{"type": "object", "required": ["a"], "properties": {"a": {"type": "string", "nullable": true, "anyOf": [{"minLength": 1}]}}}""",
        """{"type": "object", "required": [], "properties": {"a": {}}}""")]
    public async Task OpenAPI_v2_is_JSON_by_default_and_has_what_that_version_can_say_of_a_schema(string schema, string expected)
    {
        await DefineAsync(schema);
        var published = (await Served.GetAsync("openapi/v2")).Body["definitions"]!["com.example.v1.Thing"]!.AsObject();

        Assert.True(published.Remove("x-kubernetes-group-version-kind"));
        foreach (var field in (string[])["apiVersion", "kind", "metadata"]) (published["properties"] as JsonObject)?.Remove(field);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), published), published.ToJsonString());
    }

    [Theory, InlineData("openapi/v2"), InlineData("openapi/v3"), InlineData("apis")]
    public async Task A_client_with_the_ETag_gets_a_body_only_after_a_change(string path)
    {
        using var first = await Served.Http.GetAsync(path);
        Served.Http.DefaultRequestHeaders.Add("If-None-Match", $"\"other\", W/{first.Headers.ETag!.Tag}");
        using var same = await Served.Http.GetAsync(path);
        Assert.Equal(HttpStatusCode.NotModified, same.StatusCode);

        await DefineAsync(Schema);
        using var changed = await Served.Http.GetAsync(path);
        Assert.Equal(HttpStatusCode.OK, changed.StatusCode);
        Assert.NotEqual(first.Headers.ETag, changed.Headers.ETag);
    }

    [Fact]
    public async Task A_definition_keeps_written_conditions_beside_its_own()
    {
        await DefineAsync(Schema);
        var written = await OkAsync(PatchAsync($"{Definitions}/things.example.com/status", "{status: {conditions: [{message: mine}]}}"));
        Assert.Equal(["NamesAccepted", "Established", "mine"], written["status"]!["conditions"]!.AsArray().Select(
            one => $"{one!["type"] ?? one["message"]}"));
    }

    [Theory]
    [InlineData("apis/networking.k8s.io/v1/namespaces/default/ingresses", "status",
        "{defaultBackend: {service: {name: web, port: {number: 80}}}}", "{loadBalancer: {ingress: [{ip: 192.0.2.1}]}}", "192.0.2.1")]
    [InlineData("apis/certificates.k8s.io/v1/certificatesigningrequests", "approval",
        "{signerName: example.com/a, request: YQ==}", "{conditions: [{type: Approved, status: 'True'}]}", "Approved")]
    public async Task A_status_write_sets_annotations_but_not_the_spec(string path, string part, string spec, string status, string shown)
    {
        var created = await CreateAsync(path, $"metadata: {{name: a}}\nspec: {spec}");
        var written = await OkAsync(PatchAsync(
            $"{path}/a/{part}", $"{{metadata: {{annotations: {{a: b}}}}, spec: {{ingressClassName: c, username: d}}, status: {status}}}"));

        Assert.Equal("b", $"{written["metadata"]!["annotations"]!["a"]}");
        Assert.Contains(shown, written["status"]!.ToJsonString(), StringComparison.Ordinal);
        Assert.True(JsonNode.DeepEquals(created["spec"], written["spec"]));
    }

    [Fact]
    public async Task A_status_put_keeps_the_maps_that_it_omits_and_a_patch_can_remove_them()
    {
        const string Ingresses = "apis/networking.k8s.io/v1/namespaces/default/ingresses";
        const string Spec = "spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}";
        await CreateAsync(Ingresses, $"metadata: {{name: a, labels: {{l: old}}, annotations: {{n: old}}}}\n{Spec}");

        var put = await OkAsync(SendAsync(
            HttpMethod.Put, $"{Ingresses}/a/status", $"metadata: {{name: a, annotations: {{n: new}}}}\n{Spec}\nstatus: {{}}"));
        var patched = await OkAsync(PatchAsync($"{Ingresses}/a/status", "{metadata: {labels: null}}"));

        Assert.Equal(("old", "new"), ($"{put["metadata"]!["labels"]?["l"]}", $"{put["metadata"]!["annotations"]!["n"]}"));
        Assert.Null(patched["metadata"]!["labels"]);
    }

    [Fact]
    public async Task A_posted_event_is_found_by_its_controller_and_changes_only_where_it_is_patched()
    {
        const string Events = "apis/events.k8s.io/v1/namespaces/default/events";
        var created = await CreateAsync(Events, "metadata: {name: e}\nreportingController: mine\neventTime: '2017-09-19T13:49:16.000000Z'");
        Assert.Single((await Served.GetAsync("api/v1/namespaces/default/events?fieldSelector=source%3Dmine")).Body["items"]!.AsArray());

        var patched = (await OkAsync(PatchAsync($"{Events}/e", "{series: {count: 2}}"))).AsObject();
        Assert.True(patched.Remove("series"));
        patched["metadata"]!["resourceVersion"] = created["metadata"]!["resourceVersion"]!.DeepClone();
        Assert.True(JsonNode.DeepEquals(created, patched), patched.ToJsonString());
    }

    [Fact]
    public async Task A_review_has_no_table_form() => await FailsAsync(406, "no table form", Served.SendAsync(
        HttpMethod.Post, "apis/authorization.k8s.io/v1/selfsubjectaccessreviews", "{}",
        accept: "application/json;as=Table;v=v1;g=meta.k8s.io"));

    [Fact]
    public async Task The_version_has_no_empty_field() =>
        Assert.All((await Served.GetAsync("version")).Body.AsObject(), field => Assert.NotEmpty($"{field.Value}"));

    [Theory]
    [InlineData("""<a href="/x">href="/y"</a>""", """<a href="/p/x">href="/y"</a>""")]
    [InlineData("""<IMG alt="a src=/y >" SRC=/x><form action = '/z'>""", """<IMG alt="a src=/y >" SRC=/p/x><form action = '/p/z'>""")]
    [InlineData("""<!-- <a href=/x> --><script src="/s">"<a href=/y>"</script>""",
        """<!-- <a href=/x> --><script src="/p/s">"<a href=/y>"</script>""")]
    public void Only_links_in_tags_are_rewritten(string page, string expected) =>
        Assert.Equal(expected, HtmlLinks.Rewrite(page, link => $"/p{link}"));

    [Fact]
    public void A_page_that_would_grow_too_much_is_left_as_it_is()
    {
        var (page, prefix, calls) = (string.Concat(Enumerable.Repeat("<a href=/>", 10_000)), new string('0', 8 << 10), 0);

        Assert.Same(page, HtmlLinks.Rewrite(page, link => $"/{calls++ % 10}{prefix}{link}"));
        Assert.InRange(calls, 1, 513);
    }

    [Theory]
    [InlineData(true, "Host", "localhost:1", "", 200)]
    [InlineData(true, "Origin", "http://localhost", "Go-http-client/1.1", 200)]
    [InlineData(true, "Origin", "http://localhost", "Mozilla/5.0", 403)]
    [InlineData(true, "Sec-Fetch-Site", "cross-site", "", 403)]
    [InlineData(false, "Host", "localhost:1", "", 403)]
    [InlineData(false, "Origin", "http://localhost", "Go-http-client/1.1", 403)]
    public async Task Credentials_lift_the_guard_except_for_a_page(bool isKnown, string header, string value, string agent, int code)
    {
        await using var api = SecuredApi.Start();
        using var client = api.Client(api.Keyring, isKnown ? "ann" : null);
        using var request = new HttpRequestMessage(HttpMethod.Get, "version");
        request.Headers.TryAddWithoutValidation(header, value);
        request.Headers.TryAddWithoutValidation("User-Agent", agent);

        using var response = await client.SendAsync(request);
        Assert.Equal(code, (int)response.StatusCode);
    }

    [Fact, SystemTest]
    public async Task A_pod_that_cannot_run_here_is_accepted_and_says_why()
    {
        const string Pods = "api/v1/namespaces/default/pods", Container = """ "containers": [{"name": "c", "image": "i"}] """;
        await using var cluster = await RealCluster.StartAsync(1);
        (string Name, string Field, string Why)[] cases =
        [
            ("csi", """ "volumes": [{"name": "v", "csi": {"driver": "d"}}] """, "spec.volumes[0].csi: is not a supported volume type"),
            ("gpu", """ "runtimeClassName": "nvidia" """, "nvidia"),
        ];
        foreach (var (name, field, _) in cases)
            await OkAsync(cluster.PostAsync(Pods, $$"""{"metadata": {"name": "{{name}}"}, "spec": { {{Container}}, {{field}} } }"""));

        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        foreach (var (name, _, why) in cases)
            while (!$"{(await cluster.GetAsync($"{Pods}/{name}")).Body["status"]}".Contains(why, StringComparison.Ordinal))
                await Task.Delay(25, patience.Token);
        Assert.DoesNotContain((await cluster[0].LookAsync()).Pods, pod => pod.Ready);
    }

    [Fact]
    public async Task A_certificate_request_names_its_caller_whatever_it_claims()
    {
        const string Requests = "apis/certificates.k8s.io/v1/certificatesigningrequests";
        var created = await CreateAsync(Requests, "metadata: {name: a}\nspec: {username: forged, extra: {a: [forged]}}");
        var patched = await OkAsync(PatchAsync($"{Requests}/a", "{spec: {groups: [forged]}}"));

        Assert.Equal(Kubernetes.Security.Caller.Unsecured.Name, $"{created["spec"]!["username"]}");
        Assert.DoesNotContain("forged", $"{created}{patched}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deletion_with_a_misspelled_dry_run_deletes_nothing()
    {
        await CreateAsync("api/v1/namespaces/default/configmaps", "metadata: {name: a}");
        await FailsAsync(422, "must be All", SendAsync(HttpMethod.Delete, "api/v1/namespaces/default/configmaps/a?dryRun=true"));
        await OkAsync(Served.GetAsync("api/v1/namespaces/default/configmaps/a"));
    }

    [Fact, SystemTest]
    public async Task A_list_of_Leases_shows_the_last_write_through_its_node()
    {
        const string Leases = "apis/coordination.k8s.io/v1/namespaces/default/leases";
        await using var cluster = await RealCluster.StartAsync(3);
        for (var i = 0; i < 20; i++)
        {
            await OkAsync(cluster.PostAsync(Leases, """{"metadata": {"name": "a"}}"""));
            Assert.Single(await ListAsync());
            await OkAsync(cluster.SendAsync(0, HttpMethod.Patch, $"{Leases}/a", """{"spec": {"holderIdentity": "me"}}"""));
            Assert.Equal("me", $"{Assert.Single(await ListAsync())!["spec"]!["holderIdentity"]}");
            await OkAsync(cluster.SendAsync(0, HttpMethod.Delete, $"{Leases}/a"));
            Assert.Empty(await ListAsync());
        }

        async Task<JsonArray> ListAsync() => (await cluster.GetAsync(Leases)).Body["items"]!.AsArray();
    }
}
