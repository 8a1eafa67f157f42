using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Cel;
using static Gossip.Kubernetes.Tests.Webhooks.ExtensionServer;

namespace Gossip.Kubernetes.Tests.Policies;

/// <summary>What a policy or a webhook keeps from being deleted is not deleted with its namespace, definition or owner either.</summary>
public sealed class CascadeAdmissionTests : ExpressionTest
{
    const string Admission = "/apis/admissionregistration.k8s.io/v1", Shop = "/api/v1/namespaces/shop";
    const string Maps = $"{Shop}/configmaps", Claims = $"{Shop}/persistentvolumeclaims", Apps = "/apis/apps/v1/namespaces/shop";
    const string Kept = "this would also delete PersistentVolumeClaim shop/";

    const string Pods =
        "selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}";

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        await CreateAsync("/api/v1/namespaces", "{metadata: {name: shop}}");
    }

    [Fact]
    public async Task A_namespace_stays_while_it_holds_a_protected_object()
    {
        await ForbidAsync("persistentvolumeclaims", "!has(oldObject.metadata.labels)");
        await CreateAsync(Claims, "{metadata: {name: data, labels: {keep: a}}, spec: {}}");

        await FailsAsync(403, $"{Kept}data", DeleteAsync(Shop));
        await FailsAsync(403, $"{Kept}data", DeleteAsync($"{Shop}?propagationPolicy=Orphan&dryRun=All"));
        await OkAsync(PatchAsync($"{Claims}/data", "{metadata: {labels: null}}"));
        await OkAsync(DeleteAsync(Shop));
    }

    [Fact]
    public async Task The_last_owner_stays_however_far_up_it_is()
    {
        await ForbidAsync("persistentvolumeclaims");
        var top = await CreateAsync(Maps, "{metadata: {name: top, labels: {a: b}}}");
        var middle = await CreateAsync(Maps, $"{{metadata: {{name: middle, {OwnedBy(top)}}}}}");
        var other = await CreateAsync(Maps, "{metadata: {name: other}}");
        await CreateAsync(Claims, $"{{metadata: {{name: data, {OwnedBy(middle, other)}}}, spec: {{}}}}");

        await OkAsync(DeleteAsync($"{Maps}/other"));
        await FailsAsync(403, Kept, DeleteAsync($"{Maps}/top"));
        await FailsAsync(403, Kept, DeleteAsync($"{Maps}?labelSelector=a%3Db"));
        await FailsAsync(403, Kept, PatchAsync($"{Claims}/data", $"{{metadata: {{{OwnedBy(other)}}}}}"));
        await OkAsync(DeleteAsync($"{Maps}/top?propagationPolicy=Orphan"));
    }

    [Fact]
    public async Task A_definition_stays_while_it_has_a_protected_object()
    {
        const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        await ForbidAsync("things");
        await CreateAsync(Definitions, """
            {metadata: {name: things.example.com}, spec: {group: example.com, scope: Cluster, names: {kind: Thing, plural: things},
             versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}
            """);
        await CreateAsync("/apis/example.com/v1/things", "{metadata: {name: a}}");

        await FailsAsync(403, "this would also delete Thing a", DeleteAsync($"{Definitions}/things.example.com"));
    }

    [Fact]
    public async Task A_set_is_not_scaled_down_if_that_deletes_a_protected_claim()
    {
        await ForbidAsync("persistentvolumeclaims");
        await CreateAsync(Claims, "{metadata: {name: data-db-1}, spec: {}}");
        await CreateAsync($"{Apps}/statefulsets", $"{{metadata: {{name: db}}, spec: {{replicas: 3, {Pods}, "
            + "persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}, volumeClaimTemplates: [{metadata: {name: data}, spec: {}}]}}");

        await OkAsync(PatchAsync($"{Apps}/statefulsets/db/scale", "{spec: {replicas: 2}}"));
        await FailsAsync(403, $"{Kept}data-db-1", PatchAsync($"{Apps}/statefulsets/db/scale", "{spec: {replicas: 1}}"));
        await FailsAsync(403, $"{Kept}data-db-1", PatchAsync($"{Apps}/statefulsets/db", "{spec: {ordinals: {start: 2}}}"));

        const string Autoscalers = "/apis/autoscaling/v2/namespaces/shop/horizontalpodautoscalers";
        const string Target = "scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: db}, maxReplicas: 3";
        await FailsAsync(403, $"{Kept}data-db-1", PostAsync(Autoscalers, $"{{metadata: {{name: db}}, spec: {{{Target}}}}}"));
        await CreateAsync(Autoscalers, $"{{metadata: {{name: db}}, spec: {{{Target}, minReplicas: 2}}}}");
        await FailsAsync(403, $"{Kept}data-db-1", PatchAsync($"{Autoscalers}/db", "{spec: {minReplicas: 1}}"));

        await OkAsync(SetWhenScaledAsync("Retain"));
        await OkAsync(PatchAsync($"{Autoscalers}/db", "{spec: {minReplicas: 1}}"));
        await FailsAsync(403, $"{Kept}data-db-1", SetWhenScaledAsync("Delete"));

        Task<(System.Net.HttpStatusCode, JsonNode)> SetWhenScaledAsync(string policy) =>
            PatchAsync($"{Apps}/statefulsets/db", $"{{spec: {{persistentVolumeClaimRetentionPolicy: {{whenScaled: {policy}}}}}}}");
    }

    [Fact]
    public async Task A_protected_object_is_not_created_for_an_owner_that_is_gone_or_going()
    {
        await ForbidAsync("persistentvolumeclaims", "!has(oldObject.metadata.labels)");
        foreach (var finalizers in (string[])["", "a.example/b"])
        {
            var owner = await CreateAsync(Maps, $"{{metadata: {{name: owner, finalizers: [{finalizers}]}}}}");
            await OkAsync(DeleteAsync($"{Maps}/owner"));

            await FailsAsync(403, Kept, PostAsync(Claims, $"{{metadata: {{name: a, labels: {{a: b}}, {OwnedBy(owner)}}}, spec: {{}}}}"));
            await CreateAsync(Claims, $"{{metadata: {{generateName: free, {OwnedBy(owner)}}}, spec: {{}}}}");
        }
    }

    [Fact]
    public async Task A_job_cannot_both_expire_and_own_a_protected_object()
    {
        const string Jobs = "/apis/batch/v1/namespaces/shop/jobs", Expires = "{spec: {ttlSecondsAfterFinished: 1}}";
        await ForbidAsync("persistentvolumeclaims");
        var job = await CreateAsync(
            Jobs, "{metadata: {name: j}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}}");
        await CreateAsync(Claims, $"{{metadata: {{name: a, {OwnedBy(job)}}}, spec: {{}}}}");

        await FailsAsync(403, Kept, PatchAsync($"{Jobs}/j", Expires));
        await OkAsync(PatchAsync($"{Claims}/a", "{metadata: {ownerReferences: null}}"));
        await OkAsync(PatchAsync($"{Jobs}/j", Expires));
        await FailsAsync(403, Kept, PostAsync(Claims, $"{{metadata: {{name: b, {OwnedBy(job)}}}, spec: {{}}}}"));
    }

    [Fact]
    public async Task A_workload_is_not_scaled_to_zero_while_its_pod_owns_a_protected_object()
    {
        await ForbidAsync("persistentvolumeclaims");
        await CreateAsync($"{Apps}/deployments", $"{{metadata: {{name: web}}, spec: {{{Pods}}}}}");
        var pod = (await SendAsync(HttpMethod.Get, $"{Shop}/pods")).Body["items"]![0]!;
        (pod["apiVersion"], pod["kind"]) = ("v1", "Pod");
        await CreateAsync(Claims, $"{{metadata: {{name: a, {OwnedBy(pod)}}}, spec: {{}}}}");

        await FailsAsync(403, Kept, PatchAsync($"{Apps}/deployments/web/scale", "{spec: {replicas: 0}}"));
    }

    [Fact]
    public async Task A_webhook_reviews_a_workloads_pods_as_the_garbage_collector()
    {
        await CreateAsync($"{Apps}/deployments", $"{{metadata: {{name: web}}, spec: {{{Pods}}}}}");
        await CreateAsync(Configuration("Validating", "v", Server.Serve(_ => Deny("no")), "pods", "DELETE"));

        await FailsAsync(403, "denied the request: no", DeleteAsync($"{Apps}/deployments/web"));
        Assert.Equal(
            "system:serviceaccount:kube-system:generic-garbage-collector", $"{Assert.Single(Server.Reviewed)["userInfo"]!["username"]}");
    }

    Task<(System.Net.HttpStatusCode Code, JsonNode Body)> DeleteAsync(string path) => SendAsync(HttpMethod.Delete, path);

    static string OwnedBy(params JsonNode[] owners) => "ownerReferences: [" + string.Join(", ", owners.Select(owner =>
        $"{{apiVersion: {owner["apiVersion"]}, kind: {owner["kind"]}, name: {owner["metadata"]!["name"]}, "
        + $"uid: '{owner["metadata"]!["uid"]}'}}")) + "]";

    async Task ForbidAsync(string resources, string unless = "false")
    {
        await CreateAsync($"{Admission}/validatingadmissionpolicies", $$"""
            metadata: {name: p}
            spec:
              matchConstraints: {resourceRules: [{apiGroups: ['*'], apiVersions: ['*'], operations: [DELETE], resources: [{{resources}}]}]}
              validations: [{expression: "{{unless}}"}]
            """);
        await CreateAsync(
            $"{Admission}/validatingadmissionpolicybindings", "{metadata: {name: b}, spec: {policyName: p, validationActions: [Deny]}}");
    }
}
