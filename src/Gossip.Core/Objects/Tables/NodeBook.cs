using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// What the tables and the members together say of nodes: the operator's settings over the card, and whether a node
/// still answers for its admissions.
/// </summary>
sealed class NodeBook(Catalog catalog, IMemberList members, NodeTimings timings)
{
    /// <summary>Every node has it, as in Kubernetes: the domain that is one node.</summary>
    public const string HostnameLabel = "kubernetes.io/hostname";

    /// <summary>A node reports them in its card, with Go's names for systems and processors.</summary>
    public const string OsLabel = "kubernetes.io/os", ArchLabel = "kubernetes.io/arch";

    readonly Dictionary<NodeId, NodeSettings> settings = [];
    readonly Dictionary<NodeId, Instant> strangersSince = [];

    /// <summary>Some pod is, or was, on a node that this one has not met.</summary>
    public bool HasStrangers => strangersSince.Count > 0;

    /// <summary>The number of the last change of each node that a reader would see.</summary>
    public Dictionary<NodeId, ulong> Versions { get; } = []; // looked up only

    /// <summary>
    /// The earliest moment at which an answer that was given since <see cref="ForgetTurn"/> is another one, though no row and no member
    /// changed; null when none is.
    /// </summary>
    public Instant? TurnsAt { get; private set; }

    public void ForgetTurn() => TurnsAt = null;

    public static ObjectName NameOf(string node) => new(NodeKind.Kind, "", node);

    /// <summary>Grows whenever the settings of a node may have changed.</summary>
    public ulong SettingsChanges { get; private set; }

    public void Forget(NodeId node)
    {
        settings.Remove(node);
        SettingsChanges++;
    }

    /// <summary>The number of the last change in which an admission of each node came or went.</summary>
    public Dictionary<NodeId, ulong> TenantVersions { get; } = []; // looked up only

    public void RemoveIfGone(NodeId node, AdmissionBook admissions)
    {
        if (members.Find(node) is not null || admissions.Of(node).Any()) return;
        TenantVersions.Remove(node);
        strangersSince.Remove(node);
        Versions.Remove(node);
    }

    public NodeSettings SettingsOf(NodeId node)
    {
        if (settings.TryGetValue(node, out var known)) return known;
        return members.Find(node) is { } member ? settings[node] = Read(member) : new NodeSettings(Labels.Empty, [], false);
    }

    /// <summary>Not cached, so it also serves for a node that is no member.</summary>
    public NodeSettings Read(Member member)
    {
        var operators = catalog.Find(NameOf(member.Name));
        var stored = operators is null ? CardOverflow.None : StoredOverflow.Read(operators);
        // This node's own are in effect before it has stored them.
        var overflow = member.Id == members.Self ? member.Card.Overflow : stored;
        var (labels, taints) = (member.Card.Labels, member.Card.Taints);
        if (!overflow.IsEmpty)
        {
            labels = overflow.Labels.With(labels);
            taints = [.. taints.Union(overflow.Taints)];
        }
        var unschedulable = labels[CardEdits.CordonLabel] is not null;
        if (labels[HostnameLabel] is null) labels = labels.With(Labels.Of((HostnameLabel, member.Name)));
        if (member.IsGuest) labels = labels.With(Labels.Of((GuestRole.RoleLabel, "")));
        // Older charts select by the deprecated names, which would not fit in the card as well.
        if (labels[OsLabel] is { } os && labels[ArchLabel] is { } arch)
            labels = Labels.Of(("beta." + ArchLabel, arch), ("beta." + OsLabel, os)).With(labels);
        if (operators is not null)
        {
            labels = labels.With(StoredOverflow.OperatorLabels(operators, stored));
            taints = [.. taints.Union(StoredOverflow.OperatorTaints(operators, stored))];
            unschedulable |= operators.Json("spec.unschedulable").Span.SequenceEqual("true"u8);
        }
        return new NodeSettings(labels, taints.IsDefault ? [] : taints, unschedulable)
        {
            Extended = catalog.Find(WrittenNodeStatus.NameOf(member.Name)) is { } status
                ? WrittenNodeStatus.Merge(member.Card, status.Json(WrittenNodeStatus.CapacityField)) : null,
        };
    }

