using System.Text.Json.Nodes;
using Gossip.Kubernetes.Applying;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Tests.Applying;

/// <summary>Applies whose results were compared with a real API server's.</summary>
public class OwnershipEdgeTests
{
    static JsonObject Json(string text) => JsonNode.Parse(text)!.AsObject();

    static JsonObject Apply(JsonObject? live, JsonObject config, ServedKind kind) => Ownership.Apply(
        live, config, new FieldManager("kubectl", Applies: true, ""), force: false, kind, DateTimeOffset.UnixEpoch).Applied!;

    [Fact]
    public void The_first_apply_after_a_client_side_one_drops_an_item_with_its_defaults()
    {
        var applied = Json("""{"metadata":{},"spec":{"type":"NodePort","ports":[{"name":"a","port":80},{"name":"b","port":81}]}}""");
        var live = ServiceKind.Instance.AsShown(applied);
        live["spec"]!["ports"]![1]!["nodePort"] = 30001;
        live["metadata"]!["annotations"] = new JsonObject { ["kubectl.kubernetes.io/last-applied-configuration"] = applied.ToJsonString() };
        applied["spec"]!["ports"]!.AsArray().RemoveAt(1);

        Assert.Single(Apply(live, applied, ServiceKind.Instance)["spec"]!["ports"]!.AsArray());
    }

    [Fact]
    public void A_null_in_preserved_fields_is_applied_as_a_value()
    {
        var kind = CustomResourceDefinitionKind.KindsOf(Json("""
            {"metadata":{"name":"xs.example.com"},"spec":{"group":"example.com","scope":"Cluster","names":{"plural":"xs","kind":"X"},
            "versions":[{"name":"v1","served":true,"storage":true,
            "schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}
            """)).Single();
        var live = Apply(null, Json("""{"metadata":{},"spec":{"values":{"a":"x"}}}"""), kind);

        var after = Apply(live, Json("""{"metadata":{},"spec":{"values":{"a":null}}}"""), kind);

        Assert.Equal("""{"values":{"a":null}}""", after["spec"]!.ToJsonString());
    }
}
