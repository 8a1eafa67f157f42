using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Volumes.Files;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Moving;

/// <summary>The receiving side of a move.</summary>
sealed class MoveTarget(VolumeContext context, ClaimLocks locks, MoveRecords records, MoveCleanup cleanup)
{
    public const string Receive = "move.receive";

    /// <summary>The node's own log must still fit.</summary>
    const long SpareBytes = 64 << 20;

    static readonly TimeSpan GossipTimeout = TimeSpan.FromSeconds(10), GossipPoll = TimeSpan.FromMilliseconds(20);

    string Self => context.Cluster.Node;

    /// <summary>Responds when it can take the volume, after each pass, and when its copy is at the volume's path.</summary>
    public async Task ReceiveAsync(JsonObject request, VolumeChannel channel, CancellationToken cancel)
    {
        var (source, isImage) = ((string)request["source"]!, (bool)request["image"]!);
        using var locked = await locks.TakeAsync([FilesFeature.ClaimOf(request["claim"])], sends: false, cancel);
        var (volume, view) = await FindAsync(request, source, cancel);
        if (isImage && !ClaimImages.Possible)
            throw new VolumeException($"node {Self} cannot mount the volume's image: that needs root, loop devices and mkfs.ext4");
        // The source has just confirmed that it has the volume.
        if (records.Find(volume.Uid) is { } earlier && cleanup.IsRemovable(earlier, volume, view)) await cleanup.RemoveFilesAsync(volume);
        CheckPathIsFree(volume, view);
        OwnerOnly.CreateFolder(context.Store.IncomingDirectory);
        var (needed, free) = ((long)request["bytes"]! + SpareBytes, new DriveInfo(context.Store.IncomingDirectory).AvailableFreeSpace);
        if (needed > free)
            throw new VolumeException($"node {Self} has {free >> 20} MiB free, and needs {needed >> 20}: free some, or choose another");

        var copy = Path.Combine(context.Store.IncomingDirectory, volume.Uid.ToString());
        try
        {
            await channel.WriteAsync([], cancel);
            await VolumeReceiver.RunAsync(channel, copy, ((uint)request["user"]!, (uint)request["group"]!), cancel);
            CheckPathIsFree(volume, await context.Cluster.LookAsync(cancel));
            await ChannelStream.OnThreadAsync(() => Place(copy, volume, source, isImage));
            await channel.WriteAsync([], cancel);
        }
        finally
        {
            await ChannelStream.OnThreadAsync(() => FileTrees.Remove(copy));
        }
    }

    /// <summary>Responds if this node's own tables and disk say that it has the volume. The caller then removes its copy.</summary>
    public async Task ConfirmAsync(JsonObject request, VolumeChannel channel, CancellationToken cancel)
    {
        // The caller's copy may be the one that a running move is about to commit.
        if (locks.IsSending(FilesFeature.ClaimOf(request["claim"]))) throw new VolumeException($"node {Self} is moving the volume");
        var (volume, _) = await FindAsync(request, Self, cancel);
        if (context.Store.FindFiles(volume) is null) throw new VolumeException($"node {Self} does not have the volume's files");
        await context.WriteAsync(new ConfirmClaim(volume.Uid), cancel);
        using (var locked = locks.TryTake([volume.Uid], sends: false))
            if (locked is not null && records.Find(volume.Uid) is { Stage: MoveStage.Received }) records.Remove(volume.Uid);
        await channel.WriteAsync([], cancel);
    }

    /// <summary>Waits until this node knows the owner and epoch that the caller does. A caller with a restored disk is behind.</summary>
    async Task<(LocalVolume, ClusterView)> FindAsync(JsonObject request, string owner, CancellationToken cancel)
    {
        var (claim, epoch) = (FilesFeature.ClaimOf(request["claim"]), (uint)request["epoch"]!);
        for (var waited = TimeSpan.Zero; ; waited += GossipPoll)
        {
            var view = await context.Cluster.LookAsync(cancel);
            var volume = view.ObjectIndex.Find(claim)?.LocalVolume;
            if (volume?.Epoch == epoch && volume.Node == owner) return (volume, view);
            if (volume?.Epoch > epoch || waited > GossipTimeout)
                throw new VolumeException($"node {Self} knows another owner of the volume: see 'gossip volume list', and try again");
            await Task.Delay(GossipPoll, cancel);
        }
    }

    void CheckPathIsFree(LocalVolume volume, ClusterView view)
    {
        var found = Array.Find([context.Store.DirectoryOf(volume), context.Store.ImageOf(volume)], Path.Exists);
        if (found is not null || cleanup.IsPathTaken(volume, view))
            throw new VolumeException($"node {Self} already has files at {found ?? context.Store.DirectoryOf(volume)}, from an earlier "
                + "claim or a binding conflict. They may be the only copy: move them away or delete them, and try again");
    }

    void Place(string copy, LocalVolume volume, string source, bool isImage)
    {
        var path = isImage ? context.Store.ImageOf(volume) : context.Store.DirectoryOf(volume);
        records.Write(new MoveRecord(volume.Uid, MoveStage.Received, source, volume.Epoch + 1));
        OwnerOnly.CreateFolder(Path.GetDirectoryName(path)!);
        MoveCleanup.Rename(copy, path);
        // The namespace's directory, and the one for all claims, may be new too.
        var claims = Path.GetDirectoryName(context.Store.IncomingDirectory)!;
        FileCalls.Sync(claims);
        FileCalls.Sync(Path.GetDirectoryName(claims)!);
    }
}
