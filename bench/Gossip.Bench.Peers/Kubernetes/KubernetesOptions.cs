using System.CommandLine;
using Gossip.Bench.Peers.Convergence;
using Gossip.Bench.Peers.Kubernetes.Placement;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>The command line of <see cref="KubernetesCommand"/>.</summary>
sealed class KubernetesOptions
{
    readonly Option<FileInfo> gossip = new("--gossip") { Description = "The executable that scripts/release builds", Required = true };
    readonly Option<FileInfo> baseline = new("--baseline") { Description = "Another executable to compare it with, such as a release" };
    readonly Option<DirectoryInfo> programs = new("--kubernetes")
    {
        Description = "The directory with etcd, kubelet and the kube-* programs",
        DefaultValueFactory = _ => new("/opt/gossip-tools/kubernetes/bin"),
    };
    readonly Option<string[]> systems = ConvergenceCommand.Choice("--systems", "The systems to measure", ["gossip", "kubernetes"]);
    readonly Option<int[]> nodes = new("--nodes")
    {
        Description = "Cluster sizes. Default: 50, 10 and 3 for placement, 10 for scale, deletion and memory, 5 for operations, else 50",
        AllowMultipleArgumentsPerToken = true,
    };
    readonly Option<int?> pods = new("--pods") { Description = "The pods of a placement row. Default: 5000" };
    readonly Option<bool> quick = new("--quick") { Description = "Few nodes and a tenth of the pods, to check that the benchmark works" };
    readonly Option<bool> oneCore = new("--one-core") { Description = "Pin all processes of a placement's cluster to one core" };
    readonly Option<int> timeout = new("--timeout") { Description = "Seconds that a placement may take", DefaultValueFactory = _ => 600 };
    readonly Option<FileInfo> profile = new("--profile") { Description = "The file in which perf records the last placement" };

    public Option<string[]> Rows { get; } = ConvergenceCommand.Choice("--rows", "The measurements to take", Comparison.Rows);

    public Option<int> Runs { get; } = new("--runs") { Description = "New clusters for each row and system", DefaultValueFactory = _ => 1 };

    public Command Command() => new("kubernetes", "Measure placement, pod starts, a rollout, idle cost and failover beside Kubernetes.")
    {
        gossip.AcceptExistingOnly(), baseline.AcceptExistingOnly(), programs.AcceptExistingOnly(), Rows, systems, Runs, nodes, pods, quick,
        oneCore, timeout, profile,
    };

    public string? Problem(ParseResult parsed)
    {
        // With zones of different sizes, an even spread would not fit.
        foreach (var count in parsed.GetValue(nodes) ?? [])
            if (count is < 1 or > 250 || count > Workload.MaxZones && count % Workload.MaxZones != 0)
                return "--nodes must be from 1 to 5, or a multiple of 5 up to 250";
        if (parsed.GetValue(Rows)!.Contains(Comparison.Routes) && !File.Exists(ApiMeasurements.RouteDefinition))
            return "the row routes needs GOSSIP_CEL, the directory with Gateway API's definitions. Set it, or choose other --rows";
        if (parsed.GetValue(pods) is < 250 or > 50_000) return "--pods must be from 250 to 50000";
        return parsed.GetValue(Runs) < 1 || parsed.GetValue(timeout) < 1 ? "--runs and --timeout must be at least 1" : null;
    }

    /// <summary>By their names in the table.</summary>
    public Dictionary<string, RunSettings> Systems(ParseResult parsed)
    {
        var ours = new RunSettings(IsGossip: true, parsed.GetValue(gossip)!.FullName)
        {
            IsQuick = parsed.GetValue(quick),
            IsOnOneCore = parsed.GetValue(oneCore),
            Timeout = TimeSpan.FromSeconds(parsed.GetValue(timeout)),
            Profile = parsed.GetValue(profile)?.FullName,
        };
        Dictionary<string, RunSettings> all = [];
        if (parsed.GetValue(systems)!.Contains("gossip")) all[Comparison.Ours] = ours;
        if (parsed.GetValue(baseline) is { } other) all["Baseline"] = ours with { Programs = other.FullName };
        if (parsed.GetValue(systems)!.Contains("kubernetes"))
            all["Kubernetes"] = ours with { IsGossip = false, Programs = parsed.GetValue(programs)!.FullName };
        return all;
    }

    public int[] NodesOf(string row, ParseResult parsed)
    {
        if (parsed.GetValue(nodes) is { Length: > 0 } given) return given;
        if (parsed.GetValue(quick)) return [5];
        return row switch
        {
            Comparison.Plain => [50, 10, 3],
            Comparison.Scale or Comparison.Deletion or Comparison.Memory => [10],
            Comparison.Operations => [5],
            _ => [50],
        };
    }

    public int PodsOf(ParseResult parsed) => parsed.GetValue(pods) ?? (parsed.GetValue(quick) ? 500 : 5_000);
}
