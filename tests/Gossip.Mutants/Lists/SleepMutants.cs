namespace Gossip.Mutants.Lists;

internal static class SleepMutants
{
    public static readonly Mutant[] List =
    [
        new("a workload sleeps before all nodes have drained", "Sleep/SleepDecisions.WhileDraining",
            "!reports.IsDrained(workload)", "workload.IsAsleep", "SleepTests"),
        new("a wake reuses the pods that are stopping", "Sleep/SleepDecisions.WhileDraining",
            "slot.NextEpoch", "Epoch.None", "SleepTests"),
        new("a draining workload gets connections", "Network/ServiceEndpoint.Awake",
            "sleeper.State.Phase != Tables.SleepPhase.Awake", "sleeper.State.Phase == Tables.SleepPhase.Asleep", "SleepTests"),
        new("a minority puts a workload to sleep", "Sleep/SleepDecisions.CanAllReport",
            "members.Authority.MayProceed", "true", "SleepTests"),
    ];
}
