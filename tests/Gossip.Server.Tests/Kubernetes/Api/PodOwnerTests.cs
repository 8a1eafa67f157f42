using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using static Gossip.Kubernetes.Tests.Api.WorkloadClient;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Orphaning, adoption and release. A pod's uid changes with every restart, so equal uids show that it ran on.</summary>
[SystemTest]
[Collection(nameof(TwoNodes))]
public sealed class PodOwnerTests(TwoNodes nodes)
{
    const string Orphan = "?propagationPolicy=Orphan", Two = $"\"replicas\":2,{Selector}";

    [Theory]
    [InlineData("statefulsets", Two)]
    [InlineData("deployments", Two)]
    [InlineData("replicasets", Two)]
    [InlineData("daemonsets", Selector)]
    [InlineData("replicationcontrollers", "\"replicas\":2")]
    public async Task A_workload_is_created_again_around_its_pods(string plural, string spec)
    {
        var client = await StartAsync(nodes);
        var path = $"{(plural == "replicationcontrollers" ? client.Core : client.Apps)}/{plural}/web";
        await client.CreateAsync(plural, "web", spec);
        var before = await client.PodsAsync(2);

        await nodes.OkAsync("DELETE", path + Orphan, node: 1);
        await nodes.UntilGoneAsync(path);
        var orphans = await client.PodsAsync(2, pods => plural == "deployments" || pods.All(pod => OwnersOf(pod) == ""));
        Assert.Equal(Uids(before), Uids(orphans));
        Assert.True(JsonNode.DeepEquals(before[0]["spec"], orphans[0]["spec"]));

        var created = await client.CreateAsync(plural, "web", spec);
        Assert.Equal("2", created["status", plural == "daemonsets" ? "numberReady" : "readyReplicas"]);
        Assert.Equal("", created["metadata", "deletionTimestamp"]);
        Assert.Equal(Uids(before), Uids(await client.PodsAsync(2, pods => pods.Select(OwnersOf).SequenceEqual(before.Select(OwnersOf)))));

        await nodes.OkAsync("DELETE", $"{client.Core}/pods/{NameOf(before[0])}");
        await client.PodsAsync(2, pods => Uids(pods).Intersect(Uids(before)).Count() == 1);
        await nodes.OkAsync("DELETE", path);
        await client.PodsAsync(0);
    }

    [Fact]
    public async Task A_set_with_larger_claim_templates_keeps_its_pod_and_owns_its_claim_again()
    {
        var client = await StartAsync(nodes);
        var claim = $"{client.Core}/persistentvolumeclaims/data-db-0";
        static string Spec(string size) => $$$$$"""
            {{{{{Selector}}}}},"persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Delete"},
            "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"resources":{"requests":{"storage":"{{{{{size}}}}}"}}}}]
            """;
        await client.CreateAsync("statefulsets", "db", Spec("1Mi"));
        var pods = await client.PodsAsync(1);
        var before = await nodes.UntilAsync(claim, shown => OwnersOf(shown.Body) == "db");

        await nodes.OkAsync("DELETE", $"{client.Apps}/statefulsets/db{Orphan}");
        Assert.Equal("", OwnersOf((await nodes.OkAsync("GET", claim)).Body));
        await client.CreateAsync("statefulsets", "db", Spec("2Mi"));

        Assert.Equal(before["metadata", "uid"], (await nodes.UntilAsync(claim, shown => OwnersOf(shown.Body) == "db"))["metadata", "uid"]);
        Assert.Equal(Uids(pods), Uids(await client.PodsAsync(1)));
        await nodes.OkAsync("DELETE", $"{client.Apps}/statefulsets/db");
        await nodes.UntilGoneAsync(claim);
    }

    [Fact]
    public async Task A_pod_that_was_read_before_it_had_a_node_can_be_written_back()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("replicationcontrollers", "web", "\"replicas\":1");
        var pod = (await client.PodsAsync(1))[0];
        pod["spec"]!.AsObject().Remove("nodeName");
        pod["metadata"]!["labels"] = new JsonObject { ["app"] = "other" };

