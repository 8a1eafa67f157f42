using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Kinds;

[Collection(nameof(TwoNodes))]
public sealed class AutoscalerVersionsTests(TwoNodes nodes)
{
    const string Autoscaler = """
        {"metadata":{"name":"a"},"spec":{"maxReplicas":2,"scaleTargetRef":{"kind":"Deployment","name":"a"},
         "behavior":{"scaleDown":{"stabilizationWindowSeconds":60,"policies":[{"type":"Pods","value":1,"periodSeconds":60}]}},
         "metrics":[
          {"type":"Resource","resource":{"name":"cpu","target":{"type":"AverageValue","averageValue":"100m"}}},
          {"type":"ContainerResource",
           "containerResource":{"name":"memory","container":"c","target":{"type":"Utilization","averageUtilization":70}}},
          {"type":"Pods",
           "pods":{"metric":{"name":"p","selector":{"matchLabels":{"a":"b"}}},"target":{"type":"AverageValue","averageValue":"1"}}},
          {"type":"Object","object":{"describedObject":{"kind":"Service","name":"s"},"metric":{"name":"o"},
           "target":{"type":"AverageValue","averageValue":"2"}}},
          {"type":"External",
           "external":{"metric":{"name":"e","selector":{"matchLabels":{"a":"b"}}},"target":{"type":"Value","value":"3"}}},
          {"type":"Resource","resource":{"name":"cpu","target":{"type":"Utilization","averageUtilization":50}}}]}}
        """;

    [Fact]
    public async Task Writes_through_v1_keep_the_metrics_and_the_behavior()
    {
        var (v1, v2) = await CreateAsync();
        var spec = (await nodes.OkAsync("GET", v2)).Body["spec"]!;
        var read = (await nodes.OkAsync("GET", v1)).Body;
        read["metadata"]!.AsObject().Remove("resourceVersion");
        read["spec"]!["maxReplicas"] = 3;

        // Protobuf, like any typed client, drops the fields that v1 does not have.
        Assert.Equal(HttpStatusCode.OK, (await nodes.SendProtobufAsync("PUT", v1, read)).Code);
        await nodes.OkAsync("PATCH", v1, """{"spec":{"targetCPUUtilizationPercentage":60}}""");
        await nodes.OkAsync("PATCH", $"{v1}/status", MetricsPatch("[]"));

        spec["maxReplicas"] = 3;
        spec["metrics"]![5]!["resource"]!["target"]!["averageUtilization"] = 60;
        var after = (await nodes.OkAsync("GET", v2)).Body;
        Assert.True(JsonNode.DeepEquals(spec, after["spec"]), $"{after["spec"]}");
        Assert.Null(after["metadata"]!["annotations"]);
    }

    [Fact]
    public async Task The_annotations_are_spelled_as_in_Kubernetes()
    {
        var (v1, _) = await CreateAsync();
        var read = await nodes.OkAsync("GET", v1);

        AssertHas(AutoscalerAnnotations.Behavior, """
            {"ScaleDown":{"StabilizationWindowSeconds":60,"Policies":[{"Type":"Pods","Value":1,"PeriodSeconds":60}]}}
            """);
        AssertHas(AutoscalerAnnotations.Metrics, """
            [{"type":"Resource","resource":{"name":"cpu","targetAverageValue":"100m"}},
             {"type":"ContainerResource","containerResource":{"name":"memory","targetAverageUtilization":70,"container":"c"}},
             {"type":"Pods","pods":{"metricName":"p","targetAverageValue":"1","selector":{"matchLabels":{"a":"b"}}}},
             {"type":"Object","object":{"target":{"kind":"Service","name":"s"},"metricName":"o","averageValue":"2"}},
             {"type":"External","external":{"metricName":"e","metricSelector":{"matchLabels":{"a":"b"}},"targetValue":"3"}}]
            """);

        void AssertHas(string key, string json) =>
            Assert.True(JsonNode.DeepEquals(JsonNode.Parse(json), JsonNode.Parse(read["metadata", "annotations", key])), $"{read.Body}");
    }

    [Fact]
    public async Task The_annotation_sets_the_metrics_unless_it_is_malformed()
    {
        var (v1, v2) = await CreateAsync();
        foreach (var bad in (string[])["", "{}", "[1]", "[null]", """[{"type":"Pods","type":"Pods"}]""", """[{"type":"Pods","pods":1}]"""])
            Assert.Equal(HttpStatusCode.UnprocessableEntity, (await nodes.SendAsync("PATCH", v1, MetricsPatch(bad))).Code);

        await nodes.OkAsync("PATCH", v1, MetricsPatch("""
            [{"type":"Object","object":{"target":{"kind":"Service","name":"s"},"metricName":"o","targetValue":"0","averageValue":"2"}}]
            """));

        var metrics = (await nodes.OkAsync("GET", v2)).Body["spec"]!["metrics"]!.AsArray();
        Assert.Equal(2, metrics.Count);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Autoscaler)!["spec"]!["metrics"]![3], metrics[0]), $"{metrics[0]}");
    }

    static string MetricsPatch(string value) =>
        $$"""{"metadata":{"annotations":{{new JsonObject { [AutoscalerAnnotations.Metrics] = value }}} } }""";

    async Task<(string V1, string V2)> CreateAsync()
    {
        var (_, apps) = await nodes.NamespaceAsync();
        string Path(string version) =>
            apps.Replace("apps/v1", $"autoscaling/{version}", StringComparison.Ordinal) + "/horizontalpodautoscalers";
        await nodes.OkAsync("POST", Path("v2"), Autoscaler);
        return ($"{Path("v1")}/a", $"{Path("v2")}/a");
    }
}
