using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Core.Moves;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <param name="Colocated">A sentence for each workload whose replicas needlessly share one node.</param>
sealed record MoveStatus(string Setting, IReadOnlyList<string> Colocated);

/// <param name="Obstacle">Why no pod moves at the moment; null if pods may.</param>
sealed record MovePlan(IReadOnlyList<PodMove> Moves, string? Obstacle);

/// <summary>Reads plans of moves, and writes the ConfigMaps of <see cref="MoveSettings"/>.</summary>
sealed class MoveClient(NodeClient node)
{
    const string ConfigMaps = "api/v1/namespaces/kube-system/configmaps";

    /// <summary>A key that marks the setting as the default of a new cluster, which nobody has chosen.</summary>
    const string IsDefault = "isDefault";

    public async Task<MoveStatus> StatusAsync(CancellationToken cancel) =>
        (await GetAsync("gossip/v1/moves", cancel)).As(ResponseJson.Default.MoveStatus);

    public async Task<MovePlan> PlanAsync(string pods, CancellationToken cancel) =>
        (await GetAsync($"gossip/v1/moves/plan?pods={pods}", cancel)).As(ResponseJson.Default.MovePlan);

    public async Task SetAsync(string pods, CancellationToken cancel)
    {
        if (await CreateAsync(MoveSettings.Policy, new() { [MoveSettings.Key] = pods }, cancel)) return;
        var data = new JsonObject { [MoveSettings.Key] = pods, [IsDefault] = null };
        await node.PatchAsync(PathOf(MoveSettings.Policy), new JsonObject { ["data"] = data }, cancel);
    }

    public Task SetDefaultAsync(CancellationToken cancel) =>
        CreateAsync(MoveSettings.Policy, new() { [MoveSettings.Key] = "replicas", [IsDefault] = "true" }, cancel);

    /// <summary>For a cluster without the setting that is restored on new machines, and must behave as it did.</summary>
    public async Task RemoveDefaultAsync(CancellationToken cancel)
    {
        var (_, setting) = await node.TryAsync(
            HttpMethod.Get, PathOf(MoveSettings.Policy), null, [HttpStatusCode.NotFound, HttpStatusCode.Forbidden], cancel);
        if (setting.Below("data", IsDefault) is null || setting.Below("data", MoveSettings.Key).AsText() != "replicas") return;
        await node.DeleteAsync(PathOf(MoveSettings.Policy), cancel);
        Output.Note("replicas do not move by themselves, as in the backup's cluster. To let them: 'gossip rebalance --set replicas'");
    }

    public async Task RequestAsync(IEnumerable<string> uids, CancellationToken cancel)
    {
        // A request that a killed command left may have the same uids, and an update would not renew its time.
        await RemoveRequestAsync(cancel);
        if (!await CreateAsync(MoveSettings.Request, new() { [MoveSettings.Key] = string.Join(',', uids) }, cancel))
            throw new CliFailure("somebody else is rebalancing the cluster: try again later");
    }

    public Task RemoveRequestAsync(CancellationToken cancel) =>
        node.TryAsync(HttpMethod.Delete, PathOf(MoveSettings.Request), null, [HttpStatusCode.NotFound], cancel);

    static string PathOf(ObjectName name) => $"{ConfigMaps}/{name.Name}";

    /// <summary>False if it exists.</summary>
    async Task<bool> CreateAsync(ObjectName name, JsonObject data, CancellationToken cancel)
    {
        var map = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = name.Kind,
            ["metadata"] = new JsonObject { ["name"] = name.Name },
            ["data"] = data,
        };
        return (await node.TryAsync(HttpMethod.Post, ConfigMaps, map, [HttpStatusCode.Conflict], cancel)).Body is not null;
    }

    async Task<JsonNode> GetAsync(string path, CancellationToken cancel) => await node.FindAsync(path, cancel)
        ?? throw new CliFailure($"the node at {node.Server} runs release 0.4.0 or earlier, which cannot rebalance. Upgrade all nodes");
}
