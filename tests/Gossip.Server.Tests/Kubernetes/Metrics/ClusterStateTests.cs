using System.IO.Compression;
using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Metrics.State;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Metrics;

public sealed class ClusterStateTests
{
    const string Core = "api/v1/namespaces/default", Apps = "apis/apps/v1/namespaces/default", Batch = "apis/batch/v1/namespaces/default";

    const string Pod = """
        "runtimeClassName": "process", "initContainers": [{"name": "setup", "command": ["true"]}],
        "containers": [{"name": "main", "image": "web:1", "command": ["web"],
          "resources": {"requests": {"cpu": "250m", "memory": "64Mi"}, "limits": {"memory": "1Gi", "example.com/gpu": 2}}}]
        """;

    [Fact]
    public async Task Pods_and_their_owners_have_the_values_that_kubectl_shows()
    {
        await using var served = await StartAsync();
        var shown = (await served.GetAsync($"{Core}/pods/web-abcdef01-0")).Body;
        var set = (string)shown["metadata"]!["ownerReferences"]![0]!["name"]!;
        string[] pod = ["namespace=default", "pod=web-abcdef01-0", $"uid={shown["metadata"]!["uid"]}"], main = [.. pod, "container=main"];

        var state = await Scrape.OfAsync(served.Http, "metrics/state");

        Assert.Equal((await served.GetAsync("api/v1/pods")).Body["items"]!.AsArray().Count, state.All("kube_pod_info").Count());
        Assert.Equal(1, state["kube_pod_info", [.. pod, "node=n1", "pod_ip=127.1.0.1", "host_ip=127.0.0.1", $"created_by_name={set}"]]);
        Assert.Equal(1, state["kube_pod_owner", [.. pod, "owner_kind=ReplicaSet", $"owner_name={set}"]]);
        Assert.Equal(1, state["kube_replicaset_owner", $"replicaset={set}", "owner_kind=Deployment", "owner_name=web"]);
        Assert.Equal([0, 1, 0, 0, 0], state.All("kube_pod_status_phase", pod));
        Assert.Equal(1, state["kube_pod_status_phase", [.. pod, "phase=Running"]]);
        Assert.Equal(1, state["kube_pod_status_qos_class", [.. pod, $"qos_class={shown["status"]!["qosClass"]}"]]);
        Assert.Equal(0.25, state["kube_pod_container_resource_requests", [.. main, "resource=cpu", "unit=core", "node=n1"]]);
        Assert.Equal(1 << 30, state["kube_pod_container_resource_limits", [.. main, "resource=memory"]]);
        Assert.Equal(2, state["kube_pod_container_resource_limits", [.. main, "resource=example_com_gpu"]]);
        Assert.Empty(state.All("kube_pod_container_resource_limits", [.. main, "resource=cpu"]));
        Assert.Equal(2, state["kube_pod_container_status_restarts_total", main]);
        Assert.Equal(1, state["kube_pod_init_container_status_waiting_reason", [.. pod, "reason=PodInitializing"]]);
        Assert.Equal(3, state["kube_deployment_status_replicas_available", "deployment=web"]);
        Assert.Equal(3, state["kube_deployment_status_replicas_updated", "deployment=web"]);
        Assert.Equal(3, state["kube_replicaset_status_ready_replicas", $"replicaset={set}"]);
        Assert.Equal(1, state["kube_deployment_status_condition", "condition=Available", "status=true"]);
        Assert.Equal(FakeCluster.Start.UnixMilliseconds / 1000, state["kube_deployment_created"]);
    }

    [Fact]
    public async Task Trouble_shows_in_the_series_that_alerts_use()
    {
        await using var served = await StartAsync();
        served.Cluster.Tells = status => status with
        {
            Ready = false,
            Containers =
            [
                new("main", ContainerStage.Waiting, 7, default, 0, "CrashLoopBackOff", "") { Last = new(137, "OOMKilled", default) },
            ],
        };
        await PostAsync(served, $"{Core}/pods", "lost", """ "spec": {"containers": [{"name": "main", "image": "nginx"}]} """);

        var state = await Scrape.OfAsync(served.Http, "metrics/state");

        const string Crashing = "pod=web-abcdef01-1";
        Assert.Equal(1, state["kube_pod_container_status_waiting_reason", Crashing, "reason=CrashLoopBackOff"]);
        Assert.Equal(1, state["kube_pod_container_status_last_terminated_reason", Crashing, "reason=OOMKilled"]);
        Assert.Equal(137, state["kube_pod_container_status_last_terminated_exitcode", Crashing]);
        Assert.Equal(0, state["kube_pod_status_ready", Crashing, "condition=true"]);
        Assert.Equal(3, state["kube_deployment_status_replicas_unavailable"]);
        Assert.Equal(1, state["kube_pod_status_unschedulable", "pod=lost"]);
        Assert.Empty(state.All("kube_pod_container_status_running", "pod=lost"));
        Assert.Equal(1, state["kube_node_status_condition", "node=n2", "condition=Ready", "status=unknown"]);
        Assert.Equal(4, state["kube_node_status_allocatable", "node=n1", "resource=cpu"]);
    }

