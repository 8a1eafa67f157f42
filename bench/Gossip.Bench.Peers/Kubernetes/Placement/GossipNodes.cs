using System.Globalization;

namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>Reads each node's own API, metrics and log.</summary>
sealed class GossipNodes(Cluster cluster, Workload workload) : INodes
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    readonly string[] apis = [.. Enumerable.Range(1, workload.Nodes).Select(node => $"https://10.0.0.254:{6442 + node}")];

    int[] linesBefore = [];

    /// <summary>Opens the connections, so that no handshake is timed.</summary>
    public async Task StartAsync(CancellationToken stop)
    {
        foreach (var api in apis) await cluster.SendAsync(HttpMethod.Get, $"{api}/version");
        linesBefore = [.. Logs().Select(log => log.Length)];
    }

    public Task UntilAllKnowAsync(CancellationToken cancel) => Task.WhenAll(apis.Select(async api =>
    {
        while (!await ShowsAllAsync(api, cancel)) await Task.Delay(PollInterval, cancel);
    }));

    public Task UntilDoneAsync(CancellationToken cancel) => Task.CompletedTask;

    public async Task<int> ReportAsync(Recorder record, CancellationToken cancel)
    {
        string[] lines = [.. Logs().SelectMany((log, node) => log.Skip(linesBefore[node]))];
        record("suspicions, summed over all nodes", "", Count("MemberChanged", "Suspect"));
        record("deaths, summed over all nodes", "", Count("MemberChanged", "Dead"));
        record("reports of a slow disk", "", Count("DiskSlow", ""));

        var metrics = await Task.WhenAll(apis.Select(api => MetricsAsync(api, cancel)));
        record("nodes that ran auctions", "", metrics.Count(node => Sum(node, "gossip_auction_duration_seconds_count") > 0));
        return (int)metrics.Sum(node => Sum(node, "gossip_pods"));

        int Count(string name, string detail) => lines.Count(line =>
            line.Contains($" {name} ", StringComparison.Ordinal) && line.Contains($": {detail}", StringComparison.Ordinal));
    }

    /// <summary>Two short lists, since a whole one from each node would cost more than the placement.</summary>
    async Task<bool> ShowsAllAsync(string api, CancellationToken cancel)
    {
        var first = await PodList.ReadAsync(cluster, $"{api}/{Cluster.Pods}?limit=1", cancel);
        if (first.Items.Length + first.Metadata.RemainingItemCount < workload.Pods) return false;
        var pending = await PodList.ReadAsync(cluster, $"{api}/{Cluster.Pods}?limit=1&fieldSelector=spec.nodeName=", cancel);
        return pending.Items.Length == 0;
    }

    IEnumerable<string[]> Logs() => Enumerable.Range(1, workload.Nodes).Select(node => cluster.ReadLog($"n{node}"));

    async Task<string[]> MetricsAsync(string api, CancellationToken cancel)
    {
        using var reader = new StreamReader(await cluster.OpenAsync($"{api}/metrics", cancel));
        return (await reader.ReadToEndAsync(cancel)).Split('\n');
    }

    static double Sum(string[] metrics, string name) => metrics
        .Where(line => line.Split(' ', '{')[0] == name)
        .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
}
