namespace Gossip.Core.Wire;

/// <summary>
/// The first byte of a message. Numbers are the wire and never change meaning; an unknown one is skipped, so that
/// a newer node can say more than an older one understands.
/// </summary>
enum MessageKind : byte
{
    // Membership
    Ping = 1, Ack = 2, PingRequest = 3, Member = 4, Capacity = 5, MemberSync = 6, Accusation = 7, NameQuery = 8, NameAnswer = 9,
    RecordQuery = 10, Nack = 11,
    // Replication
    RowDelta = 20, RowRemoval = 21, Digest = 22, ShardList = 23, Repair = 24,
    RowPush = 25, RowPushAck = 26, TableHash = 27, TableSketch = 28, TableDiff = 29,
    // Scheduling. 40 to 46 are retired.
    BidRequest = 47, BidResponse = 48, AwardRequest = 49, AwardResponse = 50,
    StartRequest = 51, StartResponse = 52, RatingsDone = 53,
    // Disruption
    EvictionAsk = 60, EvictionReply = 61, SurgeRequest = 62, ReplaceRequest = 63,
    // Singletons
    LeaseAsk = 70, LeaseReply = 71, LeaseEnd = 72, VoteAsk = 73, VoteReply = 74, GrantPull = 75, GrantPage = 76, ListFounded = 77,
    LeaseRenewal = 78, LeaseRenewed = 79,
    // Registers
    RegisterAsk = 80, RegisterReply = 81, RegisterPull = 82, RegisterPage = 83,
    // Order of writes
    HomeRequest = 90, HomeResponse = 91,
    // Locks and schedules
    LockRequest = 100, LockResponse = 101, LockRelease = 102, LockWait = 103, LockFreed = 104, TickStarted = 105,
    ClaimQuery = 107, ClaimReport = 108, ClaimsEnded = 109,

    // Crashing work
    WorkRecords = 106,

    // Queues: 110 to 129
    QueueCalls = 110, QueueResults = 111, QueuePull = 112, QueueGrant = 113, QueuePush = 114, QueuePushAck = 115, QueueProbe = 116,
    QueueDrained = 117, QueueOffer = 118, QueueInventory = 119, RejoinReport = 120,

    // Shards: 130 to 139
    ShardReport = 130, ShardAck = 131, RestartNotice = 132,

    // Survey of host apps
    HostQuery = 140, HostReport = 141, ReadinessQuery = 142, ReadinessReport = 143,

    // Identity of clusters and voters
    Greeting = 150, VoteCount = 151, VoteCountAck = 152, VoterLeaving = 153, RosterSync = 154, FoundingConsent = 155,

    // Links: 160 to 169
    LinkProbe = 160, Relayed = 161, Fragment = 162, FragmentAck = 163,

    // Durable state
    StateRequest = 170, StateResponse = 171, StateBundle = 172,

    // Broadcasts of host apps
    Broadcast = 180, BroadcastAck = 181,

    // Instances
    DrainRequest = 190, DrainResponse = 191, InstanceAwaited = 192,

    // Floating addresses
    AddressReport = 200,

    // Warm pools
    PodClaimRequest = 210, PodClaimResponse = 211,
}
