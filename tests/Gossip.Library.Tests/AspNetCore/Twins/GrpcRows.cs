using System.Text;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>A gRPC service whose messages are plain text, so that it needs no generated code.</summary>
static class GrpcRows
{
    static readonly Marshaller<string> Text = new(Encoding.UTF8.GetBytes, Encoding.UTF8.GetString);
    static readonly Method<string, string> Unary = new(MethodType.Unary, "Room", "Unary", Text, Text);
    static readonly Method<string, string> Duplex = new(MethodType.DuplexStreaming, "Room", "Duplex", Text, Text);

    public static TwinRow[] All =>
    [
        new("gRPC unary", client => CallAsync(client, "hello"), "hello on owner", "status OK", "trailer sum: 42") { Versions = [2] },
        new("gRPC error", client => CallAsync(client, "fail"), "status NotFound no such item", "trailer sum: 42") { Versions = [2] },
        new("gRPC duplex", StreamAsync, "echo one", "echo two", "status OK") { Versions = [2] },
        new("gRPC deadline", MissDeadlineAsync, "deadline exceeded", "cancelled") { Versions = [2] },
    ];

    public static void AddServices(IServiceCollection services) =>
        services.AddSingleton<IServiceMethodProvider<RoomService>, RoomService>().AddGrpc(grpc => grpc.IgnoreUnknownServices = true);

    public static void Map(RouteGroupBuilder room) => room.MapGrpcService<RoomService>();

    static GrpcChannel ChannelOf(TwinClient client) =>
        GrpcChannel.ForAddress("http://app.test", new GrpcChannelOptions { HttpHandler = new RoomHandler(client) });

    static async Task CallAsync(TwinClient client, string message)
    {
        using var channel = ChannelOf(client);
        using var call = channel.CreateCallInvoker().AsyncUnaryCall(Unary, null, new(cancellationToken: client.Cancel), message);
        try
        {
            client.Transcript.Add(await call);
        }
        catch (RpcException)
        {
            client.Transcript.Add("no message");
        }
        client.Transcript.Add($"status {call.GetStatus().StatusCode} {call.GetStatus().Detail}");
        client.Transcript.Add($"trailer sum: {call.GetTrailers().GetValue("sum")}");
    }

    static async Task StreamAsync(TwinClient client)
    {
        using var channel = ChannelOf(client);
        using var call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(Duplex, null, new(cancellationToken: client.Cancel));
        foreach (var message in (string[])["one", "two"])
        {
            await call.RequestStream.WriteAsync(message);
            Assert.True(await call.ResponseStream.MoveNext());
            client.Transcript.Add(call.ResponseStream.Current);
        }
        await call.RequestStream.CompleteAsync();
        Assert.False(await call.ResponseStream.MoveNext());
        client.Transcript.Add($"status {call.GetStatus().StatusCode}");
    }

    static async Task MissDeadlineAsync(TwinClient client)
    {
        // Only the server knows this deadline. The client's own timer could end the call before it arrives.
        using var channel = GrpcChannel.ForAddress("http://app.test", new() { HttpHandler = new RoomHandler(client, timeout: "200m") });
        using var call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(Duplex, null, new(cancellationToken: client.Cancel));
        var error = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext());
        // The server sends the status and then resets the stream. The client may see either first.
        var isExceeded = error.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Cancelled;
        client.Transcript.Add(isExceeded ? "deadline exceeded" : error.Message);
    }

    sealed class RoomService : IServiceMethodProvider<RoomService>
    {
        public void OnServiceMethodDiscovery(ServiceMethodProviderContext<RoomService> context)
        {
            context.AddUnaryMethod(Unary, [], (_, message, call) =>
            {
                call.ResponseTrailers.Add("sum", "42");
                if (message == "fail") throw new RpcException(new Status(StatusCode.NotFound, "no such item"));
                return Task.FromResult($"{message} on {call.GetHttpContext().GetInstance().Node}");
            });
            context.AddDuplexStreamingMethod(Duplex, [], async (_, requests, responses, call) =>
            {
                if (call.Deadline == DateTime.MaxValue)
                {
                    await foreach (var message in requests.ReadAllAsync()) await responses.WriteAsync($"echo {message}");
                    return;
                }
                await Task.Delay(Timeout.Infinite, call.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Journal.AddAsync(call.GetHttpContext(), "cancelled");
            });
        }
    }

    /// <summary>Adds the room's prefix, because a channel ignores the path of its address.</summary>
    sealed class RoomHandler(TwinClient client, string? timeout = null) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            request.RequestUri = client.UriOf(request.RequestUri!.AbsolutePath.TrimStart('/'));
            if (timeout is not null) request.Headers.Add("grpc-timeout", timeout);
            using var invoker = new HttpMessageInvoker(client, disposeHandler: false);
            var response = await invoker.SendAsync(request, cancel);
            if (timeout is null) client.Transcript.AddHead(response);
            return response;
        }
    }
}
