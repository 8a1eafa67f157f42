using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>What operators rely on, on two real nodes. WriteComparisonTests compares much more with a real API server.</summary>
[Collection(nameof(TwoNodes))]
public sealed class ObjectWriteTests(TwoNodes nodes)
{
    static string Named(string name, string rest = "") => $$"""{"metadata":{"name":"{{name}}"}{{rest}} }""";

    static string Base64(int bytes) => Convert.ToBase64String(new byte[bytes]);

    static string Set(string volumes) => $$$$$"""
        {"metadata":{"name":"db"},"spec":{"replicas":0,"selector":{"matchLabels":{"app":"db"}},
        "template":{"metadata":{"labels":{"app":"db"}},"spec":{"volumes":[{{{{{volumes}}}}}],
        "containers":[{"name":"main","image":"db","volumeMounts":[{"name":"data","mountPath":"/data"}]}]}},
        "volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"resources":{"requests":{"storage":"1Mi"}}}}]}}
        """;

    [Theory]
    [InlineData("configmaps", """{"data":{"b":"1","a":"2"}}""", """{"binaryData":{},"data":{"a":"2","b":"1"}}""")]
    [InlineData("secrets", """{"stringData":{"a":"b"}}""", """{"type":"Opaque","data":{"a":"Yg=="}}""")]
    [InlineData("serviceaccounts", """{"secrets":[]}""", """{"imagePullSecrets":[]}""")]
    [InlineData("services", """{"spec":{"type":"NodePort","ports":[{"port":80,"name":"a"}]}}""",
        """{"spec":{"ports":[{"targetPort":80,"name":"a","protocol":"TCP","port":80}],"externalIPs":[],"type":"NodePort"}}""")]
    [InlineData("limitranges", """{"spec":{"limits":[{"type":"Pod","max":{"cpu":0.5}}]}}""",
        """{"spec":{"limits":[{"max":{"cpu":"500m"},"type":"Pod"}]}}""")]
    public async Task Another_spelling_through_another_node_is_no_write(string plural, string created, string written)
    {
        var path = $"{(await nodes.NamespaceAsync()).Core}/{plural}";
        var before = await nodes.OkAsync("POST", path, Named("one", "," + created[1..^1]));

        var after = await nodes.OkAsync("PUT", $"{path}/one", Named("one", "," + written[1..^1]), node: 1);

        Assert.Equal(before.Body.ToJsonString(), after.Body.ToJsonString());
    }

    [Fact]
    public async Task Writing_back_what_has_no_stored_object_stores_none()
    {
        var space = await nodes.NamespaceAsync();
        await nodes.StartSetAsync(space);
        string[] paths = [$"{space.Core}/pods/db-0", $"{space.Core}/serviceaccounts/default", "/api/v1/namespaces/kube-public"];
        foreach (var path in paths)
        {
            var read = await nodes.OkAsync("GET", path);
            read.Body["metadata"]!.AsObject().Remove("resourceVersion", out var version);

            await nodes.OkAsync("PATCH", path, "{}", node: 1);
            await nodes.OkAsync("PUT", path, read.Body.ToJsonString());

            // The rest of a version is the time at which the node last saw the status change.
            var after = (await nodes.OkAsync("GET", path))["metadata", "resourceVersion"];
            Assert.Equal(SharedVersion.TagOf(ulong.Parse($"{version}")), SharedVersion.TagOf(ulong.Parse(after)));
        }
    }

    [Fact]
    public async Task A_status_write_does_not_raise_the_generation_for_a_new_default()
    {
        const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Things = "/apis/written.example/v1/things";
        static string Definition(string size) => $$$$"""
            {"metadata":{"name":"things.written.example"},"spec":{"group":"written.example","scope":"Cluster",
            "names":{"plural":"things","kind":"Thing"},"versions":[{"name":"v1","served":true,"storage":true,
            "subresources":{"status":{} },"schema":{"openAPIV3Schema":
            {"type":"object","properties":{"spec":{"type":"object","properties":{"size":{"type":"integer"{{{{size}}}} } } } } } } }]} }
            """;
        await nodes.OkAsync("POST", Definitions, Definition(""));
        await nodes.OkAsync("POST", Things, Named("one", ""","spec":{}"""));
        await nodes.OkAsync("PUT", $"{Definitions}/things.written.example", Definition(""","default":3"""));

        var reported = await nodes.OkAsync("PATCH", $"{Things}/one/status", """{"status":{}}""");
        var resized = await nodes.OkAsync("PATCH", $"{Things}/one", """{"spec":{"size":4.0}}""");

        Assert.Equal(("3", "1"), (reported["spec", "size"], reported["metadata", "generation"]));
        Assert.Equal("4", resized["spec", "size"]);
        Assert.NotEqual("1", resized["metadata", "generation"]);
    }

