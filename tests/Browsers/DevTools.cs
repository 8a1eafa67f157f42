using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Tests.Browsers;

/// <summary>A connection to one tab in the Chrome DevTools Protocol. Make one call at a time.</summary>
sealed class DevTools : IDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    readonly ClientWebSocket socket = new();
    readonly ConcurrentDictionary<int, TaskCompletionSource<JsonNode>> calls = new();
    readonly ConcurrentQueue<JsonNode> events = new();
    int lastId;

    public static async Task<DevTools> ConnectAsync(Uri address, HttpClient http)
    {
        var tools = new DevTools();
        await tools.socket.ConnectAsync(address, http, CancellationToken.None);
        _ = tools.ReceiveAsync(); // It ends with the socket.
        return tools;
    }

    /// <summary>The parameters of the events of that name so far. A domain sends events once it is enabled.</summary>
    public IEnumerable<JsonNode> Events(string name) =>
        events.Where(message => (string?)message["method"] == name).Select(message => message["params"]!);

    /// <returns>The result; null if the call failed, as it does while one page gives way to the next.</returns>
    public async Task<JsonNode?> CallAsync(string method, object? parameters = null)
    {
        var id = ++lastId;
        var response = calls[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var request = JsonSerializer.SerializeToUtf8Bytes(new { id, method, @params = parameters ?? new { } });
        await socket.SendAsync(request, WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        return (await response.Task.WaitAsync(Timeout))["result"];
    }

    async Task ReceiveAsync()
    {
        try
        {
            while (true)
            {
                await using var stream = WebSocketStream.CreateReadableMessageStream(socket);
                var message = (await JsonNode.ParseAsync(stream))!;
                if (message["id"] is { } id && calls.TryRemove((int)id, out var call)) call.SetResult(message);
                else events.Enqueue(message);
            }
        }
        finally
        {
            foreach (var unanswered in calls.Values) unanswered.SetResult(new JsonObject()); // A tab may close before it responds.
        }
    }

    public void Dispose() => socket.Dispose();
}
