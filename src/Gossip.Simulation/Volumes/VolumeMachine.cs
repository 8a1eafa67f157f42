using Gossip.Core.Primitives;
using Gossip.Core.Volumes;

namespace Gossip.Simulation.Volumes;

/// <summary>A machine as one replicated volume sees it: a disk with a page cache, and daemons that behave as QEMU's do.</summary>
/// <param name="find">The daemon that has an endpoint's key, if this machine can connect to it.</param>
sealed class VolumeMachine(string name, DurabilityChecker checker, Func<VolumeMachine, ReplicaEndpoint, ReplicaDaemon?> find)
{
    public const int Blocks = 4;

    int daemons;

    public string Name => name;

    public int[]? Disk { get; set; }
    public int[] Cache { get; set; } = [];
    public long? Version { get; set; }
    public long Size { get; private set; }
    public long FreeSpace { get; set; } = long.MaxValue;

    public MountState Mount { get; set; }
    public FreezeState Freeze { get; private set; }
    public WriterDaemon? Writer { get; private set; }
    public ReplicaDaemon? Serving { get; set; }

    /// <summary>A write that waits for a peer or for a writer.</summary>
    public (int Block, int Value)? Waiting { get; private set; }

    /// <summary>The last write or flush did not complete.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>Only the node's process remembers this.</summary>
    public bool IsClean { get; set; }

    public bool HasErrors { get; set; }

    /// <summary>So many of the next attempts to grow this copy fail.</summary>
    public int FailingGrowths { get; set; }

    /// <summary>e2fsck gives up on this copy.</summary>
    public bool IsBeyondRepair { get; set; }

    public CopyStatus State => new()
    {
        HasFiles = Disk is not null,
        Version = Version,
        Length = Size,
        Size = Size,
        FreeSpace = FreeSpace,
        Mount = Mount,
        HasErrors = HasErrors && Mount == MountState.Broken,
        NeedsCheck = HasErrors && Mount == MountState.Unmounted,
        Writer = Writer is null ? null : Writer.Peers.FirstOrDefault()?.Endpoint.Session ?? CopyStatus.None,
        SecondWriter = Writer?.Peers.ElementAtOrDefault(1)?.Endpoint.Session ?? CopyStatus.None,
        IsWaiting = IsWaiting,
        Freeze = Freeze,
        IsClean = IsClean,
        Daemon = Serving?.Endpoint,
        HasClient = Serving?.HasClient == true,
    };

    public void Sync() => Disk = [.. Cache];

    /// <returns>The error, if it failed.</returns>
    public string? Perform(VolumeCommand command)
    {
        if (command is MountAlone or MountWith or StartReplica or RemoveImage) IsClean = false;
        switch (command)
        {
            case CreateImage create:
                Cache = new int[Blocks];
                Version = 1;
                Size = create.Size;
                Sync();
                break;
            case StoreVersion store:
                Version = store.Version;
                break;
            case SyncImage:
                Sync();
                break;
            case RemoveImage:
                Disk = null;
                Version = null;
                Cache = [];
                Size = 0;
                break;
            case MountAlone when HasErrors && IsBeyondRepair:
                return "its file system has errors that e2fsck does not repair unasked";
            case MountAlone { Size: > 0 } when FailingGrowths > 0:
                FailingGrowths--;
                return "e2fsck did not finish";
            case MountAlone mount:
                HasErrors = false;
                Size = Math.Max(Size, mount.Size);
                return MountImage(null);
            case MountWith mount:
                return MountImage(mount.Replica);
            case UnmountImage:
                IsClean = Mount == MountState.Mounted && Freeze == FreezeState.Done;
                Unmount();
                break;
            case BeginFreeze:
                Freeze = FreezeState.Pending;
                break;
            case EndFreeze:
                Freeze = FreezeState.None;
                break;
            case StartWriter start:
                return Connect(start.Replica, start.Successor);
            case StopWriter:
                KillWriter();
                break;
            case StartReplica start:
                return Serve(start);
            case StopReplica:
                Serving = null;
                break;
        }
        return null;
    }

