using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;
using Gossip.Node.Transport;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>Reports this machine's copy of one replicated volume to its <see cref="VolumeController"/>, and performs its orders.</summary>
sealed class VolumeDriver : IAsyncDisposable
{
    static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    readonly VolumeContext context;
    readonly LocalVolume volume;
    readonly DataPath path;
    readonly LocalCopy copy;
    readonly SessionTasks tasks;
    readonly VolumeFreeze freeze;
    bool isClean, hasWarnedOfTrap;

    public VolumeDriver(VolumeContext context, LocalVolume volume, string directory)
    {
        this.context = context;
        this.volume = volume;
        path = new DataPath(directory);
        copy = new LocalCopy(context.Store, volume);
        tasks = new SessionTasks(context, volume.Uid, path, copy.Image);
        freeze = new VolumeFreeze(context.Store.Gate, volume, path.Mount);
    }

    public string Image => copy.Image;

    public bool IsServing(long session) => path.Endpoint?.Session == session;

    public async Task RunAsync(CancellationToken stop)
    {
        var error = await TryAsync(Adopt, stop);
        while (true)
        {
            await path.WatchAsync();
            if (await context.Cluster.Ask(new ReportCopy(volume.Uid, Observe(), error), stop) is not VolumeOrders orders)
            {
                // The claim is being deleted, or the node stops.
                await Task.Delay(Retry, stop);
                continue;
            }
            tasks.Follow(orders);
            error = orders.Command is { } command ? await TryAsync(() => PerformAsync(command), stop) : null;
        }
    }

    /// <summary>The daemons go on, so the volume must not stay frozen.</summary>
    public async ValueTask DisposeAsync()
    {
        freeze.End();
        tasks.Dispose();
        path.Dispose();
        await freeze.Thawed.WaitAsync(Retry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    static async Task<string?> TryAsync(Func<Task> work, CancellationToken stop)
    {
        try
        {
            await work();
            return null;
        }
        catch (Exception failed) when (!stop.IsCancellationRequested)
        {
            return failed.Message;
        }
    }

    Task Adopt()
    {
        path.Adopt();
        if (path.State == MountState.Mounted) copy.Link(path.Mount.Files);
        return Task.CompletedTask;
    }

    CopyStatus Observe()
    {
        var mount = path.State;
        return copy.Observe(isMounted: mount != MountState.Unmounted) with
        {
            Mount = mount,
            HasErrors = mount == MountState.Broken && path.HasOnlyFileSystemErrors,
            Writer = path.Writer,
            SecondWriter = path.SecondWriter,
            ReplicaMissedWrite = path.ReplicaMissedWrite,
            IsWaiting = mount == MountState.Mounted && path.Mount.IsWaiting(),
            IsOpen = context.Store.Gate.IsUsed([volume]),
            Freeze = freeze.State,
            IsClean = isClean,
            Daemon = path.Endpoint,
            HasClient = path.HasClient,
            Progress = tasks.Progress,
        };
    }

    async Task PerformAsync(VolumeCommand command)
    {
        // Whatever may write to the image ends its equality with the other copy.
        if (command is MountAlone or MountWith or StartReplica or RemoveImage) isClean = false;
        switch (command)
        {
            case CreateImage create:
                copy.Create(create.Size);
                break;
            case StoreVersion store:
                copy.StoreVersion(store.Version);
                break;
            case SyncImage:
                FileCalls.Sync(copy.Image);
                break;
            case RemoveImage:
                copy.Remove();
                break;
            case MountAlone mount:
                await UnmountAsync();
                copy.Prepare(mount.Size, mount.Checks);
                await MountAsync(null);
                break;
            case MountWith mount:
                await MountAsync(mount.Replica);
                break;
            case UnmountImage:
                await UnmountAsync();
                break;
            case BeginFreeze:
                freeze.Begin();
                break;
            case EndFreeze:
                freeze.End();
                break;
            case StartWriter start:
                await path.RestartWriterAsync(copy.Image, start.Replica, start.Successor);
                break;
            case StopWriter:
                await path.StopWriterAsync();
                break;
            case StartReplica start:
                await UnmountAsync();
                await path.StopServingAsync();
                if (start.Size is { } size) copy.PrepareOverwrite(size);
                await ServeAsync(start);
                break;
            case StopReplica:
                await path.StopServingAsync();
                break;
        }
    }

    async Task ServeAsync(StartReplica start)
    {
        var hasTrap = await path.ServeAsync(copy.Image, start.Session, start.Address.ToIPAddress());
        if (hasTrap || hasWarnedOfTrap) return;
        hasWarnedOfTrap = true;
        context.Facts.Note(new NodeNote(NoteLevel.Warning, "ReplicaErrorsReachPods", "replica", ErrorTrap.Missing));
    }

    async Task MountAsync(ReplicaEndpoint? replica)
    {
        await path.MountAsync(copy.Image, replica);
        copy.Link(path.Mount.Files);
    }

    async Task UnmountAsync()
    {
        var wasUntouched = path.State == MountState.Mounted && !path.ReplicaMissedWrite && freeze.IsUntouched;
        var isClosed = wasUntouched && await path.TryCloseAsync();
        try
        {
            await path.UnmountAsync();
        }
        finally
        {
            freeze.End();
        }
        copy.Link(null);
        isClean = isClosed;
    }
}
