using System.Buffers;
using System.Text;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Net.Client.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests;

/// <summary>What a gRPC client sees when its call does not reach its instance, or loses it.</summary>
public sealed class GrpcStatusTests
{
    static readonly Marshaller<string> Text = new(Encoding.UTF8.GetBytes, Encoding.UTF8.GetString);
    static readonly Method<string, string> Echo = new(MethodType.DuplexStreaming, "Room", "Echo", Text, Text);
    static readonly Method<string, string> Watch = new(MethodType.ServerStreaming, "Room", "Watch", Text, Text);

    [Fact, SystemTest]
    public async Task A_missing_or_unknown_key_is_named()
    {
        await using var pair = await StartAsync(startsUnknown: false);
        foreach (var host in (WebApplication[])[pair.Owner, pair.Receiver])
        {
            var missing = await FailAsync(host, Echo, key: "");
            Assert.Equal(StatusCode.InvalidArgument, missing.StatusCode);
            Assert.StartsWith("The request needs a key of 1 to", missing.Detail);
            Assert.Equal(StatusCode.NotFound, (await FailAsync(host, Echo, "unknown")).StatusCode);
        }
    }

    [Theory, SystemTest, InlineData("Room", "Missing"), InlineData("Missing", "Echo")]
    public async Task An_unknown_method_starts_nothing(string service, string method)
    {
        await using var pair = await StartAsync(startsUnknown: true);
        foreach (var host in (WebApplication[])[pair.Owner, pair.Receiver])
        {
            var status = await FailAsync(host, new(MethodType.DuplexStreaming, service, method, Text, Text), "new");
            Assert.Equal(StatusCode.Unimplemented, status.StatusCode);
        }
        Assert.Null(await WebCluster.InstancesOf(pair.Owner).FindAsync("room", "new"));
    }

    [Theory, SystemTest]
    [InlineData("owner", "owner stops"), InlineData("receiver", "owner stops"), InlineData("receiver", "owner fails")]
    [InlineData("receiver", "receiver stops")]
    public async Task An_interrupted_stream_is_unavailable(string host, string cause)
    {
        await using var pair = await StartAsync(startsUnknown: false);
        using var channel = ChannelOf(host == "owner" ? pair.Owner : pair.Receiver);
        using var call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(Echo, null, new(new Metadata { { "key", "a" } }));
        await call.RequestStream.WriteAsync("one");
        Assert.True(await call.ResponseStream.MoveNext().WaitAsync(WebCluster.Timeout));

        var ending = cause switch
        {
            "owner stops" => pair.Owner.StopAsync(),
            "receiver stops" => pair.Receiver.StopAsync(),
            _ => pair.Owner.StopAsync(new CancellationToken(canceled: true)),
        };
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext().WaitAsync(WebCluster.Timeout));
        Assert.Equal(StatusCode.Unavailable, error.StatusCode);
        Assert.Contains("may have taken effect", error.Status.Detail);
        await ending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    public static MatrixTheoryData<GrpcWebMode, string> WebCuts =>
        new([GrpcWebMode.GrpcWeb, GrpcWebMode.GrpcWebText], ["direct", "owner stops", "owner fails"]);

    [Theory, SystemTest, MemberData(nameof(WebCuts))]
    public async Task An_interrupted_gRPC_Web_stream_is_unavailable(GrpcWebMode mode, string cause)
    {
        await using var pair = await StartAsync(startsUnknown: false, HttpProtocols.Http1);
        using var channel = GrpcChannel.ForAddress(HostPair.UrlOf(cause == "direct" ? pair.Owner : pair.Receiver), new()
        {
            HttpHandler = new GrpcWebHandler(mode, new SocketsHttpHandler { UseProxy = false }),
            HttpVersion = System.Net.HttpVersion.Version11,
        });
        var options = new CallOptions(new Metadata { { "key", "a" } });
        var large = new string('x', 200_001);
        using var whole = channel.CreateCallInvoker().AsyncServerStreamingCall(Watch, null, options, large);
        Assert.Equal([large], await whole.ResponseStream.ReadAllAsync().ToArrayAsync());
        using var call = channel.CreateCallInvoker().AsyncServerStreamingCall(Watch, null, options, "stay");
        Assert.True(await call.ResponseStream.MoveNext().WaitAsync(WebCluster.Timeout));

        var ending = pair.Owner.StopAsync(new CancellationToken(canceled: cause == "owner fails"));

        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext().WaitAsync(WebCluster.Timeout));
        Assert.Equal(StatusCode.Unavailable, error.StatusCode);
        Assert.Contains("may have taken effect", error.Status.Detail);
        await ending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Theory, InlineData(1), InlineData(3), InlineData(7), InlineData(100)]
    public void Only_whole_messages_reach_the_client(int partSize)
    {
        byte[] stream = [0, 0, 0, 0, 2, 1, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3, 1, 2, 3, 0, 0, 0, 0, 9, 1];
        var client = new ArrayBufferWriter<byte>();
        var messages = new GrpcMessages(client);
        foreach (var part in stream.Chunk(partSize))
        {
            messages.Write(part);
            Assert.Contains(client.WrittenCount, (int[])[0, 7, 12, 20]);
            Assert.True(messages.IsAtBoundary);
        }
        Assert.Equal(stream[..20], client.WrittenSpan.ToArray());
        messages.Release();
        Assert.Equal(stream, client.WrittenSpan.ToArray());
    }

    static GrpcChannel ChannelOf(WebApplication host) =>
        GrpcChannel.ForAddress(HostPair.UrlOf(host), new() { HttpHandler = new SocketsHttpHandler { UseProxy = false } });

    static async Task<Status> FailAsync(WebApplication host, Method<string, string> method, string key)
    {
        using var channel = ChannelOf(host);
        using var call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(method, null, new(new Metadata { { "key", key } }));
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext().WaitAsync(WebCluster.Timeout));
        return error.Status;
    }

    static async Task<HostPair> StartAsync(bool startsUnknown, HttpProtocols protocols = HttpProtocols.Http2)
    {
        var pair = new HostPair
        {
            Build = builder =>
            {
                builder.WebHost.ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(port => port.Protocols = protocols));
                builder.Services.AddSingleton<IServiceMethodProvider<RoomService>, RoomService>().AddGrpc();
            },
            Use = app =>
            {
                app.UseGrpcWeb(new GrpcWebOptions { DefaultEnabled = true });
                app.MapGrpcService<RoomService>().RouteToInstance("room", http => http.Request.Headers["key"], route =>
                {
                    if (startsUnknown) route.StartWith((_, _) => 0);
                });
            },
        };
        await pair.StartAsync(_ => { });
        return pair;
    }

    sealed class RoomService : IServiceMethodProvider<RoomService>
    {
        public void OnServiceMethodDiscovery(ServiceMethodProviderContext<RoomService> context)
        {
            context.AddServerStreamingMethod(Watch, [], async (_, request, responses, call) =>
            {
                await responses.WriteAsync(request);
                if (request == "stay") await Task.Delay(Timeout.Infinite, call.CancellationToken);
            });
            context.AddDuplexStreamingMethod(Echo, [], async (_, requests, responses, _) =>
            {
                await foreach (var message in requests.ReadAllAsync()) await responses.WriteAsync(message);
            });
        }
    }
}
