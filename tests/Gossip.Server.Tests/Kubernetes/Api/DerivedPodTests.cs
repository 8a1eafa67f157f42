using System.Net;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>A workload's pods have no object of their own, and clients must not notice.</summary>
[Collection(nameof(TwoNodes))]
public sealed class DerivedPodTests(TwoNodes nodes)
{
    Task<TwoNodes.Response> ServeAsync(string core, string name, string selector) => nodes.OkAsync("POST", $"{core}/services",
        $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"selector":{{{selector}}},"ports":[{"port":80}]}}""");

    Task<TwoNodes.Response> UntilServedByAsync(string core, string service, params string[] pods) => nodes.UntilAsync(
        $"{core}/endpoints/{service}",
        shown => (shown.Body["subsets"]?.AsArray() ?? []).SelectMany(subset => subset!["addresses"]?.AsArray() ?? [])
            .Select(one => one.Below("targetRef", "name").AsText()).Order().SequenceEqual(pods));

    [Fact]
    public async Task Services_and_selectors_follow_labels_until_the_pod_is_replaced()
    {
        var space = await nodes.NamespaceAsync();
        await nodes.StartSetAsync(space, 2);
        await ServeAsync(space.Core, "all", """{"app":"db"}""");
        await ServeAsync(space.Core, "leader", """{"role":"leader"}""");
        await ServeAsync(space.Core, "first", """{"statefulset.kubernetes.io/pod-name":"db-0"}""");

        await nodes.OkAsync("PATCH", $"{space.Core}/pods/db-1", """{"metadata":{"labels":{"role":"leader","app":null}}}""");
        await nodes.OkAsync("PATCH", $"{space.Core}/pods/db-1", """{"metadata":{"annotations":{"b":"2"}}}""", node: 1);

        var pod = await nodes.OkAsync("GET", $"{space.Core}/pods/db-1");
        Assert.Equal(("leader", ""), (pod["metadata", "labels", "role"], pod["metadata", "labels", "app"]));
        Assert.Equal(("1", "2"), (pod["metadata", "annotations", "a"], pod["metadata", "annotations", "b"]));
        Assert.Single((await nodes.OkAsync("GET", $"{space.Core}/pods?labelSelector=role%3Dleader")).Body["items"]!.AsArray());
        await UntilServedByAsync(space.Core, "leader", "db-1");
        await UntilServedByAsync(space.Core, "all", "db-0");
        await UntilServedByAsync(space.Core, "first", "db-0");

        await nodes.OkAsync("DELETE", $"{space.Core}/pods/db-1");

        await UntilServedByAsync(space.Core, "all", "db-0", "db-1");
        await UntilServedByAsync(space.Core, "leader");
        await nodes.Cluster.UntilAsync("the labels are collected", views => views.All(view =>
            !view.Objects.Any(held => held.Name.Kind == Core.Kinds.PodMetadataKind.Kind
                && space.Core.EndsWith($"/{held.Name.Namespace}"))));
    }

    [Fact]
    public async Task A_version_holds_on_every_node_and_no_concurrent_label_is_lost()
    {
        var space = await nodes.NamespaceAsync();
        await nodes.StartSetAsync(space);
        var path = $"{space.Core}/pods/db-0";
        var read = (await nodes.OkAsync("GET", path)).Body;
        read["metadata"]!["labels"]!["first"] = "yes";

        await nodes.OkAsync("PUT", path, read.ToJsonString(), node: 1);
        Assert.Equal(HttpStatusCode.Conflict, (await nodes.SendAsync("PUT", path, read.ToJsonString())).Code);
        await Task.WhenAll(Enumerable.Range(0, 6).Select(i =>
            nodes.OkAsync("PATCH", path, $$$$"""{"metadata":{"labels":{"l{{{{i}}}}":"yes"}}}""", node: i)));

        Assert.Equal(7, (await nodes.OkAsync("GET", path)).Body.Below("metadata", "labels").AsTexts().Count(one => one.Value == "yes"));
    }

    [Fact]
    public async Task Its_spec_shows_its_claims_and_cannot_be_written()
    {
        var space = await nodes.NamespaceAsync();
        await nodes.StartSetAsync(space);
        var path = $"{space.Core}/pods/db-0";

        var pod = await nodes.OkAsync("GET", path);

        Assert.Equal(("db-0", "db"), (pod["spec", "hostname"], pod["spec", "subdomain"]));
        Assert.Equal("data-db-0", pod.Body["spec"]!["volumes"]![0].Below("persistentVolumeClaim", "claimName").AsText());
        foreach (var patch in (string[])["""{"spec":{"activeDeadlineSeconds":5}}""", """{"metadata":{"finalizers":["example.com/x"]}}"""])
            Assert.Contains("only its labels and annotations", (await nodes.SendAsync("PATCH", path, patch))["message"]);
        await nodes.OkAsync("PATCH", $"{path}?dryRun=All", """{"metadata":{"labels":{"dry":"run"}}}""");
        Assert.Equal("", (await nodes.OkAsync("GET", path))["metadata", "labels", "dry"]);
    }

    [Fact]
    public async Task Ordinary_and_strong_objects_that_it_owns_go_with_it()
    {
        var space = await nodes.NamespaceAsync();
        await nodes.StartSetAsync(space);
        var uid = (await nodes.OkAsync("GET", $"{space.Core}/pods/db-0"))["metadata", "uid"];
        string[] collections = [$"{space.Core}/configmaps", $"{space.Apps.Replace("apps", "coordination.k8s.io")}/leases"];
        foreach (var collection in collections)
            await nodes.OkAsync("POST", collection, $$$"""
                {"metadata":{"name":"lock","ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"db-0","uid":"{{{uid}}}"}]}}
                """);
        await nodes.UntilAsync($"{collections[1]}?resourceVersion=0", list => list.Body["items"]!.AsArray().Count == 1, node: 1);

        await nodes.OkAsync("DELETE", $"{space.Core}/pods/db-0");

        foreach (var collection in collections) await nodes.UntilGoneAsync($"{collection}/lock");
    }
}
