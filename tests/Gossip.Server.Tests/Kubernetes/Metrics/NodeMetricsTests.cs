using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Upgrades;
using Gossip.Kubernetes.Metrics.State;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Node;
using Gossip.Node.Metrics;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Metrics;

public sealed class NodeMetricsTests
{
    const string Nodes = "api/v1/nodes";

    [Fact]
    public async Task Any_node_serves_the_metrics_of_any_other_and_counts_from_its_start()
    {
        await using var cluster = await RealCluster.StartAsync(2);
        using var http = new HttpClient { BaseAddress = cluster.UrlOf(0) };
        await cluster.PostAsync("api/v1/namespaces/default/pods", """
            {"metadata": {"name": "web"},
             "spec": {"nodeName": "n2", "runtimeClassName": "process", "containers": [{"name": "main", "command": ["web"]}]}}
            """);
        await cluster.GetAsync("apis/no.such.group/v1/made-up");
        await cluster.UntilAsync("the pod runs", views => views.All(view => view.Pods is [{ Ready: true }]));

        var own = await Scrape.OfAsync(http, "metrics");
        var other = await Scrape.OfAsync(http, $"{Nodes}/n2/proxy/metrics");
        var containers = await Scrape.OfAsync(http, $"{Nodes}/n2:10250/proxy/metrics/cadvisor");
        var summary = await Scrape.OfAsync(http, $"{Nodes}/https:n2:10250/proxy/metrics/resource");

        Assert.Equal(1, own["apiserver_request_total", "verb=POST", "resource=pods", "code=201"]);
        Assert.Equal(1, own["apiserver_request_duration_seconds_bucket", "verb=POST", "le=+Inf"]);
        Assert.DoesNotContain("made-up", own.Text, StringComparison.Ordinal);
        Assert.True(own["gossip_store_sync_duration_seconds_count"] > 0);
        Assert.True(own["container_memory_working_set_bytes", "id=/", "node=n1"] > own["process_resident_memory_bytes"] / 4);
        Assert.Equal(1, other["gossip_build_info", $"version={Releases.Current}"]);
        Assert.Empty(other.All("apiserver_request_total"));
        Assert.Equal(3 << 20, containers["container_memory_working_set_bytes", "pod=web", "container=main", "image=process", "node=n2"]);
        Assert.Empty(containers.All("container_oom_events_total")); // this runtime cannot tell
        Assert.Empty(other.Names.Intersect(containers.Names));
        Assert.Matches(@"container_memory_working_set_bytes\{container=""main"",namespace=""default"",pod=""web""\} \d+ \d+", summary.Text);
        Assert.DoesNotContain("machine_cpu_cores", (await Scrape.OfAsync(http, "metrics?containers=false")).Names);
        await AssertErrorAsync(cluster, "metrics?containers=maybe", HttpStatusCode.BadRequest, "true or false");
        await AssertErrorAsync(cluster, $"{Nodes}/n3/proxy/metrics", HttpStatusCode.NotFound, "n3");
        await AssertErrorAsync(cluster, $"{Nodes}/n2/proxy/stats/summary", HttpStatusCode.NotFound, "serves only metrics");
        await AssertErrorAsync(cluster, $"{Nodes}/n2:9100/proxy/metrics", HttpStatusCode.BadRequest, "port 9100");

        var second = (await cluster[0].LookAsync()).Nodes.Single(node => node.Member.Name == "n2").Member;
        Assert.NotNull(await cluster[0].Pods.MachineUsageAsync(second, default));

        await cluster.StopLastAsync();
        await AssertErrorAsync(cluster, $"{Nodes}/n2/proxy/metrics", HttpStatusCode.ServiceUnavailable, "node n2");
        Assert.Null(await cluster[0].Pods.MachineUsageAsync(second, default));
    }

    [Fact]
    public async Task The_manual_lists_every_metric_and_no_other()
    {
        var options = new GossipOptions { Name = "host", Keyring = Keyring.Generate(), BindAddress = "127.0.0.1", Port = 0 };
        options.AddShards("tenants", 1, (_, _) => Task.CompletedTask);
        options.AddInstances<string>("camera", (_, _, _) => Task.CompletedTask);
        await using var node = new GossipNode(Microsoft.Extensions.Options.Options.Create(options));
        await node.StartAsync(default);
        string[] served =
        [
            .. node.Pods.Meter!.Totals.Names, .. NamesOf(NodeMetrics.Members), .. NamesOf(ProcessMetrics.Families),
            .. NamesOf(ContainerMetrics.Containers), .. NamesOf(ContainerMetrics.Interfaces), .. NamesOf(ContainerMetrics.Claims),
            .. NamesOf(ContainerMetrics.Machine), .. NamesOf(ContainerMetrics.MachineSummary), .. ClusterState.Names,
        ];

        Assert.Empty(served.Except(MetricsManual.Names));
        Assert.Empty(MetricsManual.Names.Except(served));

        static IEnumerable<string> NamesOf<T>(MetricFamily<T>[] families) => families.Select(family => family.Name);
    }

    static async Task AssertErrorAsync(RealCluster cluster, string path, HttpStatusCode expected, string message)
    {
        var (code, body) = await cluster.GetAsync(path);
        Assert.Equal(expected, code);
        Assert.Contains(message, (string)body["message"]!, StringComparison.Ordinal);
    }
}
