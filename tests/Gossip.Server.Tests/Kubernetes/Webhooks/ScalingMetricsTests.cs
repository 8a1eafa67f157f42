using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Demo;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Api.Pods;
using Gossip.Node;
using Gossip.Node.Jobs;
using Gossip.Node.Queues;
using Gossip.Node.Traffic;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Kubernetes.Tests.Webhooks;

/// <summary>Autoscalers on two real nodes. Only the first reads from adapters, and the pods of <c>web</c> are the adapter too.</summary>
[SystemTest]
public sealed class ScalingMetricsTests : IAsyncLifetime
{
    const string Scalers = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";

    static readonly ObjectName Web = new("Service", "default", "web");

    readonly ConcurrentQueue<string> requests = [];
    RealCluster cluster = null!;
    ExtensionServer server = null!;
    KubernetesApi api = null!;

    public async ValueTask InitializeAsync()
    {
        server = await ExtensionServer.StartAsync(ShownRuntime.Address);
        cluster = await RealCluster.StartAsync(2, configure: options =>
        {
            if (options.Name != "n1") return;
            options.ApiUrl = "https://127.0.0.1:1";
            options.MetricsApi = (query, ct) => api.Adapters.ReadAsync(query, ct);
        });
        api = new KubernetesApi(cluster[0].AskAsync, pods: () => cluster[0].Pods);
        await CreateAsync("/apis/apps/v1/namespaces/default/deployments", """
            {metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
             template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: i}]}}}}
            """);
        await CreateAsync("/api/v1/namespaces/default/services",
            $"{{metadata: {{name: web}}, spec: {{selector: {{app: web}}, ports: [{{port: 443, targetPort: {server.Port}}}]}}}}");
        await cluster.UntilSettledAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        await server.DisposeAsync();
    }

    [Fact]
    public async Task Traffic_is_summed_over_the_nodes_and_a_backlog_counts_the_jobs_that_can_run()
    {
        cluster[0].Current!.Traffic.Counters.Add(Web, new ServiceLoad(1, 10));
        cluster[1].Current!.Traffic.Counters.Add(Web, new ServiceLoad(2, 20));
        var queues = new GossipQueues(cluster[1]);
        await queues.EnqueueAsync("mail", "now");
        await queues.EnqueueAsync("mail", "later", new EnqueueOptions { Delay = TimeSpan.FromHours(1) });
        await AutoscaleAsync("30/10 (avg), 1/5", """
            {type: Object, object: {describedObject: {kind: Service, name: web}, metric: {name: gossip_requests_in_flight},
             target: {type: AverageValue, averageValue: 10}}},
            {type: External, external: {metric: {name: gossip_queue_backlog, selector: {matchLabels: {queue: mail}}},
             target: {type: Value, value: 5}}}
            """);

        await new GossipJobs(cluster[0]).PauseQueueAsync("mail");
        Assert.Equal(0, (await ReadAsync(MetricSource.Backlog, "", Web with { Name = "mail" })).Total);
        Assert.Contains("does not exist", (await ReadAsync(MetricSource.Connections, "", Web with { Name = "typo" })).Problem);
    }

    [Fact]
    public async Task A_Compose_service_has_the_connections_to_its_name_and_to_its_published_ports()
    {
        await CreateAsync("/api/v1/namespaces/default/services",
            "{metadata: {name: app, annotations: {gossip.dev/stable-ip: 'true'}}, spec: {clusterIP: None, selector: {app: web}}}");
        await CreateAsync("/api/v1/namespaces/default/services",
            "{metadata: {name: ports, annotations: {gossip.dev/published: 'true'}}, spec: {selector: {app: web}, ports: [{port: 80}]}}");
        foreach (var name in (string[])["app", "ports", "web"])
            cluster[0].Current!.Traffic.Counters.Add(Web with { Name = name }, ServiceLoad.OneConnection);
        var query = new MetricQuery(MetricSource.Connections, "", Web with { Name = "app" });
        Assert.Equal(2000, (await cluster[0].Current!.Readings.ReadAsync(query, default)).Total);
    }

