using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>Runs a <see cref="VolumeController"/> for each replicated volume of which this node has, or is to have, a copy.</summary>
sealed class ReplicationFeature(VolumeContext context) : IVolumeFeature
{
    public const string Move = "replica.move", Promote = "replica.promote";

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), IdlePause = TimeSpan.FromSeconds(2);
    static readonly TimeSpan ConvertEvery = TimeSpan.FromSeconds(10), MoveStart = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<Uid, Lazy<Running>> running = [];
    readonly CancellationTokenSource stopping = new();
    long convertAt;

    sealed record Running(VolumeController Controller, CancellationTokenSource End, Task Task);

    public bool IsAble { get; } = ReplicaPrograms.Missing().Length == 0;

    public string Name => "replica";

    /// <summary>Ends the daemons and mounts of a data directory whose node has stopped. The images stay.</summary>
    public static async Task RemoveAllAsync(string dataDirectory)
    {
        foreach (var directory in DirectoriesIn(new VolumeStore(dataDirectory))) await new DataPath(directory).RemoveAsync();
    }

    public async Task RunAsync(CancellationToken stop)
    {
        await using var link = stop.Register(stopping.Cancel);
        try
        {
            for (var failure = ""; ; await Task.Delay(running.IsEmpty ? IdlePause : Pause, stop))
                try
                {
                    await ReconcileAsync(stop);
                }
                catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
                {
                    if (failed.Message != failure)
                        context.Facts.Note(new NodeNote(NoteLevel.Warning, "VolumeDegraded", Name, failure = failed.Message));
                }
        }
        finally
        {
            await Task.WhenAll(running.Keys.Select(EndAsync));
        }
    }

    public async Task ServeAsync(string operation, JsonObject request, VolumeChannel channel, CancellationToken cancel)
    {
        var claim = Uid.TryParse((string?)request["claim"] ?? "") ?? Uid.None;
        if ((await context.Cluster.LookAsync(cancel)).ObjectIndex.Find(claim)?.LocalVolume is not { IsReplicated: true } volume)
            throw new VolumeException("this node knows no such replicated volume");
        if (!IsAble) throw new VolumeException($"it lacks {string.Join(", ", ReplicaPrograms.Missing())}. {ReplicaPrograms.Install}");
        var (controller, session) = (ControllerOf(volume), (long?)request["session"] ?? 0);
        if (operation == ReplicaSession.Hashes)
            await CatchUp.SendHashesAsync(controller.Image, Convert.FromHexString((string)request["key"]!), channel, cancel);
        else await channel.WriteAsync(operation switch
        {
            ReplicaSession.Serve => await controller.ServeAsync(session, (long)request["size"]!, cancel),
            ReplicaSession.Check => new() { ["serving"] = controller.Serving == session, ["mounted"] = controller.IsMounted },
            ReplicaSession.Confirm => new() { ["serving"] = await controller.ConfirmAsync(session, (long)request["version"]!, cancel) },
            Promote => await controller.ForceAsync(cancel),
            Move => await MoveAsync(controller, claim, (string?)request["node"] ?? "", channel, cancel),
            _ => throw new VolumeException($"{operation} is not supported: upgrade this node"),
        }, cancel);
    }

    static string RootOf(VolumeStore store) => Path.Combine(store.WorkDirectory, "replicated");

    static string[] DirectoriesIn(VolumeStore store) => Directory.Exists(RootOf(store)) ? Directory.GetDirectories(RootOf(store)) : [];

    string DirectoryOf(Uid claim) => Path.Combine(RootOf(context.Store), claim.ToString());

    async Task ReconcileAsync(CancellationToken stop)
    {
        var present = DirectoriesIn(context.Store).Select(directory => Uid.TryParse(Path.GetFileName(directory))).OfType<Uid>().ToList();
        if (await context.Cluster.Ask(new ListReplicatedVolumes([.. present]), stop) is not ReplicatedVolumeList list) return;
        foreach (var volume in list.Volumes)
            if (volume.Node == context.Cluster.Node || present.Contains(volume.Uid) || File.Exists(context.Store.ImageOf(volume)))
                ControllerOf(volume);
        foreach (var claim in list.Deleted)
        {
            await EndAsync(claim);
            await new DataPath(DirectoryOf(claim)).RemoveAsync();
        }
        if (list.Waiting.IsEmpty || Environment.TickCount64 < convertAt) return;
        convertAt = Environment.TickCount64 + (long)ConvertEvery.TotalMilliseconds;
        foreach (var volume in list.Waiting)
            await context.Cluster.Ask(
                new ReplicateVolume(volume.Uid, IsAble ? new LocalCopy(context.Store, volume).WhyNotReplicable() : null), stop);
    }

    VolumeController ControllerOf(LocalVolume volume)
    {
        var entry = running.GetOrAdd(volume.Uid, _ => new Lazy<Running>(() =>
        {
            var controller = new VolumeController(context, volume, DirectoryOf(volume.Uid));
            var end = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
            return new Running(controller, end, Task.Run(() => controller.RunAsync(end.Token), CancellationToken.None));
        }));
        try
        {
            return entry.Value.Controller;
        }
        catch
        {
            running.TryRemove(KeyValuePair.Create(volume.Uid, entry));
            throw;
        }
    }

    async Task EndAsync(Uid claim)
    {
        if (!running.TryRemove(claim, out var entry) || !entry.IsValueCreated) return;
        await entry.Value.End.CancelAsync();
        await entry.Value.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        entry.Value.Controller.Dispose();
        entry.Value.End.Dispose();
    }

    /// <summary>The target becomes the replica, and then the owner. If this is interrupted, the volume stays where it is.</summary>
    async Task<JsonObject> MoveAsync(
        VolumeController controller, Uid claim, string target, VolumeChannel channel, CancellationToken cancel)
    {
        controller.MoveTo = target;
        try
        {
            var deadline = Environment.TickCount64 + MoveStart.TotalMilliseconds;
            while ((await context.Cluster.LookAsync(cancel)).ObjectIndex.Find(claim)?.LocalVolume is { } now && now.Node != target)
            {
                if (controller.Record?.Owner == target || controller.Goals.Replica == target)
                    deadline = Environment.TickCount64 + MoveStart.TotalMilliseconds;
                if (controller.Session is { Failure: { } failure } failed && failed.Node == target) throw new VolumeException(failure);
                if (Environment.TickCount64 > deadline)
                    throw new VolumeException($"node {target} cannot take the volume: check that it runs, and run 'gossip doctor' there");
                var progress = controller.Session?.CatchUp;
                await channel.WriteAsync(new() { ["copied"] = progress?.Copied ?? 0, ["total"] = progress?.Total ?? 0 }, cancel);
                await Task.Delay(Pause / 4, cancel);
            }
            return new() { ["done"] = true };
        }
        finally
        {
            controller.MoveTo = "";
        }
    }
}
