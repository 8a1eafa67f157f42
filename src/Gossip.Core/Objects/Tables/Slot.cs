using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// A derived pod and all that the tables say of it. Every node derives the same slots from the same rows.
/// Mutable, owned by <see cref="SlotTable"/>; others read it during a turn and keep only its id.
/// </summary>
/// <remarks>
/// Every node has one for each pod, so it is small. What a template's pods share is in a <see cref="SlotShape"/>, and what few pods have
/// is in <see cref="SlotDetails"/>.
/// </remarks>
sealed class Slot(SlotShape shape, SlotKey key)
{
    SlotDetails details = SlotDetails.None;
    Instant openedAt;
    uint greatestEpoch; // a number packs with the other small fields, and a struct would not
    bool isOpen;

    /// <summary>One that no table has.</summary>
    public Slot(PodId id, ObjectName workload, PodTemplate template) : this(new SlotShape(id, workload, template), id.Key) { }

    public PodId Id => shape.IdOf(key);
    public ObjectName Workload => shape.Workload;

    /// <inheritdoc cref="SlotShape.Kind"/>
    internal Kinds.WorkloadKind? Kind => shape.Kind;

    internal static Slot Desired(CatalogObject workload, PodId pod, PodTemplate template)
    {
        var shape = SlotShape.Of(workload, pod, template);
        return new Slot(shape, pod.Key)
        {
            IsDesired = true,
            Home = shape.Kind is { IsOnEveryNode: true } ? pod.Key.Node : default(NodeId?),
            InitialLabels = shape.Labels.With(shape.Kind?.OwnLabelsOf(workload.Name, pod, template) ?? Labels.Empty),
        };
    }

    /// <summary>Of a bare Pod the object's, else <c>WORKLOAD-HASH-ORDINAL</c>. Later runs add to it: see <see cref="RunTags"/>.</summary>
    public string Name => PodName.Of(this).ToString();

    /// <summary>The name of one of its runs, or without one its own.</summary>
    public string NameOf(Admission? run) => run?.Identity.NameIn(Name) ?? Name;

    /// <inheritdoc cref="PodFacts.Renamed"/>
    internal uint Renamed { get => details.Renamed; set => DetailsUnless(value == 0)?.Renamed = value; }
    /// <inheritdoc cref="ObjectBirth.IsSinceV3"/>
    internal bool IsSinceV3 => shape.IsSinceV3;

    /// <summary>Of its workload: <see cref="ObjectBirth.IsSinceV6"/>.</summary>
    internal bool IsSinceV6 => shape.IsSinceV6;

    /// <summary>Its workload's <c>metadata.uid</c>.</summary>
    internal string ShownOwnerUid => Id.Workload.Shown(IsSinceV6);

    public PodTemplate Template => shape.Template;

    /// <summary>Of an instance's pod: its key and argument, which never change for one pod. Null for others.</summary>
    internal Instance? Instance { get => details.Instance; set => DetailsUnless(value is null)?.Instance = value; }

    /// <summary>The node that should get this run if it can; none for most.</summary>
    internal NodeId PreferredHostOf(Epoch run) => run == Epoch.First && Instance is { } instance ? instance.PreferredHost : NodeId.None;

    /// <summary>The template's labels with those that its kind adds.</summary>
    internal Labels InitialLabels
    {
        get => Ownership?.Labels ?? details.InitialLabels ?? shape.Labels;
        init => DetailsUnless(ReferenceEquals(value, shape.Labels))?.InitialLabels = value;
    }

    /// <summary>Null while its workload is its only owner. Written by <see cref="OwnershipBook"/>.</summary>
    internal PodOwnership? Ownership { get => details.Ownership; set => DetailsUnless(value is null)?.Ownership = value; }

    /// <summary>What users wrote to its instances; null for nothing. Written by <see cref="PodLabels"/>.</summary>
    internal ImmutableSortedDictionary<Epoch, PodMetadata>? Edits
    {
        get => details.Edits;
        set => DetailsUnless(value is null)?.Edits = value;
    }

    /// <summary>Of its latest instance. Services and budgets select by them.</summary>
    public Labels Labels => Edits is null ? InitialLabels : LabelsOf(LatestEpoch);

    public Labels LabelsOf(Epoch run) => Edits?.GetValueOrDefault(run)?.Labels ?? InitialLabels;

