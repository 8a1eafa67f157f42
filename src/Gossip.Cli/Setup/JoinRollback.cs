using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Core.Membership;

namespace Gossip.Cli.Setup;

/// <summary>
/// The cluster's side of undoing a join. A node that just disappeared would be listed as dead, and count against the majority. So it is
/// brought to where it can say goodbye, and afterwards its Node object is deleted.
/// </summary>
sealed class JoinRollback(SetupPlan plan, NodeService service, NodeClient client)
{
    /// <summary>An interrupted command has 20 s, and the node needs some of them to stop.</summary>
    static readonly TimeSpan ContactTimeout = TimeSpan.FromSeconds(8), DeleteTimeout = TimeSpan.FromSeconds(3);

    const int MaxPeers = 3;

    static readonly string[] BuiltInPrefixes =
        ["gossip.dev/", "kubernetes.io/", "beta.kubernetes.io/", "node.kubernetes.io/", GuestRole.RoleLabel, Witness.Role];

    readonly InstalledNode node = plan.Node;
    MemberInfo[] peers = [];

    /// <param name="uninstall">Stops the node, which leaves.</param>
    /// <returns>A sentence, after a space, if the cluster may still list the node; else empty.</returns>
    public async Task<string> RunAsync(Func<Task> uninstall)
    {
        var mayHaveJoined = service.IsRunning || DataDirectory.HasStore(node.Data);
        if (mayHaveJoined) await FindPeersAsync();
        await uninstall();
        if (!mayHaveJoined) return "";
        // An earlier node of this name has left settings that are not this command's to delete.
        var isGone = peers.Length > 0 && (!plan.HasNewName || await DeleteAsync());
        return isGone ? "" : $" If the cluster still lists {node.Name}, run 'kubectl delete node {node.Name}' on one of its nodes.";
    }

    async Task FindPeersAsync()
    {
        using var timeout = new CancellationTokenSource(ContactTimeout);
        try
        {
            if (!service.IsRunning) await service.StartAsync();
            await new NodeReadiness(service, client, node.Name).UntilUpAsync(timeout.Token);
            while (true)
            {
                peers = [.. (await client.MembersAsync(timeout.Token)).Where(member => member is { Self: false, State: "Alive" })];
                if (peers.Length > 0) return;
                await Task.Delay(100, timeout.Token);
            }
        }
        catch (Exception failed) when (failed is CliFailure or OperationCanceledException or IOException)
        {
            // It leaves all the same, if it can.
        }
    }

    /// <summary>Through the seed's API if possible, which is the one most likely to be in reach.</summary>
    async Task<bool> DeleteAsync()
    {
        var seed = plan.Seed!.Seed.ToString();
        var servers = peers.Where(peer => peer.ApiUrl.StartsWith("https://", StringComparison.Ordinal) && !new Uri(peer.ApiUrl).IsLoopback)
            .OrderBy(peer => peer.Address != seed).Take(MaxPeers);
        using var timeout = new CancellationTokenSource(DeleteTimeout);
        foreach (var peer in servers)
            if (await DeleteAtAsync(peer.ApiUrl, timeout.Token)) return true;
        return false;
    }

    async Task<bool> DeleteAtAsync(string server, CancellationToken cancel)
    {
        var path = $"api/v1/nodes/{node.Name}";
        try
        {
            using var peer = new NodeClient(server, DeleteTimeout, client.Credentials);
            // A peer that has not heard the goodbye yet keeps the node.
            while (await peer.FindAsync(path, cancel) is { } listed && !HasOperatorSettings(listed))
            {
                await peer.DeleteAsync(path, cancel);
                await Task.Delay(100, cancel);
            }
            return true;
        }
        catch (Exception failed) when (failed is CliFailure or OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>An operator may label, taint or cordon a node before it joins, or after the cluster has forgotten it.</summary>
    bool HasOperatorSettings(JsonNode listed)
    {
        var hasLabel = listed["metadata"]?["labels"]?.AsObject().Any(label => !IsOwn(label.Key, "--label")) ?? false;
        var hasTaint = listed["spec"]?["taints"]?.AsArray().Any(taint => !IsOwn((string?)taint?["key"] ?? "", "--taint")) ?? false;
        return hasLabel || hasTaint || listed["metadata"]?["annotations"] is not null || listed["spec"]?["unschedulable"] is not null;
    }

    bool IsOwn(string key, string option) =>
        Array.Exists(BuiltInPrefixes, prefix => key.StartsWith(prefix, StringComparison.Ordinal))
        || Array.Exists(node.Flags.Values.GetValueOrDefault(option) ?? [], given => given.Split('=', ':')[0] == key);
}
