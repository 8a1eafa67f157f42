using System.Text.RegularExpressions;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Metrics;

/// <summary>The alert rules of the manual.</summary>
public sealed partial class AlertRulesTests
{
    /// <summary>All is well for 20 minutes. Then everything goes wrong, and after 20 more the scrapes stop.</summary>
    const string Cases = """
        rule_files: [rules.yml]
        tests:
        - interval: 1m
          input_series:
          - {series: 'kube_node_info{node="a"}', values: '1+0x40'}
          - {series: 'kube_node_status_condition{node="a", condition="Ready", status="true"}', values: '1+0x20 0+0x19'}
          - {series: 'gossip_health_problems{type="DiskFull"}', values: '_x21 1+0x19'}
          - {series: 'gossip_voters', values: '3+0x40'}
          - {series: 'gossip_voters_live', values: '3+0x20 1+0x19'}
          - {series: 'gossip_store_sync_duration_seconds_bucket{le="0.5"}', values: '0+10x20 200+0x19'}
          - {series: 'gossip_store_sync_duration_seconds_bucket{le="1"}', values: '0+10x40'}
          - {series: 'gossip_store_sync_duration_seconds_bucket{le="+Inf"}', values: '0+10x40'}
          - {series: 'kube_pod_status_unschedulable{pod="a"}', values: '_x21 1+0x19'}
          - {series: 'kube_pod_container_status_restarts_total{pod="b"}', values: '1+0x20 2+1x19'}
          - {series: 'kubelet_volume_stats_capacity_bytes', values: '100+0x40'}
          - {series: 'kubelet_volume_stats_available_bytes', values: '50+0x20 5+0x19'}
          promql_expr_test:
          - {eval_time: 20m, expr: 'count(ALERTS)', exp_samples: []}
          - {eval_time: 40m, expr: 'count(ALERTS{alertstate="firing"})', exp_samples: [{labels: '{}', value: 8}]}
          - {eval_time: 60m, expr: 'count(ALERTS{alertstate="firing", alertname="ClusterStateMissing"})', exp_samples: [{value: 1}]}
        """;

    static string Rules => MetricsManual.Block("Alert rules", "yaml");

    [Fact]
    public void They_name_only_metrics_that_are_served()
    {
        var named = Metric().Matches(Rules).Select(match => match.Groups[1].Value).ToArray();

        Assert.NotEmpty(named);
        Assert.Empty(named.Except(MetricsManual.Names));
    }

    [Fact]
    [SystemTest]
    public async Task Promtool_finds_each_quiet_in_a_healthy_cluster_and_firing_in_a_sick_one()
    {
        Assert.SkipUnless(Kubectl.Has("promtool"), "promtool is not on the PATH: .ci/clients fetches it");
        var directory = Directory.CreateTempSubdirectory("gossip-rules-");
        try
        {
            await File.WriteAllTextAsync(Path.Combine(directory.FullName, "rules.yml"), Rules);
            await File.WriteAllTextAsync(Path.Combine(directory.FullName, "cases.yml"), Cases);

            await Scrape.PromtoolAsync(["check", "rules", "rules.yml"], directory.FullName);
            await Scrape.PromtoolAsync(["test", "rules", "cases.yml"], directory.FullName);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [GeneratedRegex(@"\b((?:gossip|kube|kubelet|container)_\w+?)(?:_bucket)?\b")]
    private static partial Regex Metric();
}
