namespace Gossip.Core.Volumes;

enum VolumeAction : byte
{
    Nothing,

    /// <summary>The owner's copy is missing or outdated, and no other is in sync. Only an operator can go on.</summary>
    WaitForOperator,

    /// <summary>Makes the first image, from the claim's local volume if it has one, and stores version 1.</summary>
    Create,

    /// <summary>Stores the version of the step's record beside this node's copy.</summary>
    StoreVersion,

    /// <summary>Replaces the record with the step's, unless it has changed.</summary>
    Swap,

    /// <summary>Syncs the image and mounts it, with the replica if the record has one.</summary>
    Mount,

    /// <summary>Stops the pods and freezes the file system, in the background.</summary>
    Quiesce,

    /// <summary>Kills the owner's daemons. Writes that wait fail.</summary>
    Unmount,

    /// <summary>Restarts the writer daemon without a replica.</summary>
    WriteAlone,

    /// <summary>Kills the writer daemon. Writes wait for the next one.</summary>
    StopWriter,

    /// <summary>Has the peer give up its copy, and start a daemon for the session.</summary>
    Serve,

    /// <summary>Has an in-sync replica keep its copy, finish with the last writer, and sync its disk.</summary>
    Resume,

    /// <summary>Restarts the writer daemon with the peers whose endpoints are known.</summary>
    Connect,

    /// <summary>Sends the peer the chunks that differ, in the background.</summary>
    CatchUp,

    /// <summary>Has the peer sync its disk and store the version of the step's record.</summary>
    Confirm,
    CheckReplica,

    /// <summary>Kills the replica daemon, so that its owner gets no further fsync confirmed.</summary>
    StopServing,
    RemoveCopy,
}

/// <param name="IsForSuccessor">The action's peer is the record's successor, not its replica.</param>
readonly record struct VolumeStep(VolumeAction Action, VolumeRecord? Record = null, bool IsForSuccessor = false)
{
    public static implicit operator VolumeStep(VolumeAction action) => new(action);
}
