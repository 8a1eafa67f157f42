using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>A Deployment of <see cref="Manifests.Web"/> behind a node port. Each call opens a new connection.</summary>
sealed class WebApp(Cluster cluster, string name, int replicas)
{
    int port;

    /// <summary>The machine whose node port is called.</summary>
    public int Entry { get; set; } = 1;

    /// <summary>Returns when every pod has responded through the Service.</summary>
    public async Task CreateAsync(string rule = "")
    {
        var service = await cluster.SendAsync(HttpMethod.Post, Cluster.Services, Manifests.Service(name));
        port = (int)service["spec"]!["ports"]![0]!["nodePort"]!;
        await cluster.SendAsync(HttpMethod.Post, Cluster.Deployments, Manifests.Web(name, replicas, rule: rule));
        await UntilAllRespondAsync(version: 1, generation: 0);
    }

    public async Task RollOutAsync()
    {
        var updated = await cluster.SendAsync(HttpMethod.Patch, $"{Cluster.Deployments}/{name}", Manifests.Web(name, replicas, version: 2));
        await UntilAllRespondAsync(version: 2, (long)updated["metadata"]!["generation"]!);
    }

    public async Task DeleteAsync()
    {
        await cluster.SendAsync(HttpMethod.Delete, $"{Cluster.Deployments}/{name}");
        await cluster.SendAsync(HttpMethod.Delete, $"{Cluster.Services}/{name}");
        await Cluster.UntilAsync("the pods are gone", async () => (await cluster.ListAsync(Cluster.Pods)).Count == 0);
    }

    /// <summary>The response's body; null if the call failed.</summary>
    public Task<string?> CallAsync(TimeSpan timeout) => CallAsync(new IPEndPoint(IPAddress.Parse($"10.0.0.{Entry}"), port), timeout);

    public static async Task<string?> CallAsync(IPEndPoint server, TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(server, limit.Token);
            await client.GetStream().WriteAsync("GET / HTTP/1.0\r\n\r\n"u8.ToArray(), limit.Token);
            using var reader = new StreamReader(client.GetStream(), Encoding.ASCII);
            return (await reader.ReadToEndAsync(limit.Token)).Split("\r\n\r\n") is [_, ['v', ..] body] ? body : null;
        }
        catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Starts a call at each interval, whether or not earlier ones have returned, for as long as the condition holds.</summary>
    public async Task<Call[]> LoadAsync(TimeSpan interval, TimeSpan timeout, Func<List<Task<Call>>, bool> goesOn)
    {
        List<Task<Call>> calls = [];
        var clock = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(interval);
        while (goesOn(calls) && await timer.WaitForNextTickAsync()) calls.Add(TimeAsync(clock.Elapsed));
        return await Task.WhenAll(calls);

        async Task<Call> TimeAsync(TimeSpan start) => new(start, await CallAsync(timeout) is not null, clock.Elapsed);
    }

    /// <summary>The calls begin when the status is complete, so that they take no CPU time from the cluster before.</summary>
    async Task UntilAllRespondAsync(int version, long generation)
    {
        await Cluster.UntilAsync($"{name} is available", async () =>
        {
            var status = (await cluster.SendAsync(HttpMethod.Get, $"{Cluster.Deployments}/{name}"))["status"];
            return (long?)status?["observedGeneration"] >= generation
                && ((string[])["replicas", "updatedReplicas", "readyReplicas"]).All(count => (int?)status![count] == replicas);
        }, everyMilliseconds: replicas == 1 ? 10 : 50);
        HashSet<string> seen = [];
        await Cluster.UntilAsync($"all pods of {name} respond", async () =>
        {
            while (await CallAsync(TimeSpan.FromMilliseconds(50)) is { } body && seen.Count < replicas)
                if (body.StartsWith($"v{version} ", StringComparison.Ordinal)) seen.Add(body);
            return seen.Count >= replicas;
        }, everyMilliseconds: 5);
    }
}

readonly record struct Call(TimeSpan Start, bool HasSucceeded, TimeSpan End);
