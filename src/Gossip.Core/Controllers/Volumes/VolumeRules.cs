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
    public static VolumeStep Next(string self, LocalVolume volume, VolumeRecord? record, CopyState copy, VolumeGoals goals) =>
        record is null ? Found(self, volume, copy)
        : record.Owner == self ? AsOwner(record, copy, goals)
        : AsOther(self, record, copy, goals);

    /// <summary>Whether a node lets the owner overwrite its copy. The record must have been read after the request arrived.</summary>
    public static bool MayServe(string self, VolumeRecord? record, CopyState copy, long session) =>
        record is { IsInSync: false } && record.Replica == self && record.Session == session && copy.Serving != session;

    /// <summary>A daemon that has ended may have lost writes that were not synced yet.</summary>
    public static bool MayConfirm(CopyState copy, long session) => copy.Serving == session;

    /// <summary>For an operator who accepts the loss of the writes that this copy lacks; null if it is not whole.</summary>
    public static VolumeRecord? Force(string self, LocalVolume volume, VolumeRecord? record, CopyState copy) =>
        copy is { HasFiles: true, Version: > CopyState.None }
            ? new VolumeRecord((record?.Epoch ?? volume.Epoch) + 1, (record?.Version ?? copy.Version.Value) + 1, self)
            : null;

    static VolumeStep Found(string self, LocalVolume volume, CopyState copy)
    {
        if (volume.Node != self) return VolumeAction.Nothing;
        if (copy.Version is null && (copy.HasFiles || volume.State == FilesState.New)) return VolumeAction.Create;

        // If the record was lost, a replica may have taken over before that, unless there was none.
        var isOnlyCopy = copy is { Version: 1 } or { Mount: MountState.Mounted, Writer: CopyState.None };
        return isOnlyCopy && copy is { HasFiles: true, Version: { } version }
            ? Swap(new VolumeRecord(volume.Epoch + 1, version, self))
            : VolumeAction.WaitForOperator;
    }

    static VolumeStep AsOther(string self, VolumeRecord record, CopyState copy, VolumeGoals goals)
    {
        if (copy.Mount != MountState.Unmounted) return VolumeAction.Unmount;
        if (copy.Serving is { } session && (record.Replica != self || record.Session != session)) return VolumeAction.StopServing;
        if (record.Replica == self)
            return record.IsInSync && goals.IsOwnerLost && IsCurrent(copy, record) ? Swap(record.Promoted) : VolumeAction.Nothing;
        return record.IsInSync && copy.HasFiles && copy.Version < record.Version ? VolumeAction.RemoveCopy : VolumeAction.Nothing;
    }

    static VolumeStep AsOwner(VolumeRecord record, CopyState copy, VolumeGoals goals)
    {
        if (copy.Serving is not null) return VolumeAction.StopServing;
        if (copy.Mount == MountState.Unmounted) return Recover(record, copy);
        if (copy.ReplicaMissedWrite && record.Replica != "") return Change(record.Alone, copy);
        if (copy.Mount == MountState.Broken) return VolumeAction.Unmount;
        return record.Replica == "" ? Alone(record, copy, goals) : Paired(record, copy, goals);
    }

    /// <summary>A replica whose daemon kept running has every write, whatever happened to this disk. So it is preferred.</summary>
    static VolumeStep Recover(VolumeRecord record, CopyState copy)
    {
        if (record.IsInSync && copy.Replica == ReplicaState.Unknown) return VolumeAction.CheckReplica;
        if (record.IsInSync && (copy.Replica == ReplicaState.Serving || !IsCurrent(copy, record))) return Swap(record.Promoted);
        if (!IsCurrent(copy, record)) return VolumeAction.WaitForOperator;

        // The copies may differ in writes that were not synced, and this node is about to build on its own.
        return record.Replica != "" ? Change(record.Alone, copy) : VolumeAction.Mount;
    }

    static VolumeStep Alone(VolumeRecord record, CopyState copy, VolumeGoals goals)
    {
        if (copy.Writer != CopyState.None) return VolumeAction.WriteAlone;
        if (copy.IsStalled) return VolumeAction.Unmount;
        if (goals.Grows) return Stop(copy);
        if (goals.Replica != "") return Change(record.With(goals.Replica), copy);
        return goals.IsVersionDue ? Change(record.Next, copy) : VolumeAction.Nothing;
    }

    static VolumeStep Paired(VolumeRecord record, CopyState copy, VolumeGoals goals)
    {
        var isNew = copy.Writer == CopyState.None && !record.IsInSync;
        var hasFailed = copy.IsStalled || copy.Replica == ReplicaState.Gone || !isNew && copy.Writer != record.Session;
        if (hasFailed || goals.Grows || goals.Replica != record.Replica) return Change(record.Alone, copy);
        if (isNew) return VolumeAction.Connect;
        if (!record.IsInSync && copy.CaughtUp != record.Session) return VolumeAction.CatchUp;
        if (record.IsInSync && goals.HandsOver) return Stop(copy);
        if (record.IsInSync && !goals.IsVersionDue) return VolumeAction.Nothing;
        var synced = record.Next with { IsInSync = true };
        return copy.Confirmed < synced.Version ? new VolumeStep(VolumeAction.Confirm, synced) : Change(synced, copy);
    }

    static bool IsCurrent(CopyState copy, VolumeRecord record) => copy.HasFiles && copy.Version >= record.Version;

    static VolumeStep Stop(CopyState copy) => copy.IsIdle ? VolumeAction.Unmount : VolumeAction.Quiesce;

    static VolumeStep Change(VolumeRecord next, CopyState copy) =>
        copy.Version >= next.Version ? Swap(next) : new VolumeStep(VolumeAction.StoreVersion, next);

    static VolumeStep Swap(VolumeRecord next) => new(VolumeAction.Swap, next);
}