    [Fact]
    public async Task Every_kind_has_its_series_and_no_secret_value_is_among_them()
    {
        await using var served = await StartAsync();
        await AddOtherKindsAsync(served);

        var state = await Scrape.OfAsync(served.Http, "metrics/state");

        Assert.Equal(2, state["kube_statefulset_replicas", "statefulset=db"]);
        Assert.Equal(1, state["kube_daemonset_labels", "daemonset=agent"]);
        Assert.Equal(4, state["kube_job_spec_completions", "job_name=once"]);
        Assert.Equal(FakeCluster.Start.UnixMilliseconds / 3_600_000 * 3600 + 3600, state["kube_cronjob_next_schedule_time"]);
        Assert.Equal(60, state["kube_horizontalpodautoscaler_spec_target_metric", "metric_name=cpu", "metric_target_type=utilization"]);
        Assert.Equal(1, state["kube_service_spec_type", "service=web", "type=ClusterIP"]);
        Assert.Equal(1, state["kube_endpoint_info", "endpoint=web"]);
        Assert.Equal(1 << 30, state["kube_persistentvolumeclaim_resource_requests_storage_bytes"]);
        Assert.Equal(1.5, state["kube_resourcequota", "resource=requests.cpu", "type=hard"]);
        Assert.Equal(1, state["kube_namespace_status_phase", "namespace=default", "phase=Active"]);
        Assert.Equal(1, state["kube_secret_info", "secret=login"]);
        Assert.DoesNotContain("aHVudGVyMg", state.Text, StringComparison.Ordinal);
        Assert.Empty(state.Names.Except(ClusterState.Names));
    }

    [Fact]
    public async Task Users_text_stays_inside_its_label_and_label_keys_do_not_collide()
    {
        await using var served = await StartAsync();
        await AddOddPodAsync(served);

        var state = await Scrape.OfAsync(served.Http, "metrics/state");

        Assert.Equal(1, state["kube_pod_container_info", "pod=odd", "image=a\"} 1\nb\\ü"]);
        Assert.Equal(1, state["kube_pod_labels", "pod=odd", "label_a_b_conflict1=x", "label_a_b_conflict2=y", "label_my_team=z"]);
    }

    [Fact]
    public async Task A_response_of_many_blocks_is_the_same_with_gzip()
    {
        await using var served = await StartAsync(replicas: 60);
        using var request = new HttpRequestMessage(HttpMethod.Get, "metrics/state") { Headers = { { "Accept-Encoding", "gzip" } } };

        using var response = await served.Http.SendAsync(request);

        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", response.Content.Headers.ContentType!.ToString());
        using var unpacked = new StreamReader(new GZipStream(await response.Content.ReadAsStreamAsync(), CompressionMode.Decompress));
        var text = await unpacked.ReadToEndAsync();
        Assert.Equal(await served.Http.GetStringAsync("metrics/state"), text);
        Assert.Equal(60, new Scrape(text).All("kube_pod_container_status_running").Sum());
    }

    [Fact]
    [SystemTest]
    public async Task Promtool_accepts_the_series_and_the_name_of_every_family()
    {
        Assert.SkipUnless(Kubectl.Has("promtool"), "promtool is not on the PATH: .ci/clients fetches it");
        await using var served = await StartAsync();
        await AddOddPodAsync(served);
        await AddOtherKindsAsync(served);
        var state = await Scrape.OfAsync(served.Http, "metrics/state");

        var unseen = ClusterState.Names.Except(state.Names).Select(name => $"# HELP {name} -\n# TYPE {name} gauge\n{name} 0\n");

        await new Scrape(state.Text + string.Concat(unseen)).CheckWithPromtoolAsync();
    }

    static async Task<ServedCluster> StartAsync(int replicas = 3)
    {
        var served = await ServedCluster.StartAsync(new FakeCluster().WithNode("n1", "process").WithNode("n2", "oci", MemberState.Dead));
        await PostAsync(served, $"{Apps}/deployments", "web", Workload($""" "replicas": {replicas} """));
        return served;
    }

    static Task AddOddPodAsync(ServedCluster served) => PostAsync(served, $"{Core}/pods", "odd", """
        "spec": {"runtimeClassName": "process", "containers": [{"name": "main", "image": "a\"} 1\nb\\ü", "command": ["web"]}]}
        """, labels: """{"a.b": "x", "a_b": "y", "myTeam": "z"}""");

    static async Task AddOtherKindsAsync(ServedCluster served)
    {
        const string Job = $$""" "spec": {"completions": 4, "template": {"spec": {"restartPolicy": "Never", {{Pod}} } } } """;
        await PostAsync(served, $"{Apps}/statefulsets", "db", Workload(""" "replicas": 2, "serviceName": "db" """));
        await PostAsync(served, $"{Apps}/daemonsets", "agent", Workload(""" "minReadySeconds": 0 """));
        await PostAsync(served, $"{Batch}/jobs", "once", Job);
        await PostAsync(served, $"{Batch}/cronjobs", "hourly", $$""" "spec": {"schedule": "0 * * * *", "jobTemplate": { {{Job}} } } """);
        await PostAsync(served, "apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers", "web", """
            "spec": {"maxReplicas": 5, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"},
              "metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 60}}}]}
            """);
        await PostAsync(served, $"{Core}/services", "web", """ "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]} """);
        await PostAsync(served, $"{Core}/secrets", "login", """ "data": {"password": "aHVudGVyMg=="} """);
        await PostAsync(served, $"{Core}/persistentvolumeclaims", "data",
            """ "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}} """);
        await PostAsync(served, $"{Core}/resourcequotas", "team", """ "spec": {"hard": {"requests.cpu": "1500m"}} """);
    }

    static string Workload(string more) => $$"""
        "spec": { {{more}}, "selector": {"matchLabels": {"app": "web"} },
          "template": {"metadata": {"labels": {"app": "web"} }, "spec": { {{Pod}} } } }
        """;

    static async Task PostAsync(ServedCluster served, string path, string name, string fields, string labels = "{}")
    {
        var (code, body) = await served.PostAsync(path, $$"""{"metadata": {"name": "{{name}}", "labels": {{labels}} }, {{fields}} }""");
        Assert.True(code == HttpStatusCode.Created, body.ToJsonString());
    }
}
