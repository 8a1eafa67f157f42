using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Backups;

/// <summary>
/// Removes the pods of templates that are newer than the backup, which could migrate its data. A rolling update keeps them until their
/// successors are ready, and then both would start together.
/// </summary>
/// <param name="written">The objects that the restore has written.</param>
sealed class WorkloadRollback(NodeClient node, BackupClient client, IReadOnlyList<JsonObject> written)
{
    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200), MaxWait = TimeSpan.FromMinutes(2);

    readonly Dictionary<ObjectName, JsonObject> documents = written.DistinctBy(BackupScope.NameOf).ToDictionary(BackupScope.NameOf);

    /// <summary>Returns when the backup's workloads have only the backup's templates on these claims.</summary>
    /// <exception cref="CliFailure">They still have others.</exception>
    public async Task PerformAsync(string at, string[] claims, CancellationToken cancel)
    {
        var users = await UsersAsync();
        foreach (var user in users.Where(user => !documents.ContainsKey(user.Name) && documents.Keys.Any(IsWorkload)))
            Output.Note($"warning: {user.Name} is not in the backup, and now uses a restored volume");
        var forced = Array.FindAll(Outdated(), name => name.Kind is DeploymentKind.Kind or StatefulSetKind.Kind or DaemonSetKind.Kind);
        foreach (var name in forced)
            await SetStrategyAsync(name, isPaused: null, name.Kind == DeploymentKind.Kind
                ? new JsonObject { ["type"] = "Recreate" }
                : new JsonObject { ["type"] = "RollingUpdate", ["rollingUpdate"] = new JsonObject { ["maxUnavailable"] = "100%" } });
        for (var clock = Stopwatch.StartNew(); Outdated().Length > 0 && clock.Elapsed < MaxWait; users = await UsersAsync())
            await Task.Delay(Poll, cancel);
        foreach (var name in forced)
            await SetStrategyAsync(name, documents[name].Below("spec", "paused"), documents[name].Below("spec", StrategyField(name)));
        if (Outdated() is [var stuck, ..])
            throw new CliFailure($"{stuck} still has pods that are newer than the backup: delete them, and check its rollout");

        ObjectName[] Outdated() => [.. users.Where(user => user.IsOutdated && documents.ContainsKey(user.Name)).Select(user => user.Name)];

        bool IsWorkload(ObjectName name) => ClaimDocuments.TemplateOf(documents[name]) is not null;

        async Task<(ObjectName Name, bool IsOutdated)[]> UsersAsync()
        {
            var request = new JsonObject { ["node"] = at, ["claims"] = new JsonArray([.. claims.Select(claim => (JsonNode)claim)]) };
            return [.. (await client.CallAsync("filled", request, cancel) as JsonArray ?? [])
                .Select(one => (new ObjectName(one.Text("kind"), one.Text("namespace"), one.Text("name")), one.Flag("isOutdated")))];
        }

        // A merge patch keeps every field that it does not name.
        Task SetStrategyAsync(ObjectName name, JsonNode? isPaused, JsonNode? strategy)
        {
            var rolling = strategy.Below("rollingUpdate") is not { } limits ? null : new JsonObject(
                from key in (string[])["maxSurge", "maxUnavailable", "partition"]
                select KeyValuePair.Create(key, limits[key]?.DeepClone()));
            var spec = new JsonObject
            {
                ["paused"] = isPaused?.DeepClone(),
                [StrategyField(name)] = strategy is null
                    ? null
                    : new JsonObject { ["type"] = strategy["type"]?.DeepClone(), ["rollingUpdate"] = rolling },
            };
            var path = $"apis/apps/v1/namespaces/{name.Namespace}/{name.Kind.ToLowerInvariant()}s/{name.Name}";
            return node.PatchAsync(path, new JsonObject { ["spec"] = spec }, cancel);
        }
    }

    static string StrategyField(ObjectName workload) => workload.Kind == DeploymentKind.Kind ? "strategy" : "updateStrategy";
}
