using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Workloads.Scaling;

namespace Gossip.Core.Tests.Workloads;

/// <summary>How many replicas an autoscaler wants, number by number as Kubernetes' own would.</summary>
public class ScalingTests
{
    static readonly ScalingMetric Half = new("Resource", "cpu", "", 50, 0);
    static readonly PodLoad Unmeasured = new(null, 100), Starting = new(900, 100, IsStarting: true);

    static PodLoad Uses(long used) => new(used, 100);

    static ScalingTerms Terms(string behavior = "{}", string metrics = "[]") =>
        ScalingTerms.Read("default", path => Encoding.UTF8.GetBytes(path switch
        {
            "spec.minReplicas" => "2",
            "spec.maxReplicas" => "20",
            "spec.behavior" => behavior,
            "spec.metrics" => metrics,
            _ => "",
        }));

    static int? Replicas(int current, params PodLoad[] pods) => ScalingMeasure.Of(Half, Terms(), current, pods)?.Replicas;

    static int Next(ScalingHistory history, ScalingTerms terms, int current, int recommendation, int second)
    {
        var now = new Instant(0) + TimeSpan.FromSeconds(second);
        var (next, _) = history.Limit(terms, current, history.Stabilize(terms, current, recommendation, now), now);
        history.Changed(next - current, now);
        return next;
    }

    [Theory]
    [InlineData(2, 50, 50), InlineData(2, 54, 54), InlineData(4, 100, 100), InlineData(1, 10, 10), InlineData(3, 100, 20, 20)]
    public void As_many_as_would_meet_the_target(int replicas, params int[] used) =>
        Assert.Equal(replicas, Replicas(used.Length, [.. used.Select(one => Uses(one))]));

    /// <summary>Of four pods, three are ready.</summary>
    [Theory]
    [InlineData("value", 20, 6, 20_000), InlineData("value", 10, 4, 10_000), InlineData("value", -5, 0, -5000)]
    [InlineData("averageValue", 43, 4, 10_750), InlineData("averageValue", 45, 5, 11_250), InlineData("averageValue", 0, 0, 0)]
    public void One_value_for_the_whole_workload(string target, long value, int replicas, long shown)
    {
        var terms = Terms(metrics: $$"""[{"type":"External","external":{"metric":{"name":"m"},"target":{"{{target}}":10} } }]""");
        Assert.Equal(new ScalingMeasure(replicas, shown, null), ScalingMeasure.OfTotal(terms.Metrics[0], terms, 4, value * 1000, 4, 3));
    }

    [Theory]
    [InlineData("""{"type":"Pods"}""", "pods.metric.name is missing")]
    [InlineData("""{"type":"Object","object":{"metric":{"name":"m"}}}""", "describedObject")]
    [InlineData("""{"type":"Pods","pods":{"metric":{"name":"gossip_open_connections"}}}""", "a Service")]
    [InlineData("""{"type":"External","external":{"metric":{"name":"gossip_queue_backlog"}}}""", "queue: NAME")]
    public void An_incomplete_metric_says_what_it_needs(string metric, string problem) =>
        Assert.Contains(problem, Terms(metrics: $"[{metric}]").Metrics[0].Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("0.05", 54, 3), InlineData("0.05", 46, 2), InlineData("500m", 70, 2)]
    public void The_tolerance_can_be_set(string tolerance, int used, int replicas) => Assert.Equal(
        replicas,
        ScalingMeasure.Of(Half, Terms($$"""{"scaleUp":{"tolerance":"{{tolerance}}"} }"""), 2, [Uses(used), Uses(used)])?.Replicas);

    [Fact]
    public void Pods_of_unknown_use_speak_against_a_change()
    {
        Assert.Equal(3, Replicas(3, Uses(100), Unmeasured, Starting));
        Assert.Equal(5, Replicas(3, Uses(240), Unmeasured, Starting));
        Assert.Equal(2, Replicas(2, Uses(10), Unmeasured));
        Assert.Equal(1, Replicas(2, Uses(10), Starting));
        Assert.Null(Replicas(2, Unmeasured, Starting));
    }

    [Fact]
    public void The_surge_of_a_rollout_is_no_demand()
    {
        Assert.Equal(2, Replicas(2, Uses(50), Uses(50), Uses(50), Uses(50)));
        Assert.Equal(2, Replicas(2, Uses(0), Uses(0), Unmeasured, Unmeasured));
        Assert.Equal(2, Replicas(2, Uses(20), Uses(20), Uses(20), Unmeasured));
    }

    [Fact]
    public void An_amount_for_each_pod_needs_no_requests()
    {
        var terms = Terms(metrics: """[{"type":"Resource","resource":{"name":"memory","target":{"averageValue":"1Ki"}}}]""");
        Assert.Equal(4, ScalingMeasure.Of(terms.Metrics.Single(), terms, 2, [new PodLoad(2048, 0), new PodLoad(2048, 0)])?.Replicas);
    }

    [Fact]
    public void It_doubles_or_adds_four_at_once_and_shrinks_after_five_quiet_minutes()
    {
        var (history, terms) = (new ScalingHistory(), Terms());
        Assert.Equal(6, Next(history, terms, 2, 15, 0));
        Assert.Equal(6, Next(history, terms, 6, 15, 10));
        Assert.Equal(12, Next(history, terms, 6, 15, 16));
        Assert.Equal(12, Next(history, terms, 12, 3, 300));
        Assert.Equal(3, Next(history, terms, 12, 3, 360));
        Assert.Equal(2, Next(history, terms, 3, 1, 720));
    }

    [Fact]
    public void Policies_limit_the_rate()
    {
        var (history, terms) = (new ScalingHistory(), Terms("""
            {"scaleUp":{"selectPolicy":"Disabled"},"scaleDown":{"stabilizationWindowSeconds":0,"selectPolicy":"Min",
             "policies":[{"type":"Pods","value":1,"periodSeconds":60},{"type":"Percent","value":50,"periodSeconds":60}]}}
            """));
        Assert.Equal(10, Next(history, terms, 10, 20, 0));
        Assert.Equal(9, Next(history, terms, 10, 2, 1));
        Assert.Equal(9, Next(history, terms, 9, 2, 30));
        Assert.Equal(8, Next(history, terms, 9, 2, 62));
    }
}
