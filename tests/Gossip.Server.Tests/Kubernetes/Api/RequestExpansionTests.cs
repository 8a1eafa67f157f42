using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Patching;
using Gossip.Kubernetes.Protobuf;
using k8s.Models;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>A request that fits the limit of a body cannot make the node build much more than that.</summary>
public sealed class RequestExpansionTests : ServedTest
{
    const string ConfigMaps = "/api/v1/namespaces/default/configmaps";

    /// <summary>From a text and a count, what the node builds. Null if it refuses.</summary>
    static readonly Dictionary<string, Func<string, int, JsonNode?>> Shapes = new()
    {
        ["aliases"] = (text, n) => Read(Aliases(text, n)),
        ["merge keys"] = (text, n) => Read($"a: &a {{k: {text}}}\nb: [{Each(n, _ => "{<<: *a},")}]"),
        ["protobuf"] = (_, n) => Protobuf(n * 20),
        ["copy"] = (text, n) => Patched(() => JsonPatch.Apply(
            new JsonObject { ["a"] = new JsonArray(text) },
            [.. Enumerable.Range(0, n).Select(_ => new JsonObject { ["op"] = "copy", ["from"] = "/a", ["path"] = "/a/-" })])),
        ["strategic"] = (text, n) => Patched(() => Strategic(text, n)),
        ["defaults"] = (text, n) => JsonNode.Parse($"[{Each(n, _ => "{},")}{{}}]") is var items
            && StructuralSchema.TryComplete(items, JsonNode.Parse(ListSchema(text))!.AsObject(), new(ExpansionBudget.RequestBytes))
                ? items : null,
    };

    public static TheoryData<string> Names => [.. Shapes.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void What_is_built_is_bounded_for_any_size_and_count(string shape)
    {
        Assert.NotNull(Shapes[shape]("x", 2));
        Assert.Null(Shapes[shape](new string('x', 100_000), 10_000));
        var random = new Random(7);
        for (var i = 0; i < 8; i++)
        {
            var (text, count) = (new string('x', random.Next(1, 1 << random.Next(2, 18))), random.Next(1, 1 << random.Next(2, 13)));
            var before = GC.GetAllocatedBytesForCurrentThread();

            var built = Shapes[shape](text, count);

            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 128 << 20);
            Assert.InRange(ExpansionBudget.SizeOf(built), 0, ExpansionBudget.CommandBytes);
        }
    }

    [Fact]
    public async Task Aliases_are_refused_in_every_kind_of_write()
    {
        await CreateAsync(ConfigMaps, Aliases("x", 2));
        var body = Aliases(new string('x', 500_000), 2_000);

        await FailsAsync(400, "larger than 4 MiB", PostAsync(ConfigMaps, body));
        await FailsAsync(400, "larger than 4 MiB", SendAsync(HttpMethod.Put, $"{ConfigMaps}/a", body));
        await FailsAsync(400, "more than 100000 values", PostAsync(ConfigMaps, $"{{\"x\": [{Each(101_000, _ => "0,")}0]}}"));
        foreach (var type in (string[])["merge-patch+json", "strategic-merge-patch+json", "apply-patch+yaml"])
            await FailsAsync(
                400, "larger than 4 MiB", SendAsync(HttpMethod.Patch, $"{ConfigMaps}/a?fieldManager=m", body, $"application/{type}"));
    }

    [Fact]
    public Task An_apply_with_too_many_fields_is_refused() => FailsAsync(400, "more than 50000 managed fields", SendAsync(
        HttpMethod.Patch, $"{ConfigMaps}/a?fieldManager=m", $"{{\"x\": {{{Each(50_000, i => $"\"{i}\":0,")}\"a\":0}}}}",
        "application/apply-patch+yaml"));

    [Fact]
    public async Task An_object_whose_defaults_do_not_fit_is_refused()
    {
        await CreateAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", $$"""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: shops.a.example}
            spec:
              group: a.example
              scope: Cluster
              names: {kind: Shop, plural: shops}
              versions:
              - name: v1
                served: true
                storage: true
                schema: { openAPIV3Schema: { type: object, properties: { spec: {{ListSchema(new string('x', 100_000))}} } } }
            """);
        static string Shop(int items) => $"metadata: {{name: s{items}}}\nspec: [{Each(items, _ => "{},")}]";

        await CreateAsync("/apis/a.example/v1/shops", Shop(2));
        await FailsAsync(413, "gets defaults of over 4 MiB", PostAsync("/apis/a.example/v1/shops", Shop(10_000)));
    }

    [Fact]
    public void Applying_a_long_list_in_another_order_does_not_compare_every_pair()
    {
        var names = Enumerable.Range(0, 5_000).Select(i => $"f{i}").ToArray();
        static JsonObject Metadata(IEnumerable<string> names) =>
            new() { ["finalizers"] = new JsonArray([.. names.Select(n => (JsonNode)n)]) };
        var (live, config, shape) = (Metadata(names), Metadata(names.Reverse()), new Kubernetes.Applying.Shape(typeof(V1ObjectMeta)));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var merged = Kubernetes.Applying.OwnedFields.Merge(live, config, shape);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 32 << 20);
        Assert.True(JsonNode.DeepEquals(config, merged));
    }

    [Fact]
    public void The_kinds_that_a_namespaces_component_may_create_are_those_of_the_role_edit()
    {
        var rules = Kubernetes.Security.Access.DefaultRoles.Of("ClusterRole")
            .Single(role => role.Below("metadata", "name").AsText() == "system:aggregate-to-edit")["rules"]!.AsArray();
        static bool Has(JsonNode? rule, string list, string value) => rule![list]!.AsArray().Any(each => each.AsText() == value);

        Assert.All(Kubernetes.Kinds.ServedKinds.All, kind => Assert.Equal(
            rules.Any(rule => Has(rule, "apiGroups", kind.Group) && Has(rule, "resources", kind.Plural) && Has(rule, "verbs", "update")),
            Formats.EditRole.Writes(kind.Kind)));
    }

    static string Each(int count, Func<int, string> make) => string.Concat(Enumerable.Range(0, count).Select(make));

    static string Aliases(string text, int count) =>
        $"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata:\n  a: &a {text}\n{Each(count, i => $"  k{i}: *a\n")}";

    static string ListSchema(string text) =>
        $$"""{ "type": "array", "items": { "type": "object", "properties": { "a": { "type": "string", "default": "{{text}}" } } } }""";

    static JsonObject? Read(string body) => ManifestReader.Read("body", Encoding.UTF8.GetBytes(body)).Manifests.FirstOrDefault()?.Root;

    /// <summary>A pod's spec whose containers take two bytes each.</summary>
    static JsonObject? Protobuf(int containers)
    {
        var spec = KubernetesProtobuf.Find("v1", "Pod")!.FindFieldByName("spec").MessageType;
        try
        {
            return MessageReader.Read(ByteString.CopyFromUtf8(Each(containers, _ => "\u0012\0")), spec);
        }
        catch (BadProtobuf)
        {
            return null;
        }
    }

    /// <summary>A patch that names one container again and again.</summary>
    static JsonObject Strategic(string text, int count)
    {
        var spec = Read($"containers: [{{name: a, env: [{{name: A, value: {text}}}]}}]")!;
        StrategicMergePatch.Apply(spec, Read($"containers: [{Each(count, _ => "{name: a, env: []},")}]")!, typeof(V1PodSpec));
        return spec;
    }

    static JsonObject? Patched(Func<JsonObject> patch)
    {
        try
        {
            return patch();
        }
        catch (BadPatch)
        {
            return null;
        }
    }
}
