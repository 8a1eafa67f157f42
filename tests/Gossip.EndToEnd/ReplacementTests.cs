namespace Gossip.EndToEnd;

/// <summary>Pods of a node that died come back elsewhere; and when it returns with those that went on, there are not too many.</summary>
public sealed class ReplacementTests
{
    const string Deployment = """
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: web
        spec:
          replicas: 3
          selector:
            matchLabels:
              app: web
          template:
            metadata:
              labels:
                app: web
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              containers:
              - name: main
                command: ["sleep", "3600"]
        """;

    [Fact]
    public Task Exactly_as_many_pods_as_wanted_are_left_after_a_node_returns_with_replaced_ones_and_after_a_machine_is_lost()
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        return FailOverAsync("sockets");
    }

    [Fact, SystemTest]
    public Task Pods_fail_over_with_the_Lidgren_transport() => FailOverAsync("lidgren");

    static async Task FailOverAsync(string transport)
    {
        await using var cluster = await StartWithThreePodsAsync(transport);
        var away = Busiest(cluster);
        await cluster[away].KillAsync(); // its pods go on
        await UntilOthersRunThreeAsync(cluster, away);
        Assert.True(PodRecords.Count(cluster) > 3);
        await cluster.RestartAsync(away);
        await UntilThreeRunAsync(cluster);

        var lost = Busiest(cluster);
        await cluster[lost].LoseAsync();
        await UntilOthersRunThreeAsync(cluster, lost);
    }

    static Task UntilOthersRunThreeAsync(LocalCluster cluster, int gone) =>
        LocalCluster.UntilAsync("three pods run on the other two nodes, and both say so", async () =>
        {
            var others = cluster.Nodes.Where((_, index) => index != gone).ToList();
            return others.Sum(node => PodRecords.Of(node).Count) == 3
                && await RunningAsync(others[0]) == 3 && await RunningAsync(others[1]) == 3;
        });

    static Task UntilThreeRunAsync(LocalCluster cluster) => cluster.UntilAtEveryNodeAsync(
        "three pods run", async node => await RunningAsync(node) == 3 && PodRecords.Count(cluster) == 3);

    static async Task<LocalCluster> StartWithThreePodsAsync(string transport)
    {
        var cluster = await LocalCluster.StartAsync(3, _ => ["--profile", "local", "--transport", transport]);
        try
        {
            var manifest = Path.Combine(cluster.Folder, "web.yaml");
            await File.WriteAllTextAsync(manifest, Deployment);
            var applied = await GossipProgram.RunAsync("apply", "-f", manifest, "--server", cluster[0].Api.BaseAddress!.ToString());
            Assert.True(applied.ExitCode == 0, applied.Error);
            await UntilThreeRunAsync(cluster);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    static int Busiest(LocalCluster cluster) =>
        Enumerable.Range(0, cluster.Nodes.Count).MaxBy(index => PodRecords.Of(cluster[index]).Count);

    static async Task<int> RunningAsync(NodeProcess node) =>
        (await node.GetAsync("api/v1/namespaces/default/pods"))["items"]!.AsArray()
            .Count(pod => pod?["status"]?["phase"]?.GetValue<string>() == "Running");
}
