using System.Net;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

public class ObjectEndpointsTests
{
    const string Default = "/api/v1/namespaces/default";

    [Theory]
    [InlineData("GET", $"{Default}/secrets", 200), InlineData("GET", "/api/v1/nodes/n1/status", 200)]
    [InlineData("GET", "/API/v1/secrets", 404), InlineData("GET", "/api/v1/Namespaces/default/secrets", 404)]
    [InlineData("GET", "/gossip/v1/Members", 404), InlineData("GET", $"{Default}/nodes", 404), InlineData("GET", "/nothing", 404)]
    [InlineData("PUT", "/api/v1/nodes", 405), InlineData("POST", "/api/v1/nodes/n1/status", 405)]
    public async Task A_path_leads_to_objects_only_as_roles_read_it(string method, string path, int code)
    {
        await using var served = await ServedCluster.StartAsync();
        Assert.Equal(code, (int)(await served.SendAsync(new HttpMethod(method), path, method == "GET" ? null : "{}")).Code);
    }

    [Theory, InlineData("merge-patch+json"), InlineData("strategic-merge-patch+json"), InlineData("apply-patch+yaml")]
    public async Task A_patch_with_a_million_items_is_refused(string type)
    {
        await using var served = await ServedCluster.StartAsync();
        var patch = $$$"""{"metadata": {"finalizers": [{{{string.Join(',', new int[1_000_000])}}}]}}""";
        var (code, _) = await served.SendAsync(HttpMethod.Patch, "/api/v1/nodes/n1?fieldManager=a", patch, $"application/{type}");
        Assert.True(code is HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge, $"{code}");
    }

    [Fact]
    public async Task A_pod_that_waits_is_bound_once()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        await cluster.SendAsync(0, HttpMethod.Post, $"{Default}/pods",
            """{"metadata": {"name": "a"}, "spec": {"nodeSelector": {"a": "b"}, "containers": [{"name": "main", "image": "it"}]}}""");
        const string Binding = """{"target": {"kind": "Node", "name": "n7"}}""";
        Assert.Equal(HttpStatusCode.Created, (await cluster.SendAsync(0, HttpMethod.Post, $"{Default}/pods/a/binding", Binding)).Code);
        Assert.Equal("n7", Assert.Single((await cluster[0].LookAsync()).Pods).Template.NodeName);
        Assert.Equal(HttpStatusCode.Conflict, (await cluster.SendAsync(0, HttpMethod.Post, $"{Default}/pods/a/binding", Binding)).Code);
    }

    [Fact]
    public async Task In_the_foreground_an_owner_stays_until_its_dependents_are_gone()
    {
        const string Maps = $"{Default}/configmaps";
        await using var cluster = await RealCluster.StartAsync(1);
        var (_, owner) = await cluster.SendAsync(0, HttpMethod.Post, Maps, """{"metadata": {"name": "owner"}}""");
        await cluster.SendAsync(0, HttpMethod.Post, Maps, $$$"""
            {"metadata": {"name": "held", "finalizers": ["a.b/c"], "ownerReferences": [
              {"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": "{{{owner.Below("metadata", "uid")}}}",
               "blockOwnerDeletion": true}]}}
            """);
        var (_, deleted) = await cluster.SendAsync(0, HttpMethod.Delete, $"{Maps}/owner?propagationPolicy=Foreground");
        Assert.Equal("""["foregroundDeletion"]""", deleted.Below("metadata", "finalizers")!.ToJsonString());
        await cluster.UntilAsync("it goes", views => views[0].Objects.Any(held => held is { Name.Name: "held", Deleting: true }));
        Assert.Equal(HttpStatusCode.OK, (await cluster.SendAsync(0, HttpMethod.Get, $"{Maps}/owner")).Code);
        await cluster.SendAsync(0, HttpMethod.Put, $"{Maps}/held", "{}");
        await cluster.UntilAsync("the owner goes", views => views[0].Objects.All(held => held.Name.Name != "owner"));
    }

    [Fact]
    public async Task Defaults_that_are_sent_back_replace_no_pod_and_each_run_has_its_own_events()
    {
        const string Set = "/apis/apps/v1/namespaces/default/replicasets/web";
        await using var cluster = await RealCluster.StartAsync(1);
        // As a host app writes it, with a default spelled out.
        await cluster[0].AskAsync(new CreateObject(new ObjectName("ReplicaSet", "default", "web"), "apps/v1",
        [
            new("spec.selector", """{"matchLabels":{"a":"b"}}"""u8.ToArray()),
            new("spec.template", """
                {"metadata":{"labels":{"a":"b"}},"spec":{"restartPolicy":"Always","containers":[{"name":"main","image":"it"}]}}
                """u8.ToArray()),
        ]));
        await cluster.UntilSettledAsync();
        var first = Assert.Single((await cluster[0].LookAsync()).Pods);
        var (_, shown) = await cluster.SendAsync(0, HttpMethod.Get, Set);
        Assert.Equal("ClusterFirst", shown.Below("spec", "template", "spec", "dnsPolicy").AsText());
        Assert.Equal(shown.ToJsonString(), (await cluster.SendAsync(0, HttpMethod.Put, Set, shown.ToJsonString())).Body.ToJsonString());

        await cluster.SendAsync(0, HttpMethod.Delete, $"{Default}/pods/{first.Name}");
        await cluster.UntilAsync("another run is ready", views => views[0].Pods is [{ Ready: true } next] && next.Uid != first.Uid);
        foreach (var uid in (string[])[first.Uid, (await cluster[0].LookAsync()).Pods[0].Uid])
        {
            var (_, events) = await cluster.SendAsync(0, HttpMethod.Get, $"{Default}/events?fieldSelector=involvedObject.uid={uid}");
            Assert.Single(Cells.Texts(events["items"], "reason"), "Started");
        }
    }
}
