using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>The rows about services that sleep. bench/METHODS.md describes them.</summary>
/// <param name="recordPeer">Records for a baseline of that name, which is measured in Gossip's own cluster.</param>
sealed class SleepMeasurements(RunSettings settings, Recorder record, Func<string, Recorder> recordPeer)
{
    const string FirstRequest = "First request to a sleeping service";

    static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    public async Task WakeAsync()
    {
        await using var cluster = await Cluster.StartAsync(settings.System, settings.Programs);
        var warmUp = new WebApp(cluster, "warm-up", 3); // every node unpacks the image
        await warmUp.CreateAsync(Manifests.OnePerNode("warm-up"));
        await warmUp.DeleteAsync();
        var app = new WebApp(cluster, "web", 1);
        await app.CreateAsync();
        var seccomp = settings.IsGossip ? SeccompFilterOf(cluster) : null;
        if (settings.IsGossip) await SetTimeoutAsync(cluster, "1s");

        for (var i = 0; i < (settings.IsQuick ? 3 : 9); i++)
        {
            if (!settings.IsGossip) await ScaleAsync(cluster, 0);
            await UntilNoPodsAsync(cluster);
            await Task.Delay(TimeSpan.FromSeconds(1 + Random.Shared.NextDouble())); // out of step with periodic work
            if (settings.IsGossip)
            {
                recordPeer("runc")(FirstRequest, "ms", await StartByHandAsync(cluster.PathOf("image"), seccomp));
                recordPeer("runc without seccomp")(FirstRequest, "ms", await StartByHandAsync(cluster.PathOf("image"), seccomp: null));
            }
            app.Entry = i % 3 + 1;

            var clock = Stopwatch.StartNew();
            if (!settings.IsGossip)
            {
                await ScaleAsync(cluster, 1);
                await Cluster.UntilAsync("it responds", async () => await app.CallAsync(TimeSpan.FromMilliseconds(50)) is not null, 5);
            }
            else if (await app.CallAsync(CallTimeout) is null) throw new IOException("the first request failed");
            record(FirstRequest, "ms", clock.Elapsed.TotalMilliseconds);
        }
    }

