using Gossip.Node;
using Gossip.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Formats.Tests;

/// <summary>The host API, on three hosts with a fake clock. The CLI shares everything but the object store.</summary>
public sealed class ApplicationsTests : IAsyncLifetime
{
    const string Settings = """
        apiVersion: v1
        kind: ConfigMap
        metadata: { name: settings }
        data: { color: red }
        """;

    const string Claim = """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: { name: data }
        spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
        """;

    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: { name: web }
        spec:
          selector: { matchLabels: { app: web } }
          template:
            metadata: { labels: { app: web } }
            spec: { containers: [{ name: web, image: "nginx:1" }] }
        """;

    const string Migration = """
        apiVersion: batch/v1
        kind: Job
        metadata: { name: migrate }
        spec: { template: { spec: { restartPolicy: Never, containers: [{ name: main, image: "migrate:1" }] } } }
        """;

    const string Password = """
        apiVersion: v1
        kind: Secret
        metadata:
          name: db
          annotations: { gossip.dev/generate: password, gossip.dev/consistency: strong, gossip.dev/keep: "true" }
        stringData: { user: shop }
        """;

    TestCluster cluster = null!;

    public async ValueTask InitializeAsync() =>
        cluster = await TestCluster.StartAsync(3, (_, services) => services.AddGossipApplications().AddGossip(_ => { }));

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task Applying_twice_writes_nothing_even_through_another_host()
    {
        var files = Files(Settings, Claim, Web, Migration, Password);
        var first = await RunAsync(0, apps => apps.ApplyAsync(files));
        Assert.Equal(6, first.Changes.Count);
        Assert.All(first.Changes, change => Assert.Equal(ObjectAction.Created, change.Action));
        var before = await VersionsAsync();

        var second = await RunAsync(1, apps => apps.ApplyAsync(files));

        Assert.Equal(5, second.Changes.Count);
        Assert.All(second.Changes, change => Assert.Equal(ObjectAction.Unchanged, change.Action));
        Assert.Equal(before, await VersionsAsync());
    }

    [Fact]
    public async Task A_changed_file_updates_recreates_and_removes_but_keeps_volumes()
    {
        await RunAsync(0, apps => apps.ApplyAsync(Files(Settings, Claim, Web, Migration)));
        var changed = Files(Web.Replace("nginx:1", "nginx:2"), Migration.Replace("migrate:1", "migrate:2"));
        string[] expected =
        [
            "Deployment/shop/web replaced", "Job/shop/migrate recreated",
            "ConfigMap/shop/settings deleted", "PersistentVolumeClaim/shop/data kept",
        ];

        Assert.Equal(expected, Lines(await RunAsync(1, apps => apps.PlanAsync(changed))));
        Assert.Contains("settings", await NamesAsync());
        Assert.Equal(expected, Lines(await RunAsync(1, apps => apps.ApplyAsync(changed))));
        Assert.Equal(["data", "gossip.kubernetes.shop", "gossip.previous.kubernetes.shop", "migrate", "web"], await NamesAsync());

        await RunAsync(2, apps => apps.DeleteAsync(changed, volumes: true));
        Assert.Empty(await NamesAsync());
    }

    [Fact]
    public async Task A_Score_workload_that_leaves_its_file_is_removed_but_not_one_of_another_file_of_that_name()
    {
        static ApplicationFiles Score(params string[] names)
        {
            var files = ApplicationFiles.FromText("score.yaml", string.Join("\n---\n", names.Select(name =>
                $"apiVersion: score.dev/v1b1\nmetadata:\n  name: {name}\ncontainers:\n  main:\n    image: nginx")));
            files.Options.Namespace = "shop";
            return files;
        }
        await RunAsync(0, apps => apps.ApplyAsync(Score("one", "two")));
        await RunAsync(0, apps => apps.ApplyAsync(Score("other")));

        var result = await RunAsync(1, apps => apps.ApplyAsync(Score("one")));

        Assert.Equal(
            ["Deployment/shop/one unchanged", "Deployment/shop/two deleted"], Lines(result).Where(line => line.StartsWith("Deployment")));
        Assert.Equal(["gossip.score.one", "gossip.score.other", "one", "other"], (await NamesAsync()).Distinct());
    }

    [Fact]
    public async Task Deleting_keeps_the_data_and_the_password_for_the_next_apply()
    {
        var files = Files(Claim, Web, Password);
        await RunAsync(0, apps => apps.ApplyAsync(files));
        var password = await PasswordAsync(0);

        await RunAsync(0, apps => apps.DeleteAsync(files));
        Assert.Equal(["data", "db"], await NamesAsync());
        await RunAsync(1, apps => apps.ApplyAsync(Files(Claim, Web, Password.Replace("user: shop", "user: admin"))));

        Assert.Equal(password, await PasswordAsync(2));
    }

    [Fact]
    public async Task Hosts_that_apply_at_once_agree_on_one_password()
    {
        var files = Files(Settings, Web, Migration, Password);
        await FinishAsync(Task.WhenAll(
            cluster.Hosts.Select(host => host.Services.GetRequiredService<IGossipApplications>().ApplyAsync(files))));

        Assert.Single(new HashSet<string>([await PasswordAsync(0), await PasswordAsync(1), await PasswordAsync(2)]));
        Assert.Equal(["db", "gossip.kubernetes.shop", "migrate", "settings", "web"], await NamesAsync());
    }

    [Fact]
    public async Task Hosts_that_apply_a_change_at_once_save_the_whole_previous_version()
    {
        await RunAsync(0, apps => apps.ApplyAsync(Files(Settings, Web)));
        var changed = Files(Settings.Replace("red", "blue"), Web.Replace("nginx:1", "nginx:2"));
        await FinishAsync(Task.WhenAll(
            cluster.Hosts.Select(host => host.Services.GetRequiredService<IGossipApplications>().ApplyAsync(changed))));

        var store = cluster.Hosts[0].Services.GetRequiredService<Hosting.NodeObjectStore>();
        var finding = Applying.PreviousVersion.FindAsync(store, (await store.InventoriesAsync("shop", default)).Single(), default);
        await FinishAsync(finding);

        Assert.Matches("(?s)\"red\".*\"nginx:1\"", string.Concat((await finding)!.Objects));
    }

    [Fact]
    public async Task An_object_that_is_only_listed_in_the_inventory_is_not_removed()
    {
        await RunAsync(0, apps => apps.ApplyAsync(Files(Web)));
        var forged = ApplicationFiles.FromText("forged.yaml", $$"""
            {{Settings}}
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: { name: gossip.kubernetes.shop, labels: { gossip.dev/inventory: kubernetes } }
            data: { objects: "ConfigMap/shop/settings\nNamespace/shop\nnonsense" }
            """);
        forged.Options.Namespace = "shop";
        await RunAsync(0, apps => apps.ApplyAsync(forged));

        Assert.Equal(["Deployment/shop/web unchanged"], Lines(await RunAsync(0, apps => apps.ApplyAsync(Files(Web)))));
        Assert.Contains("settings", await NamesAsync());
    }

    [Fact]
    public async Task One_invalid_object_changes_nothing_and_is_named_with_its_line()
    {
        var files = Files(Settings, Web.Replace("spec:\n  selector", "spec:\n  replicas: -2\n  selector"));

        var error = await Assert.ThrowsAsync<GossipRefusedException>(() => RunAsync(0, apps => apps.ApplyAsync(files)));

        Assert.Contains("shop.yaml:6:1: Deployment web: spec.replicas", error.Message);
        Assert.Empty(await NamesAsync());
    }

    [Fact]
    public async Task Waiting_says_why_a_workload_is_not_ready()
    {
        var (files, apps) = (Files(Web), cluster.Hosts[0].Services.GetRequiredService<IGossipApplications>());
        await FinishAsync(apps.ApplyAsync(files));

        var error = await Assert.ThrowsAsync<TimeoutException>(() => FinishAsync(apps.WaitAsync(files, TimeSpan.FromSeconds(3))));

        Assert.Matches("Deployment/shop/web: 0 of 1 pods ready; web-.*: pending: .*runtime", error.Message);
    }

    [Fact]
    public async Task Waiting_fails_at_once_if_a_published_port_is_taken()
    {
        static string Balancer(string name) =>
            $"apiVersion: v1\nkind: Service\nmetadata: {{ name: {name} }}\nspec: {{ type: LoadBalancer, ports: [{{ port: 8000 }}] }}";
        var (files, apps) = (Files(Balancer("a"), Balancer("b")), cluster.Hosts[0].Services.GetRequiredService<IGossipApplications>());
        await FinishAsync(apps.ApplyAsync(files));

        var error = await Assert.ThrowsAsync<GossipRefusedException>(() => FinishAsync(apps.WaitAsync(files, TimeSpan.FromMinutes(1))));

        Assert.Contains("Service/shop/b: port 8000 of the nodes belongs to an older service", error.Message);
    }

    static ApplicationFiles Files(params string[] documents)
    {
        var files = ApplicationFiles.FromText("shop.yaml", string.Join("\n---\n", documents));
        (files.Options.Name, files.Options.Namespace) = ("shop", "shop");
        return files;
    }

    static string[] Lines(ApplyResult result) => [.. result.Changes.Select(change => change.ToString())];

    async Task<ApplyResult> RunAsync(int host, Func<IGossipApplications, Task<ApplyResult>> call)
    {
        var running = call(cluster.Hosts[host].Services.GetRequiredService<IGossipApplications>());
        await FinishAsync(running);
        return await running;
    }

    async Task FinishAsync(Task running)
    {
        await cluster.RunAsync(running);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
    }

    async Task<Core.View.ObjectView[]> ObjectsAsync(int host = 0) =>
        [.. (await cluster.Hosts[host].Services.GetRequiredService<GossipNode>().LookAsync()).Objects
            .Where(held => held.Name.Namespace == "shop" && !held.Deleting && held.Name.Kind != "ServiceAccount")];

    async Task<string[]> NamesAsync() => [.. (await ObjectsAsync()).Select(held => held.Name.Name).Order(StringComparer.Ordinal)];

    async Task<string[]> VersionsAsync() =>
        [.. (await ObjectsAsync()).Select(held => $"{held.Name} {held.Uid} {held.SharedVersion} {held.Count}")];

    async Task<string> PasswordAsync(int host) =>
        Convert.ToHexString((await ObjectsAsync(host)).Single(held => held.Name.Name == "db")["data.password"]!.Value.Span);
}
