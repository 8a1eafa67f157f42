using System.Text.Json.Nodes;
using static Gossip.Kubernetes.Tests.Webhooks.ExtensionServer;

namespace Gossip.Kubernetes.Tests.Webhooks;

/// <summary>What webhooks and policies see, and what is stored of it. AdmissionComparisonTests compares it with Kubernetes.</summary>
public sealed class AdmissionViewTests : WebhookTest
{
    const string Core = "/api/v1/namespaces/default", Deployments = "/apis/apps/v1/namespaces/default/deployments";
    const string Spec = "{containers: [{name: main, image: a}]}", Pod = $"{{metadata: {{name: web}}, spec: {Spec}}}";

    const string Deployment = $$"""
        {metadata: {name: web}, spec: {selector: {matchLabels: {app: web} },
         template: {metadata: {labels: {app: web} }, spec: {{Spec}} } } }
        """;

    const string Limits = """
        {metadata: {name: l}, spec: {limits: [{type: Container, default: {memory: 64Mi}, defaultRequest: {memory: 32Mi}}]}}
        """;

    [Theory]
    [InlineData("Mutating", $"{Core}/pods", Pod), InlineData("Mutating", Deployments, Deployment)]
    [InlineData("Validating", $"{Core}/pods", Pod), InlineData("Validating", Deployments, Deployment)]
    public async Task A_pod_is_reviewed_with_what_the_plugins_of_Kubernetes_add(string phase, string path, string body)
    {
        const string Condition = """matchConditions: [{name: c, expression: "object.spec.tolerations.size() == 2"}]""";
        await CreateAsync($"{Core}/limitranges", Limits);
        await CreateAsync("/apis/scheduling.k8s.io/v1/priorityclasses", "{metadata: {name: usual}, value: 7, globalDefault: true}");
        await CreateAsync(Configuration(phase, "w", Server.Serve(_ => Allow()), "pods", "CREATE", Condition));

        await CreateAsync(path, body);

        var spec = Assert.Single(Server.Reviewed)["object"]!["spec"]!;
        var container = spec["containers"]![0]!;
        Assert.Equal("""{"requests":{"memory":"32Mi"},"limits":{"memory":"64Mi"}}""", container["resources"]!.ToJsonString());
        Assert.Equal($"{spec["volumes"]![0]!["name"]}", $"{container["volumeMounts"]![0]!["name"]}");
        Assert.Equal("usual 7 PreemptLowerPriority", $"{spec["priorityClassName"]} {spec["priority"]} {spec["preemptionPolicy"]}");
    }

    [Theory, InlineData($"{Core}/pods", Pod), InlineData(Deployments, Deployment)]
    public async Task A_patch_may_build_on_those_additions_and_only_its_own_changes_are_stored(string path, string body)
    {
        await CreateAsync($"{Core}/limitranges", Limits);
        var injector = Server.Serve(request => Allow($$"""
            [{"op": "add", "path": "/spec/tolerations/-", "value": {"key": "own", "operator": "Exists"} },
             {"op": "add", "path": "/spec/volumes/-", "value": {"name": "own", "emptyDir": {} } },
             {"op": "replace", "path": "/spec/containers/0/resources/limits/memory", "value": "1Gi"},
             {"op": "add", "path": "/spec/containers/0", "value": {"name": "agent", "image": "a",
              "volumeMounts": {{request["object"]!["spec"]!["containers"]![0]!["volumeMounts"]!.ToJsonString()}} } }]
            """));
        await CreateAsync(Configuration("Mutating", "m", injector, "pods", "CREATE"));

        await CreateAsync(path, body);

        var pod = Assert.Single(Served.Cluster.View().Pods).Template;
        Assert.Equal(("own", "own"), (Assert.Single(pod.Tolerations).Key, Assert.Single(pod.Volumes).Name));
        Assert.All(pod.Containers, container => Assert.Empty(container.Mounts));
        var resources = (await OkAsync(Served.GetAsync($"{Core}/pods")))["items"]![0]!["spec"]!["containers"]![1]!["resources"]!;
        Assert.Equal("32Mi 1Gi", $"{resources["requests"]!["memory"]} {resources["limits"]!["memory"]}");
    }

