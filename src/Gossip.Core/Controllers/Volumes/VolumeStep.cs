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

    /// <summary>Syncs the image, and mounts it without a replica.</summary>
    Mount,

    /// <summary>Stops the pods and syncs the file system, in the background.</summary>
    Quiesce,

    /// <summary>Kills the owner's daemons. Writes that wait fail.</summary>
    Unmount,

    /// <summary>Restarts the writer daemon without a replica.</summary>
    WriteAlone,

    /// <summary>Has the replica start a daemon for the session, and restarts the writer daemon with it.</summary>
    Connect,

    /// <summary>Sends the replica the chunks that differ, in the background.</summary>
    CatchUp,

    /// <summary>Has the replica sync its disk and store the version of the step's record.</summary>
    Confirm,
    CheckReplica,

    /// <summary>Kills the replica daemon, so that its owner gets no further fsync confirmed.</summary>
    StopServing,
    RemoveCopy,
}

readonly record struct VolumeStep(VolumeAction Action, VolumeRecord? Record = null)
{
    public static implicit operator VolumeStep(VolumeAction action) => new(action);
}
