using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Files;

/// <summary>Measures this node's volumes, and copies files in and out of them.</summary>
sealed class FilesFeature(VolumeContext context) : IVolumeFeature
{
    /// <summary>Takes <c>claims</c>. Sends a frame for each when it is measured, then an empty one.</summary>
    public const string Usage = "files.usage";

    /// <summary>Takes <c>claim</c> and <c>path</c>. Sends a frame when the volume is open, and then a tar archive.</summary>
    public const string Read = "files.read";

    /// <summary>Also takes <c>top</c> and <c>bind</c>. Sends the same first frame, reads an archive, and sends the result.</summary>
    public const string Write = "files.write";

    /// <summary>A replicated volume that was just bound is not mounted at once.</summary>
    static readonly TimeSpan MountTimeout = TimeSpan.FromMinutes(1), MountPoll = TimeSpan.FromMilliseconds(200);

    static readonly TimeSpan MeasureEvery = TimeSpan.FromSeconds(5);

    public string Name => "files";

    /// <summary>Keeps the size and the use of this node's volumes current in their claims.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(MeasureEvery);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (await context.Cluster.Ask(new ReportVolumeUsage([]), stop) is not OwnVolumes { Volumes: [_, ..] own }) continue;
            List<(Uid, VolumeUsage)> measured = [];
            await ChannelStream.OnThreadAsync(() =>
            {
                foreach (var volume in own)
                    if (UsageMeter.Measure(context.Store, volume) is { } usage) measured.Add((volume.Uid, usage));
            }).WaitAsync(stop);
            if (measured.Count > 0) await context.Cluster.Ask(new ReportVolumeUsage([.. measured]), stop);
        }
    }

    public async Task ServeAsync(string operation, JsonObject request, VolumeChannel channel, CancellationToken cancel)
    {
        FileTrees.CheckSystem(context.Cluster.Node);
        if (operation == Usage)
        {
            await MeasureAsync([.. request["claims"]!.AsArray().Select(ClaimOf)], channel, cancel);
            return;
        }
        var (claim, path, binds) = (ClaimOf(request["claim"]), (string)request["path"]!, (bool?)request["bind"] == true);
        if (binds) await context.WriteAsync(new BindClaim(claim), cancel);
        var volume = await context.OwnVolumeAsync(claim, cancel);
        for (var waited = TimeSpan.Zero; binds && volume.IsReplicated && waited < MountTimeout; waited += MountPoll)
            if (!Directory.Exists(context.Store.LinkOf(volume))) await Task.Delay(MountPoll, cancel);
        OpenVolume? open = null;
        await ChannelStream.OnThreadAsync(() => open = context.Store.Open(volume));
        try
        {
            await channel.WriteAsync([], cancel);
            if (operation == Read)
                await ChannelStream.SendAsync(channel, stream => ArchiveWriter.Write(open!.Directory, path, stream), cancel);
            else await ExtractAsync(open!, path, (string)request["top"]!, channel, cancel);
        }
        finally
        {
            await ChannelStream.OnThreadAsync(open!.Dispose);
        }
    }

    public static Uid ClaimOf(JsonNode? text) =>
        Uid.TryParse((string?)text ?? "") ?? throw new VolumeException("the request names no claim");

    static async Task ExtractAsync(OpenVolume volume, string path, string top, VolumeChannel channel, CancellationToken cancel)
    {
        Extracted? result = null;
        await ChannelStream.ReceiveAsync(channel, stream =>
        {
            if (OperatingSystem.IsLinux()) result = ArchiveExtractor.Extract(stream, top, volume.Directory, path);
        }, cancel);
        var skipped = new JsonArray([.. result!.Skipped.Select(name => (JsonNode)name)]);
        await channel.WriteAsync(new JsonObject { ["files"] = result.Files, ["bytes"] = result.Bytes, ["skipped"] = skipped }, cancel);
    }

    async Task MeasureAsync(Uid[] claims, VolumeChannel channel, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        var own = claims.Select(claim => view.ObjectIndex.Find(claim)?.LocalVolume).OfType<LocalVolume>();
        // Directories come last: they must be walked, and the caller does not wait for ever.
        foreach (var volume in own.OrderBy(volume => Directory.Exists(context.Store.DirectoryOf(volume))))
        {
            var frame = new JsonObject { ["claim"] = volume.Uid.ToString() };
            await ChannelStream.OnThreadAsync(() =>
            {
                var usage = UsageMeter.Measure(context.Store, volume);
                frame["used"] = usage?.Used ?? UsedBytes(volume, cancel);
                if (usage is not null) frame["usage"] = usage.ToText();
            });
            await channel.WriteAsync(frame, cancel);
        }
        await channel.WriteAsync([], cancel);
    }

    long? UsedBytes(LocalVolume volume, CancellationToken cancel)
    {
        try
        {
            return volume.IsReplicated ? ImageMounts.UsedBytesAt(context.Store.LinkOf(volume))
                : context.Store.FindFiles(volume) is not { } files ? volume.State == FilesState.New ? 0 : null
                : Directory.Exists(files) ? FileTrees.AllocatedBytes(files, cancel)
                : ImageMounts.UsedBytes(files);
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
