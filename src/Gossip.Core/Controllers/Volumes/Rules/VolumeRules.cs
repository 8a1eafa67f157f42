using Gossip.Core.Tables.Claims;

namespace Gossip.Core.Volumes;

/// <summary>
/// The fencing rules of a replicated volume. An fsync returns only when both copies have it, so either side can stop the other's writes
/// without a clock. To go on alone, the owner first removes the replica from the record, and the replica first makes itself the owner.
/// Both swap the same register, so only one of them does. (Primary-backup with a separate configuration store, as in PacificA.)
/// </summary>
/// <remarks>The record may be outdated, but not older than this node's start or its last swap.</remarks>
static class VolumeRules
{
    public static VolumeStep Next(
        string self, LocalVolume volume, VolumeRecord? record, CopyStatus copy, Peers peers, VolumeGoals goals) =>
        record is null ? goals.Stops ? Stop(copy) : Found(self, volume, copy)
        : record.Owner == self ? AsOwner(record, copy, peers, goals)
        : AsOther(self, record, copy, goals);

    /// <summary>Whether a node lets the owner overwrite its copy. The record must have been read after the request arrived.</summary>
    public static bool MayServe(string self, VolumeRecord? record, CopyStatus copy, long session) =>
        record?.SessionOf(self) == session && !(record.IsInSync && record.Replica == self) && copy.Serving != session;

    /// <summary>Whether a former owner goes on as the replica without catching up. The record must be as fresh.</summary>
    public static bool MayServeAsItIs(string self, VolumeRecord? record, CopyStatus copy, long session) =>
        record is { IsInSync: true } && record.Replica == self && record.Session == session && copy.IsClean;

    /// <summary>A daemon that has ended may have lost writes that were not synced yet.</summary>
    public static bool MayConfirm(CopyStatus copy, long session) => copy.Serving == session;

    /// <summary>For an operator who accepts the loss of the writes that this copy lacks; null if it is not whole.</summary>
    public static VolumeRecord? Force(string self, LocalVolume volume, VolumeRecord? record, CopyStatus copy) =>
        copy is { HasFiles: true, Version: > CopyStatus.None }
            ? new VolumeRecord((record?.Epoch ?? volume.Epoch) + 1, (record?.Version ?? copy.Version.Value) + 1, self)
            : null;

    static VolumeStep Found(string self, LocalVolume volume, CopyStatus copy)
    {
        if (volume.Node != self) return VolumeAction.Nothing;

        // The restore makes the image, because only it can tell which layout holds the files.
        if (volume is { AwaitsRestore: true, State: FilesState.New } && copy is { HasFiles: false, Version: null })
            return VolumeAction.Nothing;
        if (copy.Version is null && (copy.HasFiles || volume.State == FilesState.New)) return VolumeAction.Create;

        // If the record was lost, a replica may have taken over before that, unless there was none.
        var isOnlyCopy = copy is { Version: 1 } or { Mount: MountState.Mounted, Writer: CopyStatus.None };
        return isOnlyCopy && copy is { HasFiles: true, Version: { } version }
            ? Swap(new VolumeRecord(volume.Epoch + 1, version, self))
            : VolumeAction.WaitForOperator;
    }

    static VolumeStep AsOther(string self, VolumeRecord record, CopyStatus copy, VolumeGoals goals)
    {
        if (copy.Mount != MountState.Unmounted) return VolumeAction.Unmount;
        if (copy.Serving is { } session && (session != record.SessionOf(self) || goals.Stops)) return VolumeAction.StopServing;
        if (record.Successor == self) return VolumeAction.Nothing;
        if (record.Replica == self)
            return record.IsInSync && goals.IsOwnerLost && IsCurrent(copy, record) ? Swap(record.Promoted) : VolumeAction.Nothing;
        return record.IsInSync && copy.HasFiles && copy.Version < record.Version ? VolumeAction.RemoveCopy : VolumeAction.Nothing;
    }

    static VolumeStep AsOwner(VolumeRecord record, CopyStatus copy, Peers peers, VolumeGoals goals)
    {
        if (copy.Serving is not null) return VolumeAction.StopServing;
        if (copy.Mount == MountState.Unmounted) return Recover(record, copy, peers.Replica, goals);
        if (copy.ReplicaMissedWrite && record.Replica != "") return Change(record.Alone, copy);
        if (copy.Mount == MountState.Broken) return VolumeAction.Unmount;
        if (record.Replica == "") return Alone(record, copy, peers, goals);
        if (peers.Replica.HasFailed || goals.Replica != record.Replica) return Change(record.Alone, copy);
        return record.IsInSync ? InSync(record, copy, peers, goals) : CatchingUp(record, copy, peers.Replica, goals);
    }

