using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;
using Gossip.Node.Transport;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>Runs a <see cref="VolumeDriver"/> for each replicated volume of which this node has, or is to have, a copy.</summary>
sealed class ReplicationFeature(VolumeContext context) : IVolumeFeature
{
    public const string Move = "replica.move", Promote = "replica.promote";

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500), IdlePause = TimeSpan.FromSeconds(2);
    static readonly TimeSpan ConvertEvery = TimeSpan.FromSeconds(10), Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the replica of a deleted claim waits for the owner to disconnect.</summary>
    static readonly TimeSpan FlushTimeout = TimeSpan.FromMinutes(2);

    readonly ConcurrentDictionary<Uid, Lazy<Running>> running = [];
    readonly Dictionary<Uid, long> deletedAt = [];
    readonly CancellationTokenSource stopping = new();
    long convertAt;

    sealed record Running(VolumeDriver Driver, CancellationTokenSource End, Task Task);

    public bool IsAble { get; } = ReplicaPrograms.Missing().Length == 0;

    public string Name => "replica";

    /// <summary>Ends the daemons and mounts of a data directory whose node has stopped. The images stay.</summary>
    /// <inheritdoc cref="DataPath.RemoveAsync" path="/returns"/>
    public static async Task<bool> RemoveAllAsync(string dataDirectory)
    {
        var areFlushed = true;
        foreach (var directory in DirectoriesIn(new VolumeStore(dataDirectory))) areFlushed &= await new DataPath(directory).RemoveAsync();
        return areFlushed;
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
        var claim = ReplicaWire.ClaimOf(request);
        if ((await context.Cluster.LookAsync(cancel)).ObjectIndex.Find(claim)?.LocalVolume is not { IsReplicated: true } volume)
            throw new VolumeException("this node knows no such replicated volume");
        if (!IsAble) throw new VolumeException($"it lacks {string.Join(", ", ReplicaPrograms.Missing())}. {ReplicaPrograms.Install}");
        var driver = DriverOf(volume);
        if (operation == ReplicaWire.Hashes) await CatchUp.SendHashesAsync(driver.Image, ReplicaWire.ReadHashKey(request), channel, cancel);
        else if (operation == Move) await MoveAsync(new MoveVolume(claim, (string?)request["node"] ?? ""), channel, cancel);
        else
        {
            var call = ReplicaWire.ReadRequest(operation, request)
                ?? throw new VolumeException($"{operation} is not supported: upgrade this node");
            if ((bool?)request[PathProbe.Requested] == true && !driver.IsServing(call.Session))
                call = call with { ListenAt = await ProbeAsync(channel, cancel) };
            var response = await AskAsync<ReplicaResponse>(call, cancel);
            var json = operation == Promote ? new JsonObject { ["node"] = context.Cluster.Node } : ReplicaWire.Write(response);
            await channel.WriteAsync(json, cancel);
        }
    }

    /// <inheritdoc cref="Node.Streams.IVolumeService.WaitUntilReleasedAsync"/>
    public async Task WaitUntilReleasedAsync(CancellationToken cancel)
    {
        foreach (var claim in running.Keys)
            while (await context.Cluster.Ask(new CheckRelease(claim), cancel) is VolumeReleased { IsReleased: false })
                await Task.Delay(Poll, cancel);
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
                DriverOf(volume);
        foreach (var claim in list.Deleted) await RemoveAsync(claim);
        if (list.Waiting.IsEmpty || Environment.TickCount64 < convertAt) return;
        convertAt = Environment.TickCount64 + (long)ConvertEvery.TotalMilliseconds;
        foreach (var volume in list.Waiting)
            await context.Cluster.Ask(
                new ReplicateVolume(volume.Uid, IsAble ? new LocalCopy(context.Store, volume).WhyNotReplicable() : null), stop);
    }

    /// <summary>The images of a deleted claim may be retained, so both get the last writes.</summary>
    async Task RemoveAsync(Uid claim)
    {
        await EndAsync(claim);
        var path = new DataPath(DirectoryOf(claim));
        deletedAt.TryAdd(claim, Stopwatch.GetTimestamp());
        if (path.HasClient && Stopwatch.GetElapsedTime(deletedAt[claim]) < FlushTimeout) return;
        deletedAt.Remove(claim);
        if (await path.RemoveAsync()) return;
        context.Facts.Note(new NodeNote(NoteLevel.Warning, "VolumeDegraded", Name,
            $"the volume of the deleted claim {claim} could not be flushed. If it is retained, it may lack writes that were not synced"));
    }

    VolumeDriver DriverOf(LocalVolume volume)
    {
        var entry = running.GetOrAdd(volume.Uid, _ => new Lazy<Running>(() =>
        {
            var driver = new VolumeDriver(context, volume, DirectoryOf(volume.Uid));
            var end = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
            return new Running(driver, end, Task.Run(() => driver.RunAsync(end.Token), CancellationToken.None));
        }));
        try
        {
            return entry.Value.Driver;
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
        await entry.Value.Driver.DisposeAsync();
        entry.Value.End.Dispose();
    }

    /// <inheritdoc cref="ReplicaRequest.ListenAt"/>
    async Task<NodeAddress> ProbeAsync(VolumeChannel owner, CancellationToken cancel)
    {
        var view = await context.Cluster.LookAsync(cancel);
        var own = view.Nodes.First(node => node.Member.Id == view.Self).Member.Address.ToIPAddress();
        var pods = new NetworkPlanner().Plan(view).Home is { } home ? IPAddress.Parse(home.ToString()) : null;
        return Addresses.ToNodeAddress(await PathProbe.OfferAsync(own, pods, owner, cancel), 0);
    }

    async Task MoveAsync(MoveVolume move, VolumeChannel channel, CancellationToken cancel)
    {
        while (await AskAsync<VolumeMoving>(move, cancel) is { IsDone: false } progress)
        {
            await channel.WriteAsync(new() { ["copied"] = progress.Copied, ["total"] = progress.Total }, cancel);
            await Task.Delay(Poll, cancel);
        }
        await channel.WriteAsync(new() { ["done"] = true }, cancel);
    }

    async Task<T> AskAsync<T>(VolumeRequest request, CancellationToken cancel) where T : Reply =>
        await context.Cluster.Ask(request, cancel) is var reply && reply is Refused refused
            ? throw new VolumeException(refused.Message)
            : (T)reply;
}
