namespace Gossip.Mutants.Lists;

/// <summary>The machine around its parts, and the disk's health.</summary>
internal static class NodeMutants
{
    const string Health = "HealthProblemTests";

    public static readonly Mutant[] List =
    [
        new("a damaged node takes writes before it has compared", "NodeMachine.Handle",
            "Tables.IsDamaged && !Keeper.HasSynced && input.Question is not (Look or DisklessRequest)", "false"),
        new("a failed disk takes writes", "NodeMachine.Handle",
            "Disk.Objection(input.Question!) is { } objection", "Disk.Objection(input.Question!) is { Length: > 9999 } objection"),
        new("a malformed message ends the node", "Inbox.ReadMessages", "Codec.IsMalformed(malformed)", "false"),
        new("a damaged node that is alone starts", "NodeMachine.NodeMachine", "Tables.NeedsPeer && !objects.KnowsOthers", "false"),
        new("a disk that failed is well again", "Disk/DiskHealth.Take", "told.State != DiskState.Failing", "true"),
        new("a hanging write is not noticed", "Disk/DiskHealth.Look",
            "BeSlow(took, isDone: confirmed.Value >= waited.Value);", "{ }"),
        new("a pause is the disk's fault", "Disk/DiskHealth.Look", "now - lookedAt > PausedAfter", "false"),
        new("a sick disk is no health problem", "Disk/DiskWatch.CheckHealth", "State != DiskState.Healthy", "State > DiskState.Failing",
            Health),
        new("a node that has not rejoined is ready", "Membership/AuthorityWatch.CheckHealth",
            "FailsReadiness = true", "FailsReadiness = false", Health),
        new("a lost majority is no health problem", "Survey/ReachabilityHealth.CheckHealth",
            "members.Find(voter) is { IsLive: true }", "true", Health),
        new("a node with a live peer is isolated", "Survey/ReachabilityHealth.CheckHealth", "members.Live.Length <= 1", "true", Health),
        new("a peer that left isolates a node", "Survey/ReachabilityHealth.HasDeadPeer",
            "member is { State: MemberState.Dead, IsGuest: false }", "!member.IsLive", Health),
        new("a long run is overdue", "Schedules/ScheduleHealth.IsOverdue",
            "isRunning && !record.Spec.AllowsOverlap", "isRunning && now < 0", Health),
        new("missed ticks hide a stalled schedule", "Schedules/ScheduleHealth.IsOverdue",
            "record.NextTick(known, record.ProgressAt)", "record.NextTick(known, now)", Health),
        new("progress in the future is no health problem", "Schedules/ScheduleHealth.Check",
            "record.Known.Settled > now + MaxDelay", "false", Health),
    ];
}
