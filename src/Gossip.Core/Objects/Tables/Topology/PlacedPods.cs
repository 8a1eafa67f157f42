using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Topology;

/// <summary>
/// Where pods are, as far as some live rule asks for it: every rule of affinity or spreading reads tallies, and each
/// admission that comes or goes moves the few that count its pod. So a decision costs as much as the pod has rules,
/// however many pods are placed, and pods that no rule speaks of cost nothing. (Source: the idea of kube-scheduler's
/// PreFilter state, kept between pods instead of made anew for each.)
/// </summary>
sealed class PlacedPods : ITableObserver
{
    readonly NodeId self;
    readonly KeyedSet<PodId, Slot> slots;
    readonly Dictionary<NodeId, PlacedNode> nodes = [];
    readonly Dictionary<PodTemplate, TemplateSlots> templates = new(ReferenceEqualityComparer.Instance);
    readonly LabelIndex<TemplateSlots> byLabel = new();
    readonly Dictionary<PodId, (NodeId Node, int Claims)> claimed = []; // in the books that tell, which are this node's
    readonly Dictionary<PodId, NodeId> expected = [];    // where this node's auctions awarded it
    readonly NamespaceBook namespaces;
    readonly RuleBook book;
    readonly List<Place> scratch = [];
    bool isRelabelling; // where pods are is no news then, and labels that change evict nobody

    internal PlacedPods(NodeId self, KeyedSet<PodId, Slot> slots, Func<string, Labels?>? labelsOfNamespace = null)
    {
        this.self = self;
        this.slots = slots;
        namespaces = new NamespaceBook(labelsOfNamespace);
        book = new RuleBook(nodes, namespaces);
    }

    /// <summary>Moves when a pod that some rule speaks of is seen on another node for the first time.</summary>
    internal ulong News { get; private set; }

    /// <summary>For the filters: what a slot's pod has to do with the pods around a node.</summary>
    public Surroundings Around(Slot slot) => slot is { Rules: null, Kept: null, HeldRun: null } ? default : new Surroundings(this, slot);

    internal Labels LabelsOfNamespace(string @namespace) => namespaces.Of(@namespace);

    /// <summary>The slots that a tally counts, placed or not.</summary>
    internal IEnumerable<Slot> SlotsIn(Tally tally) => (tally.Of == TallyOf.Members ? CandidatesFor(tally) : templates.Values)
        .Where(group => group.Rules?.CountedIn.Contains(tally) == true).SelectMany(group => group.Slots);

    internal PlacedNode? Find(NodeId node) => nodes.GetValueOrDefault(node);

    internal string? DomainOf(Tally tally, NodeId node) => nodes.TryGetValue(node, out var placed) ? tally.Domains.Of(placed) : null;

    public void OnSlot(Slot? before, Slot? after)
    {
        if (before is not null) Detach(before);
        if (after is not null) Attach(after);
    }

    public void OnFacts(Slot slot)
    {
        slot.WasPlaced = slot.IsDesired && (slot.WasPlaced || !slot.Admissions.IsEmpty);
        Update(slot);
    }

    public void OnNode(NodeId node, PlacedNode? now, IEnumerable<PodId> admitted) => SetNode(node, now, admitted);

    public void OnObject(in ObjectChange change)
    {
        if (change.Role != KindRole.NamespaceLabels) return;
        SetNamespace(change.Object.Name.Name, change.Counting is { } held ? NodeBook.ReadLabels(held.Json(Fields.Labels)) : null);
    }

    /// <summary>A slot came.</summary>
    void Attach(Slot slot)
    {
        if (!templates.TryGetValue(slot.Template, out var group)) group = Add(slot.Template, slot.Workload.Namespace);
        if (group.Add(slot) && group.Rules is not null) Join(slot, group.Rules);
    }

    /// <summary>A slot went, or another takes its place.</summary>
    void Detach(Slot slot)
    {
        if (!templates.TryGetValue(slot.Template, out var group) || !group.Remove(slot)) return;
        if (slot.Rules is not null) Move(slot, []);
        slot.Rules = null;
        if (group.Slots.Count > 0) return;
        templates.Remove(group.Template);
        foreach (var label in group.Template.Labels) byLabel.Remove(label, group);
        if (group.Rules is null) return;
        foreach (var dropped in book.Release(group.Rules))
            foreach (var other in CandidatesFor(dropped)) other.Rules?.Forget(dropped);
    }