    /// <summary>A replica whose daemon kept running has every write, whatever happened to this disk. So it is preferred.</summary>
    static VolumeStep Recover(VolumeRecord record, CopyStatus copy, PeerState replica, VolumeGoals goals)
    {
        if (record.IsInSync)
        {
            if (replica.State == ReplicaState.Unknown) return VolumeAction.CheckReplica;
            if (!IsCurrent(copy, record)) return Swap(record.Promoted);
            if (replica.State == ReplicaState.Serving && !goals.KeepsOwner)
                return copy.IsClean && !goals.Stops ? ChangeBoth(record.Reversed, copy, replica) : Swap(record.Promoted);

            // Growing and repairing change only this copy.
            if (replica.State == ReplicaState.Waiting && !goals.Stops && !goals.Grows && !copy.NeedsCheck)
                return replica.Endpoint is null ? VolumeAction.Resume : VolumeAction.Mount;
        }
        if (goals.Stops) return VolumeAction.Nothing;
        if (!IsCurrent(copy, record)) return VolumeAction.WaitForOperator;

        // The copies may differ in writes that were not synced, and this node is about to build on its own.
        return record.Replica != "" ? Change(record.Alone, copy) : VolumeAction.Mount;
    }

    static VolumeStep Alone(VolumeRecord record, CopyStatus copy, Peers peers, VolumeGoals goals)
    {
        if (copy.Writer != CopyStatus.None) return VolumeAction.WriteAlone;
        if (peers.IsStalled) return VolumeAction.Unmount;
        if (goals.Grows || goals.Stops) return Stop(copy);
        if (goals.Replica != "") return Change(record.With(goals.Replica), copy);
        return goals.IsVersionDue ? Change(record.Next, copy) : VolumeAction.Nothing;
    }

    static VolumeStep CatchingUp(VolumeRecord record, CopyStatus copy, PeerState replica, VolumeGoals goals)
    {
        var isNew = copy.Writer == CopyStatus.None;
        if (goals.Grows || !isNew && copy.Writer != record.Session) return Change(record.Alone, copy);
        if (goals.Stops) return Stop(copy);
        if (isNew) return replica.Endpoint is null ? VolumeAction.Serve : VolumeAction.Connect;
        if (!replica.HasCaughtUp) return VolumeAction.CatchUp;
        return ChangeBoth(record.Next with { IsInSync = true }, copy, replica);
    }

    static VolumeStep InSync(VolumeRecord record, CopyStatus copy, Peers peers, VolumeGoals goals)
    {
        var (replica, successor, _) = peers;

        // A swap that puts the successor in sync may still arrive, so no writer may go on without one that it has had.
        if (record.Successor != "" && (successor.HasFailed || copy.Writer is null && successor.Endpoint is null))
            return ChangeBoth(record.WithSuccessor(""), copy, replica);
        if (copy.Writer is null) return replica.Endpoint is null ? VolumeAction.Resume : VolumeAction.Connect;
        if (copy.Writer != record.Session && copy.SecondWriter != record.Session) return Change(record.Alone, copy);

        // It still sends to a node that the record has dropped.
        if (copy.SecondWriter != CopyStatus.None && copy.SecondWriter != record.SuccessorSession) return VolumeAction.StopWriter;
        if (goals.Grows) return copy.Freeze == FreezeState.Done ? Change(record.Alone, copy) : VolumeAction.Quiesce;
        if (goals.HandsOver || goals.Stops) return Stop(copy);
        if (goals.Successor != record.Successor)
            return ChangeBoth(record.WithSuccessor(record.Successor == "" ? goals.Successor : ""), copy, replica);
        if (goals.IsVersionDue && !successor.HasCaughtUp) return ChangeBoth(record.Next, copy, replica);
        return record.Successor == "" ? VolumeAction.Nothing : Replacing(record, copy, peers);
    }

    /// <summary>The replica gets every write until the one swap that gives its place to the successor.</summary>
    static VolumeStep Replacing(VolumeRecord record, CopyStatus copy, Peers peers)
    {
        var successor = peers.Successor;
        if (copy.SecondWriter != record.SuccessorSession)
        {
            if (successor.Endpoint is null) return new VolumeStep(VolumeAction.Serve, IsForSuccessor: true);

            // The replica's node must be there to take the next writer.
            return peers.Replica.State == ReplicaState.Serving ? VolumeAction.StopWriter : VolumeAction.Nothing;
        }
        if (!successor.HasCaughtUp) return new VolumeStep(VolumeAction.CatchUp, IsForSuccessor: true);
        return ChangeBoth(record.Succeeded, copy, successor) with { IsForSuccessor = true };
    }

    static bool IsCurrent(CopyStatus copy, VolumeRecord record) => copy.HasFiles && copy.Version >= record.Version;

    static VolumeStep Stop(CopyStatus copy) =>
        copy.Mount == MountState.Unmounted ? VolumeAction.Nothing
        : copy.Freeze == FreezeState.Done ? VolumeAction.Unmount
        : VolumeAction.Quiesce;

    /// <summary>For a record in which the peer is in sync.</summary>
    static VolumeStep ChangeBoth(VolumeRecord next, CopyStatus copy, PeerState peer) =>
        peer.Confirmed < next.Version ? new VolumeStep(VolumeAction.Confirm, next) : Change(next, copy);

    static VolumeStep Change(VolumeRecord next, CopyStatus copy) =>
        copy.Version >= next.Version ? Swap(next) : new VolumeStep(VolumeAction.StoreVersion, next);

    static VolumeStep Swap(VolumeRecord next) => new(VolumeAction.Swap, next);
}
