using Gossip.Core.View;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>
/// Published applications, unchanged, on real nodes whose runtimes only pretend. GOSSIP_CHARTS names a directory with one subdirectory
/// for each, which is named after its namespace.
/// </summary>
[SystemTest]
public sealed class ChartTests
{
    [Fact]
    public Task With_server_side_apply_each_is_placed_shows_no_difference_and_leaves_nothing() => InstallAllAsync("--server-side");

    [Fact]
    public Task With_client_side_apply_each_is_placed_shows_no_difference_and_leaves_nothing() => InstallAllAsync("");

    static async Task InstallAllAsync(string way)
    {
        Assert.SkipUnless(Kubectl.Has("kubectl-1.32"), "kubectl-1.32 is not on the PATH: .ci/clients fetches it");
        var directory = ThirdPartyData.Charts.FindOrSkip();
        // A Job with ttlSecondsAfterFinished would be gone before the diff.
        await using var cluster = await RealCluster.StartAsync(2, runtime => runtime.CompletesJobs = false);
        using var kubectl = new Kubectl(cluster.UrlOf(0), "kubectl-1.32");
        var before = Stored(await cluster[0].LookAsync());
        var charts = Directory.GetDirectories(directory).Order(StringComparer.Ordinal).ToArray();
        Assert.NotEmpty(charts);
        foreach (var chart in charts)
        {
            var name = Path.GetFileName(chart);
            // Unlike -n, a context's namespace lets a chart put some objects elsewhere.
            await File.WriteAllTextAsync(Path.Combine(kubectl.Folder, "config"),
                $$$"""{"current-context":"it","contexts":[{"name":"it","context":{"namespace":"{{{name}}}"}}]}""");
            await kubectl.OkAsync($"create namespace {name} --save-config");
            var used = await ApplyAsync(kubectl, chart, way);

            await cluster.UntilAsync($"every pod of {name} is placed", views =>
                views.All(view => view.Pods.Length > 0 && view.Pods.All(pod => pod.Standing is not null)));
            Assert.Equal("", await DiffAsync(cluster, kubectl, $"diff {used} -f {chart}"));

            await kubectl.OkAsync($"delete --wait=false -f {chart}");
            await cluster.UntilAsync($"nothing of {name} is left", views => views.All(view =>
                view.Pods.IsEmpty && Stored(view).Except(before).All(left => left == $"Namespace/{name}")));
            await kubectl.OkAsync($"delete namespace {name} --ignore-not-found");
        }
    }

    /// <summary>As in Kubernetes, an object whose last-applied annotation would exceed 256 KiB needs server-side apply.</summary>
    static async Task<string> ApplyAsync(Kubectl kubectl, string chart, string way)
    {
        var result = await kubectl.RunAsync($"apply {way} -f {chart}");
        if (way.Length == 0 && result.Error.Contains("262144")) return await ApplyAsync(kubectl, chart, "--server-side");
        Assert.True(result.Code == 0, $"{chart}: {result.Error}");
        return way;
    }

    /// <summary>A status that changes between kubectl's read and its dry run looks like a difference, so that diff is repeated.</summary>
    static async Task<string> DiffAsync(RealCluster cluster, Kubectl kubectl, string arguments)
    {
        async Task<string> StateAsync()
        {
            var view = await cluster[0].LookAsync();
            var autoscalers = view.Objects.Where(one => one.Name.Kind == "HorizontalPodAutoscaler").Select(one => $"{one.Version}");
            return string.Join(' ', view.Pods.Select(pod => $"{pod.Phase}{pod.Ready}").Concat(autoscalers));
        }

        while (true)
        {
            var before = await StateAsync();
            var result = await kubectl.RunAsync(arguments);
            if (result.Code == 0) return result.Out;
            if (await StateAsync() == before) return result.Out + result.Error;
        }
    }

    static string[] Stored(ClusterView view) => [.. view.Objects.Select(held => held.Name.ToString())];
}