    /// <summary>
    /// The nodes that a daemon's pod is for, rising: by selector, affinity, tolerations and runtime. Also those whose process is away: what
    /// runs there is not to stop for that.
    /// </summary>
    public List<SlotKey> AdmittedBy(Uid workload, PodTemplate daemon, FactsBook facts)
    {
        var admitted = new List<SlotKey>();
        foreach (var member in members.All)
        {
            var (key, settings) = (SlotKey.Of(member.Id), SettingsOf(member.Id));
            var isThere = !settings.Taints.IsEmpty && facts.Find(new PodId(workload, key, daemon.Hash)) is { HasCurrentRun: true };
            if (Admits(member, settings, daemon, isThere)) admitted.Add(key);
        }
        return admitted;
    }

    /// <param name="isThere">The node has the pod already, which a NoSchedule taint does not remove.</param>
    public static bool Admits(Member member, NodeSettings settings, PodTemplate daemon, bool isThere = false)
    {
        foreach (var taint in settings.Taints)
            if ((taint.Effect == TaintEffect.NoExecute || taint.Effect == TaintEffect.NoSchedule && !isThere) && !daemon.Tolerates(taint))
                return false;
        return member.HasPods && (daemon.NodeName.Length == 0 || daemon.NodeName == member.Name)
            && Runs(member.Card.Runtimes, daemon.RuntimeClass)
            && (daemon.RuntimeClass != RuntimeNames.InProcess || HostedWorkloads.Has(member.Card.Runtimes, daemon.Containers[0].Image))
            && settings.Labels.Contains(daemon.NodeSelector) && daemon.NodeAffinity.Admits(settings.Labels, member.Name);
    }

    /// <summary>Code of a host app is named beside its class: <c>in-process/mailer</c>.</summary>
    static bool Runs(ImmutableArray<string> runtimes, string name) =>
        runtimes.IsDefaultOrEmpty || runtimes.Any(runtime => runtime.StartsWith(name, StringComparison.Ordinal));

    /// <summary>
    /// Whether a node answers for its admissions: while it is live, and once it is dead until the grace is over; while its process is
    /// away its pods run on, so that has a grace of its own; not at all after it left. A stranger (its admission came before its member
    /// record, or long after it was forgotten) has the grace and the time that a restarted node waits for its peers, from when it was
    /// first looked for.
    /// </summary>
    /// <param name="ownGrace">The pod's own; null for the cluster's.</param>
    public bool Answers(NodeId node, TimeSpan? ownGrace, Instant now)
    {
        var grace = ownGrace ?? timings.LossGrace;
        var member = members.Find(node);
        if (member is null)
        {
            if (!strangersSince.TryGetValue(node, out var since)) strangersSince.Add(node, since = now);
            // Nodes of data format 1 did not announce that they were away.
            if (members.IsExpected(node) && grace < timings.AwayGrace) grace = timings.AwayGrace;
            return IsBefore(since + timings.SyncWait + grace, now);
        }
        strangersSince.Remove(node);
        return member.IsLive || member.State == MemberState.Dead && IsBefore(member.Since + grace, now)
            || member is { State: MemberState.Away, IsShuttingDown: false } && IsBefore(member.Since + timings.AwayGrace, now);
    }

    /// <summary>
    /// An admission from before its node's restart does not tell yet what became of the pod: with the power it may have gone,
    /// and with the disk the node may have forgotten it.
    /// </summary>
    public bool IsOutdated(Admission admission, Instant now) =>
        members.Find(admission.Node) is { } member && admission.AdmittedAt.UnixMilliseconds / 1000 <= (long)member.Incarnation.Boot
        && IsBefore(member.Since + timings.Comeback, now);

    bool IsBefore(Instant end, Instant now)
    {
        if (now >= end) return false;
        if (TurnsAt is null || end < TurnsAt) TurnsAt = end;
        return true;
    }

    /// <summary>None for what is no map of labels.</summary>
    internal static Labels ReadLabels(ReadOnlyMemory<byte> json) => Selector.TryRead(json, out _) is { Terms.IsEmpty: true } map
        ? map.Pairs
        : Labels.Empty;
}

/// <param name="Labels">Card and operator together.</param>
/// <param name="Unschedulable">Cordoned, by an operator or by itself.</param>
sealed record NodeSettings(Labels Labels, ImmutableArray<Taint> Taints, bool Unschedulable)
{
    /// <summary>The card's extended resources with those that clients wrote; null if the card's are all.</summary>
    public ImmutableArray<ExtendedResource>? Extended { get; init; }
}
