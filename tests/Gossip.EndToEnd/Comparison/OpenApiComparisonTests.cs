using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Protobuf;
using YamlDotNet.Serialization;

namespace Gossip.EndToEnd.Comparison;

/// <summary>The OpenAPI documents of a real kube-apiserver and of a node. Ours may also have newer fields and former names.</summary>
[SystemTest]
[Costly("ApiComparisonTests")]
public sealed class OpenApiComparisonTests
{
    const string Json = "application/json", Protobuf = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";
    const string Kinds = "x-kubernetes-group-version-kind";

    const string Thing = """
        {"type": "object", "required": ["spec"], "properties": {
          "metadata": {"type": "object", "properties": {"name": {"type": "string", "maxLength": 20}}},
          "spec": {"type": "object", "required": ["size", "mode", "note"], "properties": {
            "size": {"type": "integer", "format": "int32", "minimum": 1},
            "mode": {"type": "string", "enum": ["a", "b"], "default": "a"},
            "note": {"type": "string", "nullable": true},
            "port": {"x-kubernetes-int-or-string": true},
            "amount": {"x-kubernetes-int-or-string": true, "anyOf": [{"type": "integer"}, {"type": "string"}], "pattern": "^[0-9]+m?$"},
            "any": {"x-kubernetes-preserve-unknown-fields": true},
            "open": {"type": "object", "x-kubernetes-preserve-unknown-fields": true, "properties": {"a": {"type": "string"}}},
            "openList": {"type": "array", "x-kubernetes-preserve-unknown-fields": true, "items": {"type": "string"}},
            "labels": {"type": "object", "additionalProperties": {"type": "string"}, "x-kubernetes-map-type": "atomic"},
            "maybes": {"type": "object", "required": ["a"], "additionalProperties": {"type": "string", "nullable": true}},
            "loose": {"type": "object", "additionalProperties": true},
            "choice": {"type": "object", "oneOf": [{"required": ["a"]}, {"required": ["default"]}],
              "properties": {"a": {"type": "string"}, "default": {"type": "boolean"}}},
            "inner": {"type": "object", "x-kubernetes-embedded-resource": true, "properties": {"data": {"type": "string"}}},
            "openInner": {"type": "object", "x-kubernetes-embedded-resource": true, "x-kubernetes-preserve-unknown-fields": true},
            "ports": {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
              "items": {"type": "object", "required": ["name"], "properties": {"name": {"type": "string"}}}}},
            "x-kubernetes-validations": [{"rule": "self.size > 0"}]}}}
        """;

    static readonly Dictionary<string, MessageDescriptor> Messages = Descriptors.Load("openapi-v2.protoset");

    static readonly Deserializer Yaml = new();

    readonly List<string> wrong = [];

    [Fact]
    public async Task Models_have_the_names_types_and_markers_that_Kubernetes_gives_them()
    {
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var twins = new ApiTwins(link);
        await twins.StartAsync();
        await twins.DefineAsync("Open", Version("""{"type": "object", "x-kubernetes-preserve-unknown-fields": true}"""));
        await twins.DefineAsync("Thing", Version(Thing));
        await LocalCluster.UntilAsync("Kubernetes publishes the kinds", async () =>
            (await GetAsync(twins.Kubernetes, "openapi/v2")).Below("definitions", "com.example.v1.Thing") is not null
            && (await GetAsync(twins.Kubernetes, "openapi/v3")).Below("paths", "apis/example.com/v1") is not null);

        var (theirs, ours) = (await GetAsync(twins.Kubernetes, "openapi/v2"), await GetAsync(twins.Gossip, "openapi/v2"));
        CompareModels("v2", theirs["definitions"]!.AsObject(), ours["definitions"]!.AsObject(), hasAll: true);
        ComparePaths(theirs, ours);
        CompareModels("protobuf", await ProtobufModelsAsync(twins.Kubernetes), await ProtobufModelsAsync(twins.Gossip), hasAll: true);
        foreach (var (root, _) in (await GetAsync(twins.Gossip, "openapi/v3"))["paths"]!.AsObject())
        {
            theirs = await GetAsync(twins.Kubernetes, $"openapi/v3/{root}");
            ours = await GetAsync(twins.Gossip, $"openapi/v3/{root}");
            CompareModels(root, theirs["components"]!["schemas"]!.AsObject(), ours["components"]!["schemas"]!.AsObject(), hasAll: false);
            ComparePaths(theirs, ours);
        }

        // On purpose: by Kubernetes' version 2, an older kubectl rejects an object that omits a required field with a default.
        foreach (var document in (string[])["v2", "protobuf"])
            Assert.True(wrong.Remove($"""{document} com.example.v1.Thing.properties.spec.required: ["size","mode"] / ["size"]"""));
        Assert.True(wrong.Count == 0, $"Given as Kubernetes / Gossip.\n{string.Join('\n', wrong)}");
    }

    static JsonObject Version(string schema) => new() { ["schema"] = new JsonObject { ["openAPIV3Schema"] = JsonNode.Parse(schema) } };

