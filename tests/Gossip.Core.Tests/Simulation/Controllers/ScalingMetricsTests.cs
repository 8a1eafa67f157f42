using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Simulation.Sleep;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Autoscalers that follow other metrics than CPU and memory.</summary>
public class ScalingMetricsTests
{
    const string Web = "Deployment/web", Scaler = "HorizontalPodAutoscaler/web";

    const string Connections = """
        {"type":"Object","object":{"describedObject":{"kind":"Service","name":"web"},
         "metric":{"name":"gossip_open_connections"},"target":{"averageValue":"10"}}}
        """;

    readonly Cluster cluster = Sides.Connected(3);
    readonly List<MetricQuery> queries = [];
    MetricReading reading = MetricReading.Of(0);

    int Replicas => int.Parse(cluster.Object(Web)[Fields.Replicas]!.Value.Span);
    string Status => Encoding.UTF8.GetString((cluster.Object(Scaler)["status"] ?? default).Span);

    [Fact]
    public void A_burst_adds_replicas_within_seconds_as_far_as_the_policies_allow()
    {
        Deploy(Connections).For(20.Seconds());
        Load(80).For(3.Seconds());
        Assert.Equal(5, Replicas);
        cluster.For(17.Seconds());
        Assert.Equal(8, Replicas);
        Assert.Contains(cluster.View().Events, seen =>
            seen.Message == "New size: 8; reason: Service metric gossip_open_connections above target");
    }

    [Fact]
    public void An_incomplete_sum_scales_up_but_never_down()
    {
        reading = MetricReading.Of(30) with { Problem = "node n02 did not respond" };
        Deploy(Connections).Until(() => Replicas == 3);
        reading = MetricReading.Of(0) with { Problem = reading.Problem };
        cluster.For(60.Seconds());
        Assert.Equal(3, Replicas);
        Assert.Matches("FailedGetObjectMetric.*node n02 did not respond", Status);
        Load(0).Until(() => Replicas == 1);
    }

    [Fact]
    public void Adapters_are_read_and_the_status_is_written_only_in_full_rounds()
    {
        const string External = """{"type":"External","external":{"metric":{"name":"lag"},"target":{"averageValue":"1"}}}""";
        Load(3);
        Deploy($"{Connections},{External}").For(20.Seconds());
        queries.Clear();
        HashSet<string> statuses = [];
        for (var second = 0; second < 32; second++)
        {
            reading = new MetricReading([new MetricValue("", 3000 - 3 * second)]);
            cluster.For(1.Seconds());
            statuses.Add(Status);
            Assert.Equal(3, Replicas);
        }
        Assert.InRange(queries.Count(query => query.IsBuiltIn), 15, 17);
        Assert.Equal(2, queries.Count(query => !query.IsBuiltIn));
        Assert.InRange(statuses.Count, 2, 3);
    }

    [Fact]
    public void A_pod_without_a_value_counts_as_meeting_the_target_on_the_way_down()
    {
        Deploy("""{"type":"Pods","pods":{"metric":{"name":"rate"},"target":{"averageValue":"10"}}}""", replicas: 4).For(5.Seconds());
        reading = new MetricReading([.. cluster.RunningNow.Take(2).Select(pod => new MetricValue(pod, 1500))]);
        cluster.Until(() => Replicas != 4);
        Assert.Equal(3, Replicas);
        Assert.Contains("""{"type":"Pods","pods":{"metric":{"name":"rate"},"current":{"averageValue":"1500m"}}}""", Status);
        Assert.Equal("app=web", queries[0].PodSelector);
    }

    [Fact]
    public void A_sleeping_workload_is_left_alone_until_it_wakes()
    {
        var traffic = new SimTraffic(cluster.World);
        Load(20);
        Deploy(Connections, replicas: 2, $$"""{"{{IdleTimeout.Annotation}}":"5s"}""").Until(() => cluster.Object(Web).IsAsleep);
        cluster.For(1.Seconds());
        queries.Clear();
        Load(0).For(60.Seconds());
        Assert.Empty(queries);
        Assert.Equal(2, Replicas);
        Assert.Contains("while the target sleeps", Status);
        Assert.DoesNotContain(cluster.View().Events, seen => seen.Reason.StartsWith("FailedGet", StringComparison.Ordinal));

        traffic.Connect(cluster.World.Nodes[0], Workloads.NameOf("Service/web"), 20.Seconds());
        Load(40).For(4.Seconds());
        Assert.Equal(4, Replicas);
    }

    Cluster Load(int count)
    {
        reading = MetricReading.Of(count);
        return cluster;
    }

    Cluster Deploy(string metrics, int replicas = 1, string annotations = "{}")
    {
        cluster.World.Load.Read = query =>
        {
            queries.Add(query);
            return reading;
        };
        cluster.ApplyOn(0, "Service/web", """{"selector":{"app":"web"},"ports":[{"port":80}]}""");
        cluster.ApplyOn(0, Web, $$"""
            {"replicas":{{replicas}},"selector":{"matchLabels":{"app":"web"} },"template":{"metadata":{"labels":{"app":"web"} },
             "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i"}]} } }
            """, new ObjectField(Fields.Annotations, Encoding.UTF8.GetBytes(annotations)));
        return cluster.Apply(Scaler, $$"""
            {"scaleTargetRef":{"kind":"Deployment","name":"web"},"maxReplicas":10,"metrics":[{{metrics}}],
             "behavior":{"scaleDown":{"stabilizationWindowSeconds":0} } }
            """);
    }
}
