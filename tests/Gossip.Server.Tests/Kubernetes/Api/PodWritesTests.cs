using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Updates of bare Pods, and writes to the status of pods and nodes.</summary>
[Collection(nameof(TwoNodes))]
public sealed class PodWritesTests(TwoNodes nodes)
{
    const string Containers = """ "containers":[{"name":"a","image":"a:1"},{"name":"b","image":"b:1"}] """;

    static JsonNode? Condition(TwoNodes.Response shown, string type) =>
        shown.Body.Below("status", "conditions")?.AsArray().FirstOrDefault(one => one.Below("type").AsText() == type);

    static bool IsReady(TwoNodes.Response pod) => Condition(pod, "Ready").Below("status").AsText() == "True";

    static string Requests(string resource, int count) =>
        $$$$""" "containers":[{"name":"a","image":"a:1","resources":{"limits":{"{{{{resource}}}}":"{{{{count}}}}"}}}] """;

    async Task<(string Path, TwoNodes.Response Shown)> CreateAsync(string spec, string? core = null, string name = "p")
    {
        core ??= (await nodes.NamespaceAsync()).Core;
        var created = await nodes.OkAsync("POST", $"{core}/pods", $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{ {{{spec}}} }}""");
        return ($"{core}/pods/{name}", created);
    }

    async Task<TwoNodes.Response> StartWorkloadAsync(string plural, string name, string spec, (string Core, string Apps) space)
    {
        await nodes.OkAsync("POST", $"{space.Apps}/{plural}", $$$$"""
            {"metadata":{"name":"{{{{name}}}}"},"spec":{"selector":{"matchLabels":{"app":"w"}},
            "template":{"metadata":{"labels":{"app":"w"}},"spec":{ {{{{spec}}}} } } } }
            """);
        var list = await nodes.UntilAsync($"{space.Core}/pods", shown => shown.Body["items"]!.AsArray() is { Count: > 0 } pods
            && pods.All(pod => pod.Below("status", "phase").AsText() == "Running"));
        return list with { Body = list.Body["items"]![0]!.DeepClone() };
    }

    [Fact, SystemTest]
    public async Task A_new_image_restarts_only_its_container_whatever_the_restart_policy()
    {
        await using var cluster = await RealCluster.StartAsync(
            1, runtime => (runtime.StopsContainers, runtime.CompletesJobs) = (true, false));
        const string Pods = "/api/v1/namespaces/default/pods";
        await cluster.PostAsync(Pods, $$$"""{"metadata":{"name":"p"},"spec":{"restartPolicy":"Never",{{{Containers}}}}}""");
        await cluster.UntilSettledAsync();
        var pod = (await cluster.GetAsync($"{Pods}/p")).Body;
        pod["spec"]!["containers"]![1]!["image"] = "b:2";

        var (_, updated) = await cluster.SendAsync(0, HttpMethod.Put, $"{Pods}/p", pod.ToJsonString());

        Assert.Equal(pod.Below("metadata", "uid").AsText(), updated.Below("metadata", "uid").AsText());
        await cluster.UntilAsync("b has restarted", views => views[0].Pods is [
            {
                Ready: true, Standing.Status.Containers:
            [{ Restarts: 0, ImageId: "a:1" }, { Restarts: 1, ImageId: "b:2" }]
            }]);
    }

    [Fact, SystemTest]
    public async Task A_container_restarts_also_if_its_image_is_changed_back_while_it_stops()
    {
        var (stopping, reverted) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var cluster = await RealCluster.StartAsync(1, runtime =>
        {
            (runtime.StopsContainers, runtime.CompletesJobs) = (true, false);
            runtime.WhileStopping = () => stopping.TrySetResult() ? reverted.Task : Task.CompletedTask;
        });
        const string Pods = "/api/v1/namespaces/default/pods";
        Task SetImageAsync(string image) => cluster.SendAsync(0, HttpMethod.Patch, $"{Pods}/p",
            $$$"""{"spec":{"containers":[{"name":"a","image":"a:1"},{"name":"b","image":"{{{image}}}"}]}}""");
        await cluster.PostAsync(Pods, $$$"""{"metadata":{"name":"p"},"spec":{"restartPolicy":"Never",{{{Containers}}}}}""");
        await cluster.UntilSettledAsync();

        await SetImageAsync("b:2");
        await stopping.Task.WaitAsync(TimeSpan.FromMinutes(1));
        await SetImageAsync("b:1");
        reverted.SetResult();

        await cluster.UntilAsync("b has restarted", views => views[0].Pods is [
            {
                Ready: true, Standing.Status.Containers:
            [{ Restarts: 0 }, { Restarts: 1, ImageId: "b:1" }]
            }]);
    }

    [Fact, SystemTest]
    public async Task A_deadline_can_be_set_on_a_running_pod()
    {
        var (path, created) = await CreateAsync(Containers);
        await nodes.UntilAsync(path, IsReady);

        Assert.Empty((await nodes.OkAsync("PATCH", path, """{"spec":{"activeDeadlineSeconds":1}}""", node: 1)).Warnings);

        var failed = await nodes.UntilAsync(path, pod => pod["status", "phase"] == "Failed");
        Assert.Equal(("DeadlineExceeded", created["metadata", "uid"]), (failed["status", "reason"], failed["metadata", "uid"]));
    }

    [Fact]
    public async Task Gates_and_tolerations_change_in_place_and_other_fields_replace_the_pod_with_a_warning()
    {
        var (path, created) = await CreateAsync($$""" "schedulingGates":[{"name":"wait"}],"nodeSelector":{"no":"where"},{{Containers}} """);
        await nodes.OkAsync("PATCH", path, """{"spec":{"schedulingGates":null,"nodeSelector":null}}""");
        await nodes.UntilAsync(path, IsReady, node: 1);
        var updated = await nodes.OkAsync("PATCH", path, """{"spec":{"tolerations":[{"operator":"Exists"}]}}""", node: 1);
        Assert.Equal((created["metadata", "uid"], true, ""), (updated["metadata", "uid"], IsReady(updated), updated.Warnings));

        var replaced = await nodes.OkAsync("PATCH", path, """{"spec":{"hostname":"other"}}""");

        Assert.Contains("spec.hostname: the pod is replaced", replaced.Warnings, StringComparison.Ordinal);
        Assert.NotEqual(created["metadata", "uid"], replaced["metadata", "uid"]);
    }

    [Fact]
    public async Task Resources_can_be_changed_only_by_applying_a_file()
    {
        var (path, created) = await CreateAsync(Containers);
        var patch = $$$"""{"spec":{ {{{Requests("memory", 5_000_000)}}} }}""";

        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await nodes.SendAsync("PATCH", $"{path}?fieldManager=kubectl", patch)).Code);
        var applied = await nodes.OkAsync("PATCH", $"{path}?fieldManager=gossip-app", patch);

        Assert.NotEqual(created["metadata", "uid"], applied["metadata", "uid"]);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_pod_is_ready_only_while_its_readiness_gate_is_true(bool isBare)
    {
        const string Spec = $$""" "readinessGates":[{"conditionType":"example.com/lb"}],{{Containers}} """;
        var space = await nodes.NamespaceAsync();
        var path = isBare ? (await CreateAsync(Spec, space.Core)).Path
            : $"{space.Core}/pods/{(await StartWorkloadAsync("deployments", "web", Spec, space))["metadata", "name"]}";
        var gated = await nodes.UntilAsync(path, pod => Condition(pod, "ContainersReady").Below("status").AsText() == "True");
        Assert.Equal("ReadinessGatesNotReady", Condition(gated, "Ready").Below("reason").AsText());

        await nodes.OkAsync("PATCH", $"{path}/status", """{"status":{"conditions":[{"type":"example.com/lb","status":"True"}]}}""");
        await nodes.UntilAsync(path, IsReady, node: 1);
        var ready = await nodes.UntilAsync(path, IsReady);
        Assert.Equal(HttpStatusCode.Conflict, (await nodes.SendAsync("PUT", $"{path}/status", gated.Body.ToJsonString())).Code);

        Condition(ready, "example.com/lb")!["status"] = "False";
        await nodes.OkAsync("PUT", $"{path}/status", ready.Body.ToJsonString());
        await nodes.UntilAsync(path, pod => !IsReady(pod), node: 1);
    }

    [Fact]
    public async Task A_status_write_sets_annotations_but_not_the_spec_and_the_node_overwrites_its_own_conditions()
    {
        var (path, _) = await CreateAsync(Containers);
        var pod = await nodes.UntilAsync(path, IsReady);
        Condition(pod, "Ready")!["status"] = "False";
        pod.Body["metadata"]!["annotations"] = new JsonObject { ["seen"] = "yes" };
        pod.Body["spec"]!["containers"]![0]!["image"] = "other";

        var written = await nodes.OkAsync("PUT", $"{path}/status", pod.Body.ToJsonString());

        Assert.False(IsReady(written));
        Assert.Contains("overwrites them at once: conditions[Ready]", written.Warnings, StringComparison.Ordinal);
        var now = await nodes.OkAsync("GET", path);
        Assert.Equal((true, "yes"), (IsReady(now), now["metadata", "annotations", "seen"]));
        Assert.Equal("a:1", now.Body["spec"]!["containers"]![0]!["image"].AsText());
    }

    [Fact]
    public async Task Marked_as_failed_a_bare_pod_stays_so_and_a_daemon_is_replaced_under_another_name()
    {
        const string Failed = """{"status":{"phase":"Failed","reason":"Stuck"}}""";
        var space = await nodes.NamespaceAsync();
        var daemon = $"{space.Core}/pods/{(await StartWorkloadAsync("daemonsets", "agent", Containers, space))["metadata", "name"]}";
        var (bare, _) = await CreateAsync(Containers, space.Core);
        await nodes.UntilAsync(bare, IsReady);

        await nodes.OkAsync("PATCH", $"{daemon}/status", Failed);
        await nodes.OkAsync("PATCH", $"{bare}/status", Failed);

        await nodes.UntilGoneAsync(daemon);
        await nodes.UntilAsync($"{space.Apps}/daemonsets/agent", set => set["status", "numberReady"] == "2");
        await nodes.UntilAsync(bare, pod => (pod["status", "phase"], pod["status", "reason"]) == ("Failed", "Stuck"));
    }

    [Fact, SystemTest]
    public async Task Pods_are_scheduled_and_preempted_on_a_written_resource_until_it_is_removed()
    {
        const string Widget = "example.com/widget", Status = "/api/v1/nodes/n2/status";
        var (core, _) = await nodes.NamespaceAsync();
        await nodes.OkAsync("POST", "/apis/scheduling.k8s.io/v1/priorityclasses", """{"metadata":{"name":"widgets"},"value":9}""");
        var (low, _) = await CreateAsync(Requests(Widget, 2), core, "low");

        await nodes.OkAsync("PATCH", Status, $$$$"""{"status":{"capacity":{"{{{{Widget}}}}":"3"}}}""");
        Assert.Equal("n2", (await nodes.UntilAsync(low, IsReady))["spec", "nodeName"]);
        await nodes.OkAsync("PATCH", "/api/v1/nodes/n2", """{"metadata":{"annotations":{"other":"write"}}}""");
        Assert.Equal("3", (await nodes.OkAsync("GET", Status, node: 1))["status", "allocatable", Widget]);

        var (high, _) = await CreateAsync($""" "priorityClassName":"widgets",{Requests(Widget, 2)} """, core, "high");
        await nodes.UntilAsync(high, IsReady);
        await nodes.UntilGoneAsync(low);

        await nodes.OkAsync("PATCH", Status, $$$$"""{"status":{"capacity":{"{{{{Widget}}}}":null}}}""", node: 1);
        var (late, _) = await CreateAsync(Requests(Widget, 1), core, "late");
        await nodes.UntilAsync(late, pod => pod["status", "message"].Contains(Widget, StringComparison.Ordinal));
        Assert.True(IsReady(await nodes.OkAsync("GET", high)));
    }

    [Fact, SystemTest]
    public async Task A_workloads_preempted_pod_is_listed_with_its_replacement_until_it_has_ended()
    {
        const string Spec = """
            "nodeSelector":{"kubernetes.io/hostname":"n1"},
            "containers":[{"name":"a","image":"stubborn","ports":[{"containerPort":80,"hostPort":54400}]}]
            """;
        var space = await nodes.NamespaceAsync();
        var victim = await StartWorkloadAsync("replicasets", "low", Spec, space);
        var path = $"{space.Core}/pods/{victim["metadata", "name"]}";

        await CreateAsync($""" "priorityClassName":"system-cluster-critical",{Spec} """, space.Core);

        var ending = await nodes.UntilAsync(path, pod => pod["metadata", "deletionTimestamp"].Length > 0);
        Assert.Equal(victim["metadata", "uid"], ending["metadata", "uid"]);
        var list = $"{space.Core}/pods?labelSelector=app%3Dw";
        await nodes.UntilAsync(list, pods => pods.Body["items"]!.AsArray().Count == 2);
        await nodes.OkAsync("DELETE", $"{path}?gracePeriodSeconds=0");
        var next = (await nodes.UntilAsync(list, pods => pods.Body["items"]!.AsArray().Count == 1)).Body["items"]![0]!;
        Assert.Equal("Pending", (string)next["status"]!["phase"]!);
        Assert.NotEqual(victim["metadata", "name"], (string)next["metadata"]!["name"]!);
    }

    [Fact]
    public async Task A_node_keeps_others_conditions_and_rejects_resources_that_it_cannot_announce()
    {
        const string Status = "/api/v1/nodes/n1/status";
        var written = await nodes.OkAsync("PATCH", Status,
            """{"status":{"capacity":{"cpu":"999"},"conditions":[{"type":"KernelDeadlock","status":"False"}]}}""");
        Assert.Contains("capacity[cpu]", written.Warnings, StringComparison.Ordinal);
        var node = await nodes.OkAsync("GET", Status);
        Assert.Equal(("False", true), (Condition(node, "KernelDeadlock").Below("status").AsText(), IsReady(node)));
        Assert.NotEqual("999", node["status", "capacity", "cpu"]);

        var many = string.Join(',', Enumerable.Range(0, 40).Select(i => $"\"example.com/r{i}\":\"1\""));
        foreach (var capacity in (string[])[many, """ "example.com/half":"500m" """, """ "example.com/debt":"-1" """])
            Assert.Equal(HttpStatusCode.UnprocessableEntity,
                (await nodes.SendAsync("PATCH", Status, $$$"""{"status":{"capacity":{ {{{capacity}}} }} }""")).Code);
    }

    [Fact, SystemTest]
    public async Task A_node_with_an_API_shows_its_system_and_the_times_of_its_conditions()
    {
        await using var cluster = await RealCluster.StartAsync(1, configure: options => options.ApiUrl = "http://127.0.0.1:1");
        await cluster.UntilAsync("it has reported", views => Core.View.ReportedConditions.MachineOf("n1", views[0]) is not null);

        var status = (await cluster.GetAsync("/api/v1/nodes/n1")).Body["status"];

        Assert.Equal(System.Runtime.InteropServices.RuntimeInformation.OSDescription, status.Below("nodeInfo", "osImage").AsText());
        Assert.NotEmpty(status.Below("nodeInfo", "kernelVersion").AsText());
        Assert.All(status!["conditions"]!.AsArray(), condition => Assert.NotEmpty(condition.Below("lastTransitionTime").AsText()));
    }

    [Fact]
    public async Task One_host_port_can_be_had_on_different_addresses_but_not_beside_all_addresses()
    {
        var (core, _) = await nodes.NamespaceAsync();
        async Task<string> OnAsync(string name, string ip) => (await CreateAsync($$"""
            "nodeSelector":{"kubernetes.io/hostname":"n1"},
            "containers":[{"name":"a","image":"a:1","ports":[{"containerPort":80,"hostPort":54321,"hostIP":"{{ip}}"}]}]
            """, core, name)).Path;

        await nodes.UntilAsync(await OnAsync("one", "127.0.0.1"), IsReady);
        await nodes.UntilAsync(await OnAsync("two", "127.0.0.2"), IsReady);

        var everywhere = await OnAsync("all", "0.0.0.0");
        await nodes.UntilAsync(everywhere, pod => pod["status", "message"].Contains("54321", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_long_workloads_pod_has_a_name_that_fits_a_host_name_and_events_of_scheduler_and_kubelet()
    {
        var space = await nodes.NamespaceAsync();
        var pod = await StartWorkloadAsync("replicasets", new string('x', 60), Containers, space);
        Assert.Equal(63, pod["metadata", "name"].Length);

        Task<TwoNodes.Response> EventsAsync(string selector) => nodes.UntilAsync(
            $"{space.Core}/events?fieldSelector={Uri.EscapeDataString($"involvedObject.uid={pod["metadata", "uid"]},{selector}")}",
            events => events.Body["items"]!.AsArray().Count > 0);
        await EventsAsync("source=default-scheduler,reason=Scheduled");
        var started = (await EventsAsync("source=kubelet,involvedObject.fieldPath=spec.containers{b}")).Body["items"]![0];
        Assert.Equal(pod["spec", "nodeName"], started.Below("source", "host").AsText());
    }
}
