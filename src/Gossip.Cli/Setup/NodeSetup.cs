using System.Diagnostics;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Doctor;
using Gossip.Kubernetes.Draining;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>The result of <c>gossip init</c> and <c>gossip join</c>, as <c>--json</c> prints it.</summary>
/// <param name="Status">created, updated or unchanged.</param>
sealed record SetupReport(
    string Node, string Status, string Address, string Api, ServiceKind Service, string Data, string KeyFile, string Log,
    IReadOnlyList<string> Kubeconfigs, int Members, string JoinCommand)
{
    /// <summary>The first of the pool, if a node holds it.</summary>
    public string? FloatingAddress { get; init; }

    public bool Witness { get; init; }

    /// <summary>The UDP port of WireGuard; 0 for a witness.</summary>
    public int TunnelPort { get; init; }
}

/// <summary>Performs a <see cref="SetupPlan"/>. If the node does not come up, the machine is put back as it was.</summary>
/// <param name="floating">Addresses to add to the pool.</param>
sealed class NodeSetup(NodePaths paths, SetupPlan plan, string[] floating)
{
    static readonly TimeSpan VoterTimeout = TimeSpan.FromSeconds(45);

    readonly InstalledNode node = plan.Node;
    readonly NodeService service = new(paths, plan.Node);
    readonly bool hadKey = File.Exists(paths.KeyFile), hadLog = File.Exists(paths.Log);
    readonly bool hadData = DataDirectory.Entries(plan.Node.Data).Any();

    bool CreatesCluster => plan.IsNew && !hadData && !node.Flags.Has("--join");

    /// <summary>Data that no installed node has left behind may be that of a member, which must stay one.</summary>
    bool IsNewMember => plan is { IsNew: true, Seed: not null } && (!hadData || plan.Before is { HasLeft: true });

    bool IsUpdate => !plan.IsNew && (plan.ReplacesKey || !plan.Before!.Words(paths).SequenceEqual(node.Words(paths)));

    public async Task<SetupReport> RunAsync(CancellationToken cancel)
    {
        await MachineCheck.WarnAsync(node.AllFlags, cancel);
        using var client = new NodeClient(node.ApiUrl.ToString(), credentials: ApiCredentials.Of(plan.Key.Keyring));
        IReadOnlyList<MemberInfo> members;
        string? first;
        try
        {
            await StartAsync(client, cancel);
            await new JoinedCheck(plan, paths, client).RunAsync(cancel);
            members = await client.MembersAsync(cancel);
            // With discovery, even init may have found an existing cluster.
            if (CreatesCluster && members.Count == 1) await new MoveClient(client).SetDefaultAsync(cancel);
            first = await FloatAsync(client, cancel);
            if (node.IsWitness) await UntilVoterAsync(client, members, cancel);
        }
        catch (Exception error)
        {
            var log = await service.RecentLogAsync();
            var leftover = "";
            if (IsNewMember) leftover = await new JoinRollback(plan, service, client).RunAsync(UndoAsync);
            else await UndoAsync();
            var kept = plan.ReplacesKey ? "The node's settings are unchanged, except for its key" : "The node's settings are unchanged";
            var outcome = $"{(plan.IsNew ? "Nothing was installed" : kept)}.{leftover}";
            if (cancel.IsCancellationRequested) throw new CliFailure($"interrupted. {outcome}", 130);
            if (error is not (CliFailure or IOException or UnauthorizedAccessException)) throw;
            throw new CliFailure($"{error.Message.TrimEnd('.')}. {outcome}", 1, [.. (error as CliFailure)?.Details ?? [], .. log]);
        }
        var current = node with { FloatingAddress = first };
        if (!plan.IsNew) await AdminKubeconfig.MoveAsync(plan.Before!, current.KubeconfigUrl);
        var address = members.First(member => member.Self).Address;
        return new SetupReport(
            node.Name, plan.IsNew ? "created" : IsUpdate ? "updated" : "unchanged", address, node.ApiUrl.GetLeftPart(UriPartial.Authority),
            node.Service, node.Data, paths.KeyFile, service.Log,
            node.IsWitness ? [] : await AdminKubeconfig.WriteAsync(current, plan.Key.Keyring),
            members.Count(member => member.State == "Alive"),
            JoinCommand(address, node.Cluster) + (node.Flags.Transport == TransportKind.Lidgren ? " --transport lidgren" : ""))
        {
            FloatingAddress = first,
            Witness = node.IsWitness,
            TunnelPort = node.IsWitness ? 0 : (await NetworkInfo.ReadAsync(client, cancel)).TunnelPort,
        };
    }

