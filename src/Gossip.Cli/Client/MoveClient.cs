using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Core.Moves;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <param name="Colocated">A sentence for each workload whose replicas needlessly share one node.</param>
/// <param name="Overloaded">A message for each node that stays overloaded.</param>
sealed record MoveStatus(string Setting, IReadOnlyList<string> Colocated, IReadOnlyList<string> Overloaded);

/// <param name="Obstacle">Why no pod moves at the moment; null if pods may.</param>
/// <param name="MaxWaitSeconds">How long a pod may have to wait for its turn.</param>
sealed record MovePlan(IReadOnlyList<PodMove> Moves, string? Obstacle, int MaxWaitSeconds = 0, IReadOnlyList<SkippedPod>? Skipped = null);

/// <summary>Reads plans of moves, and writes the ConfigMaps of <see cref="MoveSettings"/>.</summary>
sealed class MoveClient(NodeClient node)
{
    const string ConfigMaps = "api/v1/namespaces/kube-system/configmaps";

    string? requestUid;

    public async Task<MoveStatus> StatusAsync(CancellationToken cancel) =>
        (await node.GetAsync("gossip/v1/moves", cancel)).As(ResponseJson.Default.MoveStatus);

    public async Task<MovePlan> PlanAsync(string pods, bool evensOut, CancellationToken cancel) =>
        (await node.GetAsync($"gossip/v1/moves/plan?pods={pods}{(evensOut ? "" : "&evenOut=false")}", cancel))
            .As(ResponseJson.Default.MovePlan);

    /// <summary>Null if the node knows of no reason, or the user may not ask.</summary>
    public async Task<string?> WhyBlockedAsync(PodMove move, CancellationToken cancel)
    {
        var path = $"gossip/v1/why/{Uri.EscapeDataString(move.Namespace)}/{Uri.EscapeDataString(move.Name)}";
        var (_, why) = await node.TryAsync(HttpMethod.Get, path, null, [HttpStatusCode.NotFound, HttpStatusCode.Forbidden], cancel);
        return why.Below("moveBlockedBecause").AsText() is { Length: > 0 } reason ? reason : null;
    }

    public async Task SetAsync(string pods, CancellationToken cancel)
    {
        if (await CreateAsync(MoveSettings.Policy, new() { [MoveSettings.Key] = pods }, cancel) is not null) return;
        var data = new JsonObject { [MoveSettings.Key] = pods, [MoveSettings.IsDefault] = null };
        await node.PatchAsync(PathOf(MoveSettings.Policy), new JsonObject { ["data"] = data }, cancel);
    }

    public Task SetDefaultAsync(CancellationToken cancel) =>
        CreateAsync(MoveSettings.Policy, new() { [MoveSettings.Key] = "replicas", [MoveSettings.IsDefault] = "true" }, cancel);

    /// <summary>For a cluster without the setting that is restored on new machines, and must behave as it did.</summary>
    public async Task RemoveDefaultAsync(bool isDryRun, CancellationToken cancel)
    {
        var (_, setting) = await node.TryAsync(
            HttpMethod.Get, PathOf(MoveSettings.Policy), null, [HttpStatusCode.NotFound, HttpStatusCode.Forbidden], cancel);
        if (setting.Below("data", MoveSettings.IsDefault) is null || setting.Below("data", MoveSettings.Key).AsText() != "replicas") return;
        // A cluster that is in use keeps its behaviour.
        var (_, pods) = await node.TryAsync(HttpMethod.Get, "api/v1/pods?limit=1", null, [HttpStatusCode.Forbidden], cancel);
        if (pods is null || pods.Items("items").Any()) return;
        var path = PathOf(MoveSettings.Policy) + (isDryRun ? "?dryRun=All" : "");
        var (_, removed) = await node.TryAsync(HttpMethod.Delete, path, null, [HttpStatusCode.NotFound, HttpStatusCode.Forbidden], cancel);
        if (removed is null) return;
        Output.Note("replicas will not move by themselves, as in the backup's cluster. To let them: 'gossip rebalance --set replicas'");
    }

    public async Task RequestAsync(IEnumerable<string> uids, CancellationToken cancel)
    {
        // The later command takes over, since the earlier one may have been killed.
        await node.TryAsync(HttpMethod.Delete, PathOf(MoveSettings.Request), null, [HttpStatusCode.NotFound], cancel);
        // Not cancelled, or a request might be left whose uid is not known.
        var created = await CreateAsync(MoveSettings.Request, new() { [MoveSettings.Key] = string.Join(',', uids) }, CancellationToken.None)
            ?? throw new CliFailure("somebody else is rebalancing the cluster: try again later");
        requestUid = created.Part("metadata").Text("uid");
    }

    /// <summary>Removes this client's own request. False if it has none, or another has replaced it.</summary>
    public async Task<bool> RemoveRequestAsync(CancellationToken cancel)
    {
        if (requestUid is null) return false;
        var options = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = requestUid } };
        var (_, removed) = await node.TryAsync(
            HttpMethod.Delete, PathOf(MoveSettings.Request), options, [HttpStatusCode.NotFound, HttpStatusCode.Conflict], cancel);
        requestUid = null;
        return removed is not null;
    }

    static string PathOf(ObjectName name) => $"{ConfigMaps}/{name.Name}";

    /// <summary>Null if it exists.</summary>
    async Task<JsonNode?> CreateAsync(ObjectName name, JsonObject data, CancellationToken cancel)
    {
        var map = new JsonObject
        {
            ["apiVersion"] = "v1",
            ["kind"] = name.Kind,
            ["metadata"] = new JsonObject { ["name"] = name.Name },
            ["data"] = data,
        };
        return (await node.TryAsync(HttpMethod.Post, ConfigMaps, map, [HttpStatusCode.Conflict], cancel)).Body;
    }
}
