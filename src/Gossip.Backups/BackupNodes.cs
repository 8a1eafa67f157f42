using System.Text.Json.Nodes;
using Gossip.Core.Images;
using Gossip.Core.Kinds;
using Gossip.Core.View;
using Gossip.Volumes;
using Gossip.Volumes.Backups;

namespace Gossip.Backups;

/// <summary>Finds out which nodes can use a repository.</summary>
sealed class BackupNodes(VolumeContext context)
{
    const int Parallelism = 16;

    static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(10);

    /// <summary>In the same order on every node.</summary>
    public static IEnumerable<NodeView> Ranked(ClusterView view) => view.Nodes
        .Where(node => node.Member is { IsLive: true } member && ImageNodes.HasStore(member, member.Card.Labels))
        .OrderByDescending(node => ImageNodes.Rank(node.Member.Id, "backup"));

    /// <summary>The first that has restic and sees the repository. Failing that, the first that responds, which says why.</summary>
    /// <param name="prefersSelf">For a user's request; the schedule needs all nodes to agree.</param>
    public async Task<string> ChooseAsync(BackupSettings settings, bool prefersSelf, CancellationToken cancel)
    {
        var ranked = Ranked(await context.Cluster.LookAsync(cancel)).Select(node => node.Member.Name);
        if (prefersSelf) ranked = ranked.OrderByDescending(name => name == context.Cluster.Node);
        string? fallback = null;
        foreach (var node in ranked)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(ReadyTimeout);
            try
            {
                if (await CallAsync(node, "backup.ready", settings, [], limit.Token) is null || settings.Problem() is not null) return node;
                fallback ??= node;
            }
            catch (Exception silent) when (silent is IOException or OperationCanceledException && !cancel.IsCancellationRequested)
            {
                // The next one takes its place.
            }
        }
        return fallback ?? context.Cluster.Node;
    }

    /// <returns>The problems of nodes that may get volumes later.</returns>
    /// <exception cref="VolumeException">A node that has volumes cannot use the repository.</exception>
    public async Task<List<string>> CheckAsync(BackupSettings settings, BackupCall call, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        var owners = view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind).Select(claim => claim.LocalVolume?.Node).ToHashSet();
        var probed = await ProbeAsync(view, settings, "", call, cancel);
        var problems = probed.Where(one => one.Problem is not null)
            .ToLookup(one => owners.Contains(one.Node.Member.Name), one => one.Problem!);
        return problems[true].FirstOrDefault() is { } fatal
            ? throw new VolumeException(fatal)
            : [.. problems[false], .. SameHostNames(probed.Select(one => (one.Node.Member.Name, one.Host)))];
    }

    /// <summary>This machine as restic's locks name it, and what tells it from another of the same name.</summary>
    public static string OwnHost() => !OperatingSystem.IsLinux() ? ""
        : $"{File.ReadAllText("/proc/sys/kernel/hostname").Trim()} {File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim()}"
        + new FileInfo("/proc/self/ns/pid").LinkTarget;

    /// <summary>restic takes a lock for stale if it names this host and a process that does not exist here.</summary>
    /// <param name="nodes">Each with its <see cref="OwnHost"/>.</param>
    public static IEnumerable<string> SameHostNames(IEnumerable<(string Node, string Host)> nodes) =>
        from node in nodes
        where node.Host.Length > 0
        group node by node.Host.Split(' ')[0] into alike
        where alike.DistinctBy(node => node.Host).Count() > 1
        select $"the nodes {string.Join(", ", alike.Select(node => node.Node))} all have the host name {alike.Key}, so restic can remove a "
            + "lock that another one holds. Give each machine its own";

    /// <summary>What a restore must know to place volumes.</summary>
    public async Task<JsonNode?> DescribeAsync(BackupSettings settings, string snapshot, BackupCall call, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        var claimed = view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind)
            .Select(claim => claim.LocalVolume).Where(one => one is not null)
            .ToLookup(volume => volume!.Node, volume => volume!.Size);
        var problems = (await ProbeAsync(view, settings, snapshot, call, cancel))
            .ToDictionary(one => one.Node.Member.Name, one => one.Problem);
        return new JsonArray([.. view.Nodes.Where(node => node.Member.HasPods).Select(node => Describe(
            node, claimed[node.Member.Name].Sum(), problems.GetValueOrDefault(
                node.Member.Name, $"node {node.Member.Name} is stopped, or is a witness or a host app")))]);
    }

    public Task<JsonNode?> CallAsync(
        string node, string operation, BackupSettings settings, JsonObject request, CancellationToken cancel,
        Func<JsonObject, Task>? hear = null)
    {
        request["settings"] = settings.ToJson();
        return BackupCall.CallAsync(context.Peers, node, operation, request, hear, cancel);
    }

    async Task<(NodeView Node, string? Problem, string Host)[]> ProbeAsync(
        ClusterView view, BackupSettings settings, string snapshot, BackupCall call, CancellationToken cancel)
    {
        call.Progress = "checking that the nodes can use the repository";
        (NodeView Node, string? Problem, string Host)[] found = [.. Ranked(view).Select(node => (node, (string?)null, ""))];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = cancel };
        await Parallel.ForAsync(0, found.Length, parallel, async (index, token) =>
        {
            try
            {
                var name = found[index].Node.Member.Name;
                found[index].Host = $"{await CallAsync(name, "backup.check", settings, new() { ["snapshot"] = snapshot }, token)}";
            }
            catch (IOException failed)
            {
                found[index].Problem = failed.Message;
            }
        });
        return found;
    }

    static JsonObject Describe(NodeView node, long claimed, string? problem) => new()
    {
        ["name"] = node.Member.Name,
        ["problem"] = problem,
        ["isCordoned"] = node.Unschedulable,
        ["labels"] = new JsonObject(node.Labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value))),
        ["taints"] = new JsonArray([.. node.Taints.Select(
            taint => new JsonObject { ["key"] = taint.Key, ["value"] = taint.Value, ["effect"] = (int)taint.Effect })]),
        ["runtimes"] = new JsonArray([.. node.Member.Card.Runtimes.Select(runtime => (JsonNode)runtime)]),
        ["disk"] = node.Allocatable.Disk.Value - claimed,
        ["memory"] = node.Allocatable.Memory.Value,
        ["milliCpu"] = node.Allocatable.Cpu.Value,
    };
}
