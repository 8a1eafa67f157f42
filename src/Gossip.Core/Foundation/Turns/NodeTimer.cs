namespace Gossip.Core.Turns;

/// <summary>What a node can be woken for.</summary>
enum NodeTimerKind : byte
{
    // Membership
    ProbePeriod, ProbeTimeout, SuspicionEnds, RefusalEnds, GossipTick, JoinRetry, DeadRetry, NackDue,
    // Replication
    DigestTick, SessionEnds, RowGossipTick, PushDue, JournalDue,
    // Scheduling
    AuctionRound, AuctionWindow, BidExpires, CapacityDue, ReservationsDue, FreedCapacityDue,
    // Pods
    PodDue, PodDeadline, PodTick,
    // Disruption
    EvictionDue, RebalanceDue,
    // Order of writes
    HomeRetry, HomeLockExpires,
    // Singletons
    VoteDue, GrantsDue, HandoverDue, VoteCountDue,
    /// <summary>To repeat or end the auction of a move.</summary>
    MoveDue,
    /// <summary>The grace of a partition is over.</summary>
    AloneDue,
    /// <summary>To see to workloads: rollouts, ends of Jobs, ticks of CronJobs.</summary>
    WorkloadDue,
    /// <summary>To ask again for the confirmation of a start.</summary>
    StartDue,
    /// <summary>To ask the voters about a register again.</summary>
    RegisterDue,
    /// <summary>To ask other voters for their registers again.</summary>
    TakeoverDue,
    /// <summary>To assign shards, and to send the report of this host's.</summary>
    ShardsDue,
    // Locks and schedules
    LockDue, LockLookupDue, ScheduleDue, WorkDue,
    // Queues
    QueueDue,
    /// <summary>To measure the pods of a HorizontalPodAutoscaler.</summary>
    AutoscalerDue,

    /// <summary>To ask the nodes again that have not responded to a survey.</summary>
    SurveyDue,
    // Links
    LinkRound, LinkIdleCheck, TunnelDue,

    /// <summary>To renew all leases of this node.</summary>
    LeaseDue,

    /// <summary>To send what has changed in durable state, and to repeat requests.</summary>
    StateDue,

    /// <summary>To stop waiting for the receivers of broadcasts.</summary>
    BroadcastDue,

    /// <summary>The idle timeout of an instance may be over.</summary>
    InstanceIdle,

    /// <summary>To send or repeat the messages about instances that drain.</summary>
    InstanceDrainDue,

    /// <summary>To ping a peer again whose pods do not answer.</summary>
    QuickPing,

    /// <summary>To see whether the pods of a machine that shuts down have ended.</summary>
    ShutdownDue,

    /// <summary>To renew, report and take floating addresses.</summary>
    AddressesDue,

    /// <summary>To see which workloads have become idle.</summary>
    SleepDue,

    /// <summary>To ask for the next report on replicated volumes.</summary>
    VolumeDue,

    /// <summary>To ask again which locks the other nodes claim.</summary>
    ClaimsDue,

    /// <summary>To stop watching a dead holder of locks. Subject: the node.</summary>
    HolderWatchEnds,

    /// <summary>To see what a stopping host has yet to hand over.</summary>
    StateHandoverDue,

    /// <summary>To see whether an instance whose state is to be deleted has ended.</summary>
    StateDeletionDue,

    /// <summary>To see what the warm pools need.</summary>
    PoolDue,

    /// <summary>To repeat a request for a warm pod, or to give its host up.</summary>
    PodClaimRetry,
}

/// <summary>
/// A wake-up with what it was set for. Timers are not reliably cancelled: the one who set it compares
/// <see cref="Epoch"/> with its present state and ignores a stale one. A struct, so that a period costs nothing.
/// </summary>
/// <param name="Subject">Whom it is about: a node id, a hash of a pod, an auction number; 0 for the node itself.</param>
/// <param name="Epoch">The state it was set for: a sequence number that moves when the wait is over.</param>
readonly record struct NodeTimer(NodeTimerKind Kind, ulong Subject = 0, ulong Epoch = 0);
