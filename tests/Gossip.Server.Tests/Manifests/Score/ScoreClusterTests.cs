using Gossip.Core.View;
using Gossip.Node;
using Gossip.Testing;
using Microsoft.Extensions.DependencyInjection;
using static Gossip.Formats.Tests.Score.ScoreFiles;

namespace Gossip.Formats.Tests.Score;

/// <summary>Generated passwords, shared instances and publishing, on hosts with a fake network and clock.</summary>
[SystemTest]
public sealed class ScoreClusterTests
{
    static readonly ApplicationFiles Web = User("web"), Admin = User("admin");

    [Theory]
    [InlineData("default")]
    [InlineData("shop")]
    public async Task The_minority_of_a_partition_gets_an_error_and_after_the_heal_the_majoritys_password(string @namespace)
    {
        var files = User("web");
        files.Options.Namespace = @namespace;
        await using var cluster = await StartAsync(3);
        await cluster.PartitionAsync([cluster.Hosts[2]]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        var error = await Assert.ThrowsAsync<GossipRefusedException>(() => RunAsync(cluster, 2, apps => apps.ApplyAsync(files)));
        Assert.Matches("Secret/.*majority", error.Message);
        Assert.Empty(await KindsAsync(cluster, 2));
        await RunAsync(cluster, 0, apps => apps.ApplyAsync(files));
        var password = await PasswordAsync(cluster, 0);

        await cluster.HealAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        var again = await RunAsync(cluster, 2, apps => apps.ApplyAsync(files));

        Assert.All(again.Changes, change => Assert.Equal(ObjectAction.Unchanged, change.Action));
        for (var host = 0; host < 3; host++) Assert.Equal(password, await PasswordAsync(cluster, host));
    }

    [Fact]
    public async Task On_a_single_node_an_instance_goes_with_its_last_user_and_its_data_only_with_volumes()
    {
        await using var cluster = await StartAsync(1);
        await RunAsync(cluster, 0, apps => apps.ApplyAsync(Web));
        var password = await PasswordAsync(cluster, 0);
        var second = await RunAsync(cluster, 0, apps => apps.ApplyAsync(Admin));
        Assert.Equal(["admin", "admin"], second.Changes.Where(change => change.Action != ObjectAction.Unchanged)
            .Select(change => change.Name));

        await RunAsync(cluster, 0, apps => apps.DeleteAsync(Web, volumes: true));
        Assert.Equal(["PersistentVolumeClaim", "Secret", "Service", "StatefulSet"], await KindsAsync(cluster, 0));
        await RunAsync(cluster, 0, apps => apps.DeleteAsync(Admin));
        Assert.Equal(["PersistentVolumeClaim", "Secret"], await KindsAsync(cluster, 0));

        await RunAsync(cluster, 0, apps => apps.ApplyAsync(Web));
        Assert.Equal(password, await PasswordAsync(cluster, 0));
        await RunAsync(cluster, 0, apps => apps.DeleteAsync(Web, volumes: true));
        Assert.Empty(await KindsAsync(cluster, 0));
    }

    [Fact]
    public async Task A_component_that_one_host_publishes_serves_another_until_it_is_deleted()
    {
        await using var cluster = await StartAsync(2);
        var (first, second) = (Published("one"), Published("two"));
        var user = ApplicationFiles.FromText("score.yaml", Workload("web", "r: { type: thing }", "variables: { A: '${resources.r.a}' }"));

        await AssertAsync("created", apps => apps.ApplyAsync(first));
        await AssertAsync("unchanged", apps => apps.ApplyAsync(first));
        await AssertAsync("replaced", apps => apps.PlanAsync(second));
        Assert.Contains("value: one", await cluster.RunAsync(Applications(cluster, 1).ConvertAsync(user)));
        await AssertAsync("deleted", apps => apps.DeleteAsync(first));
        await Assert.ThrowsAsync<GossipRefusedException>(() => RunAsync(cluster, 1, apps => apps.ApplyAsync(user)));

        static ApplicationFiles Published(string value) =>
            ApplicationFiles.FromText("a.yaml", Component("thing", $"outputs: {{ a: {value} }}"));

        async Task AssertAsync(string action, Func<IGossipApplications, Task<ApplyResult>> call) =>
            Assert.Equal($"Component/gossip-components/thing {action}", (await RunAsync(cluster, 0, call)).Changes[^1].ToString());
    }

    static IGossipApplications Applications(TestCluster cluster, int host) =>
        cluster.Hosts[host].Services.GetRequiredService<IGossipApplications>();

    static ApplicationFiles User(string name) =>
        ApplicationFiles.FromText("score.yaml", Workload(name, "db: { type: postgres, id: main }"));

    static Task<TestCluster> StartAsync(int hosts) =>
        TestCluster.StartAsync(hosts, (_, services) => services.AddGossipApplications().AddGossip(_ => { }));

    static async Task<ApplyResult> RunAsync(TestCluster cluster, int host, Func<IGossipApplications, Task<ApplyResult>> call)
    {
        var result = await cluster.RunAsync(call(Applications(cluster, host)));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        return result;
    }

    static async Task<IEnumerable<ObjectView>> InstanceAsync(TestCluster cluster, int host) =>
        (await cluster.Hosts[host].Services.GetRequiredService<GossipNode>().LookAsync()).Objects
        .Where(held => held.Name.Name.StartsWith("main-", StringComparison.Ordinal) && !held.Deleting);

    static async Task<string[]> KindsAsync(TestCluster cluster, int host) =>
        [.. (await InstanceAsync(cluster, host)).Select(held => held.Name.Kind).Order(StringComparer.Ordinal)];

    static async Task<string> PasswordAsync(TestCluster cluster, int host) =>
        System.Convert.ToHexString((await InstanceAsync(cluster, host))
            .Single(held => held.Name.Kind == "Secret")["data.password"]!.Value.Span);
}