        Assert.Equal("", OwnersOf((await nodes.OkAsync("PUT", $"{client.Core}/pods/{NameOf(pod)}", pod.ToJsonString())).Body));
    }

    [Theory]
    [InlineData("statefulsets", null)]
    [InlineData("replicasets", "pods")]
    [InlineData("deployments", "replicasets")]
    public async Task A_copy_from_before_the_orphaning_is_a_conflict(string plural, string? adopted)
    {
        var client = await StartAsync(nodes);
        var path = adopted == "replicasets" ? $"{client.Apps}/replicasets/web-0" : $"{client.Core}/pods/web-0";
        if (adopted == "replicasets") await client.CreateAsync(adopted, "web-0", $"\"replicas\":0,{Selector}");
        if (adopted == "pods")
            await nodes.OkAsync(
                "POST", $"{client.Core}/pods", $$$"""{"metadata":{"name":"web-0","labels":{"app":"web"}},"spec":{{{PodSpec()}}} }""");
        await client.CreateAsync(plural, "web", Selector);
        await client.PodsAsync(1);
        var stale = (await nodes.UntilAsync(path, shown => OwnersOf(shown.Body) == "web")).Body;
        await nodes.OkAsync("DELETE", $"{client.Apps}/{plural}/web{Orphan}");
        await nodes.UntilAsync(path, shown => OwnersOf(shown.Body) == "");

        Assert.Equal(HttpStatusCode.Conflict, (await nodes.SendAsync("PUT", path, stale.ToJsonString())).Code);

        Assert.Equal("", OwnersOf((await nodes.OkAsync("GET", path)).Body));
    }

    [Fact]
    public async Task A_daemon_set_of_another_name_warns_of_the_orphans_beside_it()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("daemonsets", "web", Selector);
        await client.PodsAsync(2);
        await nodes.OkAsync("DELETE", $"{client.Apps}/daemonsets/web{Orphan}");

        Assert.Contains("is not adopted", (await client.CreateAsync("daemonsets", "other", Selector)).Warnings, StringComparison.Ordinal);
        Assert.Equal("", (await client.CreateAsync("daemonsets", "web", Selector)).Warnings);
    }

    [Fact]
    public async Task Orphans_are_deleted_one_by_one_or_with_their_namespace()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("replicasets", "web", Two);
        var pods = await client.PodsAsync(2);
        await nodes.OkAsync("DELETE", $"{client.Apps}/replicasets/web{Orphan}");

        await nodes.OkAsync("DELETE", $"{client.Core}/pods/{NameOf(pods[0])}");

        Assert.Equal(Uids([pods[1]]), Uids(await client.PodsAsync(1)));
        Assert.Empty(Items(await nodes.OkAsync("GET", $"{client.Apps}/replicasets")));
        await nodes.OkAsync("DELETE", client.Core);
        await nodes.UntilGoneAsync(client.Core);
        await client.PodsAsync(0);
    }

    [Fact]
    public async Task An_orphaned_deployment_leaves_a_replica_set_that_replaces_its_pods()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("deployments", "web", Two);
        var pods = await client.PodsAsync(2);

        await nodes.OkAsync("DELETE", $"{client.Apps}/deployments/web{Orphan}");

        var set = Assert.Single(Items(await nodes.OkAsync("GET", $"{client.Apps}/replicasets")));
        Assert.Equal((OwnersOf(pods[0]), "", 2), (NameOf(set), OwnersOf(set), (int)set["status"]!["readyReplicas"]!));
        await nodes.OkAsync("DELETE", $"{client.Core}/pods/{NameOf(pods[0])}");
        await client.PodsAsync(2, now => Uids(now).Intersect(Uids(pods)).Count() == 1);
        await nodes.OkAsync("DELETE", $"{client.Apps}/replicasets/{NameOf(set)}");
        await client.PodsAsync(0);
        Assert.Empty(Items(await nodes.OkAsync("GET", $"{client.Apps}/replicasets")));
    }

    [Theory]
    [InlineData("web")]
    [InlineData("other")]
    public async Task A_new_deployment_rolls_orphans_over_to_its_template(string name)
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("deployments", "web", Two);
        await client.PodsAsync(2);
        await nodes.OkAsync("DELETE", $"{client.Apps}/deployments/web{Orphan}");

        var created = await client.CreateAsync("deployments", name, Two, "two");

        Assert.Equal("2", created["status", "availableReplicas"]);
        await client.PodsAsync(2, pods => pods.All(pod => pod["spec"]!["containers"]![0]!["image"].AsText() == "two"));
    }

    [Fact]
    public async Task A_bare_pod_is_adopted_as_a_replica_and_released_by_its_labels()
    {
        var client = await StartAsync(nodes);
        var path = $"{client.Core}/pods/bare";
        await nodes.OkAsync(
            "POST", $"{client.Core}/pods", $$$"""{"metadata":{"name":"bare","labels":{"app":"web"}},"spec":{{{PodSpec()}}} }""");
        var before = await client.PodsAsync(1);

        var set = await client.CreateAsync("replicasets", "web", Selector);

        Assert.Equal(("1", ""), (set["status", "readyReplicas"], set.Warnings));
        var adopted = Assert.Single(await client.PodsAsync(1, pods => OwnersOf(pods[0]) == "web"));
        Assert.Equal(set["metadata", "uid"], adopted["metadata"]!["ownerReferences"]![0]!["uid"].AsText());
        adopted["metadata"]!["labels"]!["app"] = "other";
        await nodes.OkAsync("PUT", path, adopted.ToJsonString());
        await client.PodsAsync(2, pods => pods.Select(OwnersOf).SequenceEqual(["", "web"]));
        await nodes.OkAsync("DELETE", $"{client.Apps}/replicasets/web");
        Assert.Equal(Uids(before), Uids(await client.PodsAsync(1)));

        await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"app":"web"}}}""");
        await client.CreateAsync("replicationcontrollers", "none", "\"replicas\":0");
        await client.PodsAsync(0);
    }

    [Theory]
    [InlineData("deployments")]
    [InlineData("replicasets")]
    public async Task A_pod_that_stops_matching_runs_on_and_is_replaced(string plural)
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync(plural, "web", Two);
        var before = await client.PodsAsync(2);
        var path = $"{client.Core}/pods/{NameOf(before[0])}";

        Assert.Equal("", OwnersOf((await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"app":"debug"}}}""")).Body));
        await client.PodsAsync(3);
        await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"app":"web"}}}""", node: 1);
        Assert.Equal(Uids(before), Uids(await client.PodsAsync(2)));

        await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"app":"debug"}}}""");
        await nodes.OkAsync("PATCH", $"{client.Apps}/{plural}/web", """{"spec":{"replicas":3}}""");
        await client.PodsAsync(4);
        await nodes.OkAsync("PATCH", $"{client.Apps}/{plural}/web", $$$"""{"spec":{"template":{"spec":{{{PodSpec("two")}}} } } }""");
        await client.PodsAsync(4, pods => Uids(pods).Intersect(Uids(before)).Count() == 1);
        await nodes.OkAsync("DELETE", $"{client.Apps}/{plural}/web");
        await nodes.UntilGoneAsync($"{client.Apps}/{plural}/web");
        Assert.Equal(Uids([before[0]]), Uids(await client.PodsAsync(1)));
    }

    [Fact]
    public async Task A_pod_with_a_second_owner_goes_with_the_last_one()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("replicationcontrollers", "first", "\"replicas\":2");
        var second = await client.CreateAsync("replicationcontrollers", "second", "\"replicas\":0");
        var pods = await client.PodsAsync(2);
        var owner = $$"""{"apiVersion":"v1","kind":"ReplicationController","name":"second","uid":"{{second["metadata", "uid"]}}"}""";
        await nodes.OkAsync(
            "PATCH", $"{client.Core}/pods/{NameOf(pods[0])}", $$$"""{"metadata":{"ownerReferences":[{{{owner}}}]}}""", isStrategic: true);
        await client.PodsAsync(2, now => OwnersOf(now[0]) == "first,second");

        await nodes.OkAsync("DELETE", $"{client.Core}/replicationcontrollers/first?propagationPolicy=Foreground");
        await nodes.UntilGoneAsync($"{client.Core}/replicationcontrollers/first");

        var left = Assert.Single(Items(await nodes.OkAsync("GET", $"{client.Core}/pods")));
        Assert.Equal((Uids([pods[0]])[0], "second"), (Uids([left])[0], OwnersOf(left)));
        await nodes.OkAsync("DELETE", $"{client.Core}/replicationcontrollers/second");
        await client.PodsAsync(0);
    }

    [Fact]
    public async Task A_deployment_adopts_a_replica_set_and_continues_its_revisions()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("replicasets", "old", Two, annotations: "\"deployment.kubernetes.io/revision\":\"3546343826724305832\"");
        await client.PodsAsync(2);

        var created = await client.CreateAsync("deployments", "web", Two, "two");

        Assert.Equal("3546343826724305833", created["metadata", "annotations", "deployment.kubernetes.io/revision"]);
        await client.PodsAsync(2, pods => pods.All(pod => OwnersOf(pod).StartsWith("web-", StringComparison.Ordinal)));
        var old = await nodes.OkAsync("GET", $"{client.Apps}/replicasets/old");
        Assert.Equal(("web", "0", "0"), (OwnersOf(old.Body), old["spec", "replicas"], old["status", "replicas"]));
        await nodes.OkAsync("PATCH", $"{client.Apps}/deployments/web", """{"spec":{"revisionHistoryLimit":0}}""");
        await nodes.UntilGoneAsync($"{client.Apps}/replicasets/old");
    }

    [Fact]
    public async Task A_job_keeps_a_pod_whose_owner_is_removed_and_releases_one_without_labels()
    {
        await using var cluster = await RealCluster.StartAsync(1, runtime => runtime.CompletesJobs = false);
        const string jobs = "/apis/batch/v1/namespaces/default/jobs", pods = "/api/v1/namespaces/default/pods";
        await cluster.PostAsync(jobs, """
            {"metadata":{"name":"work"},"spec":{"completions":4,"parallelism":2,
             "template":{"spec":{"restartPolicy":"Never","containers":[{"name":"main","image":"one"}]}}}}
            """);
        await cluster.UntilAsync("two run", views => views[0].Pods.Count(pod => pod.Ready) == 2);
        var pod = (await cluster.GetAsync(pods)).Body["items"]![0]!;

        pod["metadata"]!.AsObject().Remove("ownerReferences");
        pod = (await cluster.SendAsync(0, HttpMethod.Put, $"{pods}/{NameOf(pod)}", pod.ToJsonString())).Body;
        Assert.Equal("work", OwnersOf(pod));
        pod["metadata"]!.AsObject().Remove("labels");
        var (code, released) = await cluster.SendAsync(0, HttpMethod.Put, $"{pods}/{NameOf(pod)}", pod.ToJsonString());

        Assert.Equal((HttpStatusCode.OK, ""), (code, OwnersOf(released)));
        await cluster.UntilAsync("it is replaced", views => views[0].Pods.Count(one => one.Ready) == 3);
        Assert.Equal(2, (int)(await cluster.GetAsync($"{jobs}/work")).Body["status"]!["active"]!);
        await cluster.SendAsync(0, HttpMethod.Delete, $"{jobs}/work");
        await cluster.UntilAsync("the others have ended", views => views[0].Pods.Length == 1);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.GetAsync($"{jobs}/work")).Code);
    }
}
