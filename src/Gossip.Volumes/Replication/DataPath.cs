using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Volumes;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>Starts and ends the daemons of one volume on this node. Disposing it leaves them running.</summary>
sealed class DataPath : IDisposable
{
    public const int FirstPort = 7400, LastPort = 7499;

    static readonly SemaphoreSlim Ports = new(1);

    Daemon? front, writer, replica;
    long writerStartedAt;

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

    public long? Writer => writer is { IsRunning: true } ? QemuArguments.SessionOf(writer) : null;
    public TimeSpan WriterAge => Stopwatch.GetElapsedTime(writerStartedAt);
    public long? Serving => replica is { IsRunning: true } ? QemuArguments.SessionOf(replica) : null;

    public MountState State => front is null && writer is null && !Mount.Exists ? MountState.Unmounted
        : front is { IsRunning: true } && Mount.IsSound && Monitor?.FailedNodes.IsEmpty != false ? MountState.Mounted
        : MountState.Broken;

    public bool ReplicaMissedWrite => Monitor?.FailedNodes.Keys.Any(node => node != QemuArguments.Local) == true;

    public async Task WatchAsync()
    {
        if (Monitor is null && writer is { IsRunning: true }) Monitor = await QemuMonitor.TryConnectAsync(writer);
    }

    public async Task MountAsync(string image)
    {
        await UnmountAsync(); // the mount points of daemons that were killed
        await RestartWriterAsync(image, QemuArguments.OfLoneWriter());
        front = await StartAsync(QemuArguments.OfFront());
        await Mount.MountAsync();
    }

    public async Task UnmountAsync()
    {
        await Mount.UnmountAsync();
        foreach (var daemon in (Daemon?[])[front, writer])
            if (daemon is not null) await daemon.KillAsync();
        Dispose();
        (front, writer) = (null, null);
    }

    /// <summary>Writes wait meanwhile.</summary>
    public async Task RestartWriterAsync(string image, string[] arguments)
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
        Dispose();

        // The new daemon skips a flush if it has not written since, though the old one may have.
        FileCalls.Sync(image);
        LinkImage(image);
        writer = await StartAsync(arguments);
        await WatchAsync();
        writerStartedAt = Stopwatch.GetTimestamp();
    }

    /// <returns>The port.</returns>
    public async Task<int> ServeAsync(string image, long session, IPAddress address)
    {
        LinkImage(image);
        await Ports.WaitAsync();
        try
        {
            // At random, because a Service may forward a port that looks free. The next session then gets another.
            var port = Enumerable.Range(FirstPort, LastPort - FirstPort + 1).Shuffle()
                .FirstOrDefault(port => IsFree(new IPEndPoint(address, port)));
            if (port == 0) throw new VolumeException($"none of the ports {FirstPort} to {LastPort} is free at {address}");
            replica = await StartAsync(QemuArguments.OfReplica(session, new IPEndPoint(address, port)));
            return port;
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

    public void StoreKey(string key) => OwnerOnly.Write(Path.Combine(Directory, QemuArguments.KeyFile), $"qemu:{key}\n");

    /// <summary>Ends all daemons, and removes the work directory. The image stays.</summary>
    public async Task RemoveAsync()
    {
        await StopServingAsync();
        await UnmountAsync();
        System.IO.Directory.Delete(Directory, recursive: true);
    }

    public void Dispose()
    {
        Monitor?.Dispose();
        Monitor = null;
    }

    async Task<Daemon> StartAsync(string[] arguments)
    {
        var daemon = await Daemon.StartAsync(Directory, ReplicaPrograms.Qemu, arguments);
        await daemon.WaitUntilAsync(async () =>
        {
            using var monitor = await QemuMonitor.TryConnectAsync(daemon);
            return monitor is not null;
        });
        SocketTuning.SendAtOnce(daemon);
        return daemon;
    }

    void LinkImage(string image)
    {
        var link = new FileInfo(Path.Combine(Directory, QemuArguments.Image));
        if (link.LinkTarget == image) return;
        link.Delete();
        link.CreateAsSymbolicLink(image);
    }

    static bool IsFree(IPEndPoint endPoint)
    {
        try
        {
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(endPoint);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
