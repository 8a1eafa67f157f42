using System.Net;
using Gossip.Cli.Demo;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Instances;
using Gossip.Node.Tests.Processes;
using Microsoft.AspNetCore.Builder;

namespace Gossip.AspNetCore.Tests;

/// <summary>A host process of 0.5.0 beside a current host. Both set <c>HttpPort</c>, which that release needs.</summary>
[SystemTest]
public sealed class MixedReleaseTests(ReleasedWebApp released) : IClassFixture<ReleasedWebApp>, IAsyncLifetime
{
    const string UpperCase = "/guid/0A1B2C3D-4E5F-4A6B-8C7D-9E0F1A2B3C4D", LowerCase = "/guid/0a1b2c3d-4e5f-4a6b-8c7d-9e0f1a2b3c4d";

    readonly WebCluster cluster = new();
    readonly HttpClient viaOld = WebCluster.ClientOf($"http://127.0.0.1:{FreePorts.Take()}");
    readonly HttpClient viaNew = WebCluster.ClientOf($"http://127.0.0.1:{FreePorts.Take()}");
    AppProcess old = null!;

    public async ValueTask InitializeAsync()
    {
        old = released.Start($"Keyring={cluster.Keyring.Reveal()}", "BindAddress=127.0.0.1", "Port=0", "LeaveOnStop=true",
            $"HttpPort={viaOld.BaseAddress!.Port}", $"DataFolder={Path.Combine(cluster.Root, "old")}");
        await WebCluster.UntilAsync("the released host", () => old.Port.IsCompleted || old.HasExited);
        Assert.False(old.HasExited, old.Log);
        cluster.Seed = $"127.0.0.1:{await old.Port}";
    }

    public async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine($"{old.Log}\n{cluster.Log}");
        viaOld.Dispose();
        viaNew.Dispose();
        old.Dispose();
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Requests_are_routed_both_ways_to_unknown_awake_and_sleeping_instances()
    {
        var current = await StartCurrentAsync();
        await Task.WhenAll(AssertRoutedAsync(current, viaOld, owner: "new"), AssertRoutedAsync(current, viaNew, owner: "old"));
    }

    [Fact]
    public async Task Both_releases_agree_on_what_a_spelling_means()
    {
        await PutAsync(viaOld, "/int/007", "padded");
        var current = await StartCurrentAsync();
        await WebCluster.UntilAsync(current, "account", "007", InstanceState.Running);
        await PutAsync(viaNew, "/int/7", "plain");
        foreach (var client in (HttpClient[])[viaOld, viaNew])
            Assert.Equal(["padded", "plain"], await Task.WhenAll(client.GetStringAsync("/int/007"), client.GetStringAsync("/int/7")));

        // As after a rollback, the released host runs an instance that has an alias.
        await ((GossipInstances)WebCluster.InstancesOf(current)).AliasAsync(InstanceId.Of("account", "007"), "07", default);
        Assert.Equal("padded", await viaNew.GetStringAsync("/int/07"));
    }

    [Fact]
    public async Task State_under_another_spelling_is_reached_by_that_and_by_the_canonical_one()
    {
        await PutAsync(viaOld, UpperCase, "guid");
        await PutAsync(viaOld, "/int/007", "int");
        var current = await StartCurrentAsync();
        await WebCluster.UntilAsync(current, "account", "007", InstanceState.Running);
        old.Send("stop", 0);
        await WebCluster.UntilAsync("the released host to stop", () => old.HasExited);

        Assert.Equal("guid", await viaNew.GetStringAsync(UpperCase));
        Assert.Equal("guid", await viaNew.GetStringAsync(LowerCase));
        // Here the canonical spelling is first, so the host cannot have learned the other from a request.
        Assert.Equal("int", await viaNew.GetStringAsync("/int/7"));
        Assert.Equal("int", await viaNew.GetStringAsync("/int/007"));

        await PutAsync(viaNew, "/int/7", "changed");
        Assert.Equal("changed", await viaNew.GetStringAsync("/int/007"));
    }

    [Fact]
    public async Task The_released_host_rejects_a_directory_whose_state_was_migrated()
    {
        await PutAsync(viaOld, "/int/7", "kept");
        var current = await StartCurrentAsync();
        await WebCluster.UntilAsync(current, "account", "7", InstanceState.Running);
        old.Send("stop", 0);
        await WebCluster.UntilAsync("the released host to stop", () => old.HasExited);
        var card = Path.Combine(cluster.Root, "new", "node");
        await WebCluster.UntilAsync("the switch", () => File.ReadAllText(card).StartsWith("gossip data folder 4"));
        Assert.Equal("kept", await viaNew.GetStringAsync("/int/7"));
        await current.StopAsync();

        using var rolledBack = released.Start(
            $"Keyring={cluster.Keyring.Reveal()}", "BindAddress=127.0.0.1", "Port=0", $"HttpPort={viaOld.BaseAddress!.Port}",
            $"DataFolder={Path.Combine(cluster.Root, "new")}");

        await WebCluster.UntilAsync("its error", () => rolledBack.HasExited && rolledBack.Log.Contains("has format 4"));
    }

    static async Task AssertRoutedAsync(WebApplication observer, HttpClient client, string owner)
    {
        await Task.WhenAll(
            InEachStateAsync("get", async path => Assert.Equal(owner, await client.GetStringAsync(path))),
            InEachStateAsync("empty", path => AssertEchoedAsync(client, path, "")),
            InEachStateAsync("upload", path => AssertEchoedAsync(client, path, string.Join(' ', Enumerable.Range(0, 50_000)))));

        async Task InEachStateAsync(string key, Func<string, Task> send)
        {
            // The first request finds the instance unknown, and the second awake.
            await send($"/{owner}/{key}");
            await send($"/{owner}/{key}");
            await WebCluster.UntilAsync(observer, owner, key, InstanceState.Asleep);
            await send($"/{owner}/{key}");
        }
    }

    static async Task AssertEchoedAsync(HttpClient client, string path, string body)
    {
        using var response = await client.PostAsync(path, body.Length == 0 ? null : new StringContent(body));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(body, await response.Content.ReadAsStringAsync());
    }

    static async Task PutAsync(HttpClient client, string path, string value)
    {
        using var response = await client.PutAsync($"{path}?value={value}", null);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    async Task<WebApplication> StartCurrentAsync()
    {
        var app = cluster.CreateBuilder("new", gossip =>
        {
            gossip.HttpPort = viaNew.BaseAddress!.Port;
            gossip.DataFolder = Path.Combine(cluster.Root, "new");
            MixedApp.Declare(gossip, "new");
        }).Build();
        MixedApp.Map(app);
        app.Urls.Add($"{viaNew.BaseAddress}");
        await cluster.StartAsync(app);
        return app;
    }
}
