using System.Text.Json.Nodes;
using Gossip.Images.Layers;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Files;

/// <summary>Removes one file, link or empty directory of a volume.</summary>
sealed class RemovalFeature(VolumeContext context) : IVolumeFeature
{
    /// <summary>Takes <c>claim</c> and <c>path</c>. Sends an empty frame.</summary>
    public const string Remove = "removal.one";

    public string Name => "removal";

    public Task RunAsync(CancellationToken stop) => Task.CompletedTask;

    public async Task ServeAsync(string operation, JsonObject request, VolumeChannel channel, CancellationToken cancel)
    {
        FileTrees.CheckSystem(context.Cluster.Node);
        var volume = await context.OwnVolumeAsync(FilesFeature.ClaimOf(request["claim"]), cancel);
        await ChannelStream.OnThreadAsync(() =>
        {
            using var open = context.Store.Open(volume);
            RemoveIn(open.Directory, (string)request["path"]!);
        });
        await channel.WriteAsync([], cancel);
    }

    /// <param name="root">Links on the way to the path are resolved as if this were <c>/</c>.</param>
    internal static void RemoveIn(string root, string path)
    {
        var name = FileTrees.NameOf(ArchiveWriter.TopOf(path));
        if (name is "." or "..") throw new VolumeException("the path must end with the name of a file or directory");
        using var inside = OpenFile.At(root);
        using var found = inside.Find("/" + Path.GetDirectoryName(path.TrimEnd('/')));
        if (found is not { Type: FileType.Directory }) return;
        using var parent = OpenDirectory.At(found.Path);
        if (parent.Status(name) is { IsDirectory: true }) parent.RemoveIfEmpty(name);
        else parent.Remove(name);
        parent.SyncFileSystem();
    }
}
