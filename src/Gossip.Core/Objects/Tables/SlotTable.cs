using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>
/// Every derived pod, kept up to date row by row: the work a change makes does not grow with the tables. What it
/// holds is a pure function of the rows, whatever the order in which they came.
/// </summary>
sealed class SlotTable : INodePart, IMemberObserver, IRowObserver
{
    readonly ITables tables;
    readonly WorkloadReader workloads;
    readonly IMemberList members;
    readonly Catalog catalog = new();
    readonly NodeBook nodes;
    readonly PriorityBook priorities;
    readonly KeyedSet<PodId, Slot> slots = new(slot => slot.Id);
    readonly FactsBook facts;
    readonly SlotNames names;
    readonly AdmissionBook admissions;
    readonly WatchedSlots watched = new();
    readonly Garbage garbage;
    ITableObserver[] observers = [];
    bool loading = true;

    /// <param name="shared">What other tables of the same rows have read; null for a table on its own.</param>
    /// <param name="workloads">Null where nobody submits objects.</param>
    public SlotTable(
        ITables tables, IMemberList members, NodeTimings timings, SharedRows? shared = null, WorkloadReader? workloads = null)
    {
        this.tables = tables;
        this.workloads = workloads ?? new WorkloadReader();
        this.members = members;
        admissions = new AdmissionBook(shared);
        nodes = new NodeBook(catalog, members, timings);
        Holders = new SlotHolders(catalog, nodes, members, timings);
        Tags = new RunTags(catalog, members);
        Locks = new RunLocks(this, members, timings);
        Runs = new SlotRuns(this, members);
        priorities = new PriorityBook(catalog);
        facts = new FactsBook(slots);
        names = new SlotNames(slots);
        Ownership = new OwnershipBook(tables, catalog, slots, facts, members, new PodOwners(slots, names, nodes, members));
        garbage = new Garbage(tables, catalog, facts, new PodOwners(slots, names, nodes, members), Ownership);
    }

    /// <summary>Takes what the store gave back, once, before the first input and before any clock was read.</summary>
    /// <param name="told">Told of it, and of every change from now on, in this order.</param>
    /// <returns>Itself.</returns>
    public SlotTable Load(params ITableObserver[] told)
    {
        Check.That(loading);
        observers = [new PodLabels(slots), Ownership, garbage.Owners, Instances, .. told];
        Version = tables.Version;
        foreach (var member in members.All) Place(member.Id, default);
        foreach (var kind in (RowKind[])[RowKind.Object, RowKind.Slot, RowKind.Admission, RowKind.Summary])
            foreach (var row in tables.Rows(kind))
                Apply(new RowChange(row.Uid, kind, null, row), default);
        foreach (var job in catalog.OfRole(KindRole.Workload))
            if (ObjectKinds.WorkloadOf(job.Name) is { RunsToEnd: true } or { IsOnEveryNode: true }) Derive(job, gone: false, default);
        foreach (var workload in Ownership.Workloads) Derive(workload, gone: false, default);
        loading = false;
        return this;
    }

    /// <summary>Slots that changed since the machine last looked; it clears the list. May name a slot twice.</summary>
    public List<PodId> Dirty { get; } = [];

    /// <summary>ConfigMaps and Secrets that changed since the machine last looked; it clears the list.</summary>
    internal List<ObjectName> DirtyConfig { get; } = [];

    /// <summary>Grows with every change applied, of rows and members alike: what resource versions count.</summary>
    public ulong Version { get; private set; }

    /// <summary>The last change of an admission's row, before and after, so that observers need not read the row again.</summary>
    internal (Admission? Before, Admission? After) LastAdmission { get; private set; }

    /// <summary>The desired objects behind the slots.</summary>
    public Catalog Objects => catalog;

    public Slot? Find(PodId pod) => slots.Find(pod);

