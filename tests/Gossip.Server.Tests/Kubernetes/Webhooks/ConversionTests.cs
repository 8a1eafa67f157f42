using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Watching;
using static Gossip.Kubernetes.Tests.Webhooks.ExtensionServer;

namespace Gossip.Kubernetes.Tests.Webhooks;

/// <summary>A kind whose <c>spec.town</c> of v1 is <c>spec.city</c> in v2.</summary>
public sealed class ConversionTests : WebhookTest
{
    const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Own = $"{Definitions}/shops.test.example";
    const string V1 = "/apis/test.example/v1/namespaces/default/shops", V2 = "/apis/test.example/v2/namespaces/default/shops";

    bool isBroken;

    [Fact]
    public async Task Reads_writes_and_watches_are_in_the_version_that_was_asked_for()
    {
        await CreateAsync(Definitions, Definition("v1"));
        using var watch = await OpenWatch.StartAsync(Served, $"{V2}?watch=1");

        Assert.Equal("{city:Rome}", Spec(await CreateAsync(V2, "{metadata: {name: a}, spec: {city: Rome}}")));
        Assert.Equal("{city:Rome}", Spec((await watch.NextAsync())!["object"]!));
        Assert.Equal("{town:Rome}", Spec(await OkAsync(Served.GetAsync($"{V1}/a"))));
        Assert.Equal("{city:Oslo}", Spec(await OkAsync(PatchAsync($"{V2}/a", "{spec: {city: Oslo}}"))));
        await OkAsync(PatchAsync($"{V2}/a/status", "{status: {open: true}}"));
        var listed = (await OkAsync(Served.GetAsync(V2)))["items"]![0]!;
        Assert.Equal(("test.example/v2", "{city:Oslo}", true), ($"{listed["apiVersion"]}", Spec(listed), (bool)listed["status"]!["open"]!));
        Assert.Equal("v2", $"{(await OkAsync(Served.GetAsync("/apis/test.example")))["preferredVersion"]!["version"]}");
    }

    [Fact]
    public async Task An_object_moves_to_a_new_storage_version_when_it_is_written()
    {
        await CreateAsync(Definitions, Definition("v1"));
        await CreateAsync(V1, "{metadata: {name: a}, spec: {town: Rome}}");
        await CreateAsync(V1, "{metadata: {name: b}, spec: {town: Oslo}}");
        await OkAsync(SendAsync(HttpMethod.Put, Own, Definition("v2")));
        await OkAsync(PatchAsync($"{V1}/a", "{}"));

        Assert.Equal("""["v1","v2"]""", (await OkAsync(PatchAsync($"{Own}/status", "{}")))["status"]!["storedVersions"]!.ToJsonString());
        await FailsAsync(422, "must keep v1", PatchAsync(Own, $"{{spec: {{versions: [{Version("v2", "city", "v2")}]}}}}"));

        isBroken = true;
        var moved = await OkAsync(Served.GetAsync($"{V2}/a"));
        Assert.Equal("{city:Rome}", Spec(moved));
        Assert.DoesNotContain("storedVersion", moved.ToJsonString(), StringComparison.Ordinal);
        Assert.Equal("{town:Oslo}", Spec(await OkAsync(Served.GetAsync($"{V1}/b"))));
        await FailsAsync(500, "conversion webhook for test.example/v1, Kind=Shop failed: broken", Served.GetAsync(V2));
        await OkAsync(SendAsync(HttpMethod.Delete, $"{V1}/b"));
        Assert.Equal("""["v2"]""", (await OkAsync(Served.GetAsync(Own)))["status"]!["storedVersions"]!.ToJsonString());
    }

