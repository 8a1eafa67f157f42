using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Gossip.Bench.Dashboard;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Node.Metrics;
using Gossip.Node.Sealing;

namespace Gossip.Bench.Metrics;

/// <summary>
/// The CPU time of one scrape of <c>/metrics/state</c> over TLS, and what metrics cost between scrapes. The client is curl, so this
/// process's time is the server's alone. It keeps its connection for a round of scrapes, as Prometheus does.
/// </summary>
static class ScrapeBench
{
    const int WarmUp = 4, Rounds = 5, Scrapes = 10;

    public static Command Create()
    {
        var nodes = Options.Between("--nodes", "Nodes of the cluster", 1000, 5, 9999);
        var pods = Options.Between("--pods", "Pods of the cluster", 10_000, 1000, 100_000);
        var workloads = Options.Between("--workloads", "Deployments that share the pods, each with a Service", 100, 1, 1000);
        var command = new Command("scrape", "One scrape of a large cluster's state") { nodes, pods, workloads };
        command.SetAction(async (parsed, _) =>
        {
            await using var cluster =
                await LargeCluster.StartAsync(parsed.GetValue(nodes), parsed.GetValue(pods), parsed.GetValue(workloads));
            await RunAsync(cluster);
        });
        return command;
    }

    static async Task RunAsync(LargeCluster cluster)
    {
        var load = (await File.ReadAllTextAsync("/proc/loadavg")).Split(' ')[0];
        Console.WriteLine($"load average {load}, {Environment.ProcessorCount} cores; "
            + $"{cluster.View.Nodes.Length} nodes, {cluster.View.PodIndex.All.Count} pods");
        var keyring = Keyring.Generate();
        var security = new ApiSecurity(() => keyring);
        // A new view each time, as in a cluster that changes: no scrape finds look-ups that another made.
        await using var server = await ApiServer.StartAsync(
            new KubernetesApi((_, _) => Task.FromResult<Reply>(new Seen(cluster.View with { })), security: security));
        var now = DateTimeOffset.UtcNow;
        using var client = security.Authorities.Primary.IssueClient("bench", [Caller.Masters], now - Authorities.Skew, now.AddHours(1));
        var pem = Path.GetTempFileName();
        try
        {
            await File.WriteAllLinesAsync(pem, [client.ExportCertificatePem(), client.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()]);
            await ScrapeAsync(new Uri(server.Url, "/api/v1/namespaces"), pem, "identity");
            var before = await MeasureIdleAsync();
            var url = new Uri(server.Url, "/metrics/state");
            await MeasureAsync(url, pem, "gzip");
            await MeasureAsync(url, pem, "identity");
            var after = await MeasureIdleAsync();
            var (timers, bytes) = (after.Timers - before.Timers, after.Bytes - before.Bytes + MeterBytes());
            Console.WriteLine($"between scrapes: {timers} timers, {bytes / 1000} kB with a node's meter");
        }
        finally
        {
            File.Delete(pem);
        }
    }

    static async Task MeasureAsync(Uri url, string pem, string encoding)
    {
        List<(double Milliseconds, long Allocated, long Sent)> samples = [];
        for (var round = -WarmUp; round < Rounds; round++)
        {
            var (cpu, allocated) = (Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes());
            var sent = await ScrapeAsync(url, pem, encoding);
            (cpu, allocated) = (Environment.CpuUsage.TotalTime - cpu, GC.GetTotalAllocatedBytes() - allocated);
            if (round >= 0) samples.Add((cpu.TotalMilliseconds / Scrapes, allocated / Scrapes, sent));
        }
        samples.Sort();
        var median = samples[Rounds / 2];
        Console.WriteLine($"{encoding,-8}: {median.Milliseconds:F0} ms of CPU "
            + $"({samples[0].Milliseconds:F0} to {samples[^1].Milliseconds:F0}), "
            + $"{median.Sent / 1e6:F1} MB sent, {median.Allocated / 1e6:F1} MB allocated");
    }

    static async Task<long> ScrapeAsync(Uri url, string pem, string encoding)
    {
        using var curl = Process.Start(new ProcessStartInfo("curl",
        [
            "--silent", "--show-error", "--fail", "--insecure", "--cert", pem, "--header", $"Accept-Encoding: {encoding}",
            "--output", "/dev/null", "--write-out", "%{size_download}\n", $"{url}?scrape=[1-{Scrapes}]",
        ])
        { RedirectStandardOutput = true })!;
        var size = (await curl.StandardOutput.ReadToEndAsync()).Split('\n')[0];
        await curl.WaitForExitAsync();
        return curl.ExitCode == 0 ? long.Parse(size, CultureInfo.InvariantCulture) : throw new IOException($"curl could not read {url}");
    }

    static async Task<(long Timers, long Bytes)> MeasureIdleAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(2));
        return (Timer.ActiveCount, GC.GetTotalMemory(forceFullCollection: true));
    }

    static long MeterBytes()
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        using var meter = new NodeMeter("bench");
        return GC.GetTotalMemory(forceFullCollection: true) - before;
    }
}