    /// <summary>The pod writes a block or syncs. As with QEMU's quorum, the response comes when all copies are done.</summary>
    /// <param name="block">To write; null to sync.</param>
    public void RunPod(int? block, Func<VolumeMachine, bool> reaches)
    {
        if (Mount != MountState.Mounted || Freeze == FreezeState.Done) return;
        if (Waiting is null && block is { } next && Freeze == FreezeState.None) Waiting = checker.Write(this, next);
        IsWaiting = true;
        if (Writer is not { } writer) return;
        ReplicaDaemon[] reached = [.. writer.Peers.Where(peer => peer.IsRunning && reaches(peer.Machine))];
        IsWaiting = reached.Length < writer.Peers.Length;
        if (Waiting is var (at, value))
        {
            writer.HasWritten = true;
            Cache[at] = value;
            foreach (var peer in reached) peer.Machine.Cache[at] = value;
            if (!IsWaiting) Waiting = null;
            return;
        }

        // QEMU skips a flush if it has not written itself.
        if (writer.HasWritten)
        {
            Sync();
            foreach (var peer in reached) peer.Machine.Sync();
        }
        else IsWaiting = false;
        if (IsWaiting) return;

        // A former owner that has nothing to flush cannot notice that it is fenced, and promises nothing new.
        if (writer.HasWritten || checker.HasMountedLast(this)) checker.OnCommit(this);
        if (Freeze == FreezeState.Pending) Freeze = FreezeState.Done;
    }

    public void LosePower(RandomStream random)
    {
        for (var block = 0; Disk is not null && block < Blocks; block++)
            Cache[block] = Disk[block] = random.Chance(0.5) ? Cache[block] : Disk[block];
        Unmount();
        Serving = null;
        IsClean = false;
    }

    public void KillWriter()
    {
        foreach (var peer in Writer?.Peers ?? []) peer.OnWriterKilled(Waiting);
        Writer = null;
    }

    void Unmount()
    {
        KillWriter();
        Mount = MountState.Unmounted;
        Freeze = FreezeState.None;
        Waiting = null;
        IsWaiting = false;
    }

    string? MountImage(ReplicaEndpoint? replica)
    {
        if (Connect(replica, null) is { } error) return error;
        Mount = MountState.Mounted;
        checker.OnMount(this);
        return null;
    }

    string? Connect(params ReplicaEndpoint?[] endpoints)
    {
        KillWriter();
        Sync();
        ReplicaDaemon?[] peers = [.. endpoints.OfType<ReplicaEndpoint>().Select(endpoint => find(this, endpoint))];
        if (peers.Contains(null)) return "the writer cannot connect";
        Writer = new WriterDaemon([.. peers.OfType<ReplicaDaemon>()]);
        foreach (var peer in Writer.Peers) peer.IsConnected = true;
        return null;
    }

    string? Serve(StartReplica start)
    {
        Unmount();
        Serving = null;
        if (start.Size is { } size)
        {
            if (FreeSpace < size - Size) return "its disk has no room";
            if (Disk is null) Cache = new int[Blocks];
            Version = CopyStatus.None;
            Size = size;
            HasErrors = false;
            Sync();
        }
        Serving = new ReplicaDaemon(this, new ReplicaEndpoint(start.Session, name, ++daemons, ""));
        return null;
    }
}

sealed class WriterDaemon(ReplicaDaemon[] peers)
{
    public ReplicaDaemon[] Peers => peers;
    public bool HasWritten { get; set; }
}

/// <summary>One start of a replica daemon. Its port stands for its key.</summary>
sealed class ReplicaDaemon(VolumeMachine machine, ReplicaEndpoint endpoint)
{
    /// <summary>Of a writer that was killed. It is still in the socket.</summary>
    (int Block, int Value)? lateWrite;

    public VolumeMachine Machine => machine;
    public ReplicaEndpoint Endpoint => endpoint;
    public bool IsRunning => machine.Serving == this;
    public bool IsConnected { get; set; }
    public bool HasClient => IsConnected || lateWrite is not null;

    public void OnWriterKilled((int Block, int Value)? inFlight)
    {
        IsConnected = false;
        lateWrite = inFlight ?? lateWrite;
    }

    public void ReadSocket()
    {
        if (lateWrite is var (block, value)) machine.Cache[block] = value;
        lateWrite = null;
    }
}