    /// <summary>The same pod, in turns with and without a timeout. Each request is a connection, which is the most to count.</summary>
    public async Task AwakeAsync()
    {
        await using var cluster = await Cluster.StartAsync(settings.System, settings.Programs);
        var app = new WebApp(cluster, "web", 1);
        await app.CreateAsync();
        for (var turn = 0; turn < (settings.IsQuick ? 2 : 20); turn++)
        {
            // In the order ABBA, so that a drift favours neither.
            var maySleep = turn % 4 is 0 or 3;
            await SetTimeoutAsync(cluster, maySleep ? "5m" : null);
            await Task.Delay(TimeSpan.FromSeconds(0.5));
            var clock = Stopwatch.StartNew();
            var calls = await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
            {
                var count = 0;
                for (; clock.Elapsed < TimeSpan.FromSeconds(5); count++)
                    if (await app.CallAsync(CallTimeout) is null) throw new IOException("a request failed");
                return count;
            }));
            (maySleep ? record : recordPeer("No timeout"))("Requests while awake", "/s", calls.Sum() / clock.Elapsed.TotalSeconds);
        }
    }

    public async Task AsleepAsync()
    {
        const int Batch = 100; // they must fit the nodes until they sleep
        var count = settings.IsQuick ? Batch : 1000;
        var what = string.Create(CultureInfo.InvariantCulture, $"Idle CPU time of three nodes with {count:N0} sleeping services");
        await using var cluster = await Cluster.StartAsync(settings.System, settings.Programs);
        recordPeer("No services")(what, "ms/s", await IdleCpuAsync());
        for (var i = 1; i <= count; i++)
        {
            var deployment = JsonNode.Parse(Manifests.Web($"web-{i}", 1, rule: """ "enableServiceLinks": false, """))!;
            deployment["metadata"]!["annotations"] = Timeout("1s");
            await cluster.SendAsync(HttpMethod.Post, Cluster.Services, Manifests.Service($"web-{i}"));
            await cluster.SendAsync(HttpMethod.Post, Cluster.Deployments, deployment.ToJsonString());
            if (i % Batch == 0) await UntilNoPodsAsync(cluster);
        }
        record(what, "ms/s", await IdleCpuAsync());
    }

    /// <summary>Over a multiple of the 30 s after which a node checks its rules.</summary>
    async Task<double> IdleCpuAsync()
    {
        var time = TimeSpan.FromSeconds(settings.IsQuick ? 5 : 60);
        await Task.Delay(time * 0.6);
        var before = ResourceUse.Read();
        await Task.Delay(time);
        return (ResourceUse.Read().Cpu - before.Cpu) / time * 1000;
    }

    /// <summary>Until the same server responds. Its files are unpacked, and it shares this network, so nothing else is set up.</summary>
    static async Task<double> StartByHandAsync(string bundle, JsonNode? seccomp)
    {
        var config = JsonNode.Parse("""
            {"ociVersion": "1.0.2", "root": {"path": "root"}, "mounts": [{"destination": "/proc", "type": "proc", "source": "proc"},
              {"destination": "/dev", "type": "tmpfs", "source": "tmpfs"}],
             "process": {"cwd": "/", "args": ["/bin/sh", "-c", "echo v1 >/tmp/index.html; exec /bin/httpd -f -p 8080 -h /tmp"]},
             "linux": {"namespaces": [{"type": "pid"}, {"type": "ipc"}, {"type": "uts"}, {"type": "mount"}]}}
            """)!;
        config["linux"]!["seccomp"] = seccomp?.DeepClone();
        File.WriteAllText($"{bundle}/config.json", config.ToJsonString());
        var id = $"bench-{Guid.NewGuid():N}";
        var clock = Stopwatch.StartNew();
        using var runc = Process.Start("runc", ["--root", $"{bundle}/state", "run", "--bundle", bundle, id]);
        while (await WebApp.CallAsync(new IPEndPoint(IPAddress.Loopback, 8080), CallTimeout) is null)
        {
            if (runc.HasExited) throw new IOException($"runc ended with {runc.ExitCode}");
            Thread.Sleep(1); // a timer is less exact
        }
        var took = clock.Elapsed.TotalMilliseconds;
        using var kill = Process.Start("runc", ["--root", $"{bundle}/state", "kill", id, "KILL"]);
        await Task.WhenAll(kill.WaitForExitAsync(), runc.WaitForExitAsync(), Task.Delay(TimeSpan.FromSeconds(0.5)));
        return took;
    }

    /// <summary>That of the one container that runs.</summary>
    static JsonNode SeccompFilterOf(Cluster cluster) => Enumerable.Range(1, 3)
        .SelectMany(node => Directory.EnumerateFiles(cluster.PathOf($"n{node}/oci"), "config.json", SearchOption.AllDirectories))
        .Select(file => JsonNode.Parse(File.ReadAllText(file))!["linux"]?["seccomp"]).OfType<JsonNode>().First();

    static JsonObject Timeout(string? timeout) => new() { ["gossip.dev/idle-timeout"] = timeout };

    static Task<JsonNode> SetTimeoutAsync(Cluster cluster, string? timeout) =>
        cluster.SendAsync(HttpMethod.Patch, $"{Cluster.Deployments}/web", $$"""{"metadata": {"annotations": {{Timeout(timeout)}} } }""");

    static Task<JsonNode> ScaleAsync(Cluster cluster, int replicas) =>
        cluster.SendAsync(HttpMethod.Patch, $"{Cluster.Deployments}/web", $$"""{"spec": {"replicas": {{replicas}} } }""");

    static Task UntilNoPodsAsync(Cluster cluster) =>
        Cluster.UntilAsync("the pods are gone", async () => (await cluster.ListAsync($"{Cluster.Pods}?limit=1")).Count == 0);
}
