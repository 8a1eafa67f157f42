using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using static Gossip.Kubernetes.Tests.Webhooks.ExtensionServer;

namespace Gossip.Kubernetes.Tests.Webhooks;

public sealed class AdmissionTests : WebhookTest
{
    const string Maps = "/api/v1/namespaces/default/configmaps", Pods = "/api/v1/namespaces/default/pods";
    const string Deployments = "/apis/apps/v1/namespaces/default/deployments";
    const string Map = "{metadata: {name: a}, data: {k: v}}";
    const string Deployment = """
        {metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
         template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: i, resources: {limits: {cpu: 0.5}}}]}}}}
        """;
    const string Sidecar = """[{"op":"add","path":"/spec/containers/-","value":{"name":"proxy","image":"p"}}]""";

    [Fact]
    public async Task Mutation_comes_before_validation_and_its_warnings_reach_the_client()
    {
        var addsPort = Allow("""[{"op":"add","path":"/spec/ports","value":[{"port":80}]}]""");
        addsPort["warnings"] = new JsonArray("a port was added");
        await CreateAsync(Configuration("Mutating", "m", Server.Serve(_ => (JsonObject)addsPort.DeepClone()), "services"));
        await CreateAsync(Configuration("Validating", "v", Server.Serve(_ => Allow()), "services"));

        using var body = new StringContent("{metadata: {name: s}, spec: {}}", null, "application/yaml");
        using var response = await Served.Http.PostAsync("/api/v1/namespaces/default/services?dryRun=All", body);

        Assert.Equal((201, "\"a port was added\""), ((int)response.StatusCode, response.Headers.Warning.Single().Text));
        var validated = Server.Reviewed.Last();
        Assert.Equal(
            "CREATE services default s true system:unsecured 80",
            $"{validated["operation"]} {validated["resource"]!["resource"]} {validated["namespace"]} {validated["name"]} "
            + $"{validated["dryRun"]} {validated["userInfo"]!["username"]} {validated["object"]!["spec"]!["ports"]![0]!["targetPort"]}");
    }

    [Fact]
    public async Task Every_way_to_change_or_delete_an_object_can_be_denied()
    {
        await CreateAsync(Maps, Map);
        var denies = Server.Serve(request => Deny($"{request["operation"]} of {request["oldObject"]!["data"]!["k"]}"));
        await CreateAsync(Configuration("Validating", "v", denies, "configmaps", "UPDATE, DELETE"));
        const string Denied = "admission webhook \"v.test.example\" denied the request: ";

        await FailsAsync(403, Denied + "UPDATE of v", SendAsync(HttpMethod.Put, $"{Maps}/a", "{data: {k: w}}"));
        await FailsAsync(403, Denied + "UPDATE of v", PatchAsync($"{Maps}/a", "{data: {k: w}}"));
        await FailsAsync(403, Denied + "UPDATE of v", SendAsync(
            HttpMethod.Patch, $"{Maps}/a?fieldManager=m", "{data: {l: w}}", "application/apply-patch+yaml"));
        await FailsAsync(403, Denied + "DELETE of v", SendAsync(HttpMethod.Delete, $"{Maps}/a"));
        await FailsAsync(403, Denied + "DELETE of v", SendAsync(HttpMethod.Delete, Maps));
        await OkAsync(SendAsync(HttpMethod.Patch, $"{Maps}/b?fieldManager=m", "{data: {}}", "application/apply-patch+yaml"));
    }

    [Fact]
    public async Task Selectors_choose_by_namespace_and_by_the_old_or_new_labels()
    {
        await CreateAsync(Maps, "{metadata: {name: a, labels: {guarded: x}}}");
        await CreateAsync(Configuration("Validating", "v", Server.Serve(_ => Deny("no")), "configmaps", more: """
            namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}, matchExpressions: null}
              objectSelector: {matchExpressions: [{key: guarded, operator: Exists}]}
            """));

        await CreateAsync(Maps, "{metadata: {name: b}}");
        await CreateAsync("/api/v1/namespaces/kube-public/configmaps", "{metadata: {name: a, labels: {guarded: x}}}");
        await FailsAsync(403, "no", PatchAsync($"{Maps}/a", "{metadata: {labels: null}}"));
        await FailsAsync(403, "no", PatchAsync($"{Maps}/b", "{metadata: {labels: {guarded: x}}}"));
    }

    [Fact]
    public async Task A_webhook_is_called_again_if_it_asks_and_a_later_one_changed_the_object()
    {
        var copies = Server.Serve(request =>
            Allow($$"""[{"op":"add","path":"/data/copy","value":"{{request["object"]!["data"]!["k"]}}"}]"""));
        var changes = Server.Serve(_ => Allow("""[{"op":"add","path":"/data/k","value":"w"}]"""));
        await CreateAsync(Configuration("Mutating", "second", changes, "configmaps"));
        await CreateAsync(Configuration("Mutating", "first", copies, "configmaps", more: "reinvocationPolicy: IfNeeded"));

        Assert.Equal("w", (string)(await CreateAsync(Maps, Map))["data"]!["copy"]!);
        Assert.Equal(3, Server.Reviewed.Count);
    }

