using Gossip.Core.Primitives;
using Gossip.Core.Volumes;

namespace Gossip.Simulation.Volumes;

/// <summary>A machine as one replicated volume sees it: a disk with a page cache, daemons, and the node's memory.</summary>
sealed class VolumeMachine(string name)
{
    public const int Blocks = 4;

    public string Name => name;

    public int[]? Disk { get; set; }
    public int[] Cache { get; set; } = [];
    public long? Version { get; set; }

    public MountState Mount { get; set; }

    /// <summary>The writer daemon: its session, and the replica daemon that has its key.</summary>
    public (long Session, ReplicaDaemon? Replica)? Writer { get; set; }
    public ReplicaDaemon? Serving { get; set; }

    /// <summary>A write that waits for the replica or for a writer.</summary>
    public (int Block, int Value)? Waiting { get; set; }

    public NodeMemory Memory { get; set; } = new();

    public CopyState State => Memory.Facts with
    {
        HasFiles = Disk is not null,
        Version = Version,
        Mount = Mount,
        Writer = Writer?.Session,
        Serving = Serving?.Session,
    };

    public void Sync() => Disk = [.. Cache];

    public void LosePower(RandomStream random)
    {
        for (var block = 0; Disk is not null && block < Blocks; block++)
            Cache[block] = Disk[block] = random.Chance(0.5) ? Cache[block] : Disk[block];
        Unmount();
        Serving = null;
        Memory = new NodeMemory();
    }

    public void Unmount()
    {
        Mount = MountState.Unmounted;
        Writer = null;
        Waiting = null;
    }
}

/// <summary>One start of a replica daemon. Its identity stands for its key.</summary>
sealed class ReplicaDaemon(VolumeMachine machine, long session)
{
    public VolumeMachine Machine => machine;
    public long Session => session;
    public bool IsRunning => machine.Serving == this;
}

/// <summary>What a node forgets when it restarts.</summary>
sealed class NodeMemory
{
    public bool IsRead { get; set; }
    public VolumeRecord? Record { get; set; }
    public CopyState Facts { get; set; } = new();
    public int NextBlock { get; set; }
}
