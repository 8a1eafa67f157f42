namespace Gossip.Mutants.Lists;

/// <summary>The fencing rules of replicated volumes.</summary>
internal static class VolumeMutants
{
    const string Tests = "FencingTests";

    public static readonly Mutant[] List =
    [
        new("volume: an owner goes on alone before the record says so", "Volumes/VolumeRules.AsOwner",
            "if (peers.Replica.HasFailed || goals.Replica != record.Replica) return Change(record.Alone, copy);",
            "if (peers.Replica.HasFailed || goals.Replica != record.Replica) return VolumeAction.WriteAlone;", Tests),
        new("volume: a new owner mounts while it still serves the old one", "Volumes/VolumeRules.AsOwner",
            "copy.Serving is not null", "copy.Serving < 0", Tests),
        new("volume: a restarted owner mounts while its replica counts as in sync", "Volumes/VolumeRules.Recover",
            "record.Replica != \"\"", "record.Replica == \"?\"", Tests),
        new("volume: a restored owner mounts its old disk", "Volumes/VolumeRules.Recover",
            "if (!IsCurrent(copy, record)) return VolumeAction.WaitForOperator;", "_ = record;", Tests),
        new("volume: a restored disk passes for current", "Volumes/VolumeRules.IsCurrent",
            "copy.Version >= record.Version", "copy.Version > CopyStatus.None", Tests),
        new("volume: a restarted owner trusts its disk over a running replica", "Volumes/VolumeRules.Recover",
            "replica.State == ReplicaState.Serving", "false", Tests),
        new("volume: a replica is in sync before it has caught up", "Volumes/VolumeRules.CatchingUp",
            "!replica.HasCaughtUp", "false", Tests),
        new("volume: a replica is in sync before it has synced its disk", "Volumes/VolumeRules.ChangeBoth",
            "peer.Confirmed < next.Version", "false", Tests),
        new("volume: a replica that lost power is confirmed", "Volumes/VolumeRules.MayConfirm",
            "copy.Serving == session", "copy.HasFiles", Tests),
        new("volume: a late request overwrites a copy", "Volumes/VolumeRules.MayServe",
            "record?.SessionOf(self) == session && !(record.IsInSync && record.Replica == self)", "true", Tests),
        new("volume: a replica that is catching up takes over", "Volumes/VolumeRules.AsOther",
            "record.IsInSync && goals.IsOwnerLost && IsCurrent(copy, record)", "goals.IsOwnerLost", Tests),
        new("volume: the record changes before the owner has stored its version", "Volumes/VolumeRules.Change",
            "copy.Version >= next.Version", "true", Tests),
        new("volume: a replica that missed a write stays in sync", "Volumes/VolumeRules.AsOwner",
            "copy.ReplicaMissedWrite", "false", Tests),
        new("volume: a former owner replaces a lost record", "Volumes/VolumeRules.Found",
            "copy is { Version: 1 } or { Mount: MountState.Mounted, Writer: CopyStatus.None }", "copy.HasFiles", Tests),
        new("volume: an operator can promote half a copy", "Volumes/VolumeRules.Force",
            "copy is { HasFiles: true, Version: > CopyStatus.None }", "copy.HasFiles", Tests),
        new("volume: a successor is in sync before it has caught up", "Volumes/VolumeRules.Replacing",
            "!successor.HasCaughtUp", "false", Tests),
        new("volume: a writer goes on without a successor that may be in sync", "Volumes/VolumeRules.InSync",
            "copy.Writer is null && successor.Endpoint is null", "false", Tests),
        new("volume: a drain drops the replica first", "Volumes/ReplicaPlanner.AsOwner",
            "record.IsInSync && current != \"\" && Find(current) is not null && Find(target) is not null", "false",
            "VolumeOperationTests"),
    ];
}