    [Theory]
    [InlineData("/spec/volumes/0/projected/defaultMode", "256", 1)]
    [InlineData("/spec/containers/0/volumeMounts/-", """{"name": "kube-api-access-00000", "mountPath": "/vault"}""", 2)]
    public async Task A_token_volume_that_a_patch_edits_is_stored_with_its_mounts(string path, string value, int mounts)
    {
        var editor = Server.Serve(_ => Allow($$"""[{"op": "add", "path": "{{path}}", "value": {{value}} }]"""));
        await CreateAsync(Configuration("Mutating", "m", editor, "pods", "CREATE"));

        await CreateAsync($"{Core}/pods", Pod);

        var pod = Assert.Single(Served.Cluster.View().Pods).Template;
        Assert.Single(pod.Volumes);
        Assert.Equal(mounts, pod.Containers[0].Mounts.Length);
    }

    [Theory, InlineData("generateName", "^team-.{5}$"), InlineData("labels", "^web-.{5}$")]
    public async Task A_name_is_generated_after_mutation(string field, string name)
    {
        var value = field == "labels" ? """{"a": "b"}""" : "\"team-\"";
        var namer = Server.Serve(_ => Allow($$"""[{"op": "add", "path": "/metadata/{{field}}", "value": {{value}} }]"""));
        await CreateAsync(Configuration("Mutating", "m", namer, "pods", "CREATE"));

        await CreateAsync($"{Core}/pods", $"{{metadata: {{generateName: web-}}, spec: {Spec}}}");

        Assert.Null(Assert.Single(Server.Reviewed)["object"]!["metadata"]!["name"]);
        Assert.Matches(name, $"{(await OkAsync(Served.GetAsync($"{Core}/pods")))["items"]![0]!["metadata"]!["name"]}");
    }

    [Fact]
    public async Task A_Job_keeps_the_labels_of_its_template_when_a_patch_adds_one()
    {
        const string Jobs = "/apis/batch/v1/namespaces/default/jobs";
        var labeller = Server.Serve(_ => Allow("""[{"op": "add", "path": "/metadata/labels/team", "value": "t"}]"""));
        await CreateAsync(Configuration("Mutating", "m", labeller, "jobs", "CREATE"));

        await CreateAsync(Jobs, """
            {metadata: {name: j}, spec: {template: {metadata: {labels: {app: a}},
             spec: {restartPolicy: Never, containers: [{name: main, image: a}]}}}}
            """);

        var labels = (await OkAsync(Served.GetAsync($"{Jobs}/j")))["metadata"]!["labels"]!;
        Assert.Equal("a t", $"{labels["app"]} {labels["team"]}");
    }

    [Theory]
    [InlineData($"{Core}/pods", Pod), InlineData($"{Core}/services", "{metadata: {name: web}, spec: {ports: [{port: 80}]}}")]
    [InlineData($"{Core}/persistentvolumeclaims", "{metadata: {name: web}, spec: {accessModes: [ReadWriteOnce]}}")]
    public async Task An_update_of_a_label_shows_the_same_spec_before_and_after(string path, string body)
    {
        await CreateAsync(path, body);
        await CreateAsync(Configuration("Validating", "v", Server.Serve(_ => Allow()), "'*'", "UPDATE"));

        await OkAsync(PatchAsync($"{path}/web", "{metadata: {labels: {a: b}}}"));

        var review = Assert.Single(Server.Reviewed);
        Assert.True(JsonNode.DeepEquals(review["object"]!["spec"], review["oldObject"]!["spec"]), review.ToJsonString());
    }
}