    /// <summary>A slot's admissions, or what is held for it, changed.</summary>
    void Update(Slot slot)
    {
        if (slot.Rules is null) return;
        Look(slot);
        if (!slot.Places.AsSpan().SequenceEqual(System.Runtime.InteropServices.CollectionsMarshal.AsSpan(scratch)))
            Move(slot, [.. scratch]);
    }

    /// <summary>A node came, went (<paramref name="now"/> is null), or has other labels or taints.</summary>
    /// <param name="admitted">The pods that it has admissions of.</param>
    void SetNode(NodeId node, PlacedNode? now, IEnumerable<PodId> admitted)
    {
        var before = nodes.GetValueOrDefault(node);
        if (before == now) return;
        List<Slot> moved = [];
        if (book.Domains.Count > 0)
        {
            foreach (var pod in admitted.Concat(claimed.Where(claim => claim.Value.Node == node).Select(claim => claim.Key))
                .Concat(expected.Where(award => award.Value == node).Select(award => award.Key)))
                if (slots.Find(pod) is { Rules: not null } slot) moved.Add(slot);
            foreach (var slot in moved) Move(slot, []);
            foreach (var set in book.Domains)
            {
                if (before is not null) set.Remove(before);
                if (now is not null) set.Add(now);
            }
        }
        if (now is null) nodes.Remove(node);
        else nodes[node] = now;
        foreach (var slot in moved) Update(slot);
    }

    /// <summary>
    /// A namespace has other labels. Where a term chooses namespaces by what changed, all rules are made anew: rare, and the one
    /// change that costs a look at every pod for every rule.
    /// </summary>
    /// <param name="labels">Null when it has no object any more.</param>
    void SetNamespace(string @namespace, Labels? labels)
    {
        var before = namespaces.Of(@namespace);
        namespaces.Set(@namespace, labels);
        var after = namespaces.Of(@namespace);
        if (!book.Tallies.Any(tally => tally.IsMovedBy(before, after))) return;
        isRelabelling = true;
        foreach (var slot in slots) Detach(slot);
        foreach (var slot in slots) Attach(slot);
        isRelabelling = false;
    }

    /// <summary>A node's books hold room for it from now on.</summary>
    internal void Claim(PodId pod, NodeId node)
    {
        if (slots.Find(pod) is not { Rules: not null } slot) return;
        claimed[pod] = (node, claimed.GetValueOrDefault(pod).Claims + 1);
        Update(slot);
    }

    internal void Unclaim(PodId pod)
    {
        if (!claimed.TryGetValue(pod, out var claim)) return;
        if (claim.Claims > 1) claimed[pod] = claim with { Claims = claim.Claims - 1 };
        else claimed.Remove(pod);
        if (slots.Find(pod) is { } slot) Update(slot);
    }

    /// <summary>It was awarded to a node, whose admission has not come round yet.</summary>
    internal void Expect(PodId pod, NodeId node)
    {
        if (slots.Find(pod) is not { Rules: not null } slot) return;
        expected[pod] = node;
        Update(slot);
    }

    internal void ExpectNoMore(PodId pod)
    {
        if (expected.Remove(pod) && slots.Find(pod) is { } slot) Update(slot);
    }

    /// <summary>Where the pod is counted, into <see cref="scratch"/>.</summary>
    void Look(Slot slot)
    {
        scratch.Clear();
        foreach (var admission in slot.Admissions)
            if (admission.Phase is not (PodPhase.Succeeded or PodPhase.Failed))
                Put(admission.Node,
                    !slot.IsDesired || admission.IsDraining || admission.Run.Epoch < slot.LeastEpoch
                        || slot.FailedEpochs.Contains(admission.Run.Epoch));
        // and not where this node's own bid for it is yet to be let go
        if (expected.Count > 0 && expected.TryGetValue(slot.Id, out var node)) Put(node, false);
        else if (claimed.Count > 0 && claimed.TryGetValue(slot.Id, out var claim) && !IsLookedAt(claim.Node))
            Put(claim.Node, !slot.IsDesired);
    }

