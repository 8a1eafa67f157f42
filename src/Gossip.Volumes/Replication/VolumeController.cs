using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;
using Gossip.Node.Transport;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>Observes this node's copy of one replicated volume, and performs the steps that <see cref="VolumeRules"/> gives.</summary>
sealed class VolumeController : IDisposable
{
    /// <summary>How long writes wait for a replica whose node is silent too, and for one that may only be slow.</summary>
    static readonly TimeSpan SilentStall = TimeSpan.FromSeconds(4), MaxStall = TimeSpan.FromSeconds(15);

    /// <summary>Without a replica, a stall means a deadlock, as under memory pressure. The front can take 16 s to reconnect.</summary>
    static readonly TimeSpan LoneStall = TimeSpan.FromSeconds(25);

    /// <summary>A restored disk is noticed if its snapshot is older than this.</summary>
    static readonly TimeSpan VersionEvery = TimeSpan.FromSeconds(30);

    /// <summary>How long the first pod waits for the second copy.</summary>
    static readonly TimeSpan FirstSync = TimeSpan.FromSeconds(30);

    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200), Retry = TimeSpan.FromSeconds(1);

    const string Promote = "gossip volume promote CLAIM NODE --accept-loss";

    readonly VolumeContext context;
    readonly DataPath path;
    readonly LocalCopy copy;
    readonly ReplicaHistory history = new();
    readonly SemaphoreSlim gate = new(1);
    LocalVolume volume;
    ReplicaSession? session;
    Quiescence? quiescence;
    bool isRead, mayHaveMissedWrite;
    long changedAt, createdAt, grownTo;
    string problem = "";

    public VolumeController(VolumeContext context, LocalVolume volume, string directory)
    {
        this.context = context;
        this.volume = volume;
        path = new DataPath(directory);
        copy = new LocalCopy(context.Store, volume);
    }

    public VolumeRecord? Record { get; private set; }

    /// <summary>Where an operator wants the volume; empty for no wish.</summary>
    public string MoveTo { get; set; } = "";

    public VolumeGoals Goals { get; private set; } = new();
    public ReplicaSession? Session => session;
    public long? Serving => path.Serving;
    public bool IsMounted => path.State == MountState.Mounted;
    public string Image => copy.Image;

    TimeSpan Stall => IsMounted ? path.Mount.MeasureStall() : TimeSpan.Zero;
    string Self => context.Cluster.Node;

    public async Task RunAsync(CancellationToken stop)
    {
        for (var isAdopted = false; !stop.IsCancellationRequested;)
        {
            var pause = Retry;
            try
            {
                if (!isAdopted) Adopt(out isAdopted);
                pause = await ExclusiveAsync(() => StepAsync(stop), stop) ? TimeSpan.Zero : Pause;
            }
            catch (Exception failed) when (!stop.IsCancellationRequested)
            {
                Report(failed.Message);
            }
            await Task.Delay(pause, stop);
        }
    }

    /// <summary>The replica's side of <see cref="VolumeAction.Connect"/>.</summary>
    public Task<JsonObject> ServeAsync(long number, long size, CancellationToken cancel) => ExclusiveAsync(async () =>
    {
        await SwapAsync(null, cancel);
        if (!VolumeRules.MayServe(Self, Record, Observe(), number)) throw new VolumeException("it is not this volume's replica any more");
        await UnmountAsync(cancel);
        await path.StopServingAsync();
        copy.PrepareOverwrite(size);
        var key = RandomNumberGenerator.GetHexString(64);
        path.StoreKey(key);
        var view = await context.Cluster.LookAsync(cancel);
        var address = view.Nodes.First(node => node.Member.Id == view.Self).Member.Address.ToIPAddress();
        var port = await path.ServeAsync(copy.Image, number, address);
        return new JsonObject { ["address"] = address.ToString(), ["port"] = port, ["key"] = key };
    }, cancel);

    /// <summary>The replica's side of <see cref="VolumeAction.Confirm"/>.</summary>
    public async Task<bool> ConfirmAsync(long number, long version, CancellationToken cancel)
    {
        try
        {
            FileCalls.Sync(copy.Image);
            return await ExclusiveAsync(() =>
            {
                var may = VolumeRules.MayConfirm(Observe(), number);
                if (may && copy.Version < version) copy.StoreVersion(version);
                return Task.FromResult(may);
            }, cancel);
        }
        catch (IOException failed)
        {
            Report(failed.Message);
            return false;
        }
    }

    /// <summary>Makes this node the owner, although its copy may lack writes.</summary>
    public Task<JsonObject> ForceAsync(CancellationToken cancel) => ExclusiveAsync(async () =>
    {
        await SwapAsync(null, cancel);
        if (VolumeRules.Force(Self, volume, Record, Observe()) is not { } forced)
            throw new VolumeException($"node {Self} has no whole copy of this volume. Try another node, or restore a backup");
        var owner = Record?.Owner ?? volume.Node;
        if (owner == Self ? Record is not null && IsMounted : await IsServedAsync(owner, cancel))
            throw new VolumeException($"the volume works on node {owner}. To change its node, use 'gossip volume move CLAIM NODE'");
        if (owner != Self) await UnmountAsync(cancel);
        await SwapAsync(forced, cancel);
        if (Record != forced) throw new VolumeException("the volume's copies have just changed: see 'gossip volume list'");
        copy.StoreVersion(forced.Version);
        return new JsonObject { ["node"] = Self };
    }, cancel);

    public void Dispose()
    {
        session?.Dispose();
        path.Dispose();
    }

    async Task<bool> IsServedAsync(string owner, CancellationToken cancel)
    {
        try
        {
            var state = await context.Peers.CallAsync(owner, ReplicaSession.Check, new() { ["claim"] = $"{volume.Uid}" }, cancel);
            return (bool)state["mounted"]!;
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>QEMU reports a failed write only to a node that is running, so ext4's warnings stand in for the time before.</summary>
    void Adopt(out bool isTried)
    {
        isTried = true;
        path.Mount.Adopt();
        mayHaveMissedWrite = path.Mount.HasWarned && path.Writer > CopyState.None;
        if (path.State == MountState.Mounted) copy.Link(path.Mount.Files);
    }

    async Task<T> ExclusiveAsync<T>(Func<Task<T>> work, CancellationToken cancel)
    {
        await gate.WaitAsync(cancel);
        try
        {
            return await work();
        }
        finally
        {
            gate.Release();
        }
    }

    /// <returns>Whether another step may follow at once.</returns>
    async Task<bool> StepAsync(CancellationToken stop)
    {
        await path.WatchAsync();
        if (await PlanAsync(path.State == MountState.Mounted, stop) is not { } plan) return false;
        if (!isRead || plan.Gossiped?.IsLaterThan(Record) == true)
        {
            await SwapAsync(null, stop);
            return true;
        }
        volume = plan.Volume;
        Goals = plan.Goals with
        {
            Replica = Record?.Replica == "" && Stall > SilentStall ? "" : plan.Goals.Replica, // a new session would hide a deadlock
            Grows = grownTo != volume.Size && copy.CanGrow(volume.Size),
            IsVersionDue = Stopwatch.GetElapsedTime(changedAt) > VersionEvery,
        };
        if (path.Writer > CopyState.None) session?.KeepChecking();
        var step = VolumeRules.Next(Self, volume, Record, Observe(), Goals);
        if (step.Action is not (VolumeAction.Quiesce or VolumeAction.Unmount)) await EndQuiescenceAsync();
        return await PerformAsync(step, stop);
    }

    async Task<VolumePlan?> PlanAsync(bool isMounted, CancellationToken stop)
    {
        var awaitsReplica = Record is { IsInSync: false } && Stopwatch.GetElapsedTime(createdAt) < FirstSync && createdAt != 0;
        var request = new PlanVolume(volume.Uid, Record, isMounted && !awaitsReplica && (Record?.Owner ?? Self) == Self, problem);
        return await context.Cluster.Ask(request with { Avoid = history.Avoid, MoveTo = MoveTo }, stop) as VolumePlan;
    }

    CopyState Observe()
    {
        var limit = path.Writer == CopyState.None ? LoneStall : session?.State == ReplicaState.Silent ? SilentStall : MaxStall;
        return new CopyState
        {
            HasFiles = copy.HasFiles,
            Version = copy.Version,
            Mount = path.State,
            Writer = path.Writer,
            Serving = path.Serving,
            Replica = session?.State ?? ReplicaState.Unknown,
            ReplicaMissedWrite = path.ReplicaMissedWrite || mayHaveMissedWrite,
            IsStalled = Stall > limit && path.WriterAge > limit,
            CaughtUp = session is { HasCaughtUp: true } ? session.Number : CopyState.None,
            Confirmed = session?.Confirmed ?? 0,
            IsIdle = quiescence is { IsDone: true },
        };
    }

    /// <returns>Whether it changed what the rules see.</returns>
    async Task<bool> PerformAsync(VolumeStep step, CancellationToken stop)
    {
        switch (step.Action)
        {
            case VolumeAction.Swap:
                await SwapAsync(step.Record, stop);
                return true;
            case VolumeAction.StoreVersion:
                copy.StoreVersion(step.Record!.Version);
                return true;
            case VolumeAction.Create:
                await using (await context.HoldAsync(volume.Uid, "is being replicated", stop)) copy.Create(volume.Size);
                createdAt = Stopwatch.GetTimestamp();
                return true;
            case VolumeAction.Mount:
                await MountAsync(stop);
                return true;
            case VolumeAction.Unmount:
                await UnmountAsync(stop);
                return true;
            case VolumeAction.WriteAlone:
                await path.RestartWriterAsync(copy.Image, QemuArguments.OfLoneWriter());
                return true;
            case VolumeAction.CheckReplica:
                await session!.CheckAsync();
                return true;
            case VolumeAction.StopServing:
                await path.StopServingAsync();
                return true;
            case VolumeAction.RemoveCopy:
                copy.Remove();
                return true;
            case VolumeAction.Connect:
                return await ConnectAsync(session!);
            case VolumeAction.Quiesce:
                quiescence ??= new Quiescence(context, volume, Goals.Grows ? "is growing" : "is being moved", path.Mount);
                return false;
            case VolumeAction.CatchUp:
                session!.BeginCatchUp(path, copy.Image);
                return false;
            case VolumeAction.Confirm:
                session!.BeginConfirm(step.Record!.Version, Record!.IsInSync);
                return false;
            case VolumeAction.WaitForOperator:
                Report(!copy.HasFiles ? "that copy is gone. Restore a backup, or use an older copy: " + Promote
                    : Record is null ? "the record of its copies is lost. Name the node that ran its pods last: " + Promote
                    : "that copy is older than the cluster's record, as after a restore. To use it anyway: " + Promote);
                return false;
            default:
                return false;
        }
    }

    async Task SwapAsync(VolumeRecord? next, CancellationToken cancel)
    {
        var reply = await context.Cluster.Ask(new SwapVolumeRecord(volume.Uid, Record, next), cancel);
        if (reply is not VolumeRecordRead { Record: var read })
            throw new VolumeException($"the voters cannot decide where the volume is: {(reply as Refused)?.Message}");
        if (!isRead || read is { IsInSync: true } || read?.Owner != Record?.Owner) problem = "";
        if (read != Record) changedAt = Stopwatch.GetTimestamp();
        if (Describe(read) is var now && read?.Owner == Self && now != Describe(Record))
            context.Facts.Note(new NodeNote(NoteLevel.Information, "VolumeReplicas", volume.Claim.ToString(), now));
        (Record, isRead) = (read, true);
        if (read is { IsInSync: true })
        {
            history.OnSync(read.Replica);
            createdAt = 0;
        }
        var number = read?.Owner == Self ? read.Session : CopyState.None;
        if (number == (session?.Number ?? CopyState.None)) return;
        if (session is not null) history.OnFailure(session.Node);
        if (session?.Failure is { } failure) Report(failure);
        session?.Dispose();
        mayHaveMissedWrite &= session is null;
        session = number == CopyState.None ? null : new ReplicaSession(context, volume.Uid, read!.Replica, number);
    }

    static string Describe(VolumeRecord? record) => record is null ? ""
        : record.Replica.Length == 0 ? $"on {record.Owner} alone"
        : $"on {record.Owner}, and {(record.IsInSync ? "in sync" : "catching up")} on {record.Replica}";

    async Task<bool> ConnectAsync(ReplicaSession replica)
    {
        if (replica.Daemon is not var (address, key))
        {
            replica.BeginServing(copy.Size);
            return false;
        }
        try
        {
            path.StoreKey(key);
            await path.RestartWriterAsync(copy.Image, QemuArguments.OfWriter(replica.Number, address, copy.Size));
        }
        catch (IOException failed)
        {
            replica.Fail(failed.Message);
        }
        return true;
    }

    /// <summary>Pods that still have an earlier mount are stopped first.</summary>
    async Task MountAsync(CancellationToken stop)
    {
        await using var hold = await context.HoldAsync(volume.Uid, "is being mounted again", stop);
        if (Goals.Grows) copy.Grow(grownTo = volume.Size);
        await path.MountAsync(copy.Image);
        copy.Link(path.Mount.Files);
        problem = "";
    }

    async Task UnmountAsync(CancellationToken stop)
    {
        await PlanAsync(isMounted: false, stop);
        await path.UnmountAsync();
        await EndQuiescenceAsync();
        copy.Link(null);
        if (session is { State: not ReplicaState.Gone }) session.State = ReplicaState.Unknown;
    }

    async Task EndQuiescenceAsync()
    {
        if (quiescence is not null) await quiescence.DisposeAsync();
        quiescence = null;
    }

    void Report(string message)
    {
        if (message != problem) context.Facts.Note(new NodeNote(NoteLevel.Warning, "VolumeDegraded", volume.Claim.ToString(), message));
        problem = message;
    }
}
