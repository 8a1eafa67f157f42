namespace Gossip.Mutants.Lists;

/// <summary>What each class of pod may do in a partition.</summary>
internal static class RunOnceMutants
{
    public static readonly Mutant[] List =
    [
        new("an outnumbered node takes no replicas", "Tables/PodWork.ClassOf",
            "runsToEnd ? WorkClass.AtLeastOnce : WorkClass.Replicated", "runsToEnd ? WorkClass.AtLeastOnce : WorkClass.NeverTwice"),
        new("an outnumbered node takes the pods of shared Jobs", "Tables/PodWork.ClassOf",
            "runsToEnd ? WorkClass.AtLeastOnce : WorkClass.Replicated", "runsToEnd ? WorkClass.Replicated : WorkClass.Replicated"),
        new("a run lock ends when its node falls silent", "Tables/RunLocks.IsHeld",
            "!IsNodeGone(placement, now)", "!IsInDoubt(placement)"),
        new("a pod that must not run twice starts unconfirmed", "Pods/RunOnce/RunLockGate.Confirm",
            "return attempt.Round.IsConfirmed;", "return attempt.Round is not null;", "RunOnceTests"),
        new("a pod that must not repeat starts again after a reboot", "Pods/RunOnce/RunLockGate.WhyNotHere",
            "isOfEarlierLife || pod.HasRunBefore || pod.HasStartedAny", "isOfEarlierLife && !pod.HasRunBefore", "RunOnceTests"),
        new("a run lock goes with its object", "Tables/Garbage.Find", "!holdsLock(admission)", "holdsLock is not null",
            "RunOverlapTests"),
    ];
}
