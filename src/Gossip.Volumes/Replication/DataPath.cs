using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Gossip.Core.Volumes;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>Starts and ends the daemons of one volume on this node. Disposing it leaves them running.</summary>
sealed class DataPath : IDisposable
{
    public const int FirstPort = 7400, LastPort = 7499;

    /// <summary>A replica daemon listens on two sockets, for writers and for its monitor.</summary>
    const int Listeners = 2;

    /// <summary>Mounting takes moments, unless the replica has just died.</summary>
    static readonly TimeSpan PairedMountTimeout = TimeSpan.FromSeconds(15);

    static readonly SemaphoreSlim Ports = new(1);

    Daemon? front, writer, replica;
    string replicaKey = "";
    bool mayHaveMissedWrite;

    /// <summary>Finds the daemons that run already.</summary>
    public DataPath(string directory)
    {
        OwnerOnly.CreateFolder(directory);
        Directory = VolumeCalls.RealPath(directory);
        var found = Daemon.FindIn(Directory).ToLookup(QemuArguments.RoleOf);
        front = found[QemuArguments.Front].FirstOrDefault();
        writer = found[QemuArguments.Writer].FirstOrDefault();
        replica = found[QemuArguments.Replica].FirstOrDefault();
        Mount = new VolumeMount(Directory, found[null].FirstOrDefault());
    }

    public string Directory { get; }
    public VolumeMount Mount { get; }

    /// <summary>Of the writer; null until <see cref="WatchAsync"/> has connected.</summary>
    public QemuMonitor? Monitor { get; private set; }

    public long? Writer => writer is { IsRunning: true } ? QemuArguments.SessionsOf(writer).FirstOrDefault() : null;
    public long SecondWriter => writer is { IsRunning: true } ? QemuArguments.SessionsOf(writer).ElementAtOrDefault(1) : CopyStatus.None;
    public ReplicaEndpoint? Endpoint => replica is { IsRunning: true } daemon ? QemuArguments.EndpointOf(daemon, replicaKey) : null;
    public bool HasClient => replica?.Sockets().Length > Listeners;

    public MountState State => front is null && writer is null && !Mount.Exists ? MountState.Unmounted
        : front is { IsRunning: true } && Mount.IsSound && Monitor?.FailedNodes.IsEmpty != false ? MountState.Mounted
        : MountState.Broken;

    public bool ReplicaMissedWrite => mayHaveMissedWrite || Monitor?.FailedNodes.Keys.Any(node => node != QemuArguments.Local) == true;

    public bool HasOnlyFileSystemErrors =>
        Mount.HasErrors && front is { IsRunning: true } && Mount.IsServed && Monitor?.FailedNodes.IsEmpty != false;

    /// <summary>Takes over the mount and the key of an earlier process of this node.</summary>
    public void Adopt()
    {
        Mount.Adopt();

        // QEMU reports a failed write only to a node that is running, so ext4's warnings stand in for the time before.
        mayHaveMissedWrite = Mount.HasWarned && Writer > CopyStatus.None;
        replicaKey = Daemon.TextOf(Path.Combine(Directory, QemuArguments.KeyFile))?.Trim().Split(':')[^1] ?? "";
    }

    public async Task WatchAsync()
    {
        if (Monitor is null && writer is { IsRunning: true }) Monitor = await QemuMonitor.TryConnectAsync(writer);
    }

    public async Task MountAsync(string image, ReplicaEndpoint? peer)
    {
        await UnmountAsync(); // the mount points of daemons that were killed
        await RestartWriterAsync(image, peer, null);
        front = await StartAsync(QemuArguments.OfFront());
        var mounting = Task.Run(Mount.MountAsync);
        if (peer is not null && await Task.WhenAny(mounting, Task.Delay(PairedMountTimeout)) != mounting) await Mount.AbortAsync();
        await mounting;
    }

    /// <summary>For a volume that is frozen.</summary>
    /// <returns>Whether every copy that the writer sends to has all writes, and no more can follow.</returns>
    public async Task<bool> TryCloseAsync() =>
        await Mount.TryCloseAsync() && Monitor is { FailedNodes.IsEmpty: true } && !ReplicaMissedWrite;

    public async Task UnmountAsync()
    {
        await Mount.UnmountAsync();
        foreach (var daemon in (Daemon?[])[front, writer])
            if (daemon is not null) await daemon.KillAsync();
        Dispose();
        (front, writer) = (null, null);
        mayHaveMissedWrite = false;
    }

