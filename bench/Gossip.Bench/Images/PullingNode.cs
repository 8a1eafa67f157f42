using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Bench.Idle;

namespace Gossip.Bench.Images;

/// <summary>A node with the OCI runtime, which is made to pull by giving it a pod.</summary>
sealed class PullingNode(IdleNode process) : IAsyncDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    readonly HttpClient http = new() { Timeout = Timeout };
    int pods;

    public IdleNode Process => process;

    public static PullingNode Start(string name, string directory, int port, int seed) =>
        new(IdleNode.Start(name, directory, port, seed, "--docker", "none", "--oci", "on"));

    /// <summary>Until it sees so many nodes ready, itself included.</summary>
    public async Task UntilReadyAsync(int count)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var url = $"{await process.Api}/api/v1/nodes";
        while (JsonNode.Parse(await http.GetStringAsync(url, timeout.Token))!["items"]!.AsArray().Count(IsReady) < count)
            await Task.Delay(100, timeout.Token);

        static bool IsReady(JsonNode? node) => node!["status"]!["conditions"]!.AsArray()
            .Any(condition => (string?)condition!["type"] == "Ready" && (string?)condition["status"] == "True");
    }

    /// <summary>Returns the time from creating a pod to its <c>Pulled</c> event. The images have no program to start.</summary>
    public async Task<TimeSpan> PullAsync(string image)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        var (api, pod) = ($"{await process.Api}/api/v1/namespaces/default", $"{process.Name}-{++pods}");
        using var events = new StreamReader(
            await http.GetStreamAsync($"{api}/events?watch=true&fieldSelector=involvedObject.name%3D{pod}", timeout.Token));
        var started = Stopwatch.GetTimestamp();
        using var created = await http.PostAsync($"{api}/pods", new StringContent($$$"""
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "{{{pod}}}"}, "spec": {"nodeName": "{{{process.Name}}}",
             "restartPolicy": "Never", "containers": [{"name": "main", "image": "{{{image}}}", "command": ["/none"]}]}}
            """, Encoding.UTF8, "application/json"));
        created.EnsureSuccessStatusCode();
        while (await events.ReadLineAsync(timeout.Token) is { } line)
        {
            var seen = JsonNode.Parse(line)!["object"]!;
            if ((string?)seen["type"] == "Warning") throw new InvalidOperationException($"{pod}: {seen["message"]}");
            if ((string?)seen["reason"] != "Pulled") continue;
            var took = Stopwatch.GetElapsedTime(started);
            await DeleteAsync($"{api}/pods/{pod}", timeout.Token);
            return took;
        }
        throw new InvalidOperationException($"{process.Name} ended the watch");
    }

    public ValueTask DisposeAsync()
    {
        http.Dispose();
        return process.DisposeAsync();
    }

    /// <summary>Until it is gone, and its mounts with it.</summary>
    async Task DeleteAsync(string url, CancellationToken cancel)
    {
        (await http.DeleteAsync(url, cancel)).Dispose();
        while (true)
        {
            using var response = await http.GetAsync(url, cancel);
            if (!response.IsSuccessStatusCode) return;
            await Task.Delay(50, cancel);
        }
    }
}
