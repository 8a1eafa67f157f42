namespace Gossip.Mutants.Lists;

/// <summary>Restored disks, cluster ids, and the placement and recovery of voters.</summary>
internal static class IdentityMutants
{
    public static readonly Mutant[] List =
    [
        new("identity: a start continues the dots of the last", "Replication/Writer.Writer",
            "Math.Max(last.Seq, clock) + (random.Next() % MaxOffset)", "last.Seq", "RestoredDiskTests"),
        new("identity: a range of dots ignores the clock", "Replication/Writer.Writer", "Math.Max(last.Seq, clock)", "last.Seq"),
        new("identity: ranges are merged without asking every peer", "Replication/WriterRanges.OnEqual", "AreAllEqual()", "true"),
        new("identity: ranges pile up", "Replication/WriterRanges.OnEqual", "Ranges.Count > kept", "false"),
        new("identity: a range with live rows is forgotten", "Replication/WriterRanges.ForgetUnused",
            "cells.Dot.Writer == Writer.Id", "false"),
        new("identity: a rollback goes unnoticed", "Registers/RollbackCheck.OnMessage",
            "ack.Count > countAtStart", "false", "RestoredDiskTests"),
        new("identity: only starts are counted", "Registers/RollbackCheck.OnSettled",
            "countedChanges != book.Changes", "countedChanges < 0", "RestoredDiskTests"),
        new("identity: a restart forgets the rollback", "Registers/RegisterBook.RegisterBook",
            "own.Held.ContainsKey(RolledBackKey)", "false", "RestoredDiskTests"),
        new("identity: restored registers are merged in", "Registers/Takeover.Take",
            "all.Where(source => source.IsSound)", "all", "RestoredDiskTests"),
        new("identity: restored grants are trusted", "Leases/SavedGrants.OnSettled",
            "registers.RolledBackAt is null", "true", "RestoredDiskTests"),
        new("identity: strangers are listened to", "Nodes/ClusterIdentity.Screen",
            "gate.IsMember(sender, boot, from)", "gate is not null", "ClusterIdTests"),
        new("identity: any member list is accepted", "Membership/ClusterGate.Decide", "!Accepts(sync, sender)", "false", "ClusterIdTests"),
        new("identity: a reused seed address is joined", "Membership/ClusterGate.ReasonFor",
            "SyncReason.Seed", "SyncReason.Join", "ClusterIdTests"),
        new("identity: a lone host never joins its seed", "Membership/ClusterGate.ReasonFor",
            "SyncReason.Join", "SyncReason.Seed", "ClusterIdTests"),
        new("identity: stopped hosts keep their votes", "Leases/VoterPlan.LosesVote",
            "list.Names.Length > SafeSize", "false", "VoterPlacementTests"),
        new("identity: the last node to stop is the only voter", "Leases/VoterPlan.MayShrink",
            "list.Names.Length > SafeSize", "true", "VoterPlacementTests"),
        new("identity: voters stay in one zone", "Leases/VoterPlan.Spread", "eligible > 0", "false", "VoterPlacementTests"),
        new("identity: a recovery code works for any list", "Leases/VoterRecovery.OnSettled",
            "config.RecoverVoters == list.RecoveryCode", "config.RecoverVoters.Length > 0", "VoterRecoveryTests"),
        new("identity: a lone host recovers by its setting", "Leases/VoterRecovery.OnSettled",
            "members.LiveRegular().Length >= MinHosts(list)", "true", "VoterRecoveryTests"),
        new("identity: a recovery code is never withdrawn", "Leases/VoterRecovery.OnMajority",
            "list.WithdrawnCodes + 1", "list.WithdrawnCodes", "VoterRecoveryTests"),
        new("identity: recovery does not try the old voters", "Leases/VoterRecovery.OnSettled",
            "failures * Proposer.Patience < config.Timings.LeaseTerm", "failures < 0", "VoterRecoveryTests"),
    ];
}
