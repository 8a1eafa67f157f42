using Gossip.Cli.Client;
using Gossip.Cli.Display;

namespace Gossip.Cli.Setup;

/// <summary>The result of <c>gossip leave</c>, as <c>--json</c> prints it.</summary>
/// <param name="Node">Null if nothing was installed.</param>
/// <param name="KeptData">The data directory, if it and the key were kept.</param>
/// <param name="Voters">Of the remaining cluster, if known.</param>
sealed record LeaveReport(string? Node, string? KeptData, string? KeptBecause, IReadOnlyList<string> Voters);

/// <summary>Takes an installed node out of its cluster and off this machine. Each step can be repeated after an interruption.</summary>
sealed class NodeRemoval(NodePaths paths, InstalledNode node)
{
    readonly NodeService service = new(paths, node);

    public required TimeSpan DrainTimeout { get; init; }

    public required bool IsForced { get; init; }

    public required bool DeletesData { get; init; }

    /// <inheritdoc cref="ClusterDeparture.DeletesFiles"/>
    public bool DeletesFiles { get; init; }

    /// <summary>Evicts pods without waiting for their replacements.</summary>
    public bool StopsFirst { get; init; }

    public VolumeChoice Volumes { get; init; }

    public async Task<LeaveReport> RunAsync(CancellationToken cancel)
    {
        var departure = node.HasLeft ? null : await DepartAsync(cancel);
        if (!node.HasLeft)
        {
            Output.Note($"stopping {node.Name}");
            await NodeTeardown.RunAsync(node, service);
            await AdminKubeconfig.RemoveAsync(node);
            node = node with { HasLeft = true, WasLast = departure?.IsLast == true };
            node.Save(paths);
        }
        var voters = departure is { IsLast: false } ? departure.Voters : [];
        if ((DeletesData ? Unmoved(departure) : ReasonToKeep(departure)) is { } reason)
            return new LeaveReport(node.Name, node.Data, reason, voters);
        DataDirectory.Delete(node.Data);
        foreach (var file in (string[])[paths.Log, paths.KeyFile, RetiredKeys.FileOf(paths.KeyFile), paths.SettingsFile])
            if (File.Exists(file)) File.Delete(file);
        return new LeaveReport(node.Name, null, null, voters);
    }

    /// <summary>Whoever asks to move the volumes does not mean to delete one. Replicas count as moved only in this run.</summary>
    string? Unmoved(ClusterDeparture? departure) => (departure?.Volumes ?? Volumes) == VolumeChoice.Move
        && DataDirectory.Claims(node.Data, departure?.OwnedElsewhere) is [_, ..] claims
            ? $"no other node has confirmed that it has these claims: {string.Join(", ", claims.Distinct())}"
            : null;

    string? ReasonToKeep(ClusterDeparture? departure) =>
        DataDirectory.Claims(node.Data) is { Length: > 0 } claims
            ? $"it {(DataDirectory.HasReplicas(node.Data) ? "may hold" : "holds")} the only copy of these claims: "
                + string.Join(", ", claims.Distinct())
        : departure is { OnlyImages: [_, ..] images } ? $"it holds the only copy of these images: {string.Join(", ", images)}"
        : node.WasLast ? "it holds the last copy of the cluster"
        : departure is not { HasReplica: true } ? "it may hold the last copy of the cluster"
        : !node.OwnsData ? "it existed before the node was installed"
        : null;

    /// <returns>Null if the node is not running and the user forces it out.</returns>
    async Task<ClusterDeparture?> DepartAsync(CancellationToken cancel)
    {
        if (IsForced && !service.IsRunning && Volumes != VolumeChoice.Move)
        {
            Output.Note($"warning: {node.Name} is not running, so the others will see it as dead. "
                + $"If it is a voter, run 'gossip voters remove {node.Name}' on one of them");
            return null;
        }
        var credentials = ApiCredentials.Of(ClusterKey.Read(paths.KeyFile, paths.KeyFile).Keyring);
        using var client = new NodeClient(node.ApiUrl.ToString(), credentials: credentials);
        if (!service.IsRunning) await StartAsync(client, cancel);
        var departure = new ClusterDeparture(client, credentials, node.Name, DrainTimeout)
        {
            Volumes = Volumes,
            DeletesData = DeletesData,
            DeletesFiles = DeletesFiles,
            StopsFirst = StopsFirst,
        };
        await departure.RunAsync(IsForced, cancel);
        return departure;
    }

    async Task StartAsync(NodeClient client, CancellationToken cancel)
    {
        Output.Note($"{node.Name} is not running: starting it, so that it can leave the cluster");
        var readiness = new NodeReadiness(service, client, node.Name);
        try
        {
            await service.StartAsync();
            await readiness.UntilUpAsync(cancel);
            await readiness.UntilReadyAsync(needsPeer: false, cancel); // if it is not, the departure says why
        }
        catch (CliFailure failure)
        {
            throw new CliFailure($"{failure.Message}. To remove it anyway, add --force", 1, await service.RecentLogAsync());
        }
    }
}
