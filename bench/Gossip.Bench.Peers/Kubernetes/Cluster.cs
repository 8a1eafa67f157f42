using System.Diagnostics;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Bench.Peers.Machines;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>A cluster of either system that <c>cluster.sh</c> runs, with a client for its API.</summary>
sealed class Cluster : IAsyncDisposable
{
    public const string Pods = "api/v1/namespaces/default/pods", Services = "api/v1/namespaces/default/services";
    public const string Deployments = "apis/apps/v1/namespaces/default/deployments";

    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    readonly MachineScript script;
    readonly HttpClient http;

    Cluster(string system, string programs, string nodes)
    {
        var token = RandomNumberGenerator.GetHexString(32);
        script = new MachineScript("Kubernetes/cluster.sh", system, programs, token, nodes);

        // The network namespace has nothing but this cluster.
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        handler.SslOptions.CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust };
        http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
    }

    /// <param name="emptyNodes">So many nodes that run no containers; null for three machines.</param>
    public static async Task<Cluster> StartAsync(string system, string programs, int? emptyNodes = null)
    {
        var cluster = new Cluster(system, programs, emptyNodes is { } count ? $"{count}" : "machines");
        try
        {
            cluster.http.BaseAddress = new Uri(await cluster.script.UntilReadyAsync());
            await cluster.UntilReadyAsync(emptyNodes ?? 3);
            await Task.Delay(TimeSpan.FromSeconds(10)); // for what follows a start: caches, voters, address ranges
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public Task UntilReadyAsync(int nodes)
    {
        return UntilAsync("the nodes are ready", async () => (await ListAsync("api/v1/nodes")).Count(IsReady) == nodes);

        static bool IsReady(JsonNode? node) => node!["spec"]?["taints"] is null or JsonArray { Count: 0 }
            && node["status"]!["conditions"]!.AsArray().Any(one => ((string?)one!["type"], (string?)one["status"]) == ("Ready", "True"));
    }

    public static async Task UntilAsync(string what, Func<Task<bool>> holds, int everyMilliseconds = 200)
    {
        for (var clock = Stopwatch.StartNew(); !await holds(); await Task.Delay(everyMilliseconds))
            if (clock.Elapsed > MaxWait) throw new TimeoutException($"timed out waiting until {what}");
    }

    public async Task<JsonNode> SendAsync(HttpMethod method, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(method, path);
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        if (json is not null) request.Content = new StringContent(json, Encoding.UTF8, type);
        using var response = await http.SendAsync(request).WaitAsync(MaxWait);
        var body = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonNode.Parse(body)! : throw new IOException($"{method} {path}: {body}");
    }

    public async Task<JsonArray> ListAsync(string path) => (await SendAsync(HttpMethod.Get, path))["items"]!.AsArray();

    public async Task<StreamReader> WatchAsync(string query) => new(await http.GetStreamAsync(query).WaitAsync(MaxWait));

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await script.DisposeAsync();
    }
}
