using System.Net;
using System.Net.Http.Headers;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Kinds;

/// <summary>What may be written to workloads, and that a dry run says the same.</summary>
public class WorkloadWritesTests
{
    const string Batch = "/apis/batch/v1/namespaces/default", Classes = "/apis/scheduling.k8s.io/v1/priorityclasses";
    const string Template = """ "template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}} """;

    [Theory]
    [InlineData($"{Batch}/cronjobs",
        $$"""{"metadata":{"name":"b"},"spec":{"schedule":"soon","jobTemplate":{"spec":{ {{Template}} } } } }""")]
    [InlineData(Classes, """{"metadata":{"name":"b"},"value":2,"globalDefault":true}""")]
    public async Task A_dry_run_rejects_what_the_write_would(string path, string body)
    {
        await using var served = await RealCluster.StartAsync(1);
        await served.PostAsync(Classes, """{"metadata":{"name":"a"},"value":1,"globalDefault":true}""");
        var (dry, real) = (await served.PostAsync($"{path}?dryRun=All", body), await served.PostAsync(path, body));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, dry.Code);
        Assert.Equal(real.Body.ToJsonString(), dry.Body.ToJsonString());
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
    public async Task A_suspended_job_can_be_told_where_to_run_until_it_has_started()
    {
        await using var served = await RealCluster.StartAsync(1);
        await served.PostAsync($"{Batch}/jobs", $$"""{"metadata":{"name":"j"},"spec":{"suspend":true,"completions":2,{{Template}} } }""");
        Assert.Equal("Suspended True", await ConditionAsync());
        Assert.Equal(HttpStatusCode.OK, await PatchAsync("""{"template":{"spec":{"nodeSelector":{"a":"b"}}},"suspend":false}"""));
        Assert.Equal("Suspended False", await ConditionAsync());
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PatchAsync("""{"template":{"spec":{"nodeSelector":{"a":"c"}}}}"""));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, await PatchAsync("""{"completions":3}"""));
        Assert.Equal(HttpStatusCode.OK, await PatchAsync("""{"parallelism":3}"""));

        async Task<string> ConditionAsync()
        {
            var condition = (await served.GetAsync($"{Batch}/jobs/j")).Body["status"]!["conditions"]![0]!;
            return $"{condition["type"]} {condition["status"]}";
        }

        async Task<HttpStatusCode> PatchAsync(string spec)
        {
            using var patch = new StringContent($$"""{"spec":{{spec}} }""", new MediaTypeHeaderValue("application/merge-patch+json"));
            using var http = new HttpClient { BaseAddress = served.UrlOf(0) };
            using var response = await http.PatchAsync($"{Batch}/jobs/j", patch);
            Assert.False(response.Headers.Contains("Warning"));
            return response.StatusCode;
        }
    }
}