    [Fact]
    public async Task Adapters_get_the_requests_of_Kubernetes_also_for_a_node_without_an_API_server()
    {
        Assert.Contains("no APIService serves custom.metrics.k8s.io", (await ReadAsync(MetricSource.CustomApi, "m", Web)).Problem);
        await ServeAdapterAsync();
        await AutoscaleAsync("1500m/500m, 1999/5k + 2 more...", """
            {type: Pods, pods: {metric: {name: rate, selector: {matchLabels: {a: b}}}, target: {type: AverageValue, averageValue: 500m}}},
            {type: External, external: {metric: {name: lag, selector: {matchExpressions: [{key: t, operator: In, values: [c, d]}]}},
             target: {type: Value, value: 5k}}},
            {type: Object, object: {describedObject: {apiVersion: networking.k8s.io/v1, kind: Ingress, name: site}, metric: {name: hits},
             target: {type: Value, value: 9}}},
            {type: Object, object: {describedObject: {kind: Namespace, name: other}, metric: {name: hits}, target: {type: Value, value: 9}}}
            """);
        Assert.Contains("not a valid name", (await ReadAsync(MetricSource.CustomApi, "m", Web with { Name = ".." })).Problem);
        const string Custom = "/apis/custom.metrics.k8s.io/v1beta2/namespaces/default";
        Assert.Equal(
            [
                $"{Custom}/ingresses.networking.k8s.io/site/hits", $"{Custom}/metrics/hits",
                $"{Custom}/pods/*/rate?labelSelector=app=web&metricLabelSelector=a=b",
                "/apis/external.metrics.k8s.io/v1beta1/namespaces/default/lag?labelSelector=t in (c,d)",
            ],
            requests.Distinct().Order(StringComparer.Ordinal));
        Assert.Equal(1_999_000, (await ReadAsync(MetricSource.ExternalApi, "lag", Web)).Total);
        Assert.Contains("no values", (await ReadAsync(MetricSource.ExternalApi, "none", Web)).Problem);
        Assert.Contains("invalid value", (await ReadAsync(MetricSource.ExternalApi, "broken", Web)).Problem);
        Assert.Contains("500: no such scaler", (await ReadAsync(MetricSource.ExternalApi, "failed", Web)).Problem);
    }

    [Fact]
    public async Task A_host_app_with_an_API_server_reads_adapters_itself()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(options =>
        {
            options.Keyring = Keyring.Generate();
            options.BindAddress = "127.0.0.1";
            options.Port = 0;
        });
        builder.Services.AddGossipApi(FreePorts.Take());
        using var host = builder.Build();
        await host.StartAsync();
        var reader = host.Services.GetRequiredService<GossipNode>().Current!.Readings;
        var reading = await reader.ReadAsync(new MetricQuery(MetricSource.ExternalApi, "lag", Web), default);
        await host.StopAsync();
        Assert.Contains("no APIService serves external.metrics.k8s.io", reading.Problem);
    }

    async Task ServeAdapterAsync()
    {
        var pod = (await cluster[0].LookAsync()).Pods.Single().Name;
        server.Otherwise = context =>
        {
            requests.Enqueue(Uri.UnescapeDataString($"{context.Request.Path}{context.Request.QueryString}"));
            if (Path.GetFileName(context.Request.Path.Value) == "failed")
            {
                context.Response.StatusCode = 500;
                return context.Response.WriteAsync("""{"kind":"Status","message":"no such scaler"}""");
            }
            var items = Path.GetFileName(context.Request.Path.Value) switch
            {
                "lag" => """{"value":"2k"},{"value":"-1"}""",
                "none" => "",
                "broken" => """{"value":"NaN"}""",
                _ => $$"""{"describedObject":{"name":"{{pod}}"},"value":"1500m"}""",
            };
            return context.Response.WriteAsync($$"""{"items":[{{items}}]}""");
        };
        foreach (var name in (string[])["v1beta2.custom.metrics.k8s.io", "v1beta1.external.metrics.k8s.io"])
            await CreateAsync("/apis/apiregistration.k8s.io/v1/apiservices", $$"""
                {metadata: {name: {{name}} }, spec: {group: {{name.Split('.', 2)[1]}}, version: {{name.Split('.')[0]}},
                 service: {namespace: default, name: web}, insecureSkipTLSVerify: true} }
                """);
    }

    /// <summary>Scaling is off at first, so that the column <c>Targets</c> holds still.</summary>
    async Task AutoscaleAsync(string targets, string metrics)
    {
        await CreateAsync(Scalers, $$"""
            {metadata: {name: web}, spec: {scaleTargetRef: {kind: Deployment, name: web}, maxReplicas: 1, metrics: [{{metrics}}]} }
            """);
        using var http = new HttpClient { BaseAddress = cluster.UrlOf(0) };
        http.DefaultRequestHeaders.TryAddWithoutValidation("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io");
        async Task<string> ShownAsync() => $"{JsonNode.Parse(await http.GetStringAsync(Scalers))!["rows"]![0]!["cells"]![2]}";
        for (var tries = 0; tries < 600 && await ShownAsync() != targets; tries++) await Task.Delay(100);
        Assert.Equal(targets, await ShownAsync());

        await cluster.SendAsync(0, HttpMethod.Patch, $"{Scalers}/web", "spec: {maxReplicas: 9}");
        await cluster.UntilAsync("there are three replicas", views => views[0].Pods.Length == 3);
    }

    Task<MetricReading> ReadAsync(MetricSource source, string name, ObjectName subject) =>
        cluster[1].Current!.Readings.ReadAsync(new MetricQuery(source, name, subject), default);

    async Task CreateAsync(string path, string manifest)
    {
        var (code, body) = await cluster.PostAsync(path, $"---\n{manifest}");
        Assert.True(code == HttpStatusCode.Created, body.ToJsonString());
    }
}
