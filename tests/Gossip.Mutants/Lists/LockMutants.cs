namespace Gossip.Mutants.Lists;

/// <summary>Locks, their fencing tokens, and the schedules on top of them.</summary>
internal static class LockMutants
{
    const string Scenarios = "HostAppTests", Crashes = "CrashedHolderTests", BadHosts = "BadNetworkHostTests";

    public static readonly Mutant[] List =
    [
        new("a voter grants a held lock", "Locks/LockVoter.Decide", "voter.OtherHolder(sender, lease, now)", "(Grant?)null", Scenarios),
        new("a restarted voter grants locks at once", "Locks/LockVoter.Decide", "now < voter.SilentUntil", "false", "RestartedVoterTests"),
        new("a voter takes a token that does not grow", "Locks/LockVoter.Decide", "Math.Max(token, ceiling)", "ceiling", Scenarios),
        new("a restarted voter takes old tokens", "Locks/LockVoter.KnowsCeiling", "Math.Max(ceiling, stored)", "1L", "RestartedVoterTests"),
        new("a stopping voter saves no grants", "Leases/SavedGrants.Start", "known.Grants", "known.Grants.Clear()", "RestartedVoterTests"),
        new("a holder learns too late that its lock is lost", "Leases/LeaseTerm.LostAfter", "Length * 2 / 3", "Length * 2",
            "RestartedVoterTests"),
        new("a waiter takes the lock from its holder", "Locks/LockClient.OnWait",
            "!attempts.ContainsKey(claim.Attempt)", "attempts.ContainsKey(claim.Attempt)", Scenarios),
        new("a released lock stays in memory", "Locks/LockClient.Remove", "lines.Remove(line.Hash);", "line.Due += term;", Scenarios),
        new("a copy of a disk releases the original's locks", "Locks/OwnClaims.Knows", "crashed.Contains(claim.Process)", "true", Crashes),
        new("a restarted voter waits for no grantee", "Locks/GrantRecovery.Recover", "missing.Count == 0", "true", Crashes),
        new("a holder's end frees every lock", "Locks/HolderWatch.ReleaseIfEnded", "grant.FastFailover", "true", Crashes),
        new("a deaf host keeps asking for locks", "Locks/VoterContact.IsLost", "now >= unansweredSince + MaxRoundTrip", "false", BadHosts),
        new("a slow host keeps its shards", "Membership/LateResponses.IsSlow", "now < slowUntil", "false", BadHosts),
        new("a started tick is not settled", "Schedules/ScheduleState.Start", "Math.Max(Settled, tick.At)", "Settled", Scenarios),
        new("an interrupted tick is forgotten", "Schedules/ScheduleRecord.Pending",
            "foreach (var run in known.Running) yield return run.Tick;", "{ }", Scenarios),
        new("ticks overlap without permission", "Schedules/DeclaredSchedule.Advance", "spec.AllowsOverlap", "true", Scenarios),
        new("a tick runs on without its lock", "Schedules/TickRunner.OnLockChanged", "Step == TickStep.Running", "false",
            "CutOffScheduleTests"),
        new("a trigger is not stored", "Schedules/Scheduler.Trigger", "state.Triggers.Add(at)", "state.Triggers", Scenarios),
    ];
}
