using System.Text;
using System.Text.Json.Nodes;
using FsCheck.Xunit;
using Google.Protobuf.Reflection;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Models;
using Gossip.Kubernetes.Protobuf;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Protobuf;

/// <summary>What kubectl sends as protobuf is read as the JSON that the same kubectl prints of it.</summary>
public class KubernetesProtobufTests
{
    static readonly string[] Created =
    [
        "deployment web --image=nginx:1 --image=redis --replicas=0",
        "deployment shop --image=nginx --port=80 -- sleep 1",
        "namespace shop",
        "configmap c --from-literal=a=1 --from-literal=b.c=",
        "secret generic s --from-literal=password=hunter2",
        "secret docker-registry r --docker-server=r.example --docker-username=u --docker-password=p",
        "service clusterip s --tcp=80:8080 --tcp=443",
        "service nodeport n --tcp=80:http --node-port=30080",
        "poddisruptionbudget b --min-available=50% --selector=app=web",
        "priorityclass high --value=100 --preemption-policy=Never",
    ];

    [SystemTest]
    [Fact]
    public async Task What_kubectl_creates_is_what_it_would_write_into_a_file()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var served = await ServedCluster.StartAsync();
        foreach (var what in Created)
        {
            var create = what.Contains(" -- ", StringComparison.Ordinal) ? what.Replace(" -- ", " {0} -- ", StringComparison.Ordinal)
                : what + " {0}";
            var file = JsonNode.Parse(await served.Kubectl!.OkAsync("create " + create.Replace("{0}", "--dry-run=client -o json")))!;
            await served.Kubectl.OkAsync("create " + create.Replace("{0}", "", StringComparison.Ordinal));
            var held = served.Cluster.View().Objects.Single(held => held.Name.Kind == (string)file["kind"]!
                && held.Name.Name == (string)file["metadata"]!["name"]!);
            var model = ServedKinds.Of(held.Name.Kind)!.Model;
            Assert.Equal(Plain(Defaults.Without((JsonObject)file, model)), Plain(ManifestMapper.ToJson(held)));
        }
    }

    /// <summary>Whatever a Go client of that version can send has a message, and comes out under the name that its JSON has.</summary>
    [Fact]
    public void Every_served_kind_has_a_descriptor_whose_fields_its_model_knows()
    {
        var (seen, unknown) = (new HashSet<(MessageDescriptor, Type)>(), new List<string>());
        foreach (var kind in ServedKinds.All) Walk(KubernetesProtobuf.Find(kind.ApiVersion, kind.Kind)!, kind.Model);
        Assert.Empty(unknown);
        Assert.NotNull(KubernetesProtobuf.Find("v1", "ServiceSpec")!.FindFieldByName("trafficDistribution")); // of 1.30

        void Walk(MessageDescriptor message, Type model)
        {
            if (!seen.Add((message, model))) return;
            foreach (var field in message.Fields.InDeclarationOrder())
                if (field.JsonName == "-") Walk(field.MessageType, model);
                else if (!ModelFields.Of(model).ContainsKey(field.JsonName)) unknown.Add($"{message.Name}.{field.JsonName}");
                else if (!field.IsMap && FieldTypesRule.ModelOf(model, field.JsonName) is { } inner) Walk(field.MessageType, inner);
        }
    }

    [Fact]
    public void A_definition_keeps_its_schemas_extensions_and_its_required_zeros()
    {
        byte[] integer = [.. Field(5, [.. "integer"u8]), .. Field(8, Field(1, [.. "0"u8]))];
        byte[] schema = [.. Field(24, Field(1, integer)), .. Field(42, [.. "set"u8]), .. Field(30, [8, 1])];
        byte[] version = [.. Field(1, [.. "v1"u8]), 16, 1, 24, 0, .. Field(4, Field(1, schema))];
        byte[] type = [.. Field(1, [.. "apiextensions.k8s.io/v1"u8]), .. Field(2, [.. "CustomResourceDefinition"u8])];

        var read = KubernetesProtobuf.Read((byte[])[.. "k8s\0"u8, .. Field(1, type), .. Field(2, Field(2, Field(7, version)))]);

        Assert.Equal(
            "{name:v1,served:true,storage:false,schema:{openAPIV3Schema:"
            + "{items:{type:integer,default:0},x-kubernetes-list-type:set,additionalProperties:true}}}",
            read["spec"]!["versions"]![0]!.ToJsonString().Replace("\"", "", StringComparison.Ordinal));

        static byte[] Field(int number, byte[] value) => number < 16
            ? [(byte)(number << 3 | 2), (byte)value.Length, .. value]
            : [(byte)(number << 3 | 2 | 128), (byte)(number >> 4), (byte)value.Length, .. value];
    }

    [Theory]
    [InlineData("")]
    [InlineData("{}")]
    [InlineData("k8s\0")]
    [InlineData("k8s\0\u000a\u0005abc")]
    [InlineData("k8s\0\u000a\u0007\u000a\u0002v1\u0012\u0001X")]
    public void What_is_no_object_is_refused(string body) =>
        Assert.Throws<BadProtobuf>(() => KubernetesProtobuf.Read(Encoding.Latin1.GetBytes(body)));

    /// <summary>The envelope of a v1 Pod around anything: read, or refused with words.</summary>
    [Property(MaxTest = 300)]
    public void Nothing_breaks_the_reader(byte[] raw)
    {
        byte[] type = [10, 2, .. "v1"u8, 18, 3, .. "Pod"u8], length = [(byte)Math.Min(raw.Length, 127)];
        byte[] body = [.. "k8s\0"u8, 10, (byte)type.Length, .. type, 18, .. length, .. raw.Take(127)];
        try
        {
            Assert.Equal("Pod", (string)KubernetesProtobuf.Read(body)["kind"]!);
        }
        catch (BadProtobuf bad)
        {
            Assert.NotEmpty(bad.Message);
        }
    }

    /// <summary>Without what a server sets, and without what says nothing; fields in one order.</summary>
    static string Plain(JsonObject root)
    {
        root.Remove("status");
        foreach (var field in (string[])["namespace", "creationTimestamp"]) ((JsonObject)root["metadata"]!).Remove(field);
        return Sorted(root)!.ToJsonString();
    }

    static JsonNode? Sorted(JsonNode? node)
    {
        if (node is JsonArray items) return new JsonArray([.. items.Select(Sorted)]);
        if (node is not JsonObject fields) return node?.DeepClone();
        var sorted = new JsonObject();
        foreach (var (name, value) in fields.OrderBy(field => field.Key, StringComparer.Ordinal))
            if (Sorted(value) is { } kept and not JsonObject { Count: 0 }) sorted[name] = kept;
        return sorted;
    }
}