    [SystemTest]
    [Fact]
    public async Task A_webhook_that_fails_is_ignored_or_blocks_writes_and_can_always_be_removed()
    {
        await using var stranger = await StartAsync();
        var good = Server.Serve(_ => Allow());
        (string Client, string Error)[] broken =
        [
            ("{service: {namespace: default, name: hook}}", "service \"hook\" not found"),
            (good.Replace(Server.CaBundle, stranger.CaBundle, StringComparison.Ordinal), "unknown authority"),
            (good.Replace("127.0.0.1", "localhost", StringComparison.Ordinal), "not valid for localhost"),
            (Server.Serve(_ => new JsonObject { ["allowed"] = true, ["uid"] = "other" }), "expected response.uid"),
            (Server.Serve(context => context.Response.WriteAsync("<html>"), null), "invalid"),
            (Server.Serve(_ => Allow("{}")), "undecodable patch"),
        ];
        foreach (var (client, error) in broken)
        {
            var (path, body) = Configuration("Mutating", "m", client, "'*'", "'*'");
            await CreateAsync(path, body);
            await FailsAsync(500, error, PostAsync(Maps, Map));
            await OkAsync(SendAsync(HttpMethod.Put, $"{path}/m", $"{body}failurePolicy: Ignore"));
            await CreateAsync($"{Maps}?dryRun=All", Map);
            await OkAsync(SendAsync(HttpMethod.Delete, $"{path}/m"));
        }
    }

    [SystemTest]
    [Fact]
    public async Task A_webhook_that_hangs_fails_after_its_timeout()
    {
        var hangs = Server.Serve(context => Task.Delay(Timeout.Infinite, context.RequestAborted), null);
        await CreateAsync(Configuration("Validating", "v", hangs, "configmaps", more: "timeoutSeconds: 1"));
        await FailsAsync(500, "context deadline exceeded", PostAsync(Maps, Map));
    }

    [Fact]
    public async Task Subresources_are_reviewed_as_their_own_kinds()
    {
        await CreateAsync(Deployments, Deployment);
        await CreateAsync(Pods, "{metadata: {name: p}, spec: {containers: [{name: c, image: i}]}}");
        var caps = Server.Serve(_ => Allow("""[{"op":"replace","path":"/spec/replicas","value":2}]"""));
        var denies = Server.Serve(request => Deny($"{request["kind"]!["kind"]} {request["object"]!["command"]?[0]}"));
        await CreateAsync(Configuration("Mutating", "m", caps, "deployments/scale"));
        await CreateAsync(Configuration("Validating", "v", denies, "deployments, pods/exec, pods/eviction", "'*'"));

        var scale = await OkAsync(PatchAsync($"{Deployments}/web/scale", "{spec: {replicas: 9}}"));
        Assert.Equal((2, "Scale"), ((int)scale["spec"]!["replicas"]!, (string)Server.Reviewed.Single()["object"]!["kind"]!));
        await FailsAsync(403, "PodExecOptions sh", Served.GetAsync($"{Pods}/p/exec?command=sh"));
        await FailsAsync(403, "Eviction", PostAsync($"{Pods}/p/eviction", "{kind: Eviction}"));
    }

    [Fact]
    public async Task A_sidecar_is_injected_into_derived_pods_once_for_each_template_and_the_workload_does_not_show_it()
    {
        await CreateAsync(Configuration("Mutating", "m", Server.Serve(_ => Allow(Sidecar)), "pods", "CREATE"));
        var created = await CreateAsync(Deployments, Deployment);
        Assert.Equal(("main", "main proxy"), (Containers(created["spec"]!["template"]!), await PodContainersAsync()));
        var first = Served.Cluster.View().Pods[0].Template.Hash;
        Assert.Empty(Served.Cluster.View().Pods[0].Template.Volumes); // no token, although the webhook saw the default account

        await OkAsync(SendAsync(HttpMethod.Put, $"{Deployments}/web", created.ToJsonString()));
        await OkAsync(PatchAsync($"{Deployments}/web/scale", "{spec: {replicas: 2}}"));
        Assert.Equal((1, "main proxy"), (Server.Reviewed.Count, await PodContainersAsync()));

        await OkAsync(PatchAsync($"{Deployments}/web", "{spec: {template: {metadata: {annotations: {restarted: now}}}}}"));
        Assert.Equal((2, "main proxy"), (Server.Reviewed.Count, await PodContainersAsync()));
        var sets = (await OkAsync(Served.GetAsync("/apis/apps/v1/namespaces/default/replicasets")))["items"]!.AsArray();
        Assert.Equal(["main"], sets.Select(set => Containers(set!["spec"]!["template"]!)).Distinct());

        var undone = new JsonObject { ["spec"] = created["spec"]!.DeepClone() };
        await OkAsync(SendAsync(HttpMethod.Put, $"{Deployments}/web", undone.ToJsonString()));
        Assert.Equal(first, Served.Cluster.View().Pods[0].Template.Hash);

        async Task<string> PodContainersAsync() => Containers((await OkAsync(Served.GetAsync(Pods)))["items"]![0]!);
        static string Containers(JsonNode pod) => string.Join(' ', pod["spec"]!["containers"]!.AsArray().Select(one => one!["name"]));
    }

    [Fact]
    public async Task A_workload_is_rejected_if_its_pods_would_be()
    {
        var denies = Server.Serve(request => Deny($"image {request["object"]!["spec"]!["containers"]![0]!["image"]} is not allowed"));
        await CreateAsync(Configuration("Validating", "v", denies, "pods", "CREATE"));
        await FailsAsync(403, "image i is not allowed", PostAsync(Deployments, Deployment));
    }

    [Fact]
    public async Task A_client_cannot_hide_its_template_behind_a_forged_original()
    {
        var forged = Deployment.Replace(
            "{metadata: {labels:", "{metadata: {annotations: {admission.gossip.dev/original-template: '{}'}, labels:",
            StringComparison.Ordinal);
        Assert.NotNull((await CreateAsync(Deployments, forged))["spec"]!["template"]!["spec"]);
    }
}
