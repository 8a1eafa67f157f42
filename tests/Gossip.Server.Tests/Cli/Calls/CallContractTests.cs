using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.Cli.Client;
using Gossip.Core.Membership;
using Gossip.Node.Calls;
using Gossip.Node.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Gossip.Cli.Tests.Calls;

/// <summary>What holds for a call, wherever it enters.</summary>
[SystemTest]
public sealed class CallContractTests
{
    public static TheoryData<string> ToServices => ["discovery", "handler", "adapter", "proxy", "ingress", "api"];
    public static TheoryData<string> ByKey => ["shard", "instance"];

    [Theory, MemberData(nameof(ToServices))]
    public async Task A_call_wakes_its_service_and_counts_until_its_caller_leaves(string entrance)
    {
        await using var rig = await CallRig.StartAsync("1s");
        await CallRig.UntilAsync(() => rig.Traffic.Routes.View.Objects.Count(one => one.IsAsleep) == 2);
        using (var response = await rig.SendAsync(entrance, "feed")) Assert.True(response.IsSuccessStatusCode && rig.IsInUse);
        await CallRig.UntilAsync(() => !rig.IsInUse);
    }

    [Theory, InlineData("discovery"), InlineData("handler"), InlineData("proxy"), InlineData("ingress")]
    public async Task Autoscalers_see_a_call_to_a_service_that_never_sleeps(string entrance)
    {
        await using var rig = await CallRig.StartAsync();
        using var response = await rig.SendAsync(entrance, "feed");
        Assert.True(rig.IsInUse);
    }

    [Theory, MemberData(nameof(ToServices))]
    public async Task A_pod_that_refuses_is_passed_over(string entrance)
    {
        await using var rig = await CallRig.StartAsync("1h");
        rig.Servers[0].Dispose();
        for (var i = 0; i < 8; i++)
            using (var response = await rig.SendAsync(entrance, "", HttpMethod.Post)) Assert.True(response.IsSuccessStatusCode);
    }

    [Theory, MemberData(nameof(ToServices)), MemberData(nameof(ByKey))]
    public async Task A_get_that_breaks_its_server_is_resent_once_at_most(string entrance)
    {
        await using var rig = await CallRig.StartAsync("1h");
        await Assert.ThrowsAsync<HttpRequestException>(async () => (await rig.SendAsync(entrance, "crash")).EnsureSuccessStatusCode());
        Assert.InRange(rig.Servers.Sum(server => server.Crashes), 1, 2);
    }

    /// <summary>The Service proxy passes on connections, so there the caller's own client decides.</summary>
    [Theory, InlineData("discovery"), InlineData("own-primary"), InlineData("handler"), InlineData("adapter")]
    [InlineData("ingress"), InlineData("api"), MemberData(nameof(ByKey))]
    public async Task A_request_that_is_unsafe_to_repeat_is_delivered_once(string entrance)
    {
        await using var rig = await CallRig.StartAsync();
        var cases =
            from isPooled in (bool[])[false, true]
            from method in (string[])["POST", "PUT", "PATCH", "DELETE"]
            from body in (string?[])[null, "", "{}"]
            from expects in (bool?[])[null, true]
            from version in (Version[])[HttpVersion.Version11, HttpVersion.Version20] // Without TLS, the latter falls back.
            select new { isPooled, method, body, expects, version };
        await Assert.AllAsync(cases, async one =>
        {
            for (var i = 0; one.isPooled && i < rig.Servers.Length; i++) (await rig.SendAsync(entrance, "keep")).Dispose();
            using var request = rig.Request(entrance, "drop", new HttpMethod(one.method));
            var content = one.body is null ? null : new StringContent(one.body, null, "application/json");
            request.Content = content;
            request.Version = one.version;
            request.Headers.ExpectContinue = one.expects;

            Assert.Equal(1, await CountDeliveriesAsync(request));
            Assert.Same(content, request.Content);
            Assert.Equal(one.expects, request.Headers.ExpectContinue);
        });
        Assert.Equal(1, await CountDeliveriesAsync(rig.Request(entrance, "to-drop", HttpMethod.Post)));

        // The end of a connection is no error where it marks the end of a response.
        using var response = await rig.SendAsync(entrance, "unframed", HttpMethod.Post);
        Assert.Equal("all", await response.Content.ReadAsStringAsync());

        async Task<int> CountDeliveriesAsync(HttpRequestMessage request)
        {
            var before = rig.Servers.Sum(server => server.Crashes);
            await Assert.ThrowsAsync<HttpRequestException>(async () => (await rig.SendAsync(entrance, request)).EnsureSuccessStatusCode());
            return rig.Servers.Sum(server => server.Crashes) - before;
        }
    }

