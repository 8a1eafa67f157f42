using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;

namespace BuildFarm.Tests;

public class BuildFarmTests
{
    [Fact]
    public async Task A_build_runs_where_its_packages_are_and_any_host_shows_its_log()
    {
        await using var cluster = await StartAsync();
        const string Source = "#:package Humanizer@3.0.1\nreturn 3;";
        cluster.ScriptPods(Build.Kind, async (_, pod, stop) =>
        {
            pod.WriteLine($"{pod.Host} compiles {pod.Files["app.cs"].Length} characters");
            await Task.Delay(TimeSpan.FromMinutes(2), pod.Time, stop);
            return 3;
        });

        await BuildAsync(cluster, "main", Source);
        var log = await cluster.RunAsync(cluster.Hosts[1].CreateClient().GetStringAsync("/builds/main/log"));

        Assert.Equal($"host-2 compiles {Source.Length} characters\nexit code 3\n", log);
    }

    [Fact]
    public async Task Builds_wait_for_a_slot_and_an_urgent_one_goes_first()
    {
        await using var cluster = await StartAsync();
        for (var number = 0; number < 8; number++) await BuildAsync(cluster, $"usual-{number}");
        await BuildAsync(cluster, "hotfix?urgent=true");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(6, Builds(cluster).Count());

        Builds(cluster).First().Exit(0);
        await cluster.AdvanceUntilAsync(() => Builds(cluster).Count() == 6);

        Assert.Contains(Builds(cluster), pod => pod.Id == "hotfix");
    }

    [Fact]
    public async Task A_build_runs_again_when_its_host_is_lost()
    {
        await using var cluster = await StartAsync();
        await BuildAsync(cluster, "main");
        await cluster.AdvanceUntilAsync(() => Builds(cluster).Any());
        var lost = Builds(cluster).Single().Host;

        await lost.KillAsync();
        await cluster.AdvanceUntilAsync(() => Builds(cluster).Any());

        Assert.NotEqual(lost, Builds(cluster).Single().Host);
    }

    [Fact]
    public async Task Each_pipeline_gets_a_store_of_its_own_on_any_host()
    {
        await using var cluster = await StartAsync();

        var (first, again, other) = (await ClaimAsync(0, "nightly"), await ClaimAsync(1, "nightly"), await ClaimAsync(1, "release"));

        Assert.Equal(first, again);
        Assert.NotEqual(first, other);
        Assert.Contains(cluster.Pods, pod => first == $"http://{pod.Host.Address}:{pod.Command[^1]}/");

        async Task<string> ClaimAsync(int host, string pipeline)
        {
            using var response = await cluster.RunAsync(cluster.Hosts[host].CreateClient().PutAsync($"/stores/{pipeline}", null));
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task A_drain_ends_when_the_hosts_build_has_ended()
    {
        await using var cluster = await StartAsync();
        await BuildAsync(cluster, "main");
        await cluster.AdvanceUntilAsync(() => Builds(cluster).Any());
        var build = Builds(cluster).Single();

        var drain = build.Host.CreateClient().PostAsync("/drain", null);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.False(drain.IsCompleted);
        build.Exit(0);

        Assert.Equal(HttpStatusCode.OK, (await cluster.RunAsync(drain)).StatusCode);
        Assert.DoesNotContain(cluster.Pods, pod => pod.Host == build.Host);
    }

    static Task<TestCluster> StartAsync() => TestCluster.StartAsync<Build>(hosts: 3, new()
    {
        Args = ["--Logging:LogLevel:Default=None"],
        ConfigureServices = (host, services) => services.AddSingleton<PackageCache>(new FakeCache(host.Index == 2 ? "Humanizer" : "")),
    });

    static IEnumerable<TestPod> Builds(TestCluster cluster) => cluster.Pods.Where(pod => pod.Kind == Build.Kind.Name);

    static async Task BuildAsync(TestCluster cluster, string id, string source = "return 0;")
    {
        using var response = await cluster.RunAsync(cluster.Hosts[0].CreateClient().PutAsync($"/builds/{id}", new StringContent(source)));
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
    }

    sealed class FakeCache(string only) : PackageCache
    {
        public override bool Has(string package) => package == only;
    }
}