    [Fact]
    public async Task Top_level_fields_are_converted_in_a_list_of_objects_that_are_stored_in_different_versions()
    {
        static string Flat(string name, string field, string storage) =>
            $"{{name: {name}, served: true, storage: {(name == storage ? "true" : "false")}, "
            + "schema: {openAPIV3Schema: {type: object, properties: {" + field + ": {type: string}}}}}";
        static string Versions(string storage) => $"{{spec: {{versions: [{Flat("v1", "town", storage)}, {Flat("v2", "city", storage)}]}}}}";
        await CreateAsync(Definitions, Definition("v1"));
        await OkAsync(PatchAsync(Own, Versions("v1")));
        await CreateAsync(V2, "{metadata: {name: empty}}");
        await OkAsync(SendAsync(HttpMethod.Delete, $"{V2}/empty"));

        await CreateAsync(V1, "{metadata: {name: a}, town: Rome}");
        await OkAsync(PatchAsync(Own, Versions("v2")));
        await CreateAsync(V1, "{metadata: {name: b}, town: Oslo}");

        foreach (var (path, expected) in ((string, string[])[])[(V1, ["Rome/", "Oslo/"]), (V2, ["/Rome", "/Oslo"])])
            Assert.Equal(expected,
                (await OkAsync(Served.GetAsync(path)))["items"]!.AsArray().Select(one => $"{one!["town"]}/{one["city"]}"));
    }

    [Fact]
    public async Task An_admission_webhook_gets_the_version_that_its_rule_names_unless_it_matches_exactly()
    {
        await CreateAsync(Definitions, Definition("v1"));
        var moves = Server.Serve(_ => Allow("""[{"op":"replace","path":"/spec/town","value":"Bern"}]"""));
        await CreateAsync(Configuration("Mutating", "m", moves, "shops", versions: "v1"));
        var denies = Server.Serve(_ => Deny("no"));
        await CreateAsync(Configuration("Validating", "v", denies, "shops", more: "matchPolicy: Exact", versions: "v1"));

        Assert.Equal("{city:Bern}", Spec(await CreateAsync(V2, "{metadata: {name: a}, spec: {city: Rome}}")));
        await FailsAsync(403, "no", PostAsync(V1, "{metadata: {name: b}, spec: {town: Rome}}"));
    }

    [Fact]
    public async Task A_watch_outlives_other_definitions_and_ends_when_its_own_changes()
    {
        await CreateAsync(Definitions, Definition("v1"));
        using var watch = await OpenWatch.StartAsync(Served, $"{V1}?watch=1");
        await CreateAsync(Definitions, Definition("v1").Replace("test.example", "other.example", StringComparison.Ordinal));
        await CreateAsync(V1, "{metadata: {name: a}, spec: {}}");
        Assert.Equal("ADDED a", await watch.TellAsync());

        await OkAsync(SendAsync(HttpMethod.Put, Own, Definition("v2")));
        Assert.Equal("END", await watch.TellAsync());
    }

    static string Spec(JsonNode shop) => shop["spec"]!.ToJsonString().Replace("\"", "", StringComparison.Ordinal);

    string Definition(string storage) => $$"""
        metadata: {name: shops.test.example}
        spec:
          group: test.example
          scope: Namespaced
          names: {kind: Shop, plural: shops}
          conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {{Server.Serve(Convert)}} } }
          versions: [{{Version("v1", "town", storage)}}, {{Version("v2", "city", storage)}}]
        """;

    static string Version(string name, string field, string storage) =>
        $"{{name: {name}, served: true, storage: {(name == storage ? "true" : "false")}, subresources: {{status: {{}}}}, "
        + "schema: {openAPIV3Schema: {type: object, properties: {status: {type: object, properties: {open: {type: boolean}}}, "
        + "spec: {type: object, properties: {" + field + ": {type: string}}}}}}}";

    JsonObject Convert(JsonNode request)
    {
        if (isBroken) return new() { ["result"] = new JsonObject { ["status"] = "Failure", ["message"] = "broken" } };
        var (version, objects) = ((string)request["desiredAPIVersion"]!, request["objects"]!.DeepClone().AsArray());
        var (from, to) = version.EndsWith('2') ? ("town", "city") : ("city", "town");
        foreach (var shop in objects)
        {
            shop!["apiVersion"] = version;
            var part = shop["spec"] ?? shop;
            part[to] = part[from]?.DeepClone(); // The old field is pruned.
        }
        return new() { ["result"] = new JsonObject { ["status"] = "Success" }, ["convertedObjects"] = objects };
    }
}
