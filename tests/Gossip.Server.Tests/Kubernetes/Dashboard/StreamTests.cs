using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Dashboard;

[Collection(nameof(TwoNodes))]
public sealed class StreamTests(TwoNodes nodes) : IDisposable
{
    readonly Page admin = Page.Of(nodes.Cluster.UrlOf(0));

    public void Dispose() => admin.Dispose();

    [Fact]
    [SystemTest]
    public async Task The_frames_of_a_rollout_add_up_to_what_a_new_stream_begins_with()
    {
        var ns = await NamespaceAsync();
        await admin.WatchAsync();
        Assert.Equal("true n1 system:unsecured", admin.Frames[0].Of("reset", "self", "user"));
        Assert.Equal("alive true false true", admin.Nodes["n1"].Of("state", "ready", "cordoned", "voter"));

        await admin.DeployAsync(ns, "web", 3, "image: one, resources: {requests: {cpu: 10m}}");
        // A rollout would wait for a TCP port, and these containers open none.
        await admin.CreateAsync($"/api/v1/namespaces/{ns}/services",
            "{metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80, protocol: UDP}]}}");
        await admin.WatchAsync(() => PodsOf(admin, ns) is [_, _, _] pods && pods.All(pod => $"{pod[3]}" == "ready"));
        var old = PodsOf(admin, ns).Select(pod => $"{pod[0]}").ToArray();
        await admin.PostAsync($"workloads/Deployment/{ns}/web/restart");
        await admin.WatchAsync(() => !old.Any(admin.Pods.ContainsKey) && admin.Services[$"{ns}/web"].Of("ready") == "3"
            && admin.Workloads[$"Deployment/{ns}/web"].Of("desired", "ready", "updated", "state") == "3 3 3 ready"
            && admin.Nodes.Values.Sum(node => (int)node["cpu"]!["reserved"]!) >= 30);

        using var later = Page.Of(nodes.Cluster.UrlOf(0));
        await later.WatchAsync();
        Assert.Equal(PodsOf(later, ns).Select(pod => pod.ToJsonString()), PodsOf(admin, ns).Select(pod => pod.ToJsonString()));
        Assert.Equal(later.Services[$"{ns}/web"].ToJsonString(), admin.Services[$"{ns}/web"].ToJsonString());
        Assert.DoesNotContain(admin.Frames.Skip(1), frame => frame["reset"] is not null);
    }

    [Fact]
    public async Task A_user_sees_the_namespaces_of_their_bindings_for_as_long_as_they_have_them()
    {
        var (own, other) = (await NamespaceAsync(), await NamespaceAsync());
        await admin.DeployAsync(own, "web", 1);
        await admin.DeployAsync(other, "web", 1);
        using var page = Page.Of(nodes.Cluster.UrlOf(0), "tenant");
        await page.WatchAsync();
        Assert.Equal("false none false", page.Frames[0]["sees"].Of("nodes", "pods", "host"));

        await admin.BindAsync("tenant", "view", own);
        await page.WatchAsync(() => page.Pods.Count == 1);
        await admin.PostAsync($"workloads/Deployment/{other}/web/scale", """{"replicas":2}""");
        await admin.PostAsync($"workloads/Deployment/{own}/web/scale", """{"replicas":2}""");
        await page.WatchAsync(() => page.Pods.Count == 2);
        Assert.Equal([$"Deployment/{own}/web"], page.Workloads.Keys);

        await admin.SendAsync("DELETE", $"/apis/rbac.authorization.k8s.io/v1/namespaces/{own}/rolebindings/tenant-view");
        await page.WatchAsync(() => page.Pods.Count + page.Workloads.Count == 0);
        Assert.All(page.Frames, frame => Assert.DoesNotMatch($"{other}/|\"usage\"|\"cordoned\"", frame.ToJsonString()));
    }

    [Fact]
    public async Task A_pod_says_who_bid_for_it_or_why_nobody_did()
    {
        var ns = await NamespaceAsync();
        await admin.DeployAsync(ns, "web", 1, "image: one, env: [{name: PASSWORD, value: hunter2}], resources: {requests: {cpu: 10m}}");
        await admin.DeployAsync(ns, "huge", 1, "image: one, resources: {requests: {cpu: 4000}}");
        await admin.WatchAsync(() => PodsOf(admin, ns).Select(pod => $"{pod[3]}").SequenceEqual(["pending", "ready"]));
        var (huge, web) = (PodsOf(admin, ns)[0], PodsOf(admin, ns)[1]);

        var placed = await admin.UntilAsync($"pods/{web[0]}", pod => pod["why"].Items("bids").Any(bid => (bool)bid["won"]!));
        Assert.Equal($"{web[2]}", placed["why"].Items("bids").Single(bid => (bool)bid["won"]!).Of("node"));
        Assert.Contains(placed["why"].Items("bids")[0].Items("parts"), part => part.Of("name") == "least-allocated");
        Assert.Contains(placed.Items("events"), seen => seen.Of("reason") == "Scheduled");
        Assert.Equal("main main one running true", placed.Items("containers").Single().Of("name", "role", "image", "state", "ready"));
        Assert.DoesNotContain("hunter2", placed.ToJsonString(), StringComparison.Ordinal);

        var diagnosis = (await admin.GetAsync($"pods/{huge[0]}"))["why"]!["diagnosis"];
        Assert.Equal("2 0", diagnosis.Of("nodes", "fit"));
        Assert.StartsWith("2 2 lack cpu", diagnosis.Items("causes").Single().Of("count", "text"), StringComparison.Ordinal);
        await admin.SendAsync("DELETE", $"/apis/apps/v1/namespaces/{ns}/deployments/huge");
    }

