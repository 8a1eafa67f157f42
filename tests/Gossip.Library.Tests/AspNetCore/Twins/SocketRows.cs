using System.Net.WebSockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>WebSockets and SignalR.</summary>
static class SocketRows
{
    public static TwinRow[] All =>
    [
        new("WebSocket", client => EchoAsync(client, "socket"), Echoed),
        new("WebSocket with compression", client => EchoAsync(client, "socket?deflate"), ["permessage-deflate", .. Echoed]),
        new("WebSocket with early middleware", client => EchoAsync(client, "socket?early-websockets"), Echoed),
        new("WebSocket of another origin", client => FailAsync(client, "socket", "http://stranger.test"), "Forbidden")
        {
            StartsNothing = true,
        },
        new("WebSocket that the endpoint rejects", client => FailAsync(client, "status/409", "http://friend.test"), "Conflict"),
        HubRow(HttpTransportType.WebSockets),
        HubRow(HttpTransportType.ServerSentEvents),
        HubRow(HttpTransportType.LongPolling),
    ];

    static string[] Echoed => ["protocol chat", Transcript.Digest(BodyRows.Small), "closed NormalClosure bye"];

    public static void Map(RouteGroupBuilder room)
    {
        room.MapHub<RoomHub>("/hub");
        room.Map("/socket", async http =>
        {
            using var socket = await http.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext
            {
                SubProtocol = http.WebSockets.WebSocketRequestedProtocols.Single(),
                DangerousEnableCompression = http.Request.Query.ContainsKey("deflate"),
            });
            var message = await ReceiveAsync(socket, http.RequestAborted);
            await socket.SendAsync(message, WebSocketMessageType.Binary, true, http.RequestAborted);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, "bye", CancellationToken.None);
        });
    }

    static TwinRow HubRow(HttpTransportType transport) =>
        new($"SignalR over {transport}", client => CallHubAsync(client, transport), "returned <key>", "pushed hello")
        {
            RequestCountVaries = true,
        };

    static async Task EchoAsync(TwinClient client, string target)
    {
        using var socket = new ClientWebSocket { Options = { DangerousDeflateOptions = new() } };
        socket.Options.AddSubProtocol("chat");
        await ConnectAsync(client, socket, client.UriOf(target));
        client.Transcript.Add($"protocol {socket.SubProtocol}");
        await socket.SendAsync(BodyRows.Small, WebSocketMessageType.Binary, true, client.Cancel);
        client.Transcript.Add(Transcript.Digest(await ReceiveAsync(socket, client.Cancel)));
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, client.Cancel);
        client.Transcript.Add($"closed {socket.CloseStatus} {socket.CloseStatusDescription}");
    }

    static async Task FailAsync(TwinClient client, string target, string origin)
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Origin", origin);
        await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync(client, socket, client.UriOf(target)));
    }

    static async Task<WebSocket> ConnectAsync(TwinClient client, ClientWebSocket socket, Uri uri)
    {
        socket.Options.HttpVersion = client.Version;
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        socket.Options.CollectHttpResponseDetails = true;
        using var invoker = new HttpMessageInvoker(client, disposeHandler: false);
        try
        {
            await socket.ConnectAsync(new UriBuilder(uri) { Scheme = "ws" }.Uri, invoker, client.Cancel);
            return socket;
        }
        finally
        {
            client.Transcript.Add($"handshake {socket.HttpStatusCode}");
            if (socket.HttpResponseHeaders is { } headers) client.Transcript.AddHeaders(headers);
        }
    }

    static async Task<byte[]> ReceiveAsync(WebSocket socket, CancellationToken cancel)
    {
        await using var message = WebSocketStream.CreateReadableMessageStream(socket);
        using var bytes = new MemoryStream();
        await message.CopyToAsync(bytes, cancel);
        return bytes.ToArray();
    }

    static async Task CallHubAsync(TwinClient client, HttpTransportType transport)
    {
        await using var hub = new HubConnectionBuilder().WithUrl(client.UriOf("hub"), transport, options =>
        {
            options.HttpMessageHandlerFactory = _ => new BorrowedHandler(client);
            options.WebSocketFactory = async (context, _) => await ConnectAsync(client, new ClientWebSocket(), context.Uri);
        }).Build();
        var pushed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        hub.On<string>("Push", pushed.SetResult);
        await hub.StartAsync(client.Cancel);
        client.Transcript.Add($"returned {await hub.InvokeAsync<string>(nameof(RoomHub.Send), "hello", client.Cancel)}");
        client.Transcript.Add($"pushed {await pushed.Task.WaitAsync(client.Cancel)}");
    }

    sealed class RoomHub : Hub
    {
        public async Task<string> Send(string text)
        {
            await Clients.Caller.SendAsync("Push", text);
            return Context.GetHttpContext()!.Request.Path.Value!.Split('/')[2];
        }
    }

    /// <summary>SignalR disposes its handler, but the client is needed for longer.</summary>
    sealed class BorrowedHandler(TwinClient client) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel) =>
            new HttpMessageInvoker(client, disposeHandler: false).SendAsync(request, cancel);
    }
}
