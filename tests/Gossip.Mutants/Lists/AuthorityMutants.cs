namespace Gossip.Mutants.Lists;

/// <summary>The gates of docs/reference/guarantees.md: a node without a majority decides too much, or waits for ever.</summary>
internal static class AuthorityMutants
{
    const string Gates = "AuthorityGateTests", Workloads = "WorkloadGateTests";

    const string RolloutWaits =
        "(!authority.MayProceed && !authority.IsUnshared(changedAt)) || ownership.AwaitsMajority(workload) || CannotReplace(workload)";

    public static readonly Mutant[] List =
    [
        new("stopped hosts outnumber the live ones", "Membership/AuthorityWatch.Count", "Math.Max(1, voters().Length / 2)", "99",
            "VoterPlacementTests"),
        new("the last host to stop is a majority", "Membership/AuthorityWatch.Count", "Math.Max(1, voters().Length / 2)", "0",
            "VoterPlacementTests"),
        new("gate: a cut-off node autoscales", "Workloads/Scaling/Autoscaler.MayScale",
            "members.Authority.MayProceedOn((TargetOf(Read(autoscaler)) ?? autoscaler).CreatedAt)", "true", Workloads),
        new("gate: a survivor never autoscales", "Workloads/Scaling/Autoscaler.MayScale",
            "members.Authority.MayProceedOn((TargetOf(Read(autoscaler)) ?? autoscaler).CreatedAt)", "members.Authority.IsConnected",
            Workloads),
        new("gate: a cut-off node deletes a scaled-down claim", "Workloads/ClaimDuty.Look",
            "members.Authority.MayDecideOn(claim.CreatedAt)", "true", Gates),
        new("gate: a cut-off node gives a volume away", "Workloads/VolumeKeeper.Give",
            "!members.Authority.MayDecideOn(stored.CreatedAt)", "false", Gates),
        new("gate: a survivor's claim stays without a volume", "Workloads/VolumeKeeper.OnSettled",
            "authority != members.Authority.State", "false", Gates),
        new("gate: a minority moves pods at once", "Disruption/PodMover.Move", "!evictor.MayMovePods", "false", Gates),
        new("gate: a minority never moves pods", "Disruption/Evictor.MayMovePods",
            "members.Authority.MayProceed", "members.Authority.MayDecide", Gates),
        new("gate: a cut-off node replaces a CronJob's Job", "Workloads/CronDuty.Tick", "!active.All(MayReplace)", "false", Workloads),
        new("gate: a cut-off node trims a CronJob's history", "Workloads/CronDuty.Tidy", "MayDelete", "_ => true", Workloads),
        new("gate: a cut-off node takes rollout steps", "Workloads/RolloutDuty.Look", "!authority.MayProceed", "false", Workloads),
        new("gate: an outnumbered node never takes rollout steps", "Workloads/RolloutDuty.Look",
            "!authority.MayProceed", "!authority.MayDecide", Workloads),
        new("gate: a cut-off node's own rollout waits", "Workloads/RolloutDuty.Look",
            "!authority.IsUnshared(changedAt)", "true", Workloads),
        new("gate: a partition counts towards the progress deadline", "Workloads/RolloutDuty.Look",
            $"if ({RolloutWaits}) {{ watches.Remove(uid); return null; }}", $"if ({RolloutWaits}) return null;", Workloads),
        new("gate: half of a cluster rolls back", "Workloads/RolloutDuty.Look", "authority.HasMajority", "true", Workloads),
        new("gate: a stuck rollback is a busy loop", "Workloads/RolloutDuty.Look",
            "workload.Rollout is null or { Failed: 0 }", "workload.Rollout?.Failed != wish.Hash", Workloads),
        new("gate: a minority's success overrules the majority", "Workloads/JobDuty.RankOf",
            "members.Authority.HasMajority", "false", Workloads),
        new("gate: one half's failure overrules the other's success", "Workloads/JobDuty.RankOf",
            "end.Failure.Length == 0", "false", Workloads),
        new("gate: an outnumbered node makes a dead letter at once", "Queues/RunOutcomes.AfterFailure",
            "!host.MayRunShared", "false", Gates),
        new("gate: an outnumbered node repeats an item for ever", "Queues/RunOutcomes.AfterFailure",
            "!host.MayRunShared", "host.Members.Authority.IsOutnumbered", Gates),
    ];
}
