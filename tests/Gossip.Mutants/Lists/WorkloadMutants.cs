namespace Gossip.Mutants.Lists;

/// <summary>How the pods of workloads change.</summary>
internal static class WorkloadMutants
{
    public static readonly Mutant[] List =
    [
        new("a rollout takes away what is needed", "Workloads/RolloutPlan.Close", "available > least", "available > 0"),
        new("a rollout starts all new pods at once", "Workloads/RolloutPlan.Open", "fresh.Count >= most", "false"),
        new("a rollout counts on what is not ready", "Workloads/RolloutSight.Of", "isAvailable = now >= at;", "isAvailable = true;"),
        new("new pods start beside old ones though they must not", "Workloads/RolloutPlan.Recreate", "old.Count == 0 && !oldRuns", "true"),
        new("a tick makes a job each time that somebody looks", "Workloads/CronDuty.Tick", "(uint)(tick.ToUnixTimeSeconds() / 60)",
            "(uint)(now.ToUnixTimeSeconds() / 60)"),
        new("a completion is counted before its pod did well", "Tables/PodFacts.HasSucceeded",
            "Greatest(Fields.Succeeded) is { IsNull: false }", "Greatest(Fields.Succeeded) is null"),
        new("a daemon goes where its rules keep it away", "Tables/NodeBook.Admits", "daemon.Tolerates(taint)", "true"),
        new("a template that changed takes its pods with it", "Tables/Rollouts/Cohorts.Of",
            "workload.Revisions.IsEmpty || wish.Gang is not null", "true"),
        new("a keeper that has just begun decides at once", "Tables/Keepership.Keeps",
            "now < begunAt + Patience || !hasSynced && live.Length > 1", "false"),
        new("an index that failed for good runs again", "Tables/Jobs/JobPods.Of", "free > 0 && !isLost", "free > 0"),
        new("an ignored failure counts", "Tables/Jobs/JobRules.Judge", "action == FailureAction.Ignore", "false"),
        new("a volume is given twice", "Tables/Claims/VolumeChoice.Objection",
            "volume.Claim is { } other && other != (claim.Namespace, claim.Name)", "false"),
        new("a pod is told to end before its endpoint left", "Pods/Ending/PodEnder.KeepEnding", "turn.Monotonic < pod.End.From", "false"),
        new("the last binding of a claim counts", "Tables/Claims/ClaimBinding.Precedes",
            "At.CompareTo(rival.At)", "rival.At.CompareTo(At)", "ClaimTests"),
        new("a wrong clock wins a claim", "Membership/Swim.AgreedTime", "clock.Agreed(now)", "now.Wall", "ClaimTests"),
        new("a budget believes a node that cannot write", "Disruption/BudgetKeeper.Doubtful",
            "!member.Capacity.CannotWrite", "true", "DrainTests"),
        new("a pod starts beside one whose rows are gone", "Pods/StartGates/PlaceGate.Ask",
            "launch.Name == slot.Name", "false", "PlaceTests"),
        new("a pod runs on away from its claim", "Pods/Departures/ClaimDeparture.Judge", "node != config.Card.Name", "false", "ClaimTests"),
        new("a skew drives a pod from its claim", "Pods/PlacementJudge.CouldGoElsewhere", "slot.MayGoTo(member.Id)", "true", "HomeTests"),
        new("a retained claim is deleted", "Workloads/ClaimDuty.Look", "policy.GoesWithOrdinal && copy is { GoesWithOrdinal: true }",
            "true", "ClaimTests"),
        new("an undo counts on pods that are ending", "Workloads/RolloutSight.MayBeStale",
            "now < watch.UnwantedAt(ready.Run) + keepership.Patience", "false", "RolloutTests"),
    ];
}
