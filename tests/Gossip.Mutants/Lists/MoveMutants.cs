namespace Gossip.Mutants.Lists;

/// <summary>The names of runs, and moves: the old pod ends too soon, too many move at once, or one moves that must stay.</summary>
internal static class MoveMutants
{
    const string Names = "RunNameTests", Safety = "SafeMoveTests", Twins = "MoveTwinTests";

    public static readonly Mutant[] List =
    [
        new("move: both sides of a partition choose one name", "Tables/RunTags.TagOf",
            "Fold(StableHash.Mix(auctioneer.Id.Value, auctioneer.Incarnation.Boot))", "1", Names),
        new("move: a stand-in gives the slot's name away", "Tables/RunTags.TagOf", "auctioneer.Id == UsualAuctioneer(slot)", "true", Names),
        new("move: the second run has the first one's name", "Tables/RunTags.ForWinner", "IsTagged(slot)", "false", Twins),
        new("move: a returning machine takes over", "Pods/LeadWatch.Look", "ReplacesLostRun(pod, slot, ours, turn)", "false", Names),
        new("move: a cut-off node's replacements win", "Pods/LeadWatch.ReplacesLostRun", "HearsMajority()", "true", Names),
        new("move: a new run leads before it listens", "Pods/Probing/MoveTrial.Watch",
            "scan.Closed.Except(optional).Cast<ushort?>().Min()", "null", Safety),
        new("move: a new run leads before it could crash", "Pods/Departures/ReplacementDeparture.Judge",
            "now < provenAt", "false", Twins),
        new("move: a cordoned node keeps a new run", "Pods/Departures/ReplacementDeparture.WhyCalledOff",
            "!slot.Template.Tolerates(Taint.Cordon)", "false", Safety),
        new("move: maxSurge is ignored", "Disruption/SurgeLimits.BySurge", "pods < max", "true", Twins),
        new("move: permits are not counted", "Disruption/SurgeController.Decide",
            "decision.Verdict == EvictionVerdict.Granted", "false", Safety),
        new("move: a budget does not limit moves", "Disruption/SurgeLimits.ByBudget", "!slot.Budgets.IsHealthy", "true", Safety),
        new("move: a quota does not limit moves", "Tables/Quotas/QuotaBook.WhyNoRoom", "slot.Workload.Namespace", "\"\"", Safety),
        new("move: a node without figures gets a pod", "Moves/MoveCriteria.LacksFigures", "load.IsMeasured", "false", Safety),
        new("move: a lost award counts", "Moves/MoveLog.OnAwardedSlot", "run.IsMove && run.Run.Epoch == award.Next", "true", Safety),
        new("move: an opt-out is ignored", "Moves/Mobility.WhyOptedOut", "Choice == false", "false", Safety),
        new("move: a drain stops a pod whose replacement failed", "Moves/DrainMover.End", "progress.FailedOn.Count > 0", "false", Safety),
    ];
}
