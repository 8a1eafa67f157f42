using Gossip.Cli.Display;
using Gossip.Node.Pods;

namespace Gossip.Cli.Demo;

/// <summary>The part of the demo's host app that starts a process, bids for it, and follows it to its end.</summary>
static class DemoBuild
{
    /// <summary>The node that bids highest, as if it alone had the repository.</summary>
    public const string BestHost = "node-4";

    /// <summary>The demo creates this file in a node's data directory to have the node start the build.</summary>
    public const string OrderFile = "demo-build";

    /// <summary>What the node prints if all went well.</summary>
    public const string Expected = $"it wrote 'building shop' on {BestHost}, and ended with exit code 3";

    const string Prefix = "demo-build ";

    static readonly PodKind<string> Builds = new("build");

    public static void Declare(GossipOptions options) => options
        .AddPods(Builds, (repository, pod) => pod.Process("sh", "-c", "echo building $0; exit 3", repository))
        .Bid(_ => options.Name == BestHost ? 1000 : 0)
        .KeepFor(TimeSpan.FromSeconds(5));

    /// <summary>The result in a line of a node's output; null for any other line.</summary>
    public static string? Parse(string line) => line.StartsWith(Prefix, StringComparison.Ordinal) ? line[Prefix.Length..] : null;

    public static async Task RunWhenOrderedAsync(GossipNode node, string data, CancellationToken shutdown)
    {
        while (!File.Exists(Path.Combine(data, OrderFile))) await Task.Delay(TimeSpan.FromMilliseconds(100), shutdown);
        var pod = await new GossipPods(node).StartAsync(Builds, "shop-1", "shop", shutdown);
        var log = await pod.ReadLogsAsync(follow: true, shutdown).ToListAsync(shutdown);
        var exit = await pod.WaitForExitAsync(shutdown);
        Output.Line($"{Prefix}it wrote '{string.Join(' ', log)}' on {pod.Info.Host}, and ended with {exit}");
    }
}