    /// <summary>Of the last instance that was placed and that nobody has ended; else of the one to come.</summary>
    public Epoch LatestEpoch
    {
        get
        {
            var latest = Epoch.None;
            foreach (var admission in Admissions)
                if (Counts(admission)) latest = Epoch.Max(latest, admission.Run.Epoch);
            return latest == Epoch.None ? NextEpoch : latest;
        }
    }

    /// <summary>The workload (still) wants it. False for a slot that only lives in admissions that are to be drained.</summary>
    public bool IsDesired { get; internal set; }

    /// <summary>It gets no auction: it has scheduling gates, its namespace does not allow it, or it failed for good.</summary>
    public bool IsGated => !Template.SchedulingGates.IsEmpty || Forbidden is not null || IsLost;

    /// <summary>Which quota or LimitRange does not allow its next run; null if none. Written by <see cref="Quotas.QuotaBook"/>.</summary>
    public string? Forbidden { get => details.Forbidden; set => DetailsUnless(value is null)?.Forbidden = value; }

    /// <summary>It is a singleton, and there is nobody to grant it. Written by <see cref="VoterBook"/>.</summary>
    public bool LacksVoters { get; internal set; }

    public Epoch LeastEpoch { get => details.LeastEpoch; set => DetailsUnless(value == Epoch.None)?.LeastEpoch = value; }

    /// <summary>Why the runs before the least epoch ended.</summary>
    public RunEnd LeastBecause { get; internal set; }

    /// <summary>Its placement when it last fell asleep; null if it never did.</summary>
    internal KeptPlacement? Kept { get => details.Kept; private set => DetailsUnless(value is null)?.Kept = value; }

    /// <summary>The same, while the run that wakes has no node yet.</summary>
    internal KeptPlacement? Wake => Kept is { } kept && kept.Epoch == NextEpoch ? kept : null;

    internal bool WakesAs(Epoch run) => Kept?.Epoch == run;

    /// <summary>The last run that this node stopped to work on its volume, as for a backup. Other nodes do not know it.</summary>
    internal Epoch? HeldRun { get => details.HeldRun; set => DetailsUnless(value is null)?.HeldRun = value; }

    /// <summary>Its next run only continues the one that a hold stopped on that node. Nobody has evicted or deleted it since.</summary>
    internal bool ResumesOn(string node) => HeldRun is { } run && run.Next == NextEpoch && LeastEpoch <= run && Home == NodeId.Of(node);

    /// <summary>Adds its workload's last sleep to what its own facts say.</summary>
    internal void Follow(SleepState sleep)
    {
        Kept = sleep.PlacementOf(Id);
        if (Facts is not null && sleep.MinEpoch <= LeastEpoch) return;
        LeastEpoch = sleep.MinEpoch;
        LeastBecause = RunEnd.Deleted;
    }

    /// <summary>That run was evicted, and its pod is to run elsewhere.</summary>
    public bool IsEvicted(Epoch epoch) => IsDesired && LeastBecause == RunEnd.Evicted && epoch < LeastEpoch;

    /// <summary>The admission does not drain, and is of a run that nobody has ended.</summary>
    public bool Counts(Admission admission) =>
        !admission.IsDraining && admission.Run.Epoch >= LeastEpoch && !FailedEpochs.Contains(admission.Run.Epoch);

    /// <summary>This node has seen a placement of it since it was last wanted anew. Written by <see cref="PlacedPods"/>.</summary>
    internal bool WasPlaced { get; set; }

    public bool Succeeded { get; internal set; }
    public ImmutableArray<Epoch> FailedEpochs { get => details.FailedEpochs; set => DetailsUnless(value.IsEmpty)?.FailedEpochs = value; }

    /// <summary>It failed for good, as a completion of a Job or as a pod that must not repeat, and never runs again.</summary>
    public bool IsLost { get; internal set; }

    /// <summary>Its runs that may have started, if it must not repeat. There are two only until one has given way.</summary>
    internal ImmutableArray<BegunRun> Begun { get => details.Begun; set => DetailsUnless(value.IsEmpty)?.Begun = value; }

    /// <summary>Every admission the tables hold for it, first in order first (<see cref="Admission.Precedes"/>).</summary>
    public AdmissionList Admissions { get; internal set; } = [];