    /// <param name="hasAll">If not, ours needs only the models that it refers to.</param>
    void CompareModels(string document, JsonObject theirs, JsonObject ours, bool hasAll)
    {
        Assert.NotEmpty(theirs);
        foreach (var (name, model) in theirs)
            if (hasAll || ours.ContainsKey(name)) Compare($"{document} {name}", model, ours[name]);
        foreach (var (name, model) in ours)
            if (model![Kinds] is not null && !theirs.ContainsKey(name)) wrong.Add($"{document} {name}: only ours has this model of a kind");
        foreach (var reference in References(ours).Distinct())
            if (!ours.ContainsKey(reference[(reference.LastIndexOf('/') + 1)..])) wrong.Add($"{document}: {reference} does not resolve");
    }

    void ComparePaths(JsonNode theirs, JsonNode ours)
    {
        string[][] compared =
            [[Kinds], ["x-kubernetes-action"], ["consumes"], ["responses", "200", "schema"], ["responses", "200", "content", Json]];
        foreach (var (path, operations) in ours["paths"]!.AsObject())
            foreach (var (method, operation) in operations!.AsObject())
            {
                var real = theirs.Below("paths", path, method);
                foreach (var part in compared.Where(part => method == "patch" || part is not ["consumes"]))
                    Compare($"{method} {path} {part[^1]}", real.Below(part), operation.Below(part));
                if (method == "patch") Compare($"{method} {path}", real.Below("requestBody"), operation.Below("requestBody"));
            }
    }

    void Compare(string at, JsonNode? theirs, JsonNode? ours)
    {
        if (theirs is JsonObject some && ours is JsonObject others)
        {
            var isProperties = at.EndsWith(".properties", StringComparison.Ordinal);
            var mayHaveNewerFields = isProperties && at.Contains(" io.k8s.", StringComparison.Ordinal);
            foreach (var key in some.Concat(mayHaveNewerFields ? [] : others).Select(one => one.Key).Distinct())
                if (isProperties || key != "description") Compare($"{at}.{key}", some[key], others[key]);
        }
        else if (!JsonNode.DeepEquals(Sorted(theirs), Sorted(ours))) wrong.Add($"{at}: {theirs?.ToJsonString()} / {ours?.ToJsonString()}");
    }

    /// <summary>No list of a schema has an order, and an empty one is as good as none.</summary>
    static JsonNode? Sorted(JsonNode? node) => node switch
    {
        JsonArray { Count: 0 } => null,
        JsonArray items => new JsonArray([.. items.Select(Sorted).OrderBy(item => item?.ToJsonString(), StringComparer.Ordinal)]),
        JsonObject fields => new JsonObject(
            fields.OrderBy(one => one.Key, StringComparer.Ordinal).Select(one => KeyValuePair.Create(one.Key, Sorted(one.Value)))),
        _ => node?.DeepClone(),
    };

    static IEnumerable<string> References(JsonNode? node) => node switch
    {
        JsonArray items => items.SelectMany(References),
        JsonObject fields => fields.SelectMany(one => one is { Key: "$ref", Value: JsonValue to } ? [$"{to}"] : References(one.Value)),
        _ => [],
    };

    static async Task<JsonNode> GetAsync(HttpClient server, string path) => JsonNode.Parse(await ApiTwins.GetAsync(server, path, Json))!;

    static async Task<JsonObject> ProtobufModelsAsync(HttpClient server)
    {
        var document = ByteString.CopyFrom(await ApiTwins.GetAsync(server, "openapi/v2", Protobuf));
        var definitions = Fields(document, Messages["openapi.v2.Document"].FindFieldByName("definitions")).Single();
        // One at a time, because the reader limits the size of a message.
        var models = Fields(definitions, Messages["openapi.v2.Definitions"].FindFieldByName("additional_properties"))
            .Select(model => MessageReader.Read(model, Messages["openapi.v2.NamedSchema"]));
        return new JsonObject(models.Select(model => KeyValuePair.Create($"{model["name"]}", SchemaOf(model["value"]))));
    }

    static IEnumerable<ByteString> Fields(ByteString message, FieldDescriptor field)
    {
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is var tag and not 0)
            if (WireFormat.GetTagFieldNumber(tag) == field.FieldNumber) yield return input.ReadBytes();
            else input.SkipLastField();
    }

    /// <summary>What client-go reads of a schema.</summary>
    static JsonNode? SchemaOf(JsonNode? message)
    {
        if (message is null) return null;
        var schema = new JsonObject
        {
            ["$ref"] = message["Ref"]?.DeepClone(),
            ["type"] = message["type"]?.DeepClone(),
            ["format"] = message["format"]?.DeepClone(),
            ["required"] = message["required"]?.DeepClone(),
            ["default"] = message["default"] is { } usual ? ValueOf(usual) : null,
            ["enum"] = new JsonArray([.. (message["enum"] as JsonArray ?? []).Select(ValueOf)]),
            ["items"] = SchemaOf(message.Below("items", "schema")?[0]),
            ["additionalProperties"] = SchemaOf(message.Below("additionalProperties", "schema")),
            ["properties"] = new JsonObject((message.Below("properties", "additionalProperties") as JsonArray ?? [])
                .Select(one => KeyValuePair.Create($"{one!["name"]}", SchemaOf(one["value"])))),
        };
        foreach (var extension in message["vendorExtension"] as JsonArray ?? [])
            schema[$"{extension!["name"]}"] = ValueOf(extension["value"]);
        return schema;
    }

    static JsonNode? ValueOf(JsonNode? any) =>
        System.Text.Json.JsonSerializer.SerializeToNode(Yaml.Deserialize<object>($"{any!["yaml"]}"));
}
