namespace Gossip.Core.Membership;

/// <summary>Which messages and stored fields a node understands. Each level includes the ones before it.</summary>
enum ProtocolLevel : byte
{
    /// <summary>Release 0.1, and any node that has not reported its release yet.</summary>
    V1,

    /// <summary>Release 0.2.</summary>
    V2,

    /// <summary>Release 0.3.</summary>
    V3,

    /// <summary>Release 0.4.</summary>
    V4,

    /// <summary>Release 0.5.</summary>
    V5,

    /// <summary>Release 0.6 and later.</summary>
    V6,
}

/// <summary>The level that each feature needs from a peer. Test it with <see cref="Member.Supports"/>.</summary>
static class Protocol
{
    public const ProtocolLevel ApiTunnels = ProtocolLevel.V6;
    public const ProtocolLevel Autoscalers = ProtocolLevel.V2;
    public const ProtocolLevel Broadcasts = ProtocolLevel.V3;
    public const ProtocolLevel BulkRounds = ProtocolLevel.V3;
    public const ProtocolLevel CallLinks = ProtocolLevel.V6;
    public const ProtocolLevel ClaimReports = ProtocolLevel.V4;
    public const ProtocolLevel ClaimsEnded = ProtocolLevel.V5;
    public const ProtocolLevel ClusterIds = ProtocolLevel.V3;
    public const ProtocolLevel ClusterRanges = ProtocolLevel.V2;
    public const ProtocolLevel ConnectedSignal = ProtocolLevel.V5;
    public const ProtocolLevel FastFailover = ProtocolLevel.V6; // V4 and V5 take a reset for a death.
    public const ProtocolLevel Finalizers = ProtocolLevel.V2;
    public const ProtocolLevel FloatingAddresses = ProtocolLevel.V3;
    public const ProtocolLevel ForgottenKeys = ProtocolLevel.V3;
    public const ProtocolLevel GrantTransfer = ProtocolLevel.V2;
    public const ProtocolLevel Groups = ProtocolLevel.V3;
    public const ProtocolLevel Guests = ProtocolLevel.V6;
    public const ProtocolLevel HashedWorkloads = ProtocolLevel.V2;
    public const ProtocolLevel HostAges = ProtocolLevel.V6;
    public const ProtocolLevel InstanceCalls = ProtocolLevel.V5;
    public const ProtocolLevel Instances = ProtocolLevel.V4;
    public const ProtocolLevel JobExtensions = ProtocolLevel.V4;
    public const ProtocolLevel JobHeaders = ProtocolLevel.V5;
    public const ProtocolLevel JobNames = ProtocolLevel.V6;
    public const ProtocolLevel Jobs = ProtocolLevel.V3;
    public const ProtocolLevel KeyAliases = ProtocolLevel.V6;
    public const ProtocolLevel Lag = ProtocolLevel.V4;
    public const ProtocolLevel LastResortHosts = ProtocolLevel.V6;
    public const ProtocolLevel Links = ProtocolLevel.V3;
    public const ProtocolLevel LoadBids = ProtocolLevel.V5;
    public const ProtocolLevel Locks = ProtocolLevel.V2;
    public const ProtocolLevel Lots = ProtocolLevel.V4;
    public const ProtocolLevel MachineShutdown = ProtocolLevel.V4;
    public const ProtocolLevel Nacks = ProtocolLevel.V2;
    public const ProtocolLevel NatTraversal = ProtocolLevel.V6;
    public const ProtocolLevel ObjectForms = ProtocolLevel.V6;
    public const ProtocolLevel OrderedWrites = ProtocolLevel.V2;
    public const ProtocolLevel Partitions = ProtocolLevel.V6;
    public const ProtocolLevel PresentUse = ProtocolLevel.V6;
    public const ProtocolLevel PausedSchedules = ProtocolLevel.V3;
    public const ProtocolLevel PodOwners = ProtocolLevel.V3;
    public const ProtocolLevel PodPaths = ProtocolLevel.V6;
    public const ProtocolLevel PodUpdates = ProtocolLevel.V3;
    public const ProtocolLevel ProvisionalObjects = ProtocolLevel.V3;
    public const ProtocolLevel PublicZone = ProtocolLevel.V6;
    public const ProtocolLevel QueueOffers = ProtocolLevel.V3;
    public const ProtocolLevel Queues = ProtocolLevel.V2;
    public const ProtocolLevel ReadinessReports = ProtocolLevel.V5;
    public const ProtocolLevel RegisterDigests = ProtocolLevel.V5;
    public const ProtocolLevel RelayedReads = ProtocolLevel.V6;
    public const ProtocolLevel ResentChanges = ProtocolLevel.V6;
    public const ProtocolLevel RestartNotices = ProtocolLevel.V6;
    public const ProtocolLevel Roster = ProtocolLevel.V5;
    public const ProtocolLevel RowPush = ProtocolLevel.V2;
    public const ProtocolLevel RunNames = ProtocolLevel.V6;
    public const ProtocolLevel ScalingMetrics = ProtocolLevel.V4;
    public const ProtocolLevel Shards = ProtocolLevel.V2;
    public const ProtocolLevel Sketches = ProtocolLevel.V2;
    public const ProtocolLevel Sleep = ProtocolLevel.V4;
    public const ProtocolLevel SleepCallers = ProtocolLevel.V5;
    public const ProtocolLevel SlowHosts = ProtocolLevel.V6;
    public const ProtocolLevel StartingHosts = ProtocolLevel.V5;
    public const ProtocolLevel StateDeletion = ProtocolLevel.V5;
    public const ProtocolLevel StateHandover = ProtocolLevel.V5;
    public const ProtocolLevel StatusWrites = ProtocolLevel.V3;
    public const ProtocolLevel TokenVolumes = ProtocolLevel.V4;
    public const ProtocolLevel UniqueJobs = ProtocolLevel.V5;
    public const ProtocolLevel UsageHistory = ProtocolLevel.V3;
    public const ProtocolLevel VolumeHandover = ProtocolLevel.V4;
    public const ProtocolLevel Volumes = ProtocolLevel.V3;
    public const ProtocolLevel VoteCounts = ProtocolLevel.V3;
    public const ProtocolLevel VoterLeaving = ProtocolLevel.V3;
    public const ProtocolLevel WorkRecords = ProtocolLevel.V3;
    public const ProtocolLevel ZoneTrackers = ProtocolLevel.V6;

    /// <summary>The level follows from the release, because older nodes pass that on and would drop a new field.</summary>
    public static ProtocolLevel LevelOf(string release) =>
        !Releases.IsReported(release) ? ProtocolLevel.V1
        : release.StartsWith("0.1.", StringComparison.Ordinal) || release.StartsWith("0.2.", StringComparison.Ordinal) ? ProtocolLevel.V2
        : release.StartsWith("0.3.", StringComparison.Ordinal) ? ProtocolLevel.V3
        : release.StartsWith("0.4.", StringComparison.Ordinal) ? ProtocolLevel.V4
        : release.StartsWith("0.5.", StringComparison.Ordinal) ? ProtocolLevel.V5
        : ProtocolLevel.V6;
}