    bool IsLookedAt(NodeId node)
    {
        foreach (var place in scratch)
            if (place.Node == node) return true;
        return false;
    }

    void Put(NodeId node, bool leaves)
    {
        if (!nodes.ContainsKey(node)) return;
        for (var i = 0; i < scratch.Count; i++)
            if (scratch[i].Node == node)
            {
                if (!leaves) scratch[i] = new Place(node, false);
                return;
            }
        scratch.Add(new Place(node, leaves));
    }

    void Move(Slot slot, ImmutableArray<Place> places)
    {
        var before = slot.Places;
        slot.Places = places;
        foreach (var tally in slot.Rules!.CountedIn)
        {
            foreach (var place in before)
                if (tally.Counts(place)) tally.Remove(nodes[place.Node]);
            foreach (var place in places)
                if (tally.Counts(place)) tally.Add(nodes[place.Node]);
        }
        foreach (var place in places)
        {
            if (place.Node == self || before.Contains(place) || isRelabelling) continue;
            News++;
            foreach (var tally in slot.Rules.CountedIn) tally.News = News;
        }
    }

    /// <summary>A template gets rules if it has some of its own, or if another's speak of it.</summary>
    TemplateSlots Add(PodTemplate template, string @namespace)
    {
        var group = new TemplateSlots(template, @namespace);
        if (RuleBook.HasRules(template) || book.CandidatesFor(template).Any(tally => tally.SpeaksOf(template, @namespace)))
        {
            group.Rules = book.Make(template, @namespace);
            IntroduceFreshTallies();
        }
        templates.Add(template, group);
        foreach (var label in template.Labels) byLabel.Add(label, group);
        return group;
    }

    /// <summary>New tallies meet the templates that they may speak of, and count what is placed already.</summary>
    void IntroduceFreshTallies()
    {
        // These come last, because making their rules meets all new tallies at once.
        List<TemplateSlots> withoutRules = [];
        foreach (var tally in book.Fresh)
            foreach (var group in CandidatesFor(tally))
            {
                if (!tally.SpeaksOf(group.Template, group.Namespace)) continue;
                if (group.Rules is null) withoutRules.Add(group);
                else Introduce(tally, group.Rules, group.Slots);
            }
        book.Fresh.Clear();
        foreach (var group in withoutRules.Where(group => group.Rules is null))
        {
            group.Rules = book.Make(group.Template, group.Namespace);
            foreach (var slot in group.Slots) Join(slot, group.Rules);
        }
    }

    void Introduce(Tally tally, PlacementRules known, List<Slot> itsSlots)
    {
        known.Meet(tally);
        if (!known.CountedIn.Contains(tally)) return;
        foreach (var slot in itsSlots)
            foreach (var place in slot.Places)
                if (tally.Counts(place)) tally.Add(nodes[place.Node]);
    }

    void Join(Slot slot, PlacementRules known)
    {
        slot.Rules = known;
        Update(slot);
    }

    /// <summary>The templates that a tally may speak of.</summary>
    IReadOnlyCollection<TemplateSlots> CandidatesFor(Tally tally) => tally.Label is { } label ? byLabel.With(label) : templates.Values;

    sealed class TemplateSlots(PodTemplate template, string @namespace)
    {
        public PodTemplate Template => template;
        public string Namespace => @namespace;
        public List<Slot> Slots { get; } = [];

        /// <summary>Null while it has none, and no other's speak of it.</summary>
        public PlacementRules? Rules { get; set; }

        /// <returns>Whether it is new here.</returns>
        public bool Add(Slot slot)
        {
            if (Has(slot)) return false;
            slot.IndexInTemplate = Slots.Count;
            Slots.Add(slot);
            return true;
        }

        /// <returns>Whether it was here.</returns>
        public bool Remove(Slot slot)
        {
            if (!Has(slot)) return false;
            var last = Slots[^1];
            last.IndexInTemplate = slot.IndexInTemplate;
            Slots[slot.IndexInTemplate] = last;
            Slots.RemoveAt(Slots.Count - 1);
            return true;
        }

        bool Has(Slot slot) => slot.IndexInTemplate < Slots.Count && Slots[slot.IndexInTemplate] == slot;
    }
}