    /// <summary>Writes wait until the next one runs.</summary>
    public async Task StopWriterAsync()
    {
        try
        {
            if (writer is not null) await writer.KillAsync();
        }
        catch (VolumeException)
        {
            // It may wait for memory that only a write to this volume can free. Failing those writes ends the deadlock.
            await Mount.AbortAsync();
            throw;
        }

        // The next writer's monitor knows nothing of it.
        mayHaveMissedWrite = ReplicaMissedWrite;
        Dispose();
    }

    public async Task RestartWriterAsync(string image, ReplicaEndpoint? peer, ReplicaEndpoint? successor)
    {
        await StopWriterAsync();
        if (peer is null) mayHaveMissedWrite = false;
        else StoreKey(Directory, peer.Key);
        if (successor is not null) StoreKey(Path.Combine(Directory, QemuArguments.SuccessorKeys), successor.Key);

        // The new daemon skips a flush if it has not written since, though the old one may have.
        FileCalls.Sync(image);
        LinkImage(image);
        writer = await StartAsync(
            peer is null ? QemuArguments.OfLoneWriter() : QemuArguments.OfWriter(peer, successor, new FileInfo(image).Length));
        await WatchAsync();
    }

    /// <returns>Whether the daemon has its <see cref="ErrorTrap"/>.</returns>
    public async Task<bool> ServeAsync(string image, long session, IPAddress address)
    {
        LinkImage(image);
        replicaKey = RandomNumberGenerator.GetHexString(64);
        StoreKey(Directory, replicaKey);
        await Ports.WaitAsync();
        try
        {
            var free = TryListen(address)
                ?? throw new VolumeException($"none of the ports {FirstPort} to {LastPort} is free at {address}");
            var arguments = QemuArguments.OfReplica(session, (IPEndPoint)free.LocalEndPoint!);
            free.Dispose();
            (replica, var hasTrap) = await ErrorTrap.StartAsync(trap => StartAsync([.. trap, .. arguments]));
            DaemonTuning.ProbeClients(replica);
            return hasTrap;
        }
        finally
        {
            Ports.Release();
        }
    }

    /// <summary>Listens at a port of the range that no daemon is about to take. Null if there is none, or no such address.</summary>
    public static async Task<Socket?> TryListenAsync(IPAddress address)
    {
        await Ports.WaitAsync();
        try
        {
            return TryListen(address);
        }
        finally
        {
            Ports.Release();
        }
    }

    public async Task StopServingAsync()
    {
        if (replica is not null) await replica.KillAsync();
        replica = null;
    }

    /// <summary>Ends all daemons, and removes the work directory. The image stays.</summary>
    /// <returns>False if the image may lack writes that the pods did not sync themselves.</returns>
    public async Task<bool> RemoveAsync()
    {
        var isFlushed = await TryFlushAsync();
        await StopServingAsync();
        await UnmountAsync();
        System.IO.Directory.Delete(Directory, recursive: true);
        return isFlushed;
    }

    public void Dispose()
    {
        Monitor?.Dispose();
        Monitor = null;
    }

    async Task<bool> TryFlushAsync()
    {
        try
        {
            Mount.Adopt();
            return !Mount.IsServed || await Mount.TrySyncAsync() && await Mount.TryCloseAsync();
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // A broken mount must still be removed.
            return false;
        }
    }

    async Task<Daemon> StartAsync(string[] arguments)
    {
        var daemon = await Daemon.StartAsync(Directory, ReplicaPrograms.Qemu, arguments);
        await daemon.WaitUntilAsync(async () =>
        {
            using var monitor = await QemuMonitor.TryConnectAsync(daemon);
            return monitor is not null;
        });
        DaemonTuning.SendAtOnce(daemon);
        return daemon;
    }

    static void StoreKey(string directory, string key)
    {
        OwnerOnly.CreateFolder(directory);
        OwnerOnly.Write(Path.Combine(directory, QemuArguments.KeyFile), $"qemu:{key}\n");
    }

    void LinkImage(string image)
    {
        var link = new FileInfo(Path.Combine(Directory, QemuArguments.Image));
        if (link.LinkTarget == image) return;
        link.Delete();
        link.CreateAsSymbolicLink(image);
    }

    static Socket? TryListen(IPAddress address)
    {
        // At random, because a Service may forward a port that looks free. The next session then gets another.
        foreach (var port in Enumerable.Range(FirstPort, LastPort - FirstPort + 1).Shuffle())
        {
            var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Bind(new IPEndPoint(address, port));
                socket.Listen();
                return socket;
            }
            catch (SocketException)
            {
                socket.Dispose();
            }
        }
        return null;
    }
}
