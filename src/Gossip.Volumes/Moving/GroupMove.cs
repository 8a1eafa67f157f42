using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Peers;

namespace Gossip.Volumes.Moving;

/// <param name="Node">Empty to let the owner choose.</param>
/// <param name="RespectsBudgets">Wait until disruption budgets allow the pods to stop.</param>
/// <param name="OnlyReplicated">Fail instead of copying a local volume.</param>
sealed record MoveOrder(Uid Claim, string Node, bool RespectsBudgets = false, bool OnlyReplicated = false);

/// <summary>Moves this node's part of a <see cref="ClaimGroup"/>.</summary>
sealed class GroupMove(VolumeContext context, ClaimLocks locks, MoveRecords records, MoveCleanup cleanup, MoveOrder order)
{
    static readonly TimeSpan BudgetPoll = TimeSpan.FromMilliseconds(250);

    readonly JsonArray warnings = [];
    LocalVolume[] volumes = [];
    string target = order.Node;
    TimeSpan? held;

    public MoveProgress Progress { get; } = new();

    string Self => context.Cluster.Node;

    /// <returns>The last frame.</returns>
    public async Task<JsonObject> RunAsync(CancellationToken cancel)
    {
        var claim = (await context.OwnVolumeAsync(order.Claim, cancel)).Claim;
        var view = await context.Cluster.LookAsync(cancel);
        volumes = [.. ClaimGroup.Of(claim, view).Volumes.Where(volume => volume.Node == Self)];
        if (!volumes.Any(volume => volume.Uid == order.Claim)) throw new VolumeException($"claim {claim.Name} has changed: try again");
        LocalVolume[] local = [.. volumes.Where(volume => !volume.IsReplicated)];
        if (order.OnlyReplicated && local is [var other, ..])
            throw new VolumeException($"it must stay with claim {other.Claim.Name}, which is not replicated");
        using var locked = await locks.TakeAsync([.. local.Select(volume => volume.Uid)], sends: true, cancel);
        var rules = await CheckAsync(cancel);
        if (local.Length == 0) await MoveReplicatedAsync(cancel);
        else
        {
            await MoveAllAsync(local, rules, cancel);
            await CleanUpAsync(local, cancel);
        }
        return new JsonObject
        {
            ["done"] = true,
            ["from"] = Self,
            ["node"] = target,
            ["claims"] = new JsonArray([.. volumes.Select(volume => (JsonNode)volume.Claim.Name)]),
            ["heldSeconds"] = held is { } time ? Math.Round(time.TotalSeconds, 3) : null,
            ["warnings"] = warnings,
        };
    }

    /// <summary>Again before the pods stop, because a copy may take hours.</summary>
    async Task<MoveRules> CheckAsync(CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        var group = ClaimGroup.Of(volumes[0].Claim, view);
        var rules = new MoveRules(group, view);
        if (group.Volumes.FirstOrDefault(now => now.Node == Self && volumes.All(known => known.Uid != now.Uid)) is { } added)
            throw new VolumeException($"claim {added.Claim.Name} must now move with it: try again");
        return (rules.WhyNotMovable(target) ?? (target.Length > 0 ? rules.WhyNot(target) : null)) is { } why
            ? throw new VolumeException(why)
            : rules;
    }

    async Task<string?> FindObstacleAsync(CancellationToken cancel) =>
        await CheckAsync(cancel) is var rules && order.RespectsBudgets && rules.BlockingBudget() is { } budget
            ? $"disruption budget {budget}"
            : null;

    async Task MoveAllAsync(LocalVolume[] local, MoveRules rules, CancellationToken cancel)
    {
        await using var move = await ConnectAsync(local, rules, cancel);
        await WriteRecordsAsync(local, MoveStage.Sending);
        await move.CatchUpAsync(cancel);
        if (local.Length < volumes.Length) await MoveReplicatedAsync(cancel);
        await move.SwitchAsync(() => FindObstacleAsync(cancel), cancel);
        held = move.Held;
    }

    /// <summary>Only a node itself knows its free space, and whether it can mount an image.</summary>
    async Task<VolumeMove> ConnectAsync(LocalVolume[] local, MoveRules rules, CancellationToken cancel)
    {
        List<string> errors = [];
        foreach (var node in target.Length > 0 ? [target] : rules.Targets(Self))
        {
            var move = new VolumeMove(context, local, target = node, Progress);
            try
            {
                await (rules.WhyNot(node) is { } why ? throw new VolumeException(why) : move.ConnectAsync(cancel));
                return move;
            }
            catch (Exception error)
            {
                await move.DisposeAsync();
                if (error is not IOException || order.Node.Length > 0) throw;
                errors.Add(error.Message);
            }
        }
        throw new VolumeException(errors.Count == 0
            ? "there is no other node: join one first"
            : $"no other node can take it: {string.Join("; ", errors.Distinct().Take(5))}");
    }

    async Task MoveReplicatedAsync(CancellationToken cancel)
    {
        while (await FindObstacleAsync(cancel) is { } obstacle)
        {
            Progress.Begin(MoveProgress.Waiting, $"for {obstacle}");
            await Task.Delay(BudgetPoll, cancel);
        }
        LocalVolume[] replicated = [.. volumes.Where(volume => volume.IsReplicated)];
        if (target.Length == 0) target = ChooseTarget(replicated[0], await CheckAsync(cancel));
        Progress.Begin(MoveProgress.Copying, $"{string.Join(", ", replicated.Select(volume => volume.Claim.Name))} to {target}");

        // All at once, because none is handed over before all have arrived.
        var options = new ParallelOptions { MaxDegreeOfParallelism = replicated.Length, CancellationToken = cancel };
        await Parallel.ForEachAsync(replicated, options, async (volume, stop) =>
        {
            var request = new JsonObject { ["claim"] = volume.Uid.ToString(), ["node"] = target };
            await using var channel = await context.Peers.OpenAsync(Self, Replication.ReplicationFeature.Move, request, stop);
            while (await channel.ReadAsync(stop) is var frame && (bool?)frame["done"] != true)
                if ((long?)frame["total"] is > 0 and var total) Progress.Set((long?)frame["copied"] ?? 0, total);
        });
    }

    /// <summary>The replica's node needs no copy, unless the pods could not run there.</summary>
    string ChooseTarget(LocalVolume volume, MoveRules rules)
    {
        if (volume.Replica is not { Node.Length: > 0 } replica)
            throw new VolumeException($"no other node can take the volume of {volume.Claim.Name}: {volume.Replica?.Problem}");
        string[] nodes = [replica.Node, replica.Successor, .. rules.Targets(Self).Where(rules.CanReplicate)];
        return Array.Find(nodes, node => rules.WhyNot(node) is null) ?? throw new VolumeException(rules.WhyNot(replica.Node)!);
    }

    async Task CleanUpAsync(LocalVolume[] local, CancellationToken cancel)
    {
        try
        {
            await WriteRecordsAsync(local, MoveStage.Sent);
            Progress.Begin(MoveProgress.Cleaning, $"up on {Self}");
            foreach (var volume in local) await cleanup.SettleAsync(volume.Uid, cancel);
        }
        catch (IOException error)
        {
            warnings.Add((JsonNode)$"node {Self} keeps its old copy until {target} confirms that it has the volume: {error.Message}");
        }
    }

    Task WriteRecordsAsync(LocalVolume[] local, MoveStage stage) => ChannelStream.OnThreadAsync(() =>
    {
        foreach (var volume in local) records.Write(new MoveRecord(volume.Uid, stage, target, volume.Epoch + 1));
    });
}
