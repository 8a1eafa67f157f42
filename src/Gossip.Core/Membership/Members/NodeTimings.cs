namespace Gossip;

/// <summary>
/// Every period and wait of the protocols. <see cref="Lan"/> follows memberlist's LAN defaults where they have one;
/// <see cref="Local"/> suits nodes that share a machine.
/// </summary>
public sealed record NodeTimings
{
    // Membership. Sources: Das, Gupta, Motivala, "SWIM", 2002; memberlist's defaults.
    /// <summary>How long a protocol period is: one member is probed in each.</summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a direct probe waits for its answer before others are asked to probe.</summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How many others are asked to probe a member that did not answer.</summary>
    public int IndirectProbes { get; init; } = 3;

    /// <summary>
    /// memberlist has 4 and replaces nothing. With 3, halved when others ask in vain too, and the grace below, what a lost
    /// machine of 1,000 had is elsewhere within 12 s.
    /// </summary>
    public double SuspicionFactor { get; init; } = 3;

    /// <summary>How often rumours are sent when no probe carries them.</summary>
    public TimeSpan GossipInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>To how many members rumours go at a time.</summary>
    public int GossipFanout { get; init; } = 3;

    /// <summary>A rumour is told this number times log10(n + 1) times.</summary>
    public double TransmitFactor { get; init; } = 4;

    /// <summary>How long a node that reached no seed waits until it tries again.</summary>
    public TimeSpan JoinRetry { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long the record of a dead member is kept.</summary>
    public TimeSpan DeadRecord { get; init; } = TimeSpan.FromHours(24);

    /// <summary>Between two tries at an address of the dead.</summary>
    public TimeSpan DeadRetry { get; init; } = TimeSpan.FromSeconds(30);

    // Replication
    /// <summary>How often digests of the rows are exchanged with one member.</summary>
    public TimeSpan DigestInterval { get; init; } = TimeSpan.FromSeconds(1);

    // Scheduling
    /// <summary>For how long after the latest end of a round's bidding a node still accepts its award.</summary>
    public TimeSpan BidValidity { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long an auctioneer waits for the slowest of those it asked; at least three round trips.</summary>
    public TimeSpan AuctionWindow { get; init; } = TimeSpan.FromMilliseconds(120);

    /// <summary>How long the next on the ring waits for a silent auctioneer.</summary>
    public TimeSpan AuctioneerSilence { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long a place of a gang's pod is kept, before it starts, for the others of the gang to get theirs.</summary>
    public TimeSpan GangPatience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The least wait between two rounds of a pod that found no place.</summary>
    public TimeSpan RoundBackoffLeast { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The greatest wait between two rounds of a pod that found no place.</summary>
    public TimeSpan RoundBackoffMost { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>From dead to replaced, unless the pod says otherwise.</summary>
    public TimeSpan LossGrace { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>From dead to failed, for a pod that must not repeat. That is final, so it outlasts a short cut.</summary>
    internal TimeSpan RunOnceGrace => 8 * LossGrace;

    /// <summary>The same after its node's process was stopped. By default, that is the five minutes of Kubernetes.</summary>
    internal TimeSpan RunOnceAwayGrace => 10 * AwayGrace;

    /// <summary>
    /// Whether a suspect's pods may be replaced early (<see cref="Core.Tables.SlotHolders"/>). Not for those who raised a timeout because
    /// their hosts pause.
    /// </summary>
    internal bool ReplacesEarly { get => field && LossGrace <= Lan.LossGrace && SuspicionFactor <= Lan.SuspicionFactor; init; } = true;

    /// <summary>
    /// How long the pods of a node are its own after its process was stopped on purpose and left them running: for a restart, or another
    /// version of the program.
    /// </summary>
    public TimeSpan AwayGrace { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The loss grace of a whole partition. A node that had peers, and reaches nobody after its start, keeps to its own pods for so
    /// long; only then it takes the others for gone, and bids for theirs.
    /// </summary>
    public TimeSpan PartitionGrace { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>Between two checks whether a pod that may move would be better on another node.</summary>
    public TimeSpan RebalancePeriod { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long the first in order may be unready before a ready copy may outrank it.</summary>
    public TimeSpan UnreadyBeforeOutranked { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a restarted node without peers waits before it trusts its own tables.</summary>
    public TimeSpan SyncWait { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// By then a node that came back has compared its tables with somebody's, and what it wrote since has come round: its rows are
    /// believed.
    /// </summary>
    public TimeSpan Comeback => SyncWait + 2 * DigestInterval;

    /// <summary>
    /// T: for how long a voter grants a singleton, and how long a restarted voter is silent. Clocks may differ by 1 % in speed.
    /// </summary>
    public TimeSpan LeaseTerm { get; init; } = TimeSpan.FromSeconds(15);

    // Pods: Kubernetes' crash back-off
    /// <summary>The first wait before a container that ended starts again.</summary>
    public TimeSpan RestartBackoffLeast { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The greatest wait before a container that ended starts again.</summary>
    public TimeSpan RestartBackoffMost { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>A container that ran this long restarts without back-off.</summary>
    public TimeSpan RestartBackoffReset { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>By then all nodes have heard that a pod serves no more: only then it is told to end.</summary>
    internal TimeSpan EndpointsLeave => 5 * GossipInterval;

    /// <summary>How long a service may be without a ready endpoint before those that depend on it end and wait.</summary>
    public TimeSpan DependencyLoss { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>One data centre.</summary>
    public static readonly NodeTimings Lan = new();

    /// <summary>One machine, or a rack: loss is found and repaired within about two seconds.</summary>
    public static readonly NodeTimings Local = new()
    {
        ProbeInterval = TimeSpan.FromMilliseconds(250),
        ProbeTimeout = TimeSpan.FromMilliseconds(100),
        GossipInterval = TimeSpan.FromMilliseconds(100),
        JoinRetry = TimeSpan.FromMilliseconds(250),
        LossGrace = TimeSpan.FromMilliseconds(500),
        ReplacesEarly = false, // it would gain a second, and mistake every short stall for a failure
        GangPatience = TimeSpan.FromSeconds(5),
        LeaseTerm = TimeSpan.FromSeconds(8),
        RebalancePeriod = TimeSpan.FromSeconds(2),
        PartitionGrace = TimeSpan.FromMinutes(1),
    };
}
