using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Watching;

namespace Gossip.Kubernetes.Tests.Watching;

/// <summary>A history looks only at what may have changed, and renders only what is read.</summary>
public sealed class KindHistoryTests
{
    const string Core = "/api/v1/namespaces/default", Apps = "/apis/apps/v1/namespaces/default";

    const string Gated = """ "schedulingGates":[{"name":"example.com/wait"}], """;

    static readonly Choice Everything = new("", "", new Selector(Labels.Empty, []), FieldSelector.Everything);

    static string Object(string version, string kind, string name, string rest = "") =>
        $$"""{"apiVersion":"{{version}}","kind":"{{kind}}","metadata":{"name":"{{name}}"}{{rest}} }""";

    static string Template(string app, string more = "") => $$"""
        "template":{"metadata":{"labels":{"app":"{{app}}"} },"spec":{ {{more}} "runtimeClassName":"process",
          "containers":[{"name":"main","image":"none","command":["sleep"]}]} }
        """;

    static string Workload(string kind, string name, int replicas, string more = "") => Object("apps/v1", kind, name,
        $$""","spec":{"replicas":{{replicas}},"selector":{"matchLabels":{"app":"{{name}}"} },{{Template(name, more)}} }""");

    static string Waiting(string name, int replicas) => Workload("Deployment", name, replicas, """ "nodeSelector":{"no":"where"}, """);

    static string Service(string name, string type) =>
        Object("v1", "Service", name, $$""","spec":{"type":"{{type}}","selector":{"app":"web"},"ports":[{"port":8080}]}""");

    static async Task SendAsync(RealCluster cluster, HttpMethod method, string path, string? body = null)
    {
        var (code, response) = await cluster.SendAsync(0, method, path, body);
        Assert.True(code is HttpStatusCode.OK or HttpStatusCode.Created, response.ToJsonString());
    }