    [Fact]
    public async Task Undo_goes_back_to_a_revision_with_its_change_cause()
    {
        var ns = await NamespaceAsync();
        var web = $"workloads/Deployment/{ns}/web";
        await admin.DeployAsync(ns, "web", 1);
        Assert.Equal(400, (await admin.SendAsync("POST", $"{web}/undo", "{}")).Code);
        await nodes.OkAsync("PATCH", $"/apis/apps/v1/namespaces/{ns}/deployments/web", """
            {"metadata":{"annotations":{"kubernetes.io/change-cause":"second"}},
             "spec":{"template":{"spec":{"containers":[{"name":"other","image":"two"}]}}}}
            """);

        await admin.PostAsync($"{web}/undo");
        Assert.Equal(["3 true  one", "2 false second two"], await RevisionsAsync());
        await admin.PostAsync($"{web}/undo", """{"revision":2}""");
        Assert.Equal(["4 true second two", "3 false  one"], await RevisionsAsync());
        var revisions = (await admin.GetAsync(web)).Items("revisions");
        Assert.Equal("containers[main] removed, containers[other] added", string.Join(", ", revisions[0].Items("changes").AsEnumerable()));
        Assert.Equal("containers[other] removed, containers[main] added", string.Join(", ", revisions[1].Items("rollback").AsEnumerable()));
        Assert.InRange((long)revisions[1]["createdAt"]!, 1, (long)revisions[0]["createdAt"]!);
        Assert.Contains(
            "has no revision 9", (await admin.SendAsync("POST", $"{web}/undo", """{"revision":9}""")).Body, StringComparison.Ordinal);

        async Task<IEnumerable<string>> RevisionsAsync() => (await admin.GetAsync(web)).Items("revisions")
            .Select(one => $"{one.Of("number", "current", "cause")} {one.Items("images").Single()}");
    }

    [Fact]
    [SystemTest]
    public async Task A_service_says_why_each_endpoint_is_in_or_out()
    {
        var ns = await NamespaceAsync();
        await admin.DeployAsync(ns, "web", 1, "image: one, ports: [{name: http, containerPort: 80}]");
        await admin.DeployAsync(ns, "huge", 1, "image: one, resources: {requests: {cpu: 4000}}");
        await admin.CreateAsync($"/api/v1/namespaces/{ns}/endpoints", """
            metadata: {name: manual}
            subsets: [{addresses: [{ip: 192.0.2.1}], notReadyAddresses: [{ip: 192.0.2.2}], ports: [{port: 80}]}]
            """);

        await ExpectAsync("fine", "selector: {app: web}, ports: [{port: 80, targetPort: http}]", "selector: true ready");
        await ExpectAsync(
            "typo", "selector: {app: web}, ports: [{port: 80, targetPort: htp}]",
            "selector: false ready; it has no port named 'htp' | no endpoint gets connections");
        await ExpectAsync("early", "selector: {app: huge}, ports: [{port: 80}]", "selector: false pending: ");
        await ExpectAsync("empty", "selector: {app: wbe}, ports: [{port: 80}]", "selector: the selector matches no pod");
        await ExpectAsync("manual", "ports: [{port: 80}]", "manual: false marked as not ready | true listed in an Endpoints");
        await ExpectAsync("alias", "type: ExternalName, externalName: db.example", "externalName: it is a DNS alias for db.example");
        Assert.Equal("ClusterIP", (await admin.GetAsync("services/default/kubernetes")).Of("type"));
        await admin.SendAsync("DELETE", $"/apis/apps/v1/namespaces/{ns}/deployments/huge");

        async Task ExpectAsync(string name, string spec, string start)
        {
            await admin.CreateAsync($"/api/v1/namespaces/{ns}/services", $"{{metadata: {{name: {name}}}, spec: {{{spec}}}}}");
            await admin.UntilAsync($"services/{ns}/{name}", page => $"{page["source"]}: {string.Join(" | ",
                page.Items("endpoints").Select(one => one.Of("in", "why")).Concat(page.Items("notes").Select(note => $"{note}")))}"
                .StartsWith(start, StringComparison.Ordinal));
        }
    }

    [Fact]
    [SystemTest]
    public async Task Streams_carry_every_machines_use_and_leave_the_lists_free()
    {
        var pages = Enumerable.Range(0, 2 * Environment.ProcessorCount + 1).Select(_ => Page.Of(nodes.Cluster.UrlOf(0))).ToList();
        await Task.WhenAll(pages.Select(page => page.WatchAsync()));

        await admin.GetAsync("/api/v1/pods");
        await pages[0].WatchAsync(() =>
            ((string[])["n1", "n2"]).All(name => pages[0].Frames.Any(frame => frame["usage"]?[name] is not null)));
        Assert.True((long)pages[0].Frames.First(frame => frame["usage"]?["n2"] is not null)["usage"]!["n2"]![1]! > 1 << 20);
        pages.ForEach(page => page.Dispose());
    }

    async Task<string> NamespaceAsync() => (await nodes.NamespaceAsync()).Core.Split('/')[^1];

    static JsonNode[] PodsOf(Page page, string ns) =>
        [.. page.Pods.Where(pod => pod.Key.StartsWith($"{ns}/", StringComparison.Ordinal)).OrderBy(pod => pod.Key)
            .Select(pod => pod.Value)];
}
