using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Core.KindPods;
using Gossip.Fixtures;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Tests.Services;

/// <summary>Which pod a name means.</summary>
public sealed class PodNameTests
{
    const string Pods = "api/v1/namespaces/default/pods", Spec = """{"containers": [{"name": "main", "image": "web"}]}""";

    [Theory, InlineData("build"), InlineData("job")]
    public async Task A_host_apps_pod_is_found_by_its_kind_and_id(string kind)
    {
        const string Id = "Team/42";
        var name = PodIds.NameOf(kind, Id).Name;
        await using var node = await ServedNode.StartAsync();
        await SendAsync(node, HttpMethod.Post, Pods, $$"""{"metadata": {"name": "{{name}}"}, "spec": {{Spec}} }""");

        Assert.Contains(name, (await node.RunAsync("why", $"{kind}/{Id}")).Output);
        Assert.Contains("no host app's pod of that kind has the id '43'", (await node.RunAsync("why", "build/43")).Error);
    }

    [Theory]
    [InlineData("kubectl delete", "&resourceVersion=0", 0)]
    [InlineData("kubectl delete", "", 1)]
    [InlineData("kubectl wait", "&resourceVersion=0", 1)]
    public async Task Only_the_wait_after_a_deletion_overlooks_a_replacement(string command, string version, int listed)
    {
        await using var node = await ServedNode.StartAsync();
        await SendAsync(node, HttpMethod.Post, Pods, $$"""{"metadata": {"name": "db-0"}, "spec": {{Spec}} }""");

        var list = await SendAsync(node, HttpMethod.Get, $"{Pods}?fieldSelector=metadata.name%3Ddb-0{version}", command: command);

        Assert.Equal(listed, list["items"]!.AsArray().Count);
    }

    [Fact]
    public async Task The_wait_after_a_deletion_sees_an_object_that_is_terminating()
    {
        await using var node = await ServedNode.StartAsync();
        await SendAsync(node, HttpMethod.Post, Pods, $$"""{"metadata": {"name": "db-0", "finalizers": ["a.b/c"]}, "spec": {{Spec}} }""");
        await SendAsync(node, HttpMethod.Delete, $"{Pods}/db-0");

        var list = await SendAsync(node, HttpMethod.Get, $"{Pods}?fieldSelector=metadata.name%3Ddb-0&resourceVersion=0");

        Assert.NotNull(Assert.Single(list["items"]!.AsArray()).Below("metadata", "deletionTimestamp"));
    }

    [Fact]
    public async Task The_wait_after_a_deletion_gets_no_event_of_a_replacement_that_runs()
    {
        const string Named = $"{Pods}?fieldSelector=metadata.name%3Ddb-0&resourceVersion=";
        await using var node = await ServedNode.StartAsync();
        var version = (await SendAsync(node, HttpMethod.Get, $"{Named}0")).Below("metadata", "resourceVersion").AsText();
        await SendAsync(node, HttpMethod.Post, Pods, $$"""{"metadata": {"name": "db-0", "finalizers": ["a.b/c"]}, "spec": {{Spec}} }""");
        await SendAsync(node, HttpMethod.Delete, $"{Pods}/db-0");

        using var request = new HttpRequestMessage(HttpMethod.Get, $"{Named}{version}&watch=true");
        request.Headers.Add("Kubectl-Command", "kubectl delete");
        using var watch = await node.Client.SendAsync(request, default, HttpCompletionOption.ResponseHeadersRead);
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync());

        var first = JsonNode.Parse((await events.ReadLineAsync().WaitAsync(TestTimeout.Hang))!);
        Assert.NotNull(first.Below("object", "metadata", "deletionTimestamp"));
    }

    [Fact]
    public async Task A_backup_keeps_an_orphaned_daemon_pod_on_its_node()
    {
        const string Sets = "apis/apps/v1/namespaces/default/daemonsets";
        await using var node = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => new ScriptedContainers()));
        await SendAsync(node, HttpMethod.Post, Sets, $$"""
            {"metadata": {"name": "agent"}, "spec": {"selector": {"matchLabels": {"app": "a"} },
             "template": {"metadata": {"labels": {"app": "a"} }, "spec": {{Spec}} } } }
            """);
        await ServedNode.UntilAsync(async () => (await node.Node.LookAsync()).Pods.Any(pod => pod.Ready));
        await SendAsync(node, HttpMethod.Delete, $"{Sets}/agent?propagationPolicy=Orphan");

        var backup = await ClusterBackup.OfAsync(node.Client, default);

        var saved = Assert.Single(backup.Documents, document => document["kind"].AsText() == "Pod");
        Assert.Equal(DataFixture.NodeName, saved.Below("spec", "nodeName").AsText());
    }

    static async Task<JsonNode> SendAsync(
        ServedNode node, HttpMethod method, string path, string? body = null, string command = "kubectl delete")
    {
        using var request = new HttpRequestMessage(method, path);
        request.Headers.Add("Kubectl-Command", command);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await node.Client.SendAsync(request, default);
        return await NodeClient.ReadAsync(response, default);
    }
}
