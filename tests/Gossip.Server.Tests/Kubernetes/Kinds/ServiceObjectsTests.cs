using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Kinds;

/// <summary>Services, Endpoints and EndpointSlices have the fields that Kubernetes writes, on which its clients rely.</summary>
public sealed class ServiceObjectsTests : IAsyncLifetime
{
    const string Core = "/api/v1/namespaces/default", Slices = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";

    ServedCluster served = null!;

    public async ValueTask InitializeAsync() => served = await ServedCluster.StartAsync();

    public ValueTask DisposeAsync() => served.DisposeAsync();

    async Task<JsonNode> CreateAsync(string path, string json)
    {
        var (code, body) = await served.PostAsync(path, json);
        Assert.True(code == HttpStatusCode.Created, body.ToJsonString());
        return body;
    }

    async Task<JsonNode> PatchAsync(string path, string json) =>
        (await served.SendAsync(HttpMethod.Patch, path, json, "application/merge-patch+json")).Body;

    async Task<JsonArray> SlicesAsync(string service) =>
        (await served.GetAsync($"{Slices}?labelSelector=kubernetes.io/service-name={service}")).Body["items"]!.AsArray();

    static void Same(string expected, JsonNode? found) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), found), found?.ToJsonString() ?? "absent");

    Task DeployAsync(int replicas) => CreateAsync("/apis/apps/v1/namespaces/default/deployments", $$$"""
        {"metadata":{"name":"web"},"spec":{"replicas":{{{replicas}}},"selector":{"matchLabels":{"app":"web"}},
         "template":{"metadata":{"labels":{"app":"web"}},
          "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i","command":["x"]}]}} } }
        """);

    [Fact]
    public async Task A_service_gets_its_defaults_and_loses_the_fields_of_its_former_type()
    {
        var made = await CreateAsync($"{Core}/services", """
            {"metadata":{"name":"web"},"spec":{"type":"LoadBalancer","clusterIPs":["10.96.0.99"],"sessionAffinity":"ClientIP",
             "externalTrafficPolicy":"","ports":[{"port":80,"targetPort":0,"nodePort":30080}]}}
            """);
        Same("""
            {"type":"LoadBalancer","clusterIP":"10.96.0.99","clusterIPs":["10.96.0.99"],"ipFamilies":["IPv4"],
             "ipFamilyPolicy":"SingleStack","allocateLoadBalancerNodePorts":true,"externalTrafficPolicy":"Cluster",
             "internalTrafficPolicy":"Cluster","sessionAffinity":"ClientIP","sessionAffinityConfig":{"clientIP":{"timeoutSeconds":10800}},
             "ports":[{"port":80,"targetPort":80,"protocol":"TCP","nodePort":30080}]}
            """, made["spec"]);

        var alias = await PatchAsync($"{Core}/services/web", """
            {"spec":{"type":"ExternalName","externalName":"example.test","sessionAffinity":"None"}}
            """);
        Same("""
            {"type":"ExternalName","externalName":"example.test","sessionAffinity":"None",
             "ports":[{"port":80,"targetPort":80,"protocol":"TCP"}]}
            """, alias["spec"]);
    }

    [Fact]
    public async Task A_load_balancer_that_declines_node_ports_gets_only_those_that_it_names()
    {
        var made = await CreateAsync($"{Core}/services", """
            {"metadata":{"name":"web"},"spec":{"type":"LoadBalancer","allocateLoadBalancerNodePorts":false,
             "ports":[{"name":"a","port":80},{"name":"b","port":81,"nodePort":30081}]}}
            """);
        Assert.Equal([null, 30081], made["spec"]!["ports"]!.AsArray().Select(port => (int?)port!["nodePort"]));

        var removed = await PatchAsync($"{Core}/services/web", """{"spec":{"ports":[{"name":"b","port":81}]}}""");
        Assert.Null(removed["spec"]!["ports"]![0]!["nodePort"]);
    }

    [Fact]
    public async Task Slices_have_the_services_labels_a_name_for_each_port_and_at_most_100_endpoints()
    {
        await CreateAsync($"{Core}/services", """
            {"metadata":{"name":"web","labels":{"team":"a"}},
             "spec":{"clusterIP":"None","selector":{"app":"web"},"ports":[{"port":80,"appProtocol":"http"}]}}
            """);
        Same("[]", Assert.Single(await SlicesAsync("web"))!["endpoints"]);
        await DeployAsync(101);

        var slices = await SlicesAsync("web");
        Assert.Equal([1, 100], slices.Select(slice => slice!["endpoints"]!.AsArray().Count).Order());
        Same("""[{"name":"","port":80,"protocol":"TCP","appProtocol":"http"}]""", slices[0]!["ports"]);
        Same("""
            {"team":"a","kubernetes.io/service-name":"web","service.kubernetes.io/headless":"",
             "endpointslice.kubernetes.io/managed-by":"endpointslice-controller.k8s.io"}
            """, slices[0].Below("metadata", "labels"));
        Same("""{"ready":true,"serving":true,"terminating":false}""", slices[0]!["endpoints"]![0]!["conditions"]);
        Assert.Equal(HttpStatusCode.OK, (await served.GetAsync($"{Slices}/{slices[1].Below("metadata", "name").AsText()}")).Code);
        var subset = Assert.Single((await served.GetAsync($"{Core}/endpoints/web")).Body["subsets"]!.AsArray());
        Same("""[{"port":80,"protocol":"TCP","appProtocol":"http"}]""", subset!["ports"]);
    }

    [Fact]
    public async Task Endpoints_of_a_service_without_a_selector_are_mirrored_unless_they_opt_out()
    {
        await CreateAsync($"{Core}/endpoints", """
            {"metadata":{"name":"db"},
             "subsets":[{"addresses":[{"ip":"192.0.2.1","hostname":"a"}],"notReadyAddresses":[{"ip":"192.0.2.2"}],"ports":[{"port":5432}]}]}
            """);
        Assert.Empty(await SlicesAsync("db"));
        await CreateAsync($"{Core}/services", """{"metadata":{"name":"db"},"spec":{"ports":[{"port":5432}]}}""");

        var mirror = Assert.Single(await SlicesAsync("db"))!;
        Same("""
            [{"addresses":["192.0.2.1"],"hostname":"a","conditions":{"ready":true}},
             {"addresses":["192.0.2.2"],"conditions":{"ready":false}}]
            """, mirror["endpoints"]);
        Same("""[{"name":"","port":5432,"protocol":"TCP"}]""", mirror["ports"]);
        Assert.Equal("Endpoints", mirror.Below("metadata", "ownerReferences")![0]!["kind"].AsText());

        await PatchAsync($"{Core}/endpoints/db", """{"metadata":{"labels":{"endpointslice.kubernetes.io/skip-mirror":"true"}}}""");
        Assert.Empty(await SlicesAsync("db"));
    }

    [Fact]
    public async Task Every_cluster_has_the_services_of_its_API_and_DNS()
    {
        Assert.Equal("10.96.0.1", (await served.GetAsync($"{Core}/services/kubernetes")).Body.Below("spec", "clusterIP").AsText());
        Assert.Equal("kubernetes", Assert.Single(await SlicesAsync("kubernetes")).Below("metadata", "name").AsText());
        var (_, dns) = await served.GetAsync("/api/v1/namespaces/kube-system/endpoints/kube-dns");
        Same("""
            [{"addresses":[{"ip":"10.96.0.10"}],
              "ports":[{"name":"dns","port":53,"protocol":"UDP"},{"name":"dns-tcp","port":53,"protocol":"TCP"}]}]
            """, dns["subsets"]);
        var (code, _) = await served.PostAsync($"{Core}/services", """{"metadata":{"name":"kubernetes"},"spec":{"ports":[{"port":1}]}}""");
        Assert.Equal(HttpStatusCode.Conflict, code);
    }

    [Fact]
    public async Task The_controller_of_a_load_balancer_class_writes_the_status()
    {
        await CreateAsync($"{Core}/services", """
            {"metadata":{"name":"web"},"spec":{"type":"LoadBalancer","loadBalancerClass":"example.test/lb","ports":[{"port":80}]}}
            """);
        await PatchAsync($"{Core}/services/web/status", """{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.80"}]}}}""");
        var labelled = await PatchAsync($"{Core}/services/web", """{"metadata":{"labels":{"a":"b"}}}""");
        Same("""{"loadBalancer":{"ingress":[{"ip":"192.0.2.80"}]}}""", labelled["status"]);
    }
}
