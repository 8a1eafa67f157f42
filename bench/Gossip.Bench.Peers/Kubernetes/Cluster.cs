using System.Diagnostics;
using System.Net;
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
    public const string Bridge = "10.0.0.254";
    public const string Pods = "api/v1/namespaces/default/pods", Services = "api/v1/namespaces/default/services";
    public const string Deployments = "apis/apps/v1/namespaces/default/deployments";

    /// <summary>For what follows a start: caches, voters, address ranges.</summary>
    public static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(10);

    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    readonly MachineScript script;
    readonly HttpClient http;

    Cluster(string system, string programs, params string[] nodes)
    {
        var token = RandomNumberGenerator.GetHexString(32);
        script = new MachineScript("Kubernetes/cluster.sh", [system, programs, token, .. nodes]);

        // The network namespace has nothing but this cluster.
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        handler.SslOptions.CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust };
        http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
    }

    /// <summary>Three machines that run containers.</summary>
    public static async Task<Cluster> StartAsync(string system, string programs)
    {
        var cluster = await ConnectAsync(new Cluster(system, programs, "machines"), nodes: 3);
        await Task.Delay(WarmUp);
        return cluster;
    }

    /// <summary>Nodes that run no containers. The caller waits for <see cref="WarmUp"/>, after it has opened its watches.</summary>
    public static Task<Cluster> StartEmptyAsync(RunSettings settings, int nodes, int podsPerNode)
    {
        var cores = settings.IsOnOneCore ? "one-core" : "all-cores";
        return ConnectAsync(new Cluster(settings.System, settings.Programs, $"{nodes}", $"{podsPerNode}", cores), nodes);
    }

    static async Task<Cluster> ConnectAsync(Cluster cluster, int nodes)
    {
        try
        {
            cluster.http.BaseAddress = new Uri(await cluster.script.UntilReadyAsync());
            await cluster.UntilReadyAsync(nodes);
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

    /// <summary>Tells a Gossip node that its machine shuts down, and unplugs the machine as soon as the node has ended.</summary>
    public async Task ShutDownAsync(int machine)
    {
        var node = ProcessOf(machine);
        using (var kill = Process.Start("bash", ["-c", "kill -s PWR $0", Path.GetFileName(node)])) await kill.WaitForExitAsync();
        await UntilAsync("the node has ended", () => Task.FromResult(File.Exists(script.PathOf($"n{machine}.off"))), everyMilliseconds: 20);
        await MachineScript.PlugAsync(machine, isIn: false);
    }

    /// <summary>The directory in /proc of a Gossip node.</summary>
    public string ProcessOf(int machine)
    {
        return Directory.GetDirectories("/proc").Single(IsNode);

        bool IsNode(string process)
        {
            try
            {
                return File.ReadAllText($"{process}/cmdline").Split('\0') is [_, "run", ..] words
                    && words.Contains(script.PathOf($"n{machine}"));
            }
            catch (IOException)
            {
                return false; // it has ended, or is no process
            }
        }
    }

    /// <summary>Follows <see cref="ShutDownAsync"/>.</summary>
    public async Task BootAsync(int machine)
    {
        var before = Starts();
        await MachineScript.PlugAsync(machine, isIn: true);
        File.Delete(script.PathOf($"n{machine}.off"));
        await UntilAsync("the node has started", () => Task.FromResult(Starts() > before));

        int Starts() => script.ReadLog($"n{machine}").Count(line => line.StartsWith("ready", StringComparison.Ordinal));
    }

    public static async Task UntilAsync(string what, Func<Task<bool>> holds, int everyMilliseconds = 200)
    {
        for (var clock = Stopwatch.StartNew(); !await holds(); await Task.Delay(everyMilliseconds))
            if (clock.Elapsed > MaxWait) throw new TimeoutException($"timed out waiting until {what}");
    }

    public async Task<JsonNode> SendAsync(HttpMethod method, string path, string? json = null, string? type = null)
    {
        using var request = new HttpRequestMessage(method, path);
        type ??= method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        if (json is not null) request.Content = new StringContent(json, Encoding.UTF8, type);
        using var response = await http.SendAsync(request).WaitAsync(MaxWait);
        var body = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonNode.Parse(body)! : throw new IOException($"{method} {path}: {body}");
    }

    public async Task<JsonArray> ListAsync(string path) => (await SendAsync(HttpMethod.Get, path))["items"]!.AsArray();

    /// <summary>Sends the request again while the server is overloaded. The response is not parsed.</summary>
    /// <returns>How often it was rejected.</returns>
    public async Task<int> WriteAsync(HttpMethod method, string path, string json, CancellationToken cancel)
    {
        for (var rejected = 0; ; rejected++)
        {
            var type = method == HttpMethod.Patch ? "application/strategic-merge-patch+json" : "application/json";
            using var request = new HttpRequestMessage(method, path) { Content = new StringContent(json, Encoding.UTF8, type) };
            // As a kubelet does, which spares the server the JSON.
            if (method == HttpMethod.Patch) request.Headers.Accept.Add(new("application/vnd.kubernetes.protobuf"));
            using var response = await TrySendAsync(request, cancel);
            // A write that timed out may have been made.
            if (response.IsSuccessStatusCode || rejected > 0 && response.StatusCode == HttpStatusCode.Conflict) return rejected;
            if (response.StatusCode is not (HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError))
                throw new IOException($"{method} {path}: {await response.Content.ReadAsStringAsync(cancel)}");
            await Task.Delay(TimeSpan.FromMilliseconds(250), cancel);
        }
    }

    /// <summary>An overloaded server may drop a new connection, which counts as a rejection.</summary>
    async Task<HttpResponseMessage> TrySendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        try
        {
            return await http.SendAsync(request, cancel);
        }
        catch (HttpRequestException)
        {
            return new HttpResponseMessage(HttpStatusCode.ServiceUnavailable);
        }
    }

    /// <summary>Runs a client, such as kubectl, as the administrator.</summary>
    public async Task RunAsync(string program, params string[] arguments)
    {
        using var client = Start(program, arguments);
        var output = await client.StandardOutput.ReadToEndAsync().WaitAsync(MaxWait);
        await client.WaitForExitAsync();
        if (client.ExitCode != 0) throw new IOException($"{program} {string.Join(' ', arguments)} failed: {output}");
    }

    /// <summary>Runs a client until it has printed so many lines.</summary>
    public async Task ReadLinesAsync(int count, string program, params string[] arguments)
    {
        using var client = Start(program, arguments);
        for (var line = 0; line < count; line++)
            if (await client.StandardOutput.ReadLineAsync().WaitAsync(MaxWait) is null) throw new IOException($"{program} ended early");
        client.Kill();
        await client.WaitForExitAsync();
    }

    Process Start(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true };
        start.Environment["KUBECONFIG"] = script.PathOf("kubeconfig");
        start.Environment["KUBECACHEDIR"] = script.PathOf("kubectl-cache");
        start.Environment["NO_PROXY"] = start.Environment["no_proxy"] = "*";
        return Process.Start(start)!;
    }

    public Task<Stream> OpenAsync(string query, CancellationToken cancel) => http.GetStreamAsync(query, cancel);

    public string PathOf(string file) => script.PathOf(file);

    public string[] ReadLog(string program) => script.ReadLog(program);

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        await script.DisposeAsync();
    }
}