    /// <summary>What its keeper says of a workload as a whole; null while there is nothing.</summary>
    internal PodFacts? FactsOf(Uid workload) => facts.Find(PodId.WholeOf(workload));
    internal PodFacts? FactsOf(PodId pod) => facts.Find(pod);
    internal int CountBegun(CatalogObject job) => facts.CountBegun(job);

    /// <summary>The pod that people mean by a name: a wanted one, where an unwanted one has the name as well.</summary>
    public Slot? Find(string @namespace, string podName) => names.Find(@namespace, podName);

    /// <summary>All of them. The order is the same wherever the same changes came in the same order.</summary>
    public IReadOnlyCollection<Slot> Slots => slots;

    /// <summary>The same by id, for observers to read.</summary>
    internal KeyedSet<PodId, Slot> ById => slots;

    /// <summary>Admissions of a node, whatever their pods: what the node itself answers for. In order of uid.</summary>
    public IEnumerable<Admission> AdmissionsOf(NodeId node) => admissions.Of(node);

    internal IEnumerable<NodeId> NodesWithAdmissions => admissions.Nodes;

    /// <inheritdoc cref="AdmissionBook.HasAnyBut"/>
    internal bool TellsOfOthers(NodeId node) => admissions.HasAnyBut(node);

    /// <inheritdoc cref="WatchedSlots"/>
    public IEnumerable<Slot> Watching => watched.InOrder;

    /// <summary>Rows that nobody needs any more, for any node to remove.</summary>
    public IEnumerable<Uid> Removable(Instant now) => garbage.IsEmpty ? [] : Unneeded(now); // a turn without garbage allocates nothing
    internal Garbage Garbage => garbage;
    internal OwnershipBook Ownership { get; }

    internal InstanceIndex Instances => field ??= new(catalog, slots, Add, (slot, now) => SetDesired(slot, false, now));

    /// <summary>The operator's side of a node (labels, taints, cordon), laid over its card.</summary>
    public NodeSettings SettingsOf(NodeId node) => nodes.SettingsOf(node);

    internal PriorityBook Priorities => priorities;

    /// <summary>Of any admission there is; null when there is none. A pod below or at it has nobody to evict.</summary>
    internal int? LeastPriority => admissions.LeastPriority;

    /// <summary>Moves when an admission of the node comes or goes.</summary>
    internal ulong TenantsVersionOf(NodeId node) => nodes.TenantVersions.GetValueOrDefault(node);

    public void OnRow(in RowChange change, Turn turn) => Apply(change, turn.Now);

    public void OnMember(in MemberChange change, Turn turn) => Apply(change, turn.Now);
    public void OnSettled(Turn turn) => watched.Shrink();

    public void OnBurstEnded()
    {
        slots.TrimExcess();
        names.TrimExcess();
    }

    public void Apply(in RowChange change, Now now)
    {
        Version++;
        switch (change.Kind)
        {
            case RowKind.Object:
                ApplyObject(change, now);
                break;
            case RowKind.Admission:
                ApplyAdmission(change, now);
                break;
            case RowKind.Summary:
                foreach (var covered in facts.TakeSummary(change)) Touch(covered, now);
                break;
            case RowKind.Slot:
                if (facts.Take(change) is not { } pod) break;
                Touch(pod, now);
                if (catalog.Find(pod.Workload) is not { } moved || pod.IsNodeReport) break;
                var sleep = moved.Sleep;
                if (pod.Key == SlotKey.Whole) moved.Take(FactsOf(moved.Uid));
                else if (loading || ObjectKinds.WorkloadOf(moved.Name) is not { RunsToEnd: true } && moved.Ownerships.IsEmpty) break;
                moved.Version = Version;
                Derive(moved, gone: false, now);
                if (moved.Sleep.MinEpoch != sleep.MinEpoch || moved.Sleep.Placements != sleep.Placements)
                    foreach (var slot in moved.Slots.ToArray()) Touch(slot.Id, now);
                break;
        }
    }