    [Fact]
    public async Task A_set_shows_the_volume_of_a_claim_template_only_if_it_was_written()
    {
        const string Scratch = """{"name":"scratch","emptyDir":{}}""";
        const string Data = """{"name":"data","persistentVolumeClaim":{"claimName":"data"}}""";
        var sets = $"{(await nodes.NamespaceAsync()).Apps}/statefulsets";
        var created = await nodes.OkAsync("POST", sets, Set(Scratch));
        var written = await nodes.OkAsync("PUT", $"{sets}/db", Set($"{Data},{Scratch}"));
        var omitted = await nodes.OkAsync("PUT", $"{sets}/db", Set(Scratch));
        var tried = await nodes.OkAsync("POST", $"{sets}?dryRun=All", Set("").Replace("db", "x"));

        TwoNodes.Response[] all = [created, written, omitted, tried];
        Assert.Equal(["scratch", "data scratch", "scratch", ""], all.Select(VolumesOf));
        Assert.Single(all[..3].DistinctBy(set => set["status", "updateRevision"]));
        Assert.All(all, set => Assert.DoesNotContain("written", set.Body.ToJsonString()));

        static string VolumesOf(TwoNodes.Response set) => string.Join(
            ' ', (set.Body.Below("spec", "template", "spec", "volumes") as JsonArray ?? []).Select(one => $"{one!["name"]}").Order());
    }

    [Fact]
    public async Task A_claim_template_takes_the_place_of_a_volume_of_its_name()
    {
        var space = await nodes.NamespaceAsync();
        var written = Set("""{"name":"data","emptyDir":{}}""").Replace("\"replicas\":0", "\"replicas\":1");
        var created = await nodes.OkAsync("POST", $"{space.Apps}/statefulsets", written);
        var again = await nodes.OkAsync("PUT", $"{space.Apps}/statefulsets/db", written);

        await nodes.UntilAsync($"{space.Core}/persistentvolumeclaims/data-db-0", claim => claim.Code == HttpStatusCode.OK);
        Assert.Contains("emptyDir", again["spec", "template", "spec", "volumes"]);
        Assert.Equal(created["metadata", "generation"], again["metadata", "generation"]);
    }

    [Fact]
    public async Task A_dry_run_shows_a_services_address_and_an_empty_entry_clears_the_managers()
    {
        var services = $"{(await nodes.NamespaceAsync()).Core}/services";
        var service = Named("one", ""","spec":{"ports":[{"port":80}]}""");
        Assert.NotEmpty((await nodes.OkAsync("POST", $"{services}?dryRun=All", service))["spec", "clusterIP"]);
        await nodes.OkAsync("POST", services, service);

        var cleared = await nodes.OkAsync("PATCH", $"{services}/one", """{"metadata":{"managedFields":[{}]}}""");

        Assert.Equal("", cleared["metadata", "managedFields"]);
    }

    [Theory]
    [InlineData("secrets", "data")]
    [InlineData("configmaps", "binaryData")]
    public async Task An_object_holds_one_mebibyte_of_data_and_no_more(string plural, string part)
    {
        var path = $"{(await nodes.NamespaceAsync()).Core}/{plural}";
        await nodes.OkAsync("POST", path, Named("full", $$""","{{part}}":{"a":"{{Base64(1 << 20)}}"}"""));
        var over = await nodes.SendAsync("PATCH", $"{path}/full", $$$"""{"{{{part}}}":{"b":"{{{Base64(1)}}}"}}""");

        Assert.Equal(Base64(1 << 20), (await nodes.OkAsync("GET", $"{path}/full", node: 1))[part, "a"]);
        Assert.Contains("has 1048577 bytes, more than 1048576", over["message"]);
    }

    [Fact]
    public async Task A_config_map_holds_one_mebibyte_of_text_that_needs_escapes()
    {
        var path = $"{(await nodes.NamespaceAsync()).Core}/configmaps";
        var text = string.Concat(Enumerable.Repeat("\"<é>\"\n\\", 1 << 17));
        var json = Encoding.UTF8.GetString(JsonBytes.Plain(JsonValue.Create(text)));
        await nodes.OkAsync("POST", path, Named("full", $$""","data":{"a":{{json}} }"""));

        Assert.Equal(text, (await nodes.OkAsync("GET", $"{path}/full", node: 1))["data", "a"]);
    }

