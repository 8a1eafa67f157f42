using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Moving;

/// <summary>Removes the copy that a move left on this node, once the owner has confirmed that it has the volume.</summary>
sealed class MoveCleanup(VolumeContext context, MoveRecords records)
{
    public const string Confirm = "move.confirm";

    static readonly TimeSpan ConfirmTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The caller has the claim's lock.</summary>
    /// <returns>The node to which the volume must still move, because others of its group already have; else null.</returns>
    /// <exception cref="IOException">The record stays for another attempt.</exception>
    public async Task<string?> SettleAsync(Uid claim, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        if (records.Find(claim) is { } record && view.ObjectIndex.Find(claim)?.LocalVolume is { } volume)
        {
            if (volume.Node == context.Cluster.Node)
            {
                if (record.Stage == MoveStage.Sending && ClaimGroup.Of(volume.Claim, view).Volumes.Any(other => other.Node == record.Peer))
                    return record.Peer;
            }
            else if (IsRemovable(record, volume, view))
            {
                await ConfirmAsync(volume, cancel);
                await RemoveFilesAsync(volume);
            }
            else
                context.Facts.Note(new NodeNote(NoteLevel.Warning, "VolumeKept", context.Store.DirectoryOf(volume),
                    $"node {volume.Node} owns this volume, but may not have what was written here. Remove these files if you need none"));
        }
        records.Remove(claim);
        return null;
    }

    /// <summary>If the volume has become replicated since, the files here may be its replica.</summary>
    public bool IsRemovable(MoveRecord record, LocalVolume volume, ClusterView view) =>
        !volume.IsReplicated && record.IsSupersededBy(volume) && !IsPathTaken(volume, view);

    /// <summary>Under Retain, claims of the same name have the same path.</summary>
    public bool IsPathTaken(LocalVolume volume, ClusterView view) => view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind)
        .Any(claim => claim.LocalVolume is { } other && other.Node == context.Cluster.Node && other.Path == volume.Path);

    public Task RemoveFilesAsync(LocalVolume volume) => ChannelStream.OnThreadAsync(() =>
    {
        if (context.Store.FindFiles(volume) is not { } files) return;
        // In one step, so that no part of a directory is left to pass for the volume.
        var trash = Path.Combine(context.Store.IncomingDirectory, $"{volume.Uid}.old");
        OwnerOnly.CreateFolder(context.Store.IncomingDirectory);
        FileTrees.Remove(trash);
        Rename(files, trash);
        FileTrees.Remove(trash);
    });

    /// <summary>Returns when the new name is on disk.</summary>
    public static void Rename(string from, string to)
    {
        // Without root, only a writable directory can get another parent.
        var mode = !Environment.IsPrivilegedProcess && new DirectoryInfo(from) is { Exists: true, LinkTarget: null } directory
            ? (int?)directory.UnixFileMode
            : null;
        if (mode is { } closed) VolumeCalls.Chmod(from, closed | (int)FileTrees.OwnerAll);
        VolumeCalls.Replace(from, to);
        if (mode is { } kept) VolumeCalls.Chmod(to, kept);
        FileCalls.Sync(Path.GetDirectoryName(from)!);
        FileCalls.Sync(Path.GetDirectoryName(to)!);
    }

    async Task ConfirmAsync(LocalVolume volume, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(ConfirmTimeout);
        try
        {
            var request = new JsonObject { ["claim"] = volume.Uid.ToString(), ["epoch"] = volume.Epoch };
            await context.Peers.CallAsync(volume.Node, Confirm, request, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new VolumeException($"node {volume.Node} did not confirm in time that it has the volume");
        }
    }
}