    public void Apply(in MemberChange change, Now now)
    {
        Version++;
        nodes.Versions[change.Node] = Version;
        if (change.Before?.Card != change.After?.Card) nodes.Forget(change.Node);
        if (change.ChangesLiveness || change.ChangesPods || change.Before?.Card != change.After?.Card) Place(change.Node, now);
        if (change.Before?.State == change.After?.State) return; // capacity moves all the time, and moves no pod
        foreach (var admission in AdmissionsOf(change.Node)) Touch(admission.Run.Pod, now);
        nodes.RemoveIfGone(change.Node, admissions);
    }

    /// <summary>By a peer's word that epoch is the pod's next: this node has not seen the admissions before it, which are gone.</summary>
    public void Apply(in EpochReport report, Now now)
    {
        if (Find(report.Pod) is not { } slot || !EpochReport.IsNews(slot, report.Next)) return;
        Version++;
        facts.Of(report.Pod).Saw(new Epoch(report.Next.Value - 1));
        Touch(report.Pod, now);
    }

    /// <inheritdoc cref="SlotHolders.Shown"/>
    public Admission? Standing(Slot slot, Instant now) => Holders.Shown(slot, now);

    internal SlotHolders Holders { get; }
    internal RunTags Tags { get; }
    internal RunLocks Locks { get; }
    internal SlotRuns Runs { get; }

    /// <summary>Which nodes answer for their admissions, and until when.</summary>
    internal NodeBook Nodes => nodes;

    /// <summary>Readers see another slot, though nothing of its own changed: its owner's grace is over, its gang stands.</summary>
    internal void Turned(Slot slot) => slot.Version = ++Version;

    /// <summary>Desired, unfinished, not gated, not begun, with its class and voters, and unplaced.</summary>
    public bool IsOpen(Slot slot, Instant now) => slot.IsDesired && !slot.Succeeded && !slot.IsGated && !slot.LacksVoters
        && slot.Begun.IsEmpty && priorities.Of(slot) is not null && Holders.Holding(slot, now) is null;

    /// <summary>Records that a slot has opened or closed. The end of a grace opens one without any change of the rows.</summary>
    public void UpdateOpenSince(Slot slot, Instant now)
    {
        if (IsOpen(slot, now) == slot.OpenSince is not null) return;
        slot.OpenSince = slot.OpenSince is null ? now : null;
        Turned(slot);
    }

    PodId[] WatchedIds() => [.. Watching.Select(slot => slot.Id)];

    IEnumerable<Uid> Unneeded(Instant now) =>
        garbage.Find(admission => nodes.Answers(admission.Node, TimeSpan.Zero, now), admission => Locks.IsHeld(admission, now));

    void ApplyObject(in RowChange change, Now now)
    {
        if (catalog.Apply(change) is not { } changed) return;
        changed.Version = Version;
        var kind = ObjectKinds.Of(changed.Name);
        if (change.Before is null) changed.Take(FactsOf(changed.Uid));
        var derives = change.After is null || change.Before is null || changed.IsDeleting;
        foreach (var turned in catalog.Judge(changed.Name))
        {
            turned.Version = Version;
            if (turned == changed) derives = true;
            else Derive(turned, gone: false, now);
            if (turned != changed && kind is not WorkloadKind) Tell(kind.Role, turned, gone: false);
        }
        garbage.Note(changed, gone: change.After is null);
        if (kind is WorkloadKind workload) derives |= workloads.Read(workload, changed, change);
        else if (InstanceId.Of(changed.Name) is { } instance) Instances.Apply(instance, changed.Name, now);
        else Hear(kind.Role, changed, gone: change.After is null, now);
        var reowned = kind is WorkloadKind ? Ownership.Note(changed, change) : null;
        if (kind.Role == KindRole.Workload && (derives || reowned is not null)) Derive(changed, change.After is null, now);
        foreach (var pod in reowned ?? Enumerable.Empty<PodId>()) Touch(pod, now);
        if (change.Before?[Fields.Deleting] is { IsNull: false })
            foreach (var slot in changed.Slots) Dirty.Add(slot.Id); // their end may be more urgent now
    }

