using System.Net;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>What clients see of a deletion that has to wait. The simulator's DeletionTests have the rules.</summary>
[Collection(nameof(TwoNodes))]
public sealed class TerminatingTests(TwoNodes nodes)
{
    const string Held = """{"metadata":{"name":"held","finalizers":["example.com/hold"]}}""";
    const string Release = """{"metadata":{"finalizers":null}}""";

    [Fact]
    public async Task A_namespace_says_what_it_waits_for_and_takes_nothing_new()
    {
        var (space, _) = await nodes.NamespaceAsync();
        await nodes.OkAsync("POST", $"{space}/configmaps", Held);

        var deleted = await nodes.OkAsync("DELETE", space);

        Assert.Equal(("Terminating", ""), (deleted["status", "phase"], deleted["metadata", "finalizers"]));
        Assert.Contains("example.com/hold in 1 resource instances", deleted["status", "conditions"]);
        var late = await nodes.SendAsync("POST", $"{space}/configmaps", """{"metadata":{"name":"late"}}""");
        Assert.Equal(HttpStatusCode.Forbidden, late.Code);
        Assert.Contains("NamespaceTerminating", late["details", "causes"]);
        var again = await nodes.SendAsync("POST", "/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{space.Split('/')[^1]}}}"}}""");
        Assert.StartsWith("object is being deleted", again["message"]);
        await nodes.OkAsync("PATCH", space, """{"metadata":{"labels":{"a":"b"}}}""");
        Assert.Contains("kubernetes", (await nodes.OkAsync("GET", $"{space}/status"))["spec", "finalizers"]);
        await nodes.OkAsync("DELETE", $"{space}/configmaps/held");
        var more = await nodes.SendAsync("PATCH", $"{space}/configmaps/held", """{"metadata":{"finalizers":["example.com/new"]}}""");
        Assert.Contains("no new finalizers", more["message"]);

        await nodes.OkAsync("PATCH", $"{space}/configmaps/held", Release);
        await nodes.UntilGoneAsync(space);
    }

    [Fact]
    public async Task A_stuck_namespace_can_be_finalized()
    {
        var (space, _) = await nodes.NamespaceAsync();
        await nodes.OkAsync("POST", $"{space}/configmaps", Held);
        var stuck = (await nodes.OkAsync("DELETE", space)).Body;
        stuck["spec"]!["finalizers"]!.AsArray().Clear();

        await nodes.OkAsync("PUT", $"{space}/finalize", stuck.ToJsonString());

        await nodes.UntilGoneAsync(space);
    }

    [Fact]
    public async Task A_definition_is_served_until_its_objects_are_gone()
    {
        const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Things = "/apis/ending.test/v1/things";
        await nodes.OkAsync("POST", Definitions, """
            {"metadata":{"name":"things.ending.test"},"spec":{"group":"ending.test","scope":"Cluster",
            "names":{"kind":"Thing","plural":"things"},
            "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object"}}}]}}
            """);
        await nodes.OkAsync("POST", Things, Held);

        var deleted = await nodes.OkAsync("DELETE", $"{Definitions}/things.ending.test");

        Assert.Contains("InstanceDeletionInProgress", deleted["status", "conditions"]);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await nodes.SendAsync("POST", Things, """{"metadata":{"name":"late"}}""")).Code);
        await nodes.OkAsync("PATCH", $"{Things}/held", Release);
        await nodes.UntilGoneAsync($"{Definitions}/things.ending.test");
    }

    [Fact]
    public async Task A_pod_with_a_finalizer_keeps_its_uid_after_it_has_ended()
    {
        var (space, _) = await nodes.NamespaceAsync();
        await nodes.OkAsync("POST", $"{space}/pods", Held[..^1] + ""","spec":{"containers":[{"name":"main","image":"x"}]}}""");
        var running = await nodes.UntilAsync($"{space}/pods/held", pod => pod["status", "phase"] == "Running");

        await nodes.OkAsync("DELETE", $"{space}/pods/held");

        var ended = await nodes.UntilAsync($"{space}/pods/held", pod => pod["status", "reason"] == "Terminating");
        Assert.Equal(running["metadata", "uid"], ended["metadata", "uid"]);
        Assert.Single((await nodes.OkAsync("GET", $"{space}/pods")).Body["items"]!.AsArray());
        await nodes.OkAsync("PATCH", $"{space}/pods/held", Release);
        await nodes.UntilGoneAsync($"{space}/pods/held");
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_pod_of_a_StatefulSet_keeps_its_name_labels_and_endpoint_until_it_has_ended(bool inRollout)
    {
        var space = await nodes.NamespaceAsync();
        var path = $"{space.Core}/pods/db-0";
        await nodes.StartSetAsync(space, image: "stubborn");
        await nodes.OkAsync("POST", $"{space.Core}/services",
            """{"metadata":{"name":"leader"},"spec":{"selector":{"role":"leader"},"ports":[{"port":80}]}}""");
        var uid = (await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"role":"leader"}}}"""))["metadata", "uid"];

        await (inRollout
            ? nodes.OkAsync("PATCH", $"{space.Apps}/statefulsets/db", """{"spec":{"template":{"metadata":{"annotations":{"a":"2"}}}}}""")
            : nodes.OkAsync("DELETE", path));

        var ending = await nodes.UntilAsync(path, pod => pod["metadata", "deletionTimestamp"].Length > 0);
        Assert.Equal((uid, "leader"), (ending["metadata", "uid"], ending["metadata", "labels", "role"]));
        Assert.Single((await nodes.OkAsync("GET", $"{space.Core}/pods")).Body["items"]!.AsArray());
        var slices = await nodes.OkAsync("GET", $"{space.Apps.Replace("apps", "discovery.k8s.io")}/endpointslices");
        var endpoint = Assert.Single(slices.Body["items"]![0]!["endpoints"]!.AsArray());
        Assert.Equal((true, "db-0"), ((bool)endpoint.Below("conditions", "terminating")!, endpoint.Below("targetRef", "name").AsText()));

        await nodes.OkAsync("DELETE", $"{path}?gracePeriodSeconds=0");
        await nodes.UntilAsync(path, pod => pod["metadata", "uid"] != uid && pod["status", "phase"] == "Running");
    }

    [Fact]
    public async Task A_Job_counts_a_terminating_pod_beside_its_replacement()
    {
        var space = await nodes.NamespaceAsync();
        var jobs = space.Core.Replace("/api/v1", "/apis/batch/v1") + "/jobs";
        await nodes.OkAsync("POST", jobs, """
            {"metadata":{"name":"work"},"spec":{"template":{"spec":{"restartPolicy":"Never","terminationGracePeriodSeconds":600,
            "containers":[{"name":"main","image":"stubborn"}]}}}}
            """);
        await nodes.UntilAsync($"{jobs}/work", job => job["status", "ready"] == "1");
        var name = (await nodes.OkAsync("GET", $"{space.Core}/pods")).Body["items"]![0].Below("metadata", "name").AsText();

        await nodes.OkAsync("DELETE", $"{space.Core}/pods/{name}");

        await nodes.UntilAsync($"{space.Core}/pods/{name}", pod => pod["metadata", "deletionTimestamp"].Length > 0);
        var shown = await nodes.OkAsync("GET", $"{jobs}/work");
        Assert.Equal(("1", "1"), (shown["status", "active"], shown["status", "terminating"]));
        await nodes.OkAsync("DELETE", $"{space.Core}/pods/{name}?gracePeriodSeconds=0");
    }

    [Fact]
    public async Task A_bound_volume_and_a_used_claim_wait()
    {
        var space = await nodes.NamespaceAsync();
        const string Volume = "/api/v1/persistentvolumes/waits";
        await nodes.OkAsync("POST", "/api/v1/persistentvolumes", """
            {"metadata":{"name":"waits"},"spec":{"storageClassName":"waits","capacity":{"storage":"1Gi"},"accessModes":["ReadWriteOnce"],
            "nfs":{"server":"127.0.0.1","path":"/x"}}}
            """);
        await nodes.StartSetAsync(space, claim: """ "storageClassName":"waits", """);
        var claim = $"{space.Core}/persistentvolumeclaims/data-db-0";

        Assert.Contains("kubernetes.io/pv-protection", (await nodes.OkAsync("DELETE", Volume))["metadata", "finalizers"]);
        var deleted = await nodes.OkAsync("DELETE", claim);

        Assert.Equal("Bound", deleted["status", "phase"]);
        Assert.Contains("kubernetes.io/pvc-protection", deleted["metadata", "finalizers"]);
        await nodes.OkAsync("DELETE", $"{space.Apps}/statefulsets/db");
        await nodes.UntilGoneAsync(claim);
        await nodes.UntilGoneAsync(Volume);
    }

    [Fact]
    public async Task Dependents_of_a_strong_object_go_with_it()
    {
        var (space, _) = await nodes.NamespaceAsync();
        var owner = await nodes.OkAsync(
            "POST", $"{space}/configmaps", """{"metadata":{"name":"owner","annotations":{"gossip.dev/consistency":"strong"}}}""");
        await nodes.OkAsync("POST", $"{space}/secrets", $$$"""
            {"metadata":{"name":"child","ownerReferences":[
            {"apiVersion":"v1","kind":"ConfigMap","name":"owner","uid":"{{{owner["metadata", "uid"]}}}"}]}}
            """);

        await nodes.OkAsync("DELETE", $"{space}/configmaps/owner");

        Assert.Equal(HttpStatusCode.NotFound, (await nodes.SendAsync("GET", $"{space}/secrets/child")).Code);
    }

    [Fact]
    public async Task Deleting_what_the_cluster_maintains_succeeds_with_a_warning()
    {
        var deleted = await nodes.OkAsync("DELETE", "/api/v1/namespaces/default/configmaps/kube-root-ca.crt");

        Assert.Contains("it will stay", deleted.Warnings);
        Assert.Null(deleted.Body.Below("details", "uid")); // kubectl would wait for it
    }
}
