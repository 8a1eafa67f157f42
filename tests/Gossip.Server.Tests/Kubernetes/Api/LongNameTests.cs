using System.Net;
using Gossip.Core.Templates;

namespace Gossip.Kubernetes.Tests.Api;

public sealed class LongNameTests
{
    static readonly string Longest = new('x', 253);

    [Fact]
    public void Names_that_are_cut_for_a_suffix_stay_valid_and_distinct()
    {
        string[] names = [Longest, $"{Longest[1..]}y", $"{Longest[..239]}.{Longest[..13]}"];
        var cut = names.Select(name => NameGrammar.WithSuffix(name, "-0")).ToArray();

        Assert.All(cut, name => Assert.True(NameGrammar.IsDnsName(name) && name.EndsWith("-0", StringComparison.Ordinal), name));
        Assert.Distinct(cut);
        Assert.Equal($"{Longest[2..]}-0", NameGrammar.WithSuffix(Longest[2..], "-0"));
    }

    [Fact, SystemTest]
    public async Task Workloads_with_the_longest_names_run_pods_that_can_be_labelled()
    {
        await using var cluster = await RealCluster.StartAsync(2);
        const string Spec = """{"runtimeClassName": "process", "containers": [{"name": "c", "image": "i", "command": ["run"]}]}""";
        var metadata = $$"""{"name": "{{Longest}}"}""";
        await CreateAsync("api/v1/namespaces/default/pods", $$"""{"metadata": {{metadata}}, "spec": {{Spec}} }""");
        foreach (var plural in (string[])["deployments", "replicasets", "daemonsets"])
            await CreateAsync($"apis/apps/v1/namespaces/default/{plural}", $$"""
                {"metadata": {{metadata}}, "spec": {"selector": {"matchLabels": {"of": "{{plural}}"} },
                 "template": {"metadata": {"labels": {"of": "{{plural}}"} }, "spec": {{Spec}} } } }
                """);
        await cluster.UntilAsync("all pods are ready", views => views.All(view => view.Pods.Count(pod => pod.Ready) == 5));

        foreach (var plural in (string[])["pods", "events"])
            Assert.All((await cluster.GetAsync($"api/v1/namespaces/default/{plural}")).Body["items"]!.AsArray(),
                item => Assert.True(NameGrammar.IsDnsName($"{item!["metadata"]!["name"]}")));
        foreach (var pod in (await cluster[0].LookAsync()).Pods)
        {
            var (code, body) = await cluster.SendAsync(
                1, HttpMethod.Patch, $"api/v1/namespaces/default/pods/{pod.Name}", """{"metadata": {"labels": {"a": "b"}}}""");
            Assert.True(code == HttpStatusCode.OK, body.ToJsonString());
        }

        async Task CreateAsync(string path, string body) =>
            Assert.Equal(HttpStatusCode.Created, (await cluster.PostAsync(path, body)).Code);
    }
}