    /// <summary>An object that is no workload came, changed or went.</summary>
    void Hear(KindRole role, CatalogObject changed, bool gone, Now now)
    {
        Tell(role, changed, gone);
        switch (role)
        {
            case KindRole.NodeSettings:
                var node = NodeId.Of(changed.Name.Name);
                nodes.Forget(node);
                Place(node, now);
                if (members.FindListed(node) is not null) nodes.Versions[node] = Version;
                Dirty.AddRange(WatchedIds()); // an uncordoned node may be what they wait for
                break;
            case KindRole.Priority or KindRole.Voters:
                priorities.Forget();
                foreach (var waiting in WatchedIds()) Touch(waiting, now);
                break;
            case KindRole.NamespaceLabels:
                Dirty.AddRange(WatchedIds()); // rules between pods may mean others now, and let them go elsewhere
                break;
            case KindRole.Claim: // the volumes of own pods, and of those that wait, may be elsewhere now
                Dirty.AddRange(AdmissionsOf(members.Self).Select(own => own.Run.Pod).Concat(watched.All.Select(slot => slot.Id))
                    .Where(pod => Find(pod)?.Claims is not null));
                break;
            case KindRole.PodMetadata when PodMetadataKind.RunOf(changed.Name) is { } run:
                Touch(run.Pod, now);
                break;
            case KindRole.Configuration:
                DirtyConfig.Add(changed.Name);
                break;
        }
    }

    void Tell(KindRole role, CatalogObject changed, bool gone)
    {
        var change = new ObjectChange(role, changed, gone, catalog.Find(changed.Name));
        foreach (var observer in observers) observer.OnObject(change);
    }

    void Tell(Slot? before, Slot? after)
    {
        foreach (var observer in observers) observer.OnSlot(before, after);
    }

    /// <summary>Makes an object's slots what its spec says: only those that come or go are touched.</summary>
    internal void Derive(CatalogObject workload, bool gone, Now now)
    {
        if (Instances.TryDerive(workload, now)) return;
        catalog.Sleeping.Update(workload, gone);
        if (ObjectKinds.WorkloadOf(workload.Name) is { IsOnEveryNode: true } && workload.Spec is { Template: { } daemon } spec)
            workload.Spec = spec with { Keys = nodes.AdmittedBy(workload.Uid, daemon, facts) };
        var cohorts = Ownership.Complete(workload, gone || workload.IsDeleting || workload.NameConflict ? [] : Cohorts.Of(workload, facts));
        var waiting = gone ? null : OrderedScaleDown.Waiting(workload, members);
        var known = workload.Slots.ToArray();
        foreach (var slot in known)
            SetDesired(slot, Cohorts.Have(cohorts, slot.Id) || slot.IsDesired && waiting?.Contains(slot.Id) == true, now);
        foreach (var cohort in cohorts)
            foreach (var pod in cohort.MissingAmong(known, workload.Uid))
                if (!cohort.IsTemplateOf(Find(pod))) Add(workload, pod, cohort.Template, now);
    }

    void SetDesired(Slot slot, bool isDesired, Now now)
    {
        if (slot.IsDesired == isDesired) return;
        slot.IsDesired = isDesired;
        foreach (var observer in observers) observer.OnWanted(slot);
        if (isDesired) names.Put(slot);
        Touch(slot.Id, now);
    }