    [Fact]
    public async Task A_post_over_HTTP_2_is_delivered_once_if_its_stream_or_connection_is_aborted()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
        await using var server = builder.Build();
        ConcurrentQueue<string> delivered = [];
        server.Run(http =>
        {
            delivered.Enqueue(http.Request.Path);
            if (http.Request.Path == "/connection") http.Features.Get<IConnectionSocketFeature>()!.Socket.Shutdown(SocketShutdown.Send);
            http.Abort();
            return Task.CompletedTask;
        });
        await server.StartAsync();
        await using var rig = await CallRig.StartAsync();
        string[] paths = ["/stream", "/connection"];
        foreach (var path in paths)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://shard:{new Uri(server.Urls.Single()).Port}{path}");
            request.Version = HttpVersion.Version20;
            request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
            await Assert.ThrowsAsync<HttpRequestException>(() => rig.SendAsync("shard", request.WithShardKey("key")));
        }
        Assert.Equal(paths, delivered);
    }

    [Theory, InlineData("POST", false), InlineData("DELETE", false), InlineData("GET", true)]
    public async Task The_cli_resends_only_a_read(string method, bool isResent)
    {
        using var server = new PathServer();
        using var client = new NodeClient($"http://127.0.0.1:{server.Port}");
        using var request = new HttpRequestMessage(new HttpMethod(method), "drop");
        await Assert.ThrowsAsync<CliFailure>(() => client.SendAsync(request, default));
        Assert.InRange(server.Crashes, isResent ? 2 : 1, isResent ? int.MaxValue : 1);
    }

    [Theory, InlineData("discovery"), InlineData("handler"), MemberData(nameof(ByKey))]
    public async Task A_redirect_out_of_the_cluster_gets_its_own_host_header(string entrance)
    {
        await using var rig = await CallRig.StartAsync();
        using var response = await rig.SendAsync(entrance, "away");
        Assert.StartsWith("Host: 127.0.0.1:", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    /// <summary>The other two see only a connection, as in <c>HeldCallsTests</c>.</summary>
    [Theory, InlineData("discovery"), InlineData("handler"), InlineData("ingress"), InlineData("api")]
    public async Task A_caller_that_gives_up_is_no_longer_held(string entrance)
    {
        await using var rig = await CallRig.StartAsync("1h", container: "sick");
        using var patience = new CancellationTokenSource();
        var call = rig.SendAsync(entrance, "", cancel: patience.Token);
        await CallRig.UntilAsync(() => rig.Traffic.Held.CountOf(CallRig.Web) == 1);
        await patience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await CallRig.UntilAsync(() => !rig.IsInUse && rig.Traffic.Held.CountOf(CallRig.Web) == 0);
    }

    [Theory, MemberData(nameof(ToServices)), MemberData(nameof(ByKey))]
    public async Task A_stream_from_a_host_that_has_died_ends_with_an_error(string entrance)
    {
        await using var rig = await CallRig.StartAsync("1h");
        using var response = await rig.SendAsync(entrance, "feed");
        var body = response.Content.ReadAsStringAsync();
        // A listener with a full backlog is as silent as a machine without power.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start(backlog: 0);
        using var waiting = await Dialer.OpenAsync(silent.LocalEndpoint, Timeout.InfiniteTimeSpan, default);
        var card = DeadHost(rig).Card with { Address = ((IPEndPoint)silent.LocalEndpoint).ToNodeAddress() };
        await rig.Traffic.Deaths.FollowAsync([DeadHost(rig) with { Card = card }]);
        await Assert.ThrowsAsync<HttpRequestException>(() => body.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public async Task Calls_to_containers_go_on_if_only_the_process_of_their_node_has_died()
    {
        await using var rig = await CallRig.StartAsync();
        var server = new Destination(new IPEndPoint(IPAddress.Loopback, 1), DeadHost(rig).Id);
        CancellationToken[] calls = [rig.Traffic.Deaths.Of(server), rig.Traffic.Deaths.Of(server with { OutlivesNode = true })];
        await rig.Traffic.Deaths.FollowAsync([DeadHost(rig)]);
        Assert.Equal([true, false], calls.Select(call => call.IsCancellationRequested));
    }

    static Member DeadHost(CallRig rig) => Assert.Single(rig.Traffic.Routes.View.Nodes).Member with { State = MemberState.Dead };
}
