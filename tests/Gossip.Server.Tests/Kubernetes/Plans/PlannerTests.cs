using System.Text.Json.Nodes;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Plans;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Plans;

public class PlannerTests
{
    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 3
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {containers: [{name: c, image: nginx, resources: {requests: {cpu: 100m, memory: 100Mi}}}]}
        """;

    sealed record Step(string Action, string Name, string[] Changes, string[] Outlook);

    sealed record Report(JsonObject Json)
    {
        public Step[] Steps => [.. Json["steps"]!.AsArray().Select(step => new Step(
            $"{step!["action"]}", $"{step["kind"]}/{step["namespace"]}/{step["name"]}", Texts(step["changes"]), Texts(step["outlook"])))];

        public string[] Faults => [.. Json["faults"]!.AsArray().Select(fault => $"{fault!["message"]}")];

        static string[] Texts(JsonNode? list) => [.. list!.AsArray().Select(item => item.AsText())];
    }

    static Report Plan(string text, FakeCluster? cluster = null) =>
        new(PlanReport.Of(ManifestReader.Read("x.yaml", text), cluster?.View()));

    [Fact]
    public void Without_a_node_it_still_says_what_would_be_made()
    {
        var step = Assert.Single(Plan(Web).Steps);
        Assert.Equal(("create", "Deployment/default/web"), (step.Action, step.Name));
        Assert.Equal(["3 pods x (100m cpu, 100Mi)", "needs runtime 'containers' (no node was asked)"], step.Outlook);
    }

    [Fact]
    public void Of_a_Job_it_counts_the_pods_that_run_at_a_time()
    {
        var job = Web.Replace("apps/v1", "batch/v1").Replace("Deployment", "Job").Replace("replicas: 3", "parallelism: 4");
        Assert.Contains("4 pods x (100m cpu, 100Mi)", Assert.Single(Plan(job).Steps).Outlook);
    }

    [Fact]
    public void It_says_which_runtime_is_lacking()
    {
        var cluster = new FakeCluster().WithNode("n1", "process");
        Assert.Contains(
            "needs runtime 'containers', which no node has: pods will be pending", Assert.Single(Plan(Web, cluster).Steps).Outlook);
    }

    [Theory]
    [InlineData("runtimeClassName: process, nodeSelector: {disk: ssd}", "disk=ssd")]
    [InlineData("runtimeClassName: process, nodeName: n9", "'n9'")]
    [InlineData("runtimeClassName: in-process", "in-process/mailer")]
    public void It_says_what_would_keep_a_pod_pending(string spec, string expected)
    {
        var cluster = new FakeCluster().WithNode("n1", "process");
        var text =
            $"apiVersion: v1\nkind: Pod\nmetadata: {{name: p}}\nspec: {{{spec}, containers: [{{name: c, image: mailer, command: [x]}}]}}\n";
        Assert.Contains(Assert.Single(Plan(text, cluster).Steps).Outlook, line => line.Contains(expected, StringComparison.Ordinal)
            && line.Contains("pending", StringComparison.Ordinal));
    }

    [Fact]
    public async Task What_is_there_already_is_unchanged_and_what_differs_is_replaced_by_field()
    {
        var cluster = new FakeCluster();
        var first = Web.Replace("replicas: 3", "minReadySeconds: 3");
        var fields = ManifestMapper.ToFields(ManifestReader.Read("x.yaml", first).Manifests[0].Root);
        await cluster.AskAsync(new CreateObject(new("Deployment", "default", "web"), "apps/v1", fields), default);
        Assert.Equal("unchanged", Assert.Single(Plan(first, cluster).Steps).Action);
        var changed = Assert.Single(Plan(Web.Replace("replicas: 3", "paused: true", StringComparison.Ordinal), cluster).Steps);
        Assert.Equal("replace", changed.Action);
        Assert.Equal(["spec.paused", "spec.minReadySeconds"], changed.Changes);
    }

    [Fact]
    public void A_namespace_of_the_same_input_comes_first_and_one_of_nowhere_is_a_fault()
    {
        var inOther = Web.Replace("name: web", "name: web, namespace: shop", StringComparison.Ordinal);
        Assert.Contains("'shop' does not exist", Assert.Single(Plan(inOther, new FakeCluster()).Faults), StringComparison.Ordinal);
        var both = Plan($"{inOther}\n---\napiVersion: v1\nkind: Namespace\nmetadata: {{name: shop}}\n", new FakeCluster());
        Assert.Empty(both.Faults);
        Assert.Equal(["create Namespace//shop", "create Deployment/shop/web"], both.Steps.Select(step => $"{step.Action} {step.Name}"));
    }

    [Fact]
    public void The_whole_plan_can_be_read_by_machines()
    {
        var json = Plan(Web.Replace("replicas: 3", "replicas: -3", StringComparison.Ordinal)).Json;
        Assert.Equal("spec.replicas", (string?)json["faults"]![0]!["field"]);
        Assert.Equal("create", (string?)json["steps"]![0]!["action"]);
    }

    [SystemTest]
    [Fact]
    public void Every_manifest_of_the_corpus_has_a_plan_that_a_reader_believes()
    {
        Assert.SkipWhen(Corpus.Files.Count == 0, Corpus.Absent);
        var cluster = new FakeCluster().WithNode("n1", "process");
        foreach (var file in Corpus.Files)
        {
            var plan = new Report(PlanReport.Of(ManifestReader.Read(file, File.ReadAllBytes(file)), cluster.View()));
            Assert.True(plan.Faults is [], string.Join('\n', plan.Faults));
            Assert.All(plan.Steps, step => Assert.NotEmpty(step.Outlook));
        }
    }
}
