using System.CommandLine;
using Gossip.Dashboard.Loopback;
using Gossip.Tests.Browsers;

namespace Gossip.Bench.Dashboard;

/// <summary>The dashboard of a <see cref="LargeCluster"/> in Chromium, through the gateway of <c>gossip ui</c>.</summary>
static class BrowserBench
{
    const int Loads = 7, Changes = 30, RolloutRate = 1000;

    /// <summary>Gives the Unix time at which such an element is first painted. A task posted in a frame runs after it.</summary>
    const string Painted = """
        window.painted = selector => new Promise(resolve => new MutationObserver((_, observer) => {
          if (!document.querySelector(selector)) return;
          observer.disconnect();
          requestAnimationFrame(() => scheduler.postTask(() => resolve(Date.now()), { priority: 'user-blocking' }));
        }).observe(document, { childList: true, subtree: true }));
        painted('.map .pod').then(at => window.firstView = at - performance.timeOrigin);
        """;

    public static Command Create()
    {
        var command = new Command("dashboard-browser", "The dashboard's first view and its updates in Chromium, in a large cluster");
        command.SetAction(async (_, _) =>
        {
            if (Chromium.Obstacle is { } obstacle) throw new InvalidOperationException(obstacle);
            var profile = Directory.CreateTempSubdirectory("gossip-browser-");
            try
            {
                await RunAsync(profile.FullName);
            }
            finally
            {
                profile.Delete(recursive: true);
            }
        });
        return command;
    }

    static async Task RunAsync(string profile)
    {
        var load = (await File.ReadAllTextAsync("/proc/loadavg")).Split(' ')[0];
        await using var cluster = await LargeCluster.StartAsync();
        using var http = new HttpMessageInvoker(new SocketsHttpHandler());
        await using var gateway = await DashboardServer.StartAsync(0, () => new NodeLink(cluster.Url, http, null));
        await using var browser = await Chromium.StartAsync(profile);
        await using var tab = await browser.OpenTabAsync();
        await tab.Tools.CallAsync("Page.enable");
        await tab.Tools.CallAsync("Page.addScriptToEvaluateOnNewDocument", new { source = Painted });
        Console.WriteLine($"load average {load}, {Environment.ProcessorCount} cores; "
            + $"{cluster.View.Nodes.Length} nodes, {cluster.View.PodIndex.All.Count} pods; Chromium without a GPU");

        Console.WriteLine($"first view, new browser and server: {await LoadAsync(tab, gateway.NewLink()):0} ms");
        List<double> loads = [], changes = [];
        while (loads.Count < Loads) loads.Add(await LoadAsync(tab, gateway.NewLink()));
        while (changes.Count < Changes) changes.Add(await ChangeAsync(tab, cluster));
        Print("first view, with login and an empty cache", loads);
        Print("a pod moves, until it is painted", changes);
        await RolloutAsync(tab, cluster);
    }

    static async Task<double> LoadAsync(BrowserTab tab, string link)
    {
        await tab.GoAsync("about:blank");
        await tab.Tools.CallAsync("Network.clearBrowserCache");
        await Task.Delay(TimeSpan.FromSeconds(2)); // The last load's garbage and compilation are not this one's cost.
        await tab.GoAsync(link);
        return (double)await tab.UntilAsync("window.firstView");
    }

    /// <summary>From the change in the node's view. The pod goes from one of the first cards to the next.</summary>
    static async Task<double> ChangeAsync(BrowserTab tab, LargeCluster cluster)
    {
        await Task.Delay(TimeSpan.FromSeconds(1)); // until the last pod has landed
        var shown = cluster.View.Nodes.Take(4).Select(node => node.Member.Name).ToList();
        var pod = cluster.View.PodIndex.All.Where(pod => shown.Contains(pod.NodeName)).MinBy(pod => shown.IndexOf(pod.NodeName))!;
        var arrived = $".node:not([data-node='{pod.NodeName}']) [data-pod='{pod.Namespace}/{pod.Name}']";
        await tab.EvaluateAsync($"void (window.moved = painted({BrowserTab.Quote(arrived)}))");
        var start = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        cluster.Move(pod.Namespace, pod.Name);
        return (double)(await tab.EvaluateAsync("moved"))! - start;
    }

    static async Task RolloutAsync(BrowserTab tab, LargeCluster cluster)
    {
        await tab.Tools.CallAsync("Performance.enable", new { timeDomain = "threadTicks" });
        var before = await MetricsAsync();
        await cluster.RollOutAsync(RolloutRate);
        var after = await MetricsAsync();
        var busy = (after["TaskDuration"] - before["TaskDuration"]) / (after["Timestamp"] - before["Timestamp"]);
        Console.WriteLine($"a rollout of {RolloutRate} pods a second: the page uses {100 * busy:0} % of a core, "
            + $"{after["JSHeapUsedSize"] / 1e6:0} MB of heap and {await tab.EvaluateAsync("document.all.length")} elements");

        async Task<Dictionary<string, double>> MetricsAsync() => (await tab.Tools.CallAsync("Performance.getMetrics"))!["metrics"]!
            .AsArray().ToDictionary(metric => (string)metric!["name"]!, metric => (double)metric!["value"]!);
    }

    static void Print(string what, List<double> milliseconds)
    {
        milliseconds.Sort();
        var median = milliseconds[milliseconds.Count / 2];
        Console.WriteLine($"{what}: median {median:0} ms, max {milliseconds[^1]:0} ms of {milliseconds.Count}");
    }
}
