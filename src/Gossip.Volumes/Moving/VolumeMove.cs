using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Claims;
using Gossip.Images.Layers;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Moving;

/// <summary>
/// The sending side of one move of local volumes. They are copied while their pods run, and the pods stop only for the last differences.
/// Until this node has written the new owner, its own files are the volumes. From then on the target's are, which are already on its disk.
/// </summary>
sealed class VolumeMove(VolumeContext context, LocalVolume[] volumes, string target, MoveProgress progress) : IAsyncDisposable
{
    const string HoldReason = "is being moved";
    const int MaxPasses = 8;

    /// <summary>So little takes less time to send than another pass takes to read.</summary>
    const long SmallPass = 16 << 20;

    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100), UnmountPoll = TimeSpan.FromMilliseconds(10);
    static readonly TimeSpan UnmountTimeout = TimeSpan.FromSeconds(15);

    readonly List<Copy> copies = [];
    long total;
    int passes;

    /// <summary>How long the volumes were closed to their pods.</summary>
    public TimeSpan Held { get; private set; }

    /// <exception cref="IOException">The target does not take them. Nothing has changed.</exception>
    public async Task ConnectAsync(CancellationToken cancel)
    {
        var files = new string[volumes.Length];
        await ChannelStream.OnThreadAsync(() =>
        {
            foreach (var (index, volume) in volumes.Index())
            {
                if (context.Store.FindFiles(volume) is null) context.Store.Open(volume).Dispose(); // creates it, or says that it is lost
                total += FileTrees.AllocatedBytes(files[index] = context.Store.FindFiles(volume)!, cancel);
            }
        });
        foreach (var (volume, path) in volumes.Zip(files))
        {
            // Also shows, before any pod stops, that this node can write its log.
            await context.WriteAsync(new ConfirmClaim(volume.Uid), cancel);
            var channel = await context.Peers.OpenAsync(target, MoveTarget.Receive, new JsonObject
            {
                ["claim"] = volume.Uid.ToString(),
                ["epoch"] = volume.Epoch,
                ["source"] = volume.Node,
                ["image"] = File.Exists(path),
                ["bytes"] = total,
                ["user"] = FileCalls.User(),
                ["group"] = FileCalls.Group(),
            }, cancel);
            copies.Add(new Copy(File.Exists(path) ? path : null, channel, new VolumeSender(path, channel)));
            await channel.ReadAsync(cancel);
        }
    }

    /// <summary>Copies while the pods run, for as long as the differences shrink.</summary>
    public async Task CatchUpAsync(CancellationToken cancel)
    {
        for (var (round, before) = (0, long.MaxValue); round < MaxPasses; round++)
        {
            if (passes == 0) progress.Begin(MoveProgress.Copying, $"to {target}", total);
            else progress.Begin(MoveProgress.Copying, $"what has changed, pass {passes + 1}");
            await ChannelStream.OnThreadAsync(FlushImages);
            var sent = await PassAsync(cancel);
            if (sent < SmallPass || sent > before / 4 * 3) return;
            before = sent;
        }
    }

    /// <summary>Stops the pods, sends the rest and commits.</summary>
    /// <param name="findObstacle">What to wait for before the pods stop; null for nothing. It throws to end the move.</param>
    public async Task SwitchAsync(Func<Task<string?>> findObstacle, CancellationToken cancel)
    {
        await CloseGateAsync(findObstacle, cancel);
        var (hasMoved, clock) = (false, Stopwatch.StartNew());
        progress.Begin(MoveProgress.Stopping, "the pods");
        var holds = Array.ConvertAll(volumes, volume => context.HoldAsync(volume.Uid, HoldReason, cancel));
        try
        {
            await Task.WhenAll(holds);
            await UntilUnmountedAsync(cancel);
            progress.Begin(MoveProgress.Syncing, "the last changes");
            await PassAsync(cancel);
            foreach (var copy in copies) await copy.Sender.EndAsync(cancel);
            foreach (var copy in copies) await copy.Channel.ReadAsync(cancel);
            progress.Begin(MoveProgress.Committing, $"the move to {target}");
            // Not cancelled: the pods must stay stopped until the outcome is known.
            await context.WriteAsync(new TransferClaims([.. volumes.Select(one => (one.Uid, one.Epoch))], target), CancellationToken.None);
            hasMoved = true;
        }
        finally
        {
            foreach (var hold in holds.Where(hold => hold.IsCompletedSuccessfully)) await (await hold).DisposeAsync();
            foreach (var volume in volumes) context.Store.Gate.Reopen(volume, hasMoved);
            Held = clock.Elapsed;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var copy in copies)
        {
            await copy.Channel.DisposeAsync();
            copy.Sender.Dispose();
        }
    }

    async Task CloseGateAsync(Func<Task<string?>> findObstacle, CancellationToken cancel)
    {
        for (var hasWaited = false; ;)
        {
            var obstacle = await findObstacle();
            if (obstacle is null && context.Store.Gate.IsUsed(volumes)) obstacle = "a backup or copy of the volume";
            if (obstacle is null && !hasWaited && context.Store.Gate.TryClose(volumes)) return;
            if (obstacle is not null)
            {
                progress.Begin(MoveProgress.Waiting, $"for {obstacle}");
                await Task.Delay(Poll, cancel);
            }
            else if (hasWaited) await CatchUpAsync(cancel);
            hasWaited = obstacle is not null;
        }
    }

    async Task<long> PassAsync(CancellationToken cancel)
    {
        var sent = 0L;
        passes++;
        foreach (var copy in copies) sent += await copy.Sender.PassAsync(progress.Add, cancel);
        return sent;
    }

    /// <summary>What is still in a mounted file system's cache would otherwise be left for the last pass.</summary>
    void FlushImages()
    {
        foreach (var image in copies.Select(copy => copy.Image).OfType<string>())
            try
            {
                using var mount = ImageMounts.FindMount(image) is { } path ? OpenDirectory.At(path) : null;
                mount?.SyncFileSystem();
            }
            catch (IOException)
            {
                // Its pod has just ended, and unmounting flushes it too.
            }
    }

    async Task UntilUnmountedAsync(CancellationToken cancel)
    {
        var clock = Stopwatch.StartNew();
        foreach (var image in copies.Select(copy => copy.Image).OfType<string>())
            while (ImageMounts.IsMounted(image))
            {
                if (clock.Elapsed > UnmountTimeout)
                    throw new VolumeException($"{image} is still mounted on node {context.Cluster.Node}, though its pods have stopped. "
                        + "'losetup --associated' names its device: unmount that, and try again");
                await Task.Delay(UnmountPoll, cancel);
            }
    }

    /// <param name="Image">Null for a directory.</param>
    sealed record Copy(string? Image, VolumeChannel Channel, VolumeSender Sender);
}