    /// <summary>Tells a node's labels and taints to whoever counts by them; a node that is not live is in no domain.</summary>
    void Place(NodeId node, Now now)
    {
        var placed = members.Find(node) is { IsLive: true } member ? new PlacedNode(member.Name, SettingsOf(node), member.IsWitness) : null;
        var admitted = AdmissionsOf(node).Select(admission => admission.Run.Pod);
        foreach (var observer in observers) observer.OnNode(node, placed, admitted);
        foreach (var daemon in catalog.OfRole(KindRole.Workload))
            if (ObjectKinds.WorkloadOf(daemon.Name) is { IsOnEveryNode: true }) Derive(daemon, gone: false, now);
    }

    /// <summary>Puts a desired pod into the table, in the place of one with another form of its template.</summary>
    internal void Add(CatalogObject workload, PodId pod, PodTemplate template, Now now, Instance? instance = null)
    {
        var slot = Slot.Desired(workload, pod, template);
        var replaced = Find(slot.Id);
        slot.Instance = instance ?? replaced?.Instance;
        if (replaced is not null)
        {
            slot.OpenSince = replaced.OpenSince;
            slot.Facts = replaced.Facts;
            watched.Set(replaced, false);
        }
        else facts.Join(slot);
        if (replaced is null && slot.Facts is { } known) // its admissions were here before it
            foreach (var admission in known.Admissions) nodes.TenantVersions[admission.Node] = Version;
        slots.Put(slot);
        workload.Slots.Put(slot);
        names.Put(slot);
        Tell(replaced, slot);
        Touch(pod, now);
    }

    void ApplyAdmission(in RowChange change, Now now)
    {
        var held = PodFacts.ReadNode((change.After ?? change.Before)!) is { } node ? admissions.Find(node, change.Uid) : null;
        var next = change.After is null ? null : admissions.Read(change.After, held);
        LastAdmission = (held, next);
        Locks.Apply(held, next);
        if (held is null != next is null) nodes.TenantVersions[(next ?? held!).Node] = Version;
        if ((next ?? held) is not { Run.Pod: var pod }) return;
        if (next is null) admissions.Remove(held!);
        else admissions.Put(next);
        if (next is null) facts.Of(pod).Take(held!.Uid);
        else facts.Of(pod).Put(next);
        if (next is null) nodes.RemoveIfGone(held!.Node, admissions);
        // Of what is over in a Job those pods stay whose nodes still tell how they ended, and no others.
        if (!loading && held?.HasEnded != next?.HasEnded && catalog.Find(pod.Workload) is { } job
            && (job.End is not null || facts.Find(pod) is { Loss: not null })) Derive(job, gone: false, now);
        Touch(pod, now);
    }

    /// <summary>Brings a slot up to date with its facts, and drops what nobody wants and nobody runs.</summary>
    internal void Touch(PodId pod, Now now)
    {
        Dirty.Add(pod);
        var known = facts.Find(pod);
        var slot = Find(pod);
        if (known is not null) garbage.Note(pod, known);
        if (slot is null && known is { IsEmpty: true }) facts.Drop(pod, catalog.Find(pod.Workload));
        if (slot is null) return;
        known?.CopyTo(slot);
        slot.Follow(catalog.Find(pod.Workload)?.Sleep ?? SleepState.Initial);
        if (known is not null && known.Renamed != slot.Renamed) names.Rename(slot, known.Renamed);
        foreach (var observer in observers) observer.OnFacts(slot);
        slot.Version = Version;
        if (!slot.IsDesired && slot.Admissions.IsEmpty) Drop(slot);
        else watched.Set(slot, slot.IsDesired && !slot.Succeeded && !PodJudge.IsHeld(slot, members));
        if (!loading) UpdateOpenSince(slot, now.Monotonic);
    }

    void Drop(Slot slot)
    {
        slots.Remove(slot);
        Tell(slot, null);
        watched.Set(slot, false);
        catalog.Find(slot.Id.Workload)?.Slots.Remove(slot);
        names.Remove(slot);
        facts.Part(slot);
        if (slot.Facts is { } left) garbage.Note(slot.Id, left);
    }
}
