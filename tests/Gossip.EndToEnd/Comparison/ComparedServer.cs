using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Comparison;

/// <summary>One side of a comparison. Like a load balancer, it sends each request to the next of its API servers.</summary>
sealed class ComparedServer(params HttpClient[] servers) : IAsyncDisposable
{
    readonly CancellationTokenSource stop = new();
    readonly List<Task> watches = [];
    readonly ConcurrentDictionary<(string Watch, string Name), ImmutableList<(string Type, JsonObject Object)>> events = [];
    int next;

    /// <param name="isSameServer">It goes where the last request went.</param>
    public async Task<(int Code, JsonObject Body)> SendAsync(
        string method, string path, JsonNode? body = null, string type = "application/json", bool isSameServer = false)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, type);
        using var response = await (isSameServer ? servers[next % servers.Length] : Next()).SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, text.StartsWith('{') ? JsonNode.Parse(text)!.AsObject() : []);
    }

    /// <summary>Lists on one server, and watches from that list on the next.</summary>
    public async Task WatchAsync(string name, string collection, string query)
    {
        var (_, list) = await SendAsync("GET", $"{collection}?{query}");
        var path = $"{collection}?{query}&watch=1&resourceVersion={list["metadata"]!["resourceVersion"]}";
        var response = await Next().GetAsync(path, HttpCompletionOption.ResponseHeadersRead, stop.Token);
        watches.Add(Task.Run(async () =>
        {
            using var open = response;
            using var lines = new StreamReader(await open.Content.ReadAsStreamAsync(stop.Token));
            while (await lines.ReadLineAsync(stop.Token) is { } line)
            {
                var seen = JsonNode.Parse(line)!;
                var (type, content) = ($"{seen["type"]}", seen["object"]!.AsObject());
                if (type == "ERROR") throw new InvalidOperationException($"{path}: {content["message"]}");
                var key = (name, $"{content["metadata"]!["name"]}");
                events[key] = events.GetValueOrDefault(key, []).Add((type, content));
            }
        }));
    }

    /// <summary>What a watch has seen of one object. Throws if any watch has failed.</summary>
    public ImmutableList<(string Type, JsonObject Object)> EventsOf(string watch, string name) =>
        watches.Find(one => one.IsFaulted) is { } failed ? throw failed.Exception! : events.GetValueOrDefault((watch, name), []);

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await Task.WhenAll(watches).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
        foreach (var server in servers) server.Dispose();
    }

    HttpClient Next() => servers[++next % servers.Length];
}
