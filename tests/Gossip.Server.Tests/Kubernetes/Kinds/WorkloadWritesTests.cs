using System.Net;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Kinds;

/// <summary>What may be written to workloads, and that a dry run says the same.</summary>
[Collection(nameof(TwoNodes))]
public class WorkloadWritesTests(TwoNodes nodes)
{
    const string Template = """ "template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}} """;

    async Task<string> BatchAsync() => (await nodes.NamespaceAsync()).Apps.Replace("/apps/", "/batch/", StringComparison.Ordinal);

    [Fact]
    public async Task A_dry_run_rejects_what_the_write_would()
    {
        var (core, _) = await nodes.NamespaceAsync();
        await RejectedAsync($"{await BatchAsync()}/cronjobs",
            $$"""{"metadata":{"name":"b"},"spec":{"schedule":"soon","jobTemplate":{"spec":{ {{Template}} } } } }""");
        var taken = await nodes.OkAsync("POST", $"{core}/services", """{"metadata":{"name":"a"},"spec":{"ports":[{"port":1}]}}""");
        await RejectedAsync($"{core}/services",
            $$"""{"metadata":{"name":"b"},"spec":{"clusterIP":"{{taken["spec", "clusterIP"]}}","ports":[{"port":1}]} }""");

        async Task RejectedAsync(string path, string body)
        {
            var (dry, real) = (await nodes.SendAsync("POST", $"{path}?dryRun=All", body), await nodes.SendAsync("POST", path, body));
            Assert.Equal(HttpStatusCode.UnprocessableEntity, dry.Code);
            Assert.Equal(real.Body.ToJsonString(), dry.Body.ToJsonString());
        }
    }

    [Fact]
    public async Task An_autoscaler_of_the_first_version_is_shown_in_the_version_that_is_requested()
    {
        await using var served = await ServedCluster.StartAsync();
        await served.PostAsync("/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers", """
            {"metadata":{"name":"a"},
             "spec":{"maxReplicas":2,"targetCPUUtilizationPercentage":20,"scaleTargetRef":{"kind":"Deployment","name":"a"}}}
            """);
        foreach (var (version, field) in new[] { ("autoscaling/v1", "targetCPUUtilizationPercentage"), ("autoscaling/v2", "metrics") })
        {
            var (_, shown) = await served.GetAsync($"/apis/{version}/namespaces/default/horizontalpodautoscalers/a");
            Assert.Equal(version, (string?)shown["apiVersion"]);
            Assert.Contains("20", shown["spec"]![field]!.ToJsonString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_scale_down_keeps_the_pod_that_costs_most_to_delete()
    {
        var (core, apps) = await nodes.NamespaceAsync();
        await nodes.OkAsync("POST", $"{apps}/replicasets", """
            {"metadata":{"name":"web"},"spec":{"replicas":3,"selector":{"matchLabels":{"a":"b"}},
             "template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}
            """);
        await nodes.UntilAsync($"{apps}/replicasets/web", set => set["status", "readyReplicas"] == "3");
        var dear = NamesOf(await nodes.OkAsync("GET", $"{core}/pods"))[^1];
        await nodes.OkAsync(
            "PATCH", $"{core}/pods/{dear}", """{"metadata":{"annotations":{"controller.kubernetes.io/pod-deletion-cost":"5"}}}""");
        await nodes.OkAsync("PATCH", $"{apps}/replicasets/web", """{"spec":{"replicas":1}}""");
        Assert.Equal([dear], NamesOf(await nodes.UntilAsync($"{core}/pods", pods => NamesOf(pods).Length == 1)));

        static string[] NamesOf(TwoNodes.Response pods) => [.. pods.Body["items"]!.AsArray().Select(pod => $"{pod!["metadata"]!["name"]}")];
    }

    [Fact]
    public async Task A_suspended_job_can_be_told_where_to_run_until_it_has_started()
    {
        var jobs = $"{await BatchAsync()}/jobs";
        var job = await nodes.OkAsync("POST", jobs, $$"""{"metadata":{"name":"j"},"spec":{"suspend":true,{{Template}} } }""");
        Assert.Equal("Suspended True", ConditionOf(job));
        job = await PatchAsync("""{"template":{"spec":{"nodeSelector":{"a":"b"}}},"suspend":false}""");
        Assert.Equal(("Suspended False", ""), (ConditionOf(job), job.Warnings));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await PatchAsync("""{"template":{"spec":{"nodeSelector":{"a":"c"}}}}""")).Code);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await PatchAsync("""{"completions":3}""")).Code);
        Assert.Equal("1", (await PatchAsync("""{"parallelism":3}"""))["spec", "completions"]);

        Task<TwoNodes.Response> PatchAsync(string spec) => nodes.SendAsync("PATCH", $"{jobs}/j", $$"""{"spec":{{spec}} }""");

        static string ConditionOf(TwoNodes.Response job) =>
            string.Join(' ', job.Body["status"]!["conditions"]!.AsArray().Select(one => $"{one!["type"]} {one["status"]}"));
    }
}
