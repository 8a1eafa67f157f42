using System.Diagnostics;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>A cluster of either system that <c>cluster.sh</c> runs, with a client for its API.</summary>
sealed class Cluster : IAsyncDisposable
{
    public const string Pods = "api/v1/namespaces/default/pods", Services = "api/v1/namespaces/default/services";
    public const string Deployments = "apis/apps/v1/namespaces/default/deployments";

    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    readonly DirectoryInfo state = Directory.CreateTempSubdirectory("gossip-bench-");
    readonly Process script;
    readonly HttpClient http;

    Cluster(string system, string programs, string nodes)
    {
        var token = RandomNumberGenerator.GetHexString(32);
        var file = Path.Combine(AppContext.BaseDirectory, "Kubernetes", "cluster.sh");
        string[] args = [file, system, programs, state.FullName, token, nodes];
        var start = new ProcessStartInfo("bash", args) { RedirectStandardInput = true, RedirectStandardOutput = true };
        start.Environment.Clear(); // no proxies
        script = Process.Start(start)!;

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
            var line = await cluster.script.StandardOutput.ReadLineAsync().WaitAsync(MaxWait);
            if (line?.Split(' ') is not ["ready", var server]) throw new IOException($"{system} did not start: {line}");
            cluster.http.BaseAddress = new Uri(server);
            await UntilAsync("the nodes are ready", async () =>
                (await cluster.ListAsync("api/v1/nodes")).Count(IsReady) == (emptyNodes ?? 3));
            await Task.Delay(TimeSpan.FromSeconds(10)); // for what follows a start: caches, voters, address ranges
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }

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

    /// <summary>Takes a machine off the bridge, so that nothing even refuses a connection.</summary>
    public static async Task UnplugAsync(int machine)
    {
        using var ip = Process.Start("ip", ["link", "set", $"port{machine}", "down"]);
        await ip.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        script.StandardInput.Close();
        await script.WaitForExitAsync();
        script.Dispose();
        state.Delete(recursive: true);
    }
}
