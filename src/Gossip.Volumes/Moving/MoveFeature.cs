using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Images.Layers;
using Gossip.Volumes.Files;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Moving;

/// <summary>Serves both sides of moves, and settles those that were interrupted.</summary>
sealed class MoveFeature : IVolumeFeature
{
    /// <summary>Takes a <see cref="MoveOrder"/>. Sends the frames of <see cref="MoveProgress"/>, and then one with <c>done</c>.</summary>
    public const string Start = "move.start";

    static readonly TimeSpan SettleInterval = TimeSpan.FromSeconds(1), FinishInterval = TimeSpan.FromSeconds(10);

    readonly ClaimLocks locks = new();
    readonly TaskCompletionSource started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly SemaphoreSlim recorded = new(0);
    readonly Dictionary<Uid, string> reported = [];
    readonly VolumeContext context;
    readonly MoveRecords records;
    readonly MoveCleanup cleanup;
    readonly MoveTarget target;

    public MoveFeature(VolumeContext context)
    {
        this.context = context;
        records = new MoveRecords(context.Store);
        cleanup = new MoveCleanup(context, records);
        target = new MoveTarget(context, locks, records, cleanup);
    }

    public string Name => "move";

    public async Task RunAsync(CancellationToken stop)
    {
        if (!Libc.IsSupported) return;
        if (Directory.Exists(context.Store.IncomingDirectory))
            await TryAsync(Uid.None, () => ChannelStream.OnThreadAsync(() => FileTrees.Remove(context.Store.IncomingDirectory)));
        started.SetResult();
        while (true)
        {
            Uid[] claims = [];
            await TryAsync(Uid.None, () => Task.FromResult(claims = [.. records.Claims]));
            if (claims.Length == 0)
            {
                reported.Clear();
                await recorded.WaitAsync(stop);
                continue;
            }
            await Task.Delay(SettleInterval, stop);
            if (!context.Cluster.IsSynced()) continue;
            foreach (var claim in claims) await TryAsync(claim, () => SettleAsync(claim, stop));
        }
    }

    public async Task ServeAsync(string operation, JsonObject request, VolumeChannel channel, CancellationToken cancel)
    {
        FileTrees.CheckSystem(context.Cluster.Node);
        await started.Task.WaitAsync(cancel);
        try
        {
            await (operation switch
            {
                Start => MoveAsync(request, channel, cancel),
                MoveTarget.Receive => target.ReceiveAsync(request, channel, cancel),
                MoveCleanup.Confirm => target.ConfirmAsync(request, channel, cancel),
                _ => throw new VolumeException($"node {context.Cluster.Node} does not support {operation}: upgrade it"),
            });
        }
        finally
        {
            if (recorded.CurrentCount == 0) recorded.Release();
        }
    }

    async Task MoveAsync(JsonObject request, VolumeChannel channel, CancellationToken cancel)
    {
        var move = new GroupMove(context, locks, records, cleanup, new MoveOrder(
            FilesFeature.ClaimOf(request["claim"]), (string)request["node"]!, (bool?)request["budgets"] == true,
            (bool?)request["onlyReplicated"] == true));
        var reporting = move.Progress.SendAsync(channel, cancel);
        JsonObject result;
        try
        {
            result = await move.RunAsync(cancel);
        }
        catch (Gossip.Node.Streams.ConnectionLost lost)
        {
            throw new VolumeException($"lost the connection to the target ({lost.Message}): check that it runs, and try again");
        }
        finally
        {
            move.Progress.End();
            await reporting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await channel.WriteAsync(result, cancel);
    }

    async Task SettleAsync(Uid claim, CancellationToken stop)
    {
        string? unfinished;
        using (var locked = locks.TryTake([claim], sends: false))
            unfinished = locked is null ? null : await cleanup.SettleAsync(claim, stop);
        if (unfinished is null) return;
        try
        {
            // A part of its group has moved, so its pods can run nowhere until it follows.
            await new GroupMove(context, locks, records, cleanup, new MoveOrder(claim, unfinished)).RunAsync(stop);
        }
        catch (IOException)
        {
            await Task.Delay(FinishInterval, stop);
            throw;
        }
    }

    /// <summary>Logs each error once.</summary>
    async Task TryAsync(Uid claim, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            if (reported.GetValueOrDefault(claim) != error.Message)
                context.Facts.Note(new NodeNote(NoteLevel.Warning, "MoveUnfinished", claim.ToString(), reported[claim] = error.Message));
        }
    }
}
