using Gossip.Mutants.Lists;

namespace Gossip.Mutants;

/// <summary>
/// Every mutant. A new one goes to the list of its layer: when a bug was found that the simulator had not seen, when a rule is written
/// down, when a line looks as if nobody would miss it.
/// </summary>
internal static class AllMutants
{
    public static readonly Mutant[] List =
    [
        .. IdentityMutants.List, .. ClockMutants.List, .. MinorityWriteMutants.List,
        .. WireMutants.List, .. MembershipMutants.List, .. ReplicationMutants.List, .. RecoveryMutants.List, .. TableMutants.List,
        .. SchedulingMutants.List, .. WorkloadMutants.List, .. PodMutants.List, .. NodeMutants.List, .. NetworkMutants.List,
        .. RegisterMutants.List, .. VoterMutants.List, .. LockMutants.List,
        .. HandoverMutants.List, .. AuthorityMutants.List, .. RunOnceMutants.List,
        .. InstanceMutants.List, .. JobPartitionMutants.List,
        .. QueueMutants.List, .. ShardMutants.List, .. ImageMutants.List, .. LinkMutants.List, .. GroupMutants.List,
        .. VolumeMutants.List, .. SleepMutants.List, .. MoveMutants.List, .. RosterMutants.List,
    ];
}