    [Fact]
    public async Task A_client_that_applies_the_changes_of_any_kind_has_what_a_new_list_has()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        var clients = ServedKinds.All.Select(kind => new Client(kind)).ToArray();
        (HttpMethod, string, string?)[] steps =
        [
            (HttpMethod.Post, $"{Apps}/deployments", Waiting("waiting", 2)),
            (HttpMethod.Post, $"{Core}/services", Service("first", "LoadBalancer")),
            (HttpMethod.Post, $"{Core}/services", Service("second", "LoadBalancer")),
            (HttpMethod.Post, "/apis/policy/v1/namespaces/default/poddisruptionbudgets", Object(
                "policy/v1", "PodDisruptionBudget", "web",
                """ ,"spec":{"minAvailable":1,"selector":{"matchLabels":{"app":"web"}}}""")),
            (HttpMethod.Post, $"{Apps}/deployments", Waiting("burst", KindHistory.BurstChanges)),
            (HttpMethod.Post, $"{Apps}/deployments", Workload("Deployment", "web", 2)),
            (HttpMethod.Post, $"{Apps}/statefulsets", Workload("StatefulSet", "db", 1)),
            (HttpMethod.Post, "/api/v1/namespaces", Object("v1", "Namespace", "other")),
            (HttpMethod.Put, $"{Apps}/deployments/waiting", Waiting("waiting", 3)),
            (HttpMethod.Put, $"{Apps}/deployments/web", Workload("Deployment", "web", 1, """ "hostname":"new", """)),
            (HttpMethod.Put, "/api/v1/nodes/n1", Object("v1", "Node", "n1", """ ,"spec":{"unschedulable":true}""")),
            (HttpMethod.Delete, $"{Core}/services/first", null),
            (HttpMethod.Delete, $"{Apps}/deployments/waiting", null),
            (HttpMethod.Delete, $"{Apps}/statefulsets/db", null),
            (HttpMethod.Delete, "/api/v1/namespaces/other", null),
        ];
        foreach (var (method, path, body) in steps)
        {
            await SendAsync(cluster, method, path, body);
            var hasCordon = path.StartsWith("/api/v1/nodes", StringComparison.Ordinal) || method == HttpMethod.Delete;
            await cluster.UntilAsync("every pod is ready, or has had its auction", views =>
            {
                var index = new ClusterIndex(views[0]);
                foreach (var client in clients) client.Check(index);
                return hasCordon || views[0].Pods.All(pod => pod.Ready || pod.HasFailedScheduling);
            });
        }
        Assert.All(
            (string[])["Pod", "ReplicaSet", "ControllerRevision", "Event", "ServiceAccount", "PodDisruptionBudget", "Endpoints"],
            kind => Assert.True(clients.First(client => client.Kind.Kind == kind).Changes > 0, kind));
    }

    [Fact]
    public async Task A_page_renders_only_its_own_pods_and_a_change_only_those_that_it_concerns()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        // Gated pods have no auctions, so nothing changes by itself.
        var gated = """ "schedulingGates":[{"name":"example.com/wait"}], """;
        await SendAsync(cluster, HttpMethod.Post, $"{Apps}/deployments", Workload("Deployment", "many", 20_000, gated));
        var before = new ClusterIndex(await cluster[0].LookAsync());
        await SendAsync(cluster, HttpMethod.Post, $"{Apps}/deployments", Workload("Deployment", "one", 1, gated));
        var after = new ClusterIndex(await cluster[0].LookAsync());
        var history = new KindHistory(PodKind.Instance);
        // The first reader fills the static caches and builds the view's indexes. That may be the node itself, so it is not measured.
        var first = new KindHistory(PodKind.Instance);
        _ = first.Advance(before).Choose(Everything).First();
        first.Advance(after);

        // Rendering one pod allocates about 10 kB, so all of them would take 200 MB.
        Assert.InRange(Allocated(() => Assert.Equal(10, history.Advance(before).Choose(Everything).Take(10).Count())), 0, 1 << 20);
        Assert.InRange(Allocated(() => history.Advance(after)), 0, 1 << 18);
        Assert.StartsWith("one-", Assert.Single(history.Since(1)!).After.Name.Name);
        var chosen = Everything with { Labels = new Selector(Labels.Of(("app", "one")), []) };
        Assert.Single(history.Advance(after).Candidates(chosen));
    }

    [Fact]
    public async Task More_changes_at_once_than_a_history_keeps_end_every_watch_and_give_new_versions()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        var (history, replicas) = (new KindHistory(PodKind.Instance), KindHistory.ChangesMax + 100);
        var empty = history.Advance(new ClusterIndex(await cluster[0].LookAsync()));
        await SendAsync(cluster, HttpMethod.Post, $"{Apps}/deployments", Workload(
            "Deployment", "many", replicas, """ "schedulingGates":[{"name":"example.com/wait"}], """));
        var full = history.Advance(new ClusterIndex(await cluster[0].LookAsync()));
        Assert.Null(history.Since(empty.Number));
        Assert.Empty(history.Since(full.Number)!);
        Assert.Equal(replicas, full.Changes.Count);
        Assert.Equal(replicas, full.Choose(Everything).Count());
        Assert.Empty(empty.Choose(Everything));
    }

    [Fact]
    public async Task A_burst_is_rendered_only_for_those_who_select_it()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        var history = new KindHistory(PodKind.Instance);
        var empty = history.Advance(new ClusterIndex(await cluster[0].LookAsync()));
        await SendAsync(cluster, HttpMethod.Post, $"{Apps}/deployments", Workload("Deployment", "many", 2000, Gated));
        var full = new ClusterIndex(await cluster[0].LookAsync());
        Choice Selecting(string fields) => Everything with { Fields = FieldSelector.Parse(PodKind.Instance, fields, out _)! };
        var placed = Selecting("spec.nodeName!=");

        // Rendering one pod allocates about 10 kB, so all of them would take 20 MB more.
        Assert.InRange(Allocated(() => history.Advance(full)), 0, 12 << 20);
        var changes = history.Since(empty.Number)!;
        Assert.InRange(Allocated(() => Assert.DoesNotContain(changes, change => change.TypeFor(placed) is not null)), 0, 1 << 20);

        Assert.Equal(2000, changes.Count(change => change.TypeFor(Selecting("status.phase=Pending")) == "ADDED"));
        Assert.Equal("ADDED", changes[0].TypeFor(Selecting("spec.restartPolicy=Always")));
        Assert.Null(changes[0].TypeFor(Selecting("spec.restartPolicy=Never")));
        Assert.All(changes, change => Assert.Equal(change.After.Json, history.Advance(full).Find(change.Name)!.Json));
    }

    [Fact]
    public async Task A_replica_made_from_the_shared_template_reads_like_the_first()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        await SendAsync(cluster, HttpMethod.Post, $"{Apps}/deployments", Workload("Deployment", "many", 40, Gated));
        var index = new ClusterIndex(await cluster[0].LookAsync());
        Assert.Equal([false, true], index.View.Pods.Select(pod => ReplicaTemplates.Covers(pod, index)).Distinct().Order());

        var pods = new KindHistory(PodKind.Instance).Advance(index).Choose(Everything).Select(shown => shown.Parse()).ToArray();
        Assert.Equal(40, pods.DistinctBy(pod => (string)pod["metadata"]!["name"]!).Count());
        foreach (var metadata in pods.Select(pod => (JsonObject)pod["metadata"]!))
            foreach (var own in (string[])["name", "uid", "resourceVersion"]) metadata.Remove(own);
        Assert.All(pods, pod => Assert.True(JsonNode.DeepEquals(pods[0], pod), pod.ToJsonString()));
    }

    [Fact]
    public async Task An_open_watch_keeps_its_place_in_a_burst_of_50000_pods()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        using var http = new HttpClient();
        var pods = new Uri(cluster.UrlOf(0), $"{Core}/pods?watch=1&labelSelector=app%3Dlast");
        using var watch = await OpenWatch.StartAsync(http, pods.AbsoluteUri);
        await SendAsync(cluster, HttpMethod.Post, $"{Apps}/deployments", Workload("Deployment", "many", 50_000, Gated));
        await SendAsync(cluster, HttpMethod.Post, $"{Apps}/deployments", Workload("Deployment", "last", 1, Gated));
        Assert.StartsWith("ADDED last-", await watch.TellAsync());
    }

    [Fact]
    public async Task A_kind_that_nobody_reads_costs_the_node_nothing_and_its_history_is_dropped()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        var view = await cluster[0].LookAsync();
        var requests = 0;
        var node = new ClusterAccess((_, _) =>
        {
            requests++;
            return Task.FromResult<Reply>(new Seen(view));
        }, TimeProvider.System, pods: null, changes: null);
        var (read, watched) = (node.Histories.Of(ConfigMapKind.Instance), node.Histories.Of(SecretKind.Instance));
        read.Advance(new ClusterIndex(view));
        watched.Watchers++;

        for (var sweep = 0; sweep < KindHistory.IdleSweeps; sweep++) Assert.True(await node.Histories.SweepAsync());

        Assert.NotSame(read, node.Histories.Of(ConfigMapKind.Instance));
        Assert.Same(watched, node.Histories.Of(SecretKind.Instance));
        watched.Watchers--;
        for (var sweep = 1; sweep < KindHistory.IdleSweeps; sweep++) Assert.True(await node.Histories.SweepAsync());
        Assert.False(await node.Histories.SweepAsync());
        Assert.Equal(0, requests);
    }

    [Fact]
    public async Task A_watch_that_resumes_hears_of_an_object_that_came_and_went_meanwhile()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        var node = new ClusterAccess((request, cancel) => cluster[0].AskAsync(request, cancel), TimeProvider.System, null, null);
        var history = node.Histories.Of(SecretKind.Instance);
        var seen = history.Advance(await node.LookAsync(default)).Number;
        node.Histories.Join(history);
        node.Histories.Leave(history);

        await SendAsync(cluster, HttpMethod.Post, $"{Core}/secrets", Object("v1", "Secret", "brief"));
        await node.Histories.SweepAsync();
        await SendAsync(cluster, HttpMethod.Delete, $"{Core}/secrets/brief");
        history.Advance(await node.LookAsync(default));

        Assert.Equal(["ADDED", "DELETED"], history.Since(seen)!.Select(change => change.TypeFor(Everything)));
    }

    [Fact]
    public async Task A_version_of_a_dropped_history_is_older_than_those_of_the_next()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        var node = new ClusterAccess((request, cancel) => cluster[0].AskAsync(request, cancel), TimeProvider.System, null, null);
        var old = (await node.ReadAsync(default)).All(SecretKind.Instance);
        for (var sweep = 0; sweep < KindHistory.IdleSweeps; sweep++) await node.Histories.SweepAsync();

        var current = (await node.ReadAsync(default)).All(SecretKind.Instance);

        Assert.NotSame(old.History, current.History);
        Assert.True(current.History.Life.TryRead(old.Version, out var number));
        Assert.InRange(number!.Value, 1UL, current.Number - 1);
        Assert.Null(current.History.Since(number.Value));
    }

    [Fact]
    public async Task An_idle_history_releases_its_changes_and_renderings_and_objects_keep_their_versions()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        var (history, name) = (new KindHistory(ConfigMapKind.Instance), new ObjectName("ConfigMap", "default", "a"));
        var empty = history.Advance(new ClusterIndex(await cluster[0].LookAsync()));
        await SendAsync(cluster, HttpMethod.Post, $"{Core}/configmaps", Object("v1", "ConfigMap", "a"));
        var index = new ClusterIndex(await cluster[0].LookAsync());
        var full = history.Advance(index);
        var shown = full.Find(name)!;
        for (var sweep = 1; sweep < KindHistory.IdleSweeps; sweep++) Assert.False(history.Sweep());
        Assert.Single(history.Since(empty.Number)!);
        Assert.Same(shown, full.Find(name));
        Assert.True(history.Sweep());
        Assert.Null(history.Since(empty.Number));
        Assert.Empty(history.Since(full.Number)!);
        Assert.NotSame(shown, full.Find(name));
        Assert.Equal(shown.Json, full.Find(name)!.Json);
    }

    static long Allocated(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    /// <summary>Lists a kind once, and from then on only applies its changes.</summary>
    sealed class Client(ServedKind kind)
    {
        readonly KindHistory history = new(kind);
        Dictionary<ObjectName, Shown>? known;
        ClusterView? last;
        ulong number;

        public ServedKind Kind => kind;

        public int Changes { get; private set; }

        public void Check(ClusterIndex cluster)
        {
            if (ReferenceEquals(last, cluster.View)) return;
            last = cluster.View;
            var snapshot = history.Advance(cluster);
            foreach (var change in known is null ? [] : history.Since(number)!)
            {
                Changes++;
                if (change.IsEnd) known!.Remove(change.After.Name);
                else known![change.After.Name] = change.After;
            }
            number = snapshot.Number;
            known ??= snapshot.Choose(Everything).ToDictionary(shown => shown.Name);
            var fresh = kind.List(cluster).DistinctBy(entry => entry.Name).Select(entry => Shown.Of(kind, entry, null, "1")).ToArray();
            Assert.Equal(fresh.OrderBy(shown => shown.Name).Select(Content), known.Values.OrderBy(shown => shown.Name).Select(Content));
            Assert.Equal(fresh.Select(shown => shown.Name), snapshot.Choose(Everything).Select(shown => shown.Name));
            foreach (var shown in fresh) Assert.Equal(known[shown.Name].Json, snapshot.Find(shown.Name)?.Json);
        }

        /// <summary>Without what depends on when it was first rendered.</summary>
        static string Content(Shown shown)
        {
            var root = shown.Parse();
            var metadata = (JsonObject)root["metadata"]!;
            metadata.Remove("resourceVersion");
            metadata.Remove("deletionTimestamp");
            return root.ToJsonString();
        }
    }
}
