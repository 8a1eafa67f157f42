using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using static Gossip.Kubernetes.Tests.Api.WorkloadClient;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>What controllers and Go clients expect of workloads, deletions and watches.</summary>
[Collection(nameof(TwoNodes))]
public sealed class WorkloadConformanceTests(TwoNodes nodes)
{
    [Fact]
    public async Task A_deletion_raises_the_generation_once_and_closes_the_finalizers()
    {
        var client = await StartAsync(nodes);
        var path = $"{client.Apps}/replicasets/web";
        await client.CreateAsync("replicasets", "web", Selector);
        var before = await nodes.OkAsync("PATCH", path, """{"metadata":{"finalizers":["example.com/a"]}}""");

        await nodes.OkAsync("DELETE", path);
        await nodes.OkAsync("DELETE", $"{path}?gracePeriodSeconds=0");

        for (var node = 0; node < 2; node++)
            Assert.Equal(
                (long)before.Body["metadata"]!["generation"]! + 1,
                (long)(await nodes.OkAsync("GET", path, node: node)).Body["metadata"]!["generation"]!);
        var late = await nodes.SendAsync("PATCH", path, """{"metadata":{"finalizers":["example.com/a","example.com/b"]}}""", node: 1);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, late.Code);
    }

    [Fact]
    public async Task A_written_status_is_seen_and_then_corrected_but_for_the_conditions_of_others()
    {
        var client = await StartAsync(nodes);
        var path = $"{client.Core}/replicationcontrollers/web";
        await client.CreateAsync("replicationcontrollers", "web", "\"replicas\":1");
        var pods = await client.PodsAsync(1);
        const string fromGo = """{"metadata":{"creationTimestamp":null,"labels":{"a":"b"}},"spec":{},"status":{"replicas":0}}""";
        await nodes.OkAsync("PATCH", path, fromGo, isStrategic: true);
        using var watch = await nodes.WatchAsync($"{client.Core}/replicationcontrollers?watch=true");
        await watch.NextAsync();

        var written = await nodes.OkAsync("PATCH", $"{path}/status", """{"status":{"readyReplicas":0}}""", isStrategic: true);

        Assert.Equal(("0", "1"), (written["status", "readyReplicas"], written["status", "replicas"]));
        foreach (var ready in (int[])[0, 1])
            Assert.Equal(ready, (int)(await watch.NextAsync()).Below("object", "status", "readyReplicas")!);
        written.Body["status"]!["conditions"] = JsonNode.Parse("""[{"type":"Checked","status":"True"}]""");
        written.Body["spec"]!["replicas"] = 5;
        await nodes.OkAsync("PUT", $"{path}/status", written.Body.ToJsonString());
        var shown = await nodes.OkAsync("PATCH", path, """{"metadata":{"labels":{"a":"c"}}}""", node: 1);
        Assert.Equal(("1", "1"), (shown["spec", "replicas"], shown["status", "readyReplicas"]));
        Assert.Equal("Checked", Assert.Single(shown.Body["status"]!["conditions"]!.AsArray())!["type"].AsText());
        Assert.Equal(Uids(pods), Uids(await client.PodsAsync(1)));
        const string scale = """{"metadata":{"creationTimestamp":null},"spec":{"replicas":2},"status":{"replicas":0}}""";
        await nodes.OkAsync("PATCH", $"{path}/scale", scale, isStrategic: true);
        await client.PodsAsync(2);
    }

    [Theory]
    [InlineData("")]
    [InlineData(""" "metadata":{"creationTimestamp":null}, """)]
    [InlineData(""" "metadata":{"labels":{"app":"web"}}, """)]
    public async Task A_job_shows_its_name_as_a_label_and_writing_that_back_replaces_no_pod(string metadata)
    {
        var client = await StartAsync(nodes);
        var manifest = $$$"""
            {"metadata":{"name":"work"},"spec":{"template":{ {{{metadata}}}
             "spec":{"restartPolicy":"Never","nodeSelector":{"no":"where"},"containers":[{"name":"main","image":"one"}]} } } }
            """;
        var tried = await nodes.OkAsync("POST", $"{client.Jobs}?dryRun=All", manifest);
        var job = await nodes.OkAsync("POST", client.Jobs, manifest);
        var pods = Items(await nodes.OkAsync("GET", $"{client.Core}/pods"));

        Assert.Equal("work", tried["spec", "template", "metadata", "labels", "job-name"]);
        Assert.Equal(("work", "work"), (job["metadata", "labels", "job-name"], job["spec", "template", "metadata", "labels", "job-name"]));
        await nodes.OkAsync("PUT", $"{client.Jobs}/work", job.Body.ToJsonString());
        await nodes.OkAsync("PUT", $"{client.Jobs}/work", manifest);
        var patched = await nodes.OkAsync("PATCH", $"{client.Jobs}/work", """{"metadata":{"annotations":{"a":"b"}}}""");
        var dry = await nodes.OkAsync("PATCH", $"{client.Jobs}/work?dryRun=All", "{}");

        Assert.Equal((job["metadata", "generation"], "work"), (dry["metadata", "generation"], dry["metadata", "labels", "job-name"]));
        Assert.Equal(job["metadata", "generation"], patched["metadata", "generation"]);
        Assert.Equal(Uids(pods), Uids(Items(await nodes.OkAsync("GET", $"{client.Core}/pods"))));
    }

    [Fact]
    public async Task A_daemon_sets_revision_has_the_bytes_that_go_makes_of_its_template_and_rolls_back_to_it()
    {
        var client = await StartAsync(nodes);
        await client.CreateAsync("daemonsets", "web", Selector, "one:1");
        var revision = Assert.Single(Items(await nodes.OkAsync("GET", $"{client.Apps}/controllerrevisions")));

        Assert.Equal(
            """
            {"spec":{"template":{"$patch":"replace","metadata":{"creationTimestamp":null,"labels":{"app":"web"}},"spec":{"containers":[
            {"image":"one:1","imagePullPolicy":"IfNotPresent","name":"main","resources":{},"terminationMessagePath":"/dev/termination-log",
            "terminationMessagePolicy":"File"}],"dnsPolicy":"ClusterFirst","restartPolicy":"Always","schedulerName":"default-scheduler",
            "securityContext":{},"terminationGracePeriodSeconds":30}}}}
            """.ReplaceLineEndings(""),
            revision["data"]!.ToJsonString());
        await nodes.OkAsync("PATCH", $"{client.Apps}/daemonsets/web", $$$"""{"spec":{"template":{"spec":{{{PodSpec("two")}}} } } }""");
        await nodes.OkAsync("PATCH", $"{client.Apps}/daemonsets/web", revision["data"]!.ToJsonString(), isStrategic: true);
        Assert.Equal("3", (await nodes.OkAsync("GET", $"{client.Apps}/controllerrevisions/{NameOf(revision)}"))["revision"]);
    }

    [Fact]
    public async Task An_ordered_set_lists_a_pod_only_when_the_one_below_is_ready()
    {
        var client = await StartAsync(nodes);
        await nodes.OkAsync("POST", $"{client.Apps}/statefulsets", $$$"""
            {"metadata":{"name":"db"},"spec":{"replicas":3,{{{Selector}}},"template":{"metadata":{"labels":{"app":"web"}},
             "spec":{"containers":[{"name":"main","image":"one","envFrom":[{"configMapRef":{"name":"late"}}]}]} } } }
            """);
        using var watch = await nodes.WatchAsync($"{client.Core}/pods?watch=true");
        await nodes.Cluster.UntilAsync("all are placed", views => views[0].Pods.Count(pod =>
            client.Core.EndsWith($"/{pod.Namespace}", StringComparison.Ordinal) && pod.Standing is { Status.Containers.Length: > 0 }) == 3);

        Assert.Equal(["db-0"], Items(await nodes.OkAsync("GET", $"{client.Core}/pods")).Select(NameOf));
        Assert.Equal("1", (await nodes.OkAsync("GET", $"{client.Apps}/statefulsets/db"))["status", "replicas"]);
        await nodes.OkAsync("POST", $"{client.Core}/configmaps", """{"metadata":{"name":"late"}}""");
        List<string> events = [];
        while (events.Count < 3)
            if (await watch.TellAsync() is var told && !told.StartsWith("MODIFIED", StringComparison.Ordinal)) events.Add(told);
        Assert.Equal(["ADDED db-0", "ADDED db-1", "ADDED db-2"], events);
    }

    [Fact]
    public async Task A_quota_counts_the_root_certificates_whether_they_are_stored_or_not()
    {
        var client = await StartAsync(nodes);
        var quota = await nodes.OkAsync(
            "POST", $"{client.Core}/resourcequotas", """{"metadata":{"name":"q"},"spec":{"hard":{"configmaps":"1"}}}""");

        Assert.Equal("1", quota["status", "used", "configmaps"]);
        await nodes.OkAsync("PATCH", $"{client.Core}/configmaps/kube-root-ca.crt", """{"metadata":{"labels":{"a":"b"}}}""");
        Assert.Equal("1", (await nodes.OkAsync("GET", $"{client.Core}/resourcequotas/q"))["status", "used", "configmaps"]);
    }

    [Fact]
    public async Task A_second_watch_from_an_event_of_the_first_continues_in_the_same_order()
    {
        var maps = $"{(await StartAsync(nodes)).Core}/configmaps";
        var listed = (await nodes.OkAsync("GET", maps))["metadata", "resourceVersion"];
        using var first = await nodes.WatchAsync($"{maps}?watch=true&resourceVersion={listed}");
        // Writes through the other node arrive in batches, in which the order of names is not that of the writes.
        await Task.WhenAll(Enumerable.Range(0, 30)
            .Select(i => nodes.OkAsync("POST", maps, $$$"""{"metadata":{"name":"m{{{99 - i}}}"}}""", node: 1)));
        List<string> versions = [];
        while (versions.Count < 30) versions.Add((await first.NextAsync()).Below("object", "metadata", "resourceVersion").AsText());

        // Objects of one millisecond may share a version. A watch then continues after the first, so that it misses none.
        foreach (var (from, next) in versions.Zip(versions.Skip(1)).DistinctBy(pair => pair.First))
        {
            using var second = await nodes.WatchAsync($"{maps}?watch=true&resourceVersion={from}");
            Assert.Equal(next, (await second.NextAsync()).Below("object", "metadata", "resourceVersion").AsText());
        }
    }
}
