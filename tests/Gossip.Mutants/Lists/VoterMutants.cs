namespace Gossip.Mutants.Lists;

/// <summary>Founding and changing the voter list, deleted nodes, and lost volumes.</summary>
internal static class VoterMutants
{
    public static readonly Mutant[] List =
    [
        new("a node founds while its seed does not resolve", "Leases/VoterFounder.BasisAmong",
            "!hasUnresolvedSeeds", "true", "FoundingTests"),
        new("every expected host founds", "Leases/VoterFounder.OnSettled", "regular[0].Id == members.Self", "true", "FoundingTests"),
        new("too few hosts found", "Leases/VoterFounder.BasisAmong",
            "regular.Length >= config.ExpectedHosts", "regular.Length > 0", "FoundingTests"),
        new("a minority of the seeds founds", "Leases/FoundingAgreement.HasMetSeeds", "hosts.Count > missing", "true", "FoundingTests"),
        new("the first on the ring founds without consent", "Leases/FoundingAgreement.Consent",
            "HasConsented(member.Id, hash, now)", "true", "FoundingTests"),
        new("a lost seed is not retried", "Membership/Reunion.RetryLostSeeds", "!config.KeepsVoters", "true", "FoundingTests"),
        new("a new voter ignores the grants that it copied", "Leases/InheritedGrants.Conflict",
            "now < grant.Until", "false", "VoterChangeTests"),
        new("a restarted voter's silence is not passed on", "Leases/Voter.InheritSilence",
            "until > inheritedSilence", "false", "VoterChangeTests"),
        new("a stopping voter keeps its vote", "Leases/VoterKeeper.IsHandedOver", "!config.KeepsVoters", "true", "VoterChangeTests"),
        new("voters that stop together count on each other", "Leases/VoterKeeper.IsHandedOver", "!hasPeers", "true", "VoterChangeTests"),
        new("a dead voter stays", "Leases/VoterPlan.IsLost", "IsGone(id)", "false", "VoterChangeTests"),
        new("a deleted node is waited for", "Membership/Beliefs.Delete",
            "held is { State: MemberState.Dead or MemberState.Away }", "held is { State: MemberState.Dead }", "NodeDeletionTests"),
        new("a node that came back stays deleted", "Nodes/NodeDeletion.IsBack", "node == members.Self", "false", "NodeDeletionTests"),
        new("a lost volume is created again", "Pods/PodConfiguration.WithClaims",
            "ClaimFiles.StateOf(held) != FilesState.New", "false", "LostVolumeTests"),
    ];
}