    /// <summary>Whoever has installed a witness may pull a plug next.</summary>
    async Task UntilVoterAsync(NodeClient client, IReadOnlyList<MemberInfo> members, CancellationToken cancel)
    {
        var hasThree = members.Count(member => member is { State: "Alive", Guest: false }) >= 3;
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(200, cancel))
        {
            var voters = (await client.GetAsync("gossip/v1/voters", cancel)).Texts("voters");
            if (voters.Length >= 3 && voters.Contains(node.Name)) return;
            if (hasThree && voters.Length is 1 or 2 && clock.Elapsed < VoterTimeout) continue;
            Output.Note(!hasThree ? "the witness gets its vote when the cluster has two other nodes"
                : voters.Length >= 3 ? $"the cluster has enough voters ({string.Join(", ", voters)}), so the witness is a spare"
                : "warning: the cluster does not have three voters yet: see 'gossip voters'");
            return;
        }
    }

    /// <returns>The pool's first address; null unless a node holds it.</returns>
    async Task<string?> FloatAsync(NodeClient client, CancellationToken cancel)
    {
        // A witness does not serve the pool.
        if (node.IsWitness && floating.Length == 0) return null;
        var wasEmpty = floating.Length > 0 && (await AddressPool.ReadAsync(client, cancel)).Addresses.Count == 0;
        if (floating.Length > 0) await AddressPool.ChangeAsync(client, "add", floating, cancel);
        if ((await AddressPool.UntilHeldAsync(client, cancel)).Addresses is not [var first, ..]) return null;
        if (first.Holder.Length > 0) return first.Address;
        var problem = first.Problem.Length > 0 ? first.Problem : $"no node holds the floating address {first.Address} yet";
        if (wasEmpty && first.Problem.Length > 0)
        {
            await AddressPool.ChangeAsync(client, "remove", floating, cancel);
            throw new CliFailure(problem);
        }
        Output.Note($"warning: {problem}");
        return null;
    }

    internal static string JoinCommand(string address, string cluster)
    {
        var port = $":{GossipOptions.DefaultPort}";
        var seed = address.EndsWith(port, StringComparison.Ordinal) && address[0] != '[' ? address[..^port.Length] : address;
        return $"gossip join {ShellWord.Quote(seed)}{(cluster == "gossip" ? "" : $" --cluster={ShellWord.Quote(cluster)}")}";
    }

    async Task StartAsync(NodeClient client, CancellationToken cancel)
    {
        if (IsUpdate) await new NodeService(paths, plan.Before!).StopAsync();
        if (!service.IsRunning) Output.Note($"starting node {node.Name} on {node.Bind}");
        if (plan.ReplacesKey) MissedRotation.Install(plan.Key, node, paths);
        else plan.Key.Install(paths);
        node.Save(paths);
        OwnerOnly.CreateFolder(node.Data);
        File.Delete(NodePaths.LeaveMarker(node.Data));
        await service.StartAsync();
        var readiness = new NodeReadiness(service, client, node.Name);
        await readiness.UntilUpAsync(cancel);
        if (!plan.IsNew && plan.Seed is null) return;
        if (!await readiness.UntilReadyAsync(needsPeer: plan.Seed is not null, cancel))
            throw new CliFailure(plan.Seed is null || readiness.HasPeer
                ? $"the node did not become ready{readiness.Reason}"
                : NodeReadiness.NotJoined(plan.Seed, node));
        // A node of this name that left earlier was drained, and its cordon is still there.
        if (plan.IsNew && !node.IsWitness && (await client.GetAsync($"gossip/v1/nodes/{node.Name}/pods", cancel)).Flag("unschedulable"))
            await client.PatchAsync(Drain.PathOfNode(node.Name), Drain.CordonPatch(isOn: false), cancel);
    }

    async Task UndoAsync()
    {
        if (!plan.IsNew)
        {
            if (!IsUpdate) return;
            await service.StopAsync();
            plan.Before!.Save(paths);
            await new NodeService(paths, plan.Before).StartAsync();
            return;
        }
        // A data directory from before may have running pods, or belong to a node that is running.
        if (hadData && !IsNewMember)
        {
            await service.StopAsync();
            await service.UninstallAsync();
        }
        else await NodeTeardown.RunAsync(node, service);
        if (!hadData) DataDirectory.Delete(node.Data);
        if (plan.Before is { } kept) kept.Save(paths);
        else File.Delete(paths.SettingsFile);
        if (!hadKey) File.Delete(paths.KeyFile);
        if (!hadLog && File.Exists(paths.Log)) File.Delete(paths.Log);
    }
}
