using System.Text.Json.Nodes;
using Gossip.Core.Ports;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>The requests for Docker 28's gateway mode. <c>scripts/test-current-docker</c> shows their effect.</summary>
public sealed class PodBridgesTests : IAsyncDisposable
{
    const string Range = "100.64.1.0/24", Network = "/networks/gossip-100.64.1.128";
    const string Mode = "com.docker.network.bridge.gateway_mode_ipv4";

    readonly FakeEngine fake = new();
    readonly TaskCompletionSource<JsonNode> attached = new();
    JsonObject? network;
    bool rejectsAttach;

    public PodBridgesTests() => fake.Override = (route, request) =>
    {
        switch (route)
        {
            case $"GET {Network}":
                return network is null ? null : FakeEngine.Json(200, network.ToJsonString());
            case "POST /networks/create":
                network = new JsonObject { ["Options"] = JsonNode.Parse(request.Body)!["Options"]!.DeepClone() };
                return FakeEngine.Json(201, "{}");
            case $"DELETE {Network}":
                network = null;
                return FakeEngine.Json(204, "");
            case $"POST {Network}/connect":
                attached.TrySetResult(JsonNode.Parse(request.Body)!);
                return FakeEngine.Json(rejectsAttach ? 403 : 200, "");
            default:
                return route == $"POST {Network}/disconnect" ? FakeEngine.Json(200, "") : null;
        }
    };

    public ValueTask DisposeAsync() => fake.DisposeAsync();

    [Theory]
    [InlineData("1.47", null)] // Docker 27 rejects the value
    [InlineData("1.48", "nat-unprotected")]
    public async Task A_new_bridge_accepts_routed_packets(string api, string? mode)
    {
        fake.Api = ("1.24", api);
        await fake.StartAsync();
        await fake.RunAsync(range: Range);

        Assert.Equal(mode, (string?)network!["Options"]![Mode]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_old_bridge_is_replaced_under_its_running_pods(bool wasInterrupted)
    {
        await RunOnOldBridgeAsync();
        if (wasInterrupted) network = null;
        await fake.StartAsync();
        var request = await attached.Task.WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Equal("nat-unprotected", (string?)network!["Options"]![Mode]);
        Assert.Equal("pause1", (string?)request["Container"]);
        Assert.Equal("100.64.1.130", (string?)request["EndpointConfig"]!["IPAMConfig"]!["IPv4Address"]);
        Assert.Equal(
            "net.ipv4.conf.IFNAME.log_martians=1",
            (string?)request["EndpointConfig"]!["DriverOpts"]!["com.docker.network.endpoint.sysctls"]);
        Assert.DoesNotContain(fake.Requests, one => one.Path.EndsWith("/kill", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_pod_whose_sysctls_an_earlier_release_did_not_store_is_attached()
    {
        await RunOnOldBridgeAsync();
        var path = Assert.Single(Directory.GetFiles(fake.Folder, "pod.json", SearchOption.AllDirectories));
        var stored = JsonNode.Parse(await File.ReadAllTextAsync(path))!;
        stored["Launch"]!["Template"]!["Sysctls"] = new JsonArray(new JsonObject());
        await File.WriteAllTextAsync(path, stored.ToJsonString());
        await fake.StartAsync();

        Assert.Equal("pause1", (string?)(await attached.Task.WaitAsync(TimeSpan.FromSeconds(30)))["Container"]);
    }

    [Fact]
    public async Task A_pod_that_cannot_be_attached_again_fails()
    {
        await RunOnOldBridgeAsync();
        rejectsAttach = true;
        await fake.StartAsync();

        Assert.Equal("SandboxChanged", (await fake.Reports.Await<PodFailed>()).Reason);
    }

    [Fact]
    public async Task An_old_bridge_with_another_container_on_it_stays_and_the_log_has_the_fix()
    {
        await RunOnOldBridgeAsync();
        network!["Containers"]!["theirs"] = new JsonObject();
        await fake.StartAsync();
        await fake.PrepareAsync(range: Range);

        Assert.Null(network["Options"]![Mode]);
        Assert.Contains(fake.Notes, note => note.Detail.Contains("disconnect gossip-100.64.1.128 theirs", StringComparison.Ordinal));
    }

    async Task RunOnOldBridgeAsync()
    {
        await fake.StartAsync();
        await fake.RunAsync(range: Range);
        await fake.Runtime.DisposeAsync();
        network!["Containers"] = new JsonObject { ["pause1"] = new JsonObject() };
        fake.Api = ("1.24", "1.51");
    }
}
