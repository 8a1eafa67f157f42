using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Fakes;
using Gossip.Kubernetes.Tests.Webhooks;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Tests.Dashboard;

/// <summary>viewer has the role view everywhere, and tenant the role edit in the namespace shop.</summary>
public sealed class AccessTests : IAsyncLifetime
{
    const string Web = "workloads/Deployment/default/web", Pod = "pods/default/web-abcdef01-0";

    readonly FakeCluster cluster = new FakeCluster().WithNode("n1", "containers");
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-dashboard-");
    AuditLog? audit;
    KubernetesApi api = null!;
    ApiServer server = null!;
    Page admin = null!, viewer = null!, tenant = null!;

    string AuditPath => Path.Combine(directory.FullName, "audit.log");

    public async ValueTask InitializeAsync()
    {
        server = await ApiServer.StartAsync(api = new KubernetesApi(cluster.AskAsync, audit: audit = new AuditLog(AuditPath)));
        (admin, viewer, tenant) = (Page.Of(server.Url), Page.Of(server.Url, "viewer"), Page.Of(server.Url, "tenant"));
        await admin.CreateAsync("/api/v1/namespaces", "metadata: {name: shop}");
        foreach (var ns in (string[])["default", "shop"])
        {
            await admin.DeployAsync(ns, "web", 1);
            await admin.CreateAsync(
                $"/api/v1/namespaces/{ns}/services", "{metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}");
        }
        await admin.BindAsync("viewer", "view");
        await admin.BindAsync("tenant", "edit", "shop");
        cluster.Asked.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Viewers_read_only_visitors_and_editors_of_other_namespaces_cannot_act()
    {
        string[] actions =
        [
            $"{Web}/scale", $"{Web}/restart", $"{Web}/undo", $"{Pod}/evict", "nodes/n1/cordon", "nodes/n1/uncordon", "queues/mail/retry",
            "schedules/report/run", "schedules/report/pause", "schedules/report/resume", "queues/mail/run", "queues/mail/cancel",
            "queues/mail/delete", "queues/mail/pause", "queues/mail/resume", "job-schedule/run", "job-schedule/pause",
            "job-schedule/resume", "job-schedule/delete", "queues/mail/rerun",
        ];
        foreach (var page in (Page[])[viewer, tenant])
        {
            foreach (var path in actions)
                Assert.Equal((path, 403), (path, (await page.SendAsync("POST", path, """{"replicas":2}""")).Code));
            Assert.Contains(
                "cannot create resource \\\"pods/exec", (await page.SendAsync("GET", $"{Pod}/exec")).Body, StringComparison.Ordinal);
        }
        foreach (var (method, path) in actions.Select(path => ("POST", path)).Append(("GET", $"{Pod}/exec")))
        {
            var hosted = new DefaultHttpContext { Request = { Method = method, Path = Page.Root + path } };
            hosted.Features.Set(new HostedCaller(Caller.Unsecured, IsReadOnly: true));
            await api.HandleAsync(hosted);
            Assert.Equal((path, 403), (path, hosted.Response.StatusCode));
        }
        Assert.Empty(cluster.Asked);
    }

    [Fact]
    public async Task Each_page_needs_the_right_to_its_object_and_shows_the_buttons_that_work()
    {
        string[] pages =
        [
            Web, Pod, $"{Pod}/log", $"{Pod}/usage", "services/default/web", "nodes/n1", "nodes/n1/usage",
            "queues/mail", "queues/mail/jobs/ready", "queues/mail/jobs/failed", "queues/mail/job?id=a", "schedules/report", "job-schedules",
            "job-schedule?name=a",
        ];
        foreach (var path in pages)
            Assert.Equal((path, 403), (path, (await tenant.SendAsync("GET", path)).Code));
        Assert.Equal(403, (await viewer.SendAsync("GET", "nodes/n1")).Code);
        Assert.Equal(
            "null null null null null", (await tenant.GetAsync("host")).Of("singletons", "locks", "schedules", "shards", "queues"));

        Assert.Equal("true false false", (await viewer.GetAsync(Pod))["can"].Of("log", "exec", "evict"));
        Assert.Equal("false false", (await viewer.GetAsync(Web))["can"].Of("scale", "restart"));
        Assert.Single((await viewer.GetAsync("services/default/web")).Items("endpoints"));
        Assert.Equal("true true true", (await tenant.GetAsync("pods/shop/web-abcdef01-0"))["can"].Of("log", "exec", "evict"));
        Assert.Equal("true true", (await tenant.GetAsync("workloads/Deployment/shop/web"))["can"].Of("scale", "restart"));
        await tenant.PostAsync("workloads/Deployment/shop/web/scale", """{"replicas":0}""");
        await tenant.PostAsync("workloads/Deployment/shop/web/restart");
        Assert.Equal("0", (await tenant.GetAsync("workloads/Deployment/shop/web")).Of("desired"));
    }

    [Fact]
    public async Task The_parts_of_a_page_need_rights_of_their_own()
    {
        await admin.CreateAsync("/apis/rbac.authorization.k8s.io/v1/clusterroles", """
            metadata: {name: narrow}
            rules:
            - {apiGroups: ["", apps], resources: [nodes, services, deployments], verbs: [get, patch]}
            - {nonResourceURLs: ["*"], verbs: ["*"]}
            """);
        await admin.BindAsync("eve", "narrow");
        using var eve = Page.Of(server.Url, "eve");

        Assert.Equal("null null", (await eve.GetAsync("nodes/n1")).Of("pods", "events"));
        Assert.Equal("true false", (await eve.GetAsync("nodes/n1"))["can"].Of("cordon", "drain"));
        Assert.Equal("null null null", (await eve.GetAsync("services/default/web")).Of("endpoints", "ready", "events"));
        Assert.Equal("null null ", (await eve.GetAsync(Web)).Of("revisions", "events", "message"));
        Assert.Contains(
            "cannot list resource \\\"replicasets", (await eve.SendAsync("POST", $"{Web}/undo", "{}")).Body, StringComparison.Ordinal);
        // These are paths without an object to roles, and eve may get every such path.
        string[] unknown = [$"{Pod}/", $"{Pod}/x", "Pods/default/web-abcdef01-0", "secrets/default/a", "workloads/Secret/default/a"];
        foreach (var path in unknown)
            Assert.Equal((path, 404, 403), (path, (await eve.SendAsync("GET", path)).Code, (await viewer.SendAsync("GET", path)).Code));
    }

    [Fact]
    public async Task A_drain_has_only_the_permissions_of_its_user_and_each_step_is_audited()
    {
        await admin.CreateAsync("/apis/rbac.authorization.k8s.io/v1/clusterroles", """
            metadata: {name: cordons}
            rules: [{apiGroups: [""], resources: [nodes, pods], verbs: [get, list]}, {apiGroups: [""], resources: [nodes], verbs: [patch]}]
            """);
        await admin.BindAsync("eve", "cordons");
        using var eve = Page.Of(server.Url, "eve");
        Assert.Equal(403, (await viewer.SendAsync("POST", "nodes/n1/drain", "{}")).Code);
        Assert.Equal(403, (await tenant.SendAsync("GET", "nodes/n1/drain")).Code);

        await eve.PostAsync("nodes/n1/drain");

        var drain = (await viewer.UntilAsync("nodes/n1/drain", shown => shown["drain"].Of("state") != "Running"))["drain"];
        Assert.Equal("Failed", drain.Of("state"));
        Assert.Contains("User \"eve\" cannot create resource \"pods/eviction\"", drain.Of("error"), StringComparison.Ordinal);
        Assert.DoesNotContain(cluster.Asked, request => request is Core.Requests.EvictPod);
        Assert.Equal(403, (await viewer.SendAsync("POST", "nodes/n1/drain/stop", "{}")).Code);
        await StopAsync();
        var lines = File.ReadLines(AuditPath).Select(line => JsonNode.Parse(line).Of("user", "verb", "resource", "code"));
        Assert.Superset(new HashSet<string> { "eve patch nodes 200", "eve create pods/eviction 403" }, lines.ToHashSet());
    }

    [Theory]
    [InlineData("n2", "{}"), InlineData("n1", """{"stopsFirst":"yes"}""")]
    [InlineData("n1", """{"timeoutSeconds":-1}"""), InlineData("n1", """{"timeoutSeconds":1e9}"""), InlineData("n1", """{"part":9}""")]
    public async Task A_drain_of_an_unknown_node_or_with_bad_options_does_not_begin(string node, string options)
    {
        Assert.Equal(400, (await admin.SendAsync("POST", $"nodes/{node}/drain", options)).Code);
        Assert.Null((await admin.GetAsync($"nodes/{node}/drain"))["drain"]);
    }

    [Fact]
    public async Task Actions_are_audited_as_the_requests_of_kubectl()
    {
        await admin.PostAsync($"{Web}/scale", """{"replicas":2}""");
        await admin.PostAsync($"{Web}/restart");
        await admin.PostAsync("nodes/n1/cordon");
        var node = await admin.GetAsync("nodes/n1");
        Assert.Equal("true evict", $"{node["cordoned"]} {node.Items("pods").Select(pod => pod.Of("drain")).Distinct().Single()}");
        await admin.PostAsync($"{Pod}/evict");
        await admin.PostAsync("nodes/n1/uncordon");
        Assert.Equal("false", (await admin.GetAsync("nodes/n1")).Of("cordoned"));
        await viewer.SendAsync("POST", "schedules/report/run", "{}");
        await viewer.SendAsync("POST", "job-schedule/delete?name=a%2F%0Ab", "{}");
        await StopAsync();

        var lines = File.ReadLines(AuditPath).Select(line => JsonNode.Parse(line).Of("verb", "resource", "name", "code")).ToHashSet();
        Assert.Superset(
            new HashSet<string>
            {
                "patch deployments/scale web 200", "patch deployments web 200", "patch nodes n1 200", "get nodes n1 200",
                "create pods/eviction web-abcdef01-0 201", "create schedules/run report 403", "create jobschedules/delete a/\nb 403",
            },
            lines);
    }

    [Fact]
    [SystemTest]
    public async Task Webhooks_and_disruption_budgets_can_deny_an_action()
    {
        await using var webhooks = await ExtensionServer.StartAsync();
        var denies = webhooks.Serve(request => ExtensionServer.Deny($"frozen for {request["userInfo"]!["username"]}"));
        var (path, configuration) = ExtensionServer.Configuration("Validating", "v", denies, "deployments, deployments/scale");
        await admin.CreateAsync(path, configuration);
        cluster.Evicts = _ => new Core.Ports.Refused(Core.Ports.RefusedBecause.Disrupted, "the budget needs 1 pod");

        foreach (var action in (string[])["scale", "restart"])
            Assert.Contains(
                "frozen for tenant", (await tenant.SendAsync("POST", $"workloads/Deployment/shop/web/{action}", """{"replicas":2}""")).Body,
                StringComparison.Ordinal);
        Assert.Equal(429, (await tenant.SendAsync("POST", "pods/shop/web-abcdef01-0/evict", "{}")).Code);
    }

    [Fact]
    public async Task A_wrong_body_changes_nothing()
    {
        string[] bodies =
            ["{}", "[]", "{", """{"replicas":"2"}""", """{"replicas":1.5}""", """{"replicas":1,"replicas":2}""", """{"a":"\ud800"}"""];
        foreach (var body in bodies) Assert.Equal((body, 400), (body, (await admin.SendAsync("POST", $"{Web}/scale", body)).Code));
        Assert.Equal(422, (await admin.SendAsync("POST", $"{Web}/scale", """{"replicas":-1}""")).Code);
        Assert.Equal(413, (await admin.SendAsync("POST", $"{Web}/restart", new string(' ', 5000))).Code);
        Assert.Equal(415, (await admin.SendAsync("POST", $"{Web}/restart", "{}", "text/plain")).Code);
        Assert.Equal(415, (await admin.SendAsync("POST", $"{Web}/restart")).Code);
        Assert.Equal(404, (await admin.SendAsync("GET", $"{Web}/restart")).Code);
        Assert.Equal(400, (await admin.SendAsync("POST", "workloads/Job/default/web/restart", "{}")).Code);
        string[] queries =
        [
            "queues/Mail", "queues/mail/job", "queues/mail/jobs/5", "queues/mail/jobs/ready?cursor=x", "job-schedule",
        ];
        foreach (var path in queries) Assert.Equal((path, 400), (path, (await admin.SendAsync("GET", path)).Code));
        Assert.Empty(cluster.Asked);
    }

    async Task StopAsync()
    {
        if (audit is null) return;
        foreach (var page in (Page[])[admin, viewer, tenant]) page.Dispose();
        await server.DisposeAsync();
        await audit.DisposeAsync();
        audit = null;
    }
}