    [Fact]
    public async Task A_watch_and_the_next_page_go_on_from_another_nodes_list()
    {
        var maps = $"{(await nodes.NamespaceAsync()).Core}/configmaps";
        foreach (var name in (string[])["a", "b"])
            await nodes.OkAsync("POST", maps, $$$"""{"metadata":{"name":"{{{name}}}","labels":{"in":"yes"}} }""", node: 1);
        var first = await nodes.OkAsync("GET", $"{maps}?labelSelector=in&limit=1", node: 1);
        await nodes.OkAsync("PATCH", $"{maps}/a", """{"metadata":{"labels":null}}""", node: 1);

        var second = await nodes.OkAsync("GET", $"{maps}?labelSelector=in&limit=1&continue={first["metadata", "continue"]}");
        using var watch = await nodes.WatchAsync($"{maps}?labelSelector=in&watch=1&resourceVersion={first["metadata", "resourceVersion"]}");
        var left = await watch.NextAsync();
        await nodes.OkAsync("DELETE", $"{maps}/b");

        Assert.Equal("b", second.Body["items"]![0].Below("metadata", "name").AsText());
        Assert.Equal(("DELETED", "yes"), ($"{left!["type"]}", left.Below("object", "metadata", "labels", "in").AsText()));
        Assert.Equal("DELETED b", await watch.TellAsync());
    }

    [Fact]
    public async Task A_list_version_that_no_node_knows_is_too_old()
    {
        var space = (await nodes.NamespaceAsync()).Core;
        var ofSecrets = (await nodes.OkAsync("GET", $"{space}/secrets", node: 1))["metadata", "resourceVersion"];

        using var watch = await nodes.WatchAsync($"{space}/configmaps?watch=1&resourceVersion={ofSecrets}");

        Assert.Equal(410, (await watch.NextAsync()).Below("object", "code").AsInteger());
        Assert.Equal(HttpStatusCode.Gone, (await nodes.SendAsync("GET", $"{space}/configmaps?resourceVersion={ofSecrets}")).Code);
    }

    [Fact]
    public async Task A_subresource_finds_a_pod_that_another_node_has_just_created()
    {
        var pods = $"{(await nodes.NamespaceAsync()).Core}/pods";
        for (var turn = 0; turn < 10; turn++)
        {
            var spec = ""","spec":{"nodeSelector":{"no":"node"},"containers":[{"name":"c","image":"i"}]}""";
            await nodes.OkAsync("POST", pods, Named($"p{turn}", spec), turn % 2);
            var evicted = await nodes.SendAsync("POST", $"{pods}/p{turn}/eviction?dryRun=All", Named($"p{turn}"), (turn + 1) % 2);
            Assert.NotEqual(HttpStatusCode.NotFound, evicted.Code);
        }
    }

    [Fact]
    public async Task Orphaning_keeps_what_names_its_owner_as_the_last_release_does()
    {
        var maps = $"{(await nodes.NamespaceAsync()).Core}/configmaps";
        var unscrambled = Uid.TryParse((await nodes.OkAsync("POST", maps, Named("owner")))["metadata", "uid"]);
        await nodes.OkAsync("POST", maps, $$$"""
            {"metadata":{"name":"owned","ownerReferences":[{"apiVersion":"v1","kind":"ConfigMap","name":"owner",
            "uid":"{{{unscrambled}}}"}]}}
            """);

        await nodes.OkAsync("DELETE", $"{maps}/owner?propagationPolicy=Orphan");

        Assert.Equal("", (await nodes.OkAsync("GET", $"{maps}/owned"))["metadata", "ownerReferences"]);
    }

    [Fact]
    public async Task A_jobs_pods_and_events_carry_the_uid_that_it_shows()
    {
        var space = (await nodes.NamespaceAsync()).Core;
        var jobs = space.Replace("/api/v1", "/apis/batch/v1") + "/jobs";
        var job = await nodes.OkAsync("POST", jobs, Named("job", """
            ,"spec":{"template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}
            """));
        var uid = job["metadata", "uid"];

        var pods = await nodes.UntilAsync($"{space}/pods?labelSelector=controller-uid={uid}", list => list["items"] != "[]", node: 1);
        await nodes.UntilAsync($"{space}/events?fieldSelector=involvedObject.uid={uid}", list => list["items"] != "[]");

        Assert.Equal(uid, pods.Body["items"]![0].Below("metadata", "ownerReferences")![0].Below("uid").AsText());
        Assert.Equal("1", job["metadata", "generation"]);
    }
}