    /// <summary>The latest round that any auctioneer published: of a row that can be read.</summary>
    public RoundSummary? Summary
    {
        get
        {
            if (SummaryRow?[Fields.Round]!.Value.Value is not { } cell) return null;
            if (!RoundSummaryCodec.IsShared(cell)) return new RoundSummary(cell);
            var head = RoundSummaryCodec.ReadHead(cell, out _);
            if (head.Winner == NodeId.None) return new RoundSummary(cell, Id, NodeId.None);

            // A shared summary names only the first pod's winner.
            foreach (var admission in Admissions)
                if (admission.Run.Epoch == head.Run.Epoch) return new RoundSummary(cell, Id, admission.Node);
            return null;
        }
    }

    /// <summary>What is read of it again and again. Its pod and winner may be those of another pod of the lot.</summary>
    internal RoundHead? LastRound => SummaryRow is { } row ? PodFacts.HeadOf(row) : null;

    Row? SummaryRow => Facts?.LastSummary;

    /// <summary>What its rows say; null while there are none.</summary>
    internal PodFacts? Facts { get; set; }

    /// <summary>The template with the containers that were added to a run; what cannot be read is left out.</summary>
    internal PodTemplate TemplateOf(Epoch run)
    {
        var template = Template;
        foreach (var json in Facts?.AddedTo(run) ?? [])
            if (EphemeralReader.TryRead(json, template, out _) is { } added) template = template.With(added);
        return template;
    }

    /// <summary>A row of <see cref="Replication.RowKind.Slot"/> that holds facts about it, to edit; none: create one.</summary>
    public Uid? FactsRow => Facts?.FactsRow;

    /// <summary>
    /// The greatest epoch of any admission ever seen for it, here, by who called the round that was told last, or by who refused an older
    /// one.
    /// </summary>
    public Epoch GreatestEpoch { get => new(greatestEpoch); internal set => greatestEpoch = value.Value; }

    /// <summary>The epoch of its next admission: 1 + the greatest ever seen, and at least the least epoch.</summary>
    public Epoch NextEpoch => Epoch.Max(GreatestEpoch.Next, LeastEpoch);

    /// <summary>The gang that its template names; null for a pod on its own.</summary>
    public Gang? Gang { get => details.Gang; set => DetailsUnless(value is null)?.Gang = value; }

    /// <summary>
    /// The only node that may have it: a daemon's own, or the one that has its volumes. Null for any. That node calls its auctions, and
    /// asks nobody else.
    /// </summary>
    public NodeId? Home { get => details.Home; set => DetailsUnless(value is null)?.Home = value; }

    /// <summary>The files of its claims are on one node.</summary>
    public bool IsPinned => Claims is not null && Home is not null;

    public bool HasHomeOtherThan(NodeId node) => Home is { } home && home != node;

    /// <summary>Its home and its claims allow that node. The filters see only the template, so whoever moves a pod asks this too.</summary>
    public bool MayGoTo(NodeId node) => !HasHomeOtherThan(node) && Claims?.ObjectionsTo(this)?.Invoke(node) is null;

    /// <summary>Where its claims are looked up; null for a pod without any.</summary>
    internal ClaimBook? Claims { get => details.Claims; set => DetailsUnless(value is null)?.Claims = value; }

    /// <summary>What placing it has to do with other pods; null when nothing.</summary>
    internal PlacementRules? Rules { get => details.Rules; set => DetailsUnless(value is null)?.Rules = value; }

    /// <summary>Where it is counted, while it has rules.</summary>
    internal ImmutableArray<Place> Places { get => details.Places; set => DetailsUnless(value.IsEmpty)?.Places = value; }

    /// <summary>Which disruption budgets count it, and how.</summary>
    internal BudgetShare Budgets { get => details.Budgets; set => DetailsUnless(value == BudgetShare.None)?.Budgets = value; }

    /// <summary>The number of the change that touched it last (<see cref="SlotTable.Version"/>).</summary>
    public ulong Version { get; internal set; }

    /// <summary>On this node's monotonic clock, since when the slot has been open; null while it is not.</summary>
    public Instant? OpenSince { get => isOpen ? openedAt : null; set => (isOpen, openedAt) = (value is not null, value ?? default); }

    /// <summary>It is in <see cref="SlotTable.Watching"/>.</summary>
    internal bool IsWatched { get; set; }

    /// <summary>Its position among the slots of its template. Written by <see cref="PlacedPods"/>.</summary>
    internal int IndexInTemplate { get; set; }

    /// <summary>The details to write to. Null if it has none and the value is the usual one, so that nothing needs to be written.</summary>
    SlotDetails? DetailsUnless(bool isUsual) => details != SlotDetails.None ? details : isUsual ? null : details = new SlotDetails();
}
