using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Claims;

/// <param name="Volume">The PersistentVolume that it has; null where it is a folder of its node.</param>
/// <param name="Problem">Why it has none yet, or any more; null when it has what it asks for.</param>
readonly record struct ClaimState(VolumeSpec? Volume, string? Problem);

/// <summary>
/// Binds pods to the nodes that have their volumes. The first node that runs a pod with a claim writes a
/// <see cref="ClaimBinding"/>, and from then on only that node is asked.
/// </summary>
sealed class ClaimBook(Catalog objects, IMemberList members) : ITableObserver
{
    public const string CompanionsAnnotation = "gossip.dev/with-claims";

    readonly SortedDictionary<PodId, Slot> claimants = [];
    readonly SortedDictionary<string, VolumeSpec> volumes = new(StringComparer.Ordinal);
    readonly Dictionary<NodeId, PlacedNode> nodes = []; // live ones; looked up only
    readonly Dictionary<Uid, (NodeId Node, long Bytes)> local = []; // bound claims without a PersistentVolume
    readonly Dictionary<NodeId, Int128> claimed = []; // their sums; looked up only
    readonly SortedDictionary<Uid, LocalVolume> replicated = [];
    string? defaultClass;

    public static ObjectName NameOf(ClaimVolume volume, Slot slot) => new(
        PersistentVolumeClaimKind.Kind, slot.Workload.Namespace, volume.IsOfPod ? $"{volume.Name}-{slot.Name}" : volume.Claim);

    /// <summary>The name of the node that has the volume; null while none does.</summary>
    public static string? NodeOf(CatalogObject claim) => ClaimBinding.Of(claim)?.Node;

    /// <summary>See <see cref="Slot.Home"/>.</summary>
    /// <param name="nodeOf">The name of the node that a claim is bound to; null for none.</param>
    public static NodeId? HomeOf(Slot slot, Func<ObjectName, string?> nodeOf)
    {
        if (ObjectKinds.WorkloadOf(slot.Workload) is { IsOnEveryNode: true }) return slot.Id.Key.Node;
        foreach (var volume in slot.Template.Volumes)
            if (volume is ClaimVolume claim && nodeOf(NameOf(claim, slot)) is { Length: > 0 } node) return NodeId.Of(node);
        return CompanionsOf(slot).Select(nodeOf).FirstOrDefault(node => node is { Length: > 0 }) is { } other ? NodeId.Of(other) : null;
    }

    /// <summary>Claims that the pod does not mount, but that some other pod needs on the same node as this one's.</summary>
    public static IEnumerable<ObjectName> CompanionsOf(Slot slot) => slot.Template.Annotations[CompanionsAnnotation] is { } names
        ? ContainerAnnotations.Split(names).Select(name => new ObjectName(PersistentVolumeClaimKind.Kind, slot.Workload.Namespace, name))
        : [];

    /// <summary>The PersistentVolume that a claim got, for ever; empty while it has none.</summary>
    public static string VolumeOf(CatalogObject claim) => VolumeBinding.Of(claim)?.Volume ?? "";

    /// <summary>In order of name.</summary>
    public IReadOnlyCollection<VolumeSpec> Volumes => volumes.Values;

    /// <summary>Claims and volumes may fit each other since somebody looked; who does takes the mark away.</summary>
    public bool IsUnsettled { get; set; }

    /// <summary>The claims whose files are in a node's data directory, in order of uid.</summary>
    public CatalogObject[] LocalTo(NodeId node) =>
        [.. local.Where(one => one.Value.Node == node).OrderBy(one => one.Key).Select(one => objects.Find(one.Key)!)];

    /// <summary>In order of uid.</summary>
    public IReadOnlyCollection<LocalVolume> Replicated => replicated.Values;

    /// <summary>The replicated volumes that are mounted on this node. Looked up only.</summary>
    public HashSet<Uid> Usable { get; } = [];

    /// <summary>Without those that have finished.</summary>
    public IEnumerable<Slot> PodsOf(ObjectName claim) => AllPodsOf(claim)
        .Where(slot => slot is { IsDesired: true, Succeeded: false, IsLost: false } && objects.Find(slot.Id.Workload)?.End is null
            && !slot.Admissions.Any(admission => slot.Counts(admission) && admission.HasEnded));

    /// <summary>Also those that have finished, or are being deleted.</summary>
    public IEnumerable<Slot> AllPodsOf(ObjectName claim) => claimants.Values.Where(slot => Mounts(slot, claim));

    public static bool Mounts(Slot slot, ObjectName claim) =>
        slot.Template.Volumes.Any(volume => volume is ClaimVolume mounted && NameOf(mounted, slot) == claim);

    public bool AsksForReplication(ClaimTerms terms) => StorageClassKind.Replicates(terms.Class, ProvisionerOf(terms));

    /// <summary>The node's local volumes whose claims were given a replicated class after they were bound.</summary>
    public IEnumerable<LocalVolume> AwaitingReplication(NodeId node) =>
        from claim in LocalTo(node)
        where !replicated.ContainsKey(claim.Uid) && claim.Row["spec.storageClassName"]?.Stamp.CompareTo(claim.CreatedAt) > 0
            && AsksForReplication(ClaimTerms.Read(claim.Json))
        select LocalVolume.Of(claim)!;

    /// <summary>Why the node cannot bind the pod's claims that ask for replication; null if it can, or none does.</summary>
    public string? ObjectionsToReplication(Slot slot, NodeId node) =>
        UnboundTerms(slot).Any(AsksForReplication) ? WhyNoReplication(node) : null;

    /// <summary>Why the node cannot begin a replicated volume; null if it can.</summary>
    public string? WhyNoReplication(NodeId node) => ReplicaNodes.WhyNone(members.All.ToArray())
        // A minority could not mount it, but its empty claim could still win over one that the majority has written to.
        ?? (members.Authority.HasMajority ? null : $"a replicated volume needs most nodes to be reachable: {members.Remedy()}")
        ?? (members.Find(node) is { } member && !ReplicaNodes.IsAble(member)
            ? $"the node lacks programs for replicated volumes: {ReplicaNodes.Remedy}"
            : null);

    public VolumeSpec? Find(string volume) => volumes.GetValueOrDefault(volume);

    /// <summary>A running pod keeps a claim that is being deleted, so one that has slept gets it again.</summary>
    public CatalogObject? ClaimOf(Slot slot, ObjectName claim)
    {
        var found = objects.FindEvenTerminating(claim);
        if (found is not { IsDeleting: true }) return found;
        var isBound = NodeOf(found) is not null || VolumeOf(found).Length > 0;
        return isBound && objects.Find(slot.Id.Workload) is { MaySleep: true, Sleep.MinEpoch.Value: > 0 } ? found : null;
    }

    /// <summary>With the default class filled in.</summary>
    public ClaimTerms TermsOf(Func<string, ReadOnlyMemory<byte>> json) => ClaimTerms.Read(json).OrDefault(defaultClass);

    /// <summary>Of several that are marked, the newest, as in Kubernetes.</summary>
    public static string? DefaultClassIn(Catalog objects) =>
        objects.OfRole(KindRole.VolumeClass).Where(one => StorageClassKind.IsDefault(one.Json)).MaxBy(one => one.CreatedAt)?.Name.Name;

    /// <summary>Whether a claim is for a PersistentVolume, and not for a folder of its first node.</summary>
    public bool IsForVolumes(ObjectName claim, ClaimTerms terms) =>
        VolumeChoice.IsFor(claim, terms, volumes.Values, !StorageClassKind.Provisions(terms.Class, ProvisionerOf(terms)));

    public ClaimState StateOf(CatalogObject claim)
    {
        if (VolumeOf(claim) is { Length: > 0 } name)
            return Find(name) is not { } volume
                ? new(null, $"its PersistentVolume {name} is gone: delete and recreate the claim to bind another one")
                : volume.IsOf(claim.Uid)
                ? new(volume, null)
                : new(null, $"its PersistentVolume {name} belongs to claim {volume.Claim?.Name} now");
        if (NodeOf(claim) is { Length: > 0 }) return default;
        var terms = TermsOf(claim.Json);
        if (!IsForVolumes(claim.Name, terms)) return default;
        return new(null, VolumeChoice.WhyNone(claim.Name, terms, volumes.Values, ProvisionerOf(terms)));
    }

    /// <summary>
    /// The volume that a claim is to get now; null for none. Where its class says so, it waits for a pod; where a node has admitted one,
    /// volumes that this node can reach come first.
    /// </summary>
    /// <param name="taken">Those that others are getting.</param>
    public VolumeSpec? ChoiceFor(CatalogObject claim, IReadOnlySet<string> taken)
    {
        if (StateOf(claim).Problem is null) return null;
        var terms = TermsOf(claim.Json);
        var at = NodeOfPod(claim.Name);
        if (at is null && Says(terms, StorageClassKind.WaitsForPod)) return null;
        return VolumeChoice.Fitting(claim.Name, terms, volumes.Values).Where(volume => !taken.Contains(volume.Name))
            .OrderByDescending(volume => at is not null && Reaches(at, volume)).FirstOrDefault();
    }

    /// <summary>Why a node cannot have a pod, for the sake of its claims; null where any node can.</summary>
    public Func<NodeId, string?>? ObjectionsTo(Slot slot)
    {
        var needs = new List<(VolumeSpec[] OneOf, string Why)>();
        var replicates = UnboundTerms(slot).Any(AsksForReplication);
        foreach (var volume in slot.Template.Volumes)
        {
            if (volume is not ClaimVolume mounted || ClaimOf(slot, NameOf(mounted, slot)) is not { } claim) continue;
            var state = StateOf(claim);
            if (state.Volume is { } bound) needs.Add(([bound], $"cannot reach PersistentVolume {bound.Name}"));
            else if (state.Problem is not null && TermsOf(claim.Json) is var terms && Says(terms, StorageClassKind.WaitsForPod))
                needs.Add(([.. VolumeChoice.Fitting(claim.Name, terms, volumes.Values)],
                    $"has no free PersistentVolume for claim {claim.Name.Name}"));
        }
        var unbound = UnboundBytes(slot);
        if (needs.Count == 0 && unbound == 0 && !replicates) return null;
        return node =>
        {
            if (!nodes.TryGetValue(node, out var at)) return null;
            foreach (var (oneOf, why) in needs)
                if (!oneOf.Any(volume => Reaches(at, volume))) return why;
            return replicates && WhyNoReplication(node) is not null
                ? "cannot replicate the pod's volume (see kubectl describe pvc, and gossip doctor)"
                : WhyNoRoom(node, unbound);
        };
    }

    /// <summary>What the claims of a pod ask for that its node would have to make.</summary>
    public long UnboundBytes(Slot slot) => UnboundTerms(slot).Sum(terms => Math.Clamp(terms.Storage, 0, Resources.Greatest));

    public bool NeedsNewVolume(Slot slot) => UnboundTerms(slot).Any();

    IEnumerable<ClaimTerms> UnboundTerms(Slot slot)
    {
        foreach (var mounted in slot.Template.Volumes.OfType<ClaimVolume>())
        {
            var held = ClaimOf(slot, NameOf(mounted, slot));
            var terms = TermsOf(held is null ? path => ObjectRules.Json(TemplateOf(mounted, slot), path) : held.Json);
            if ((held is null || NodeOf(held) is null) && !IsForVolumes(NameOf(mounted, slot), terms)) yield return terms;
        }
    }

    /// <summary>Null when a node's disk has room for so many bytes beside the claims that it has.</summary>
    public string? WhyNoRoom(NodeId node, long bytes) =>
        bytes > 0 && members.Find(node) is { } member && claimed.GetValueOrDefault(node) + bytes > member.Card.Allocatable.Disk.Value
            ? "has too little disk left for the pod's claims"
            : null;

    /// <summary>The fields that a StatefulSet has for a pod's own claim; none for any other.</summary>
    public ImmutableArray<ObjectField> TemplateOf(ClaimVolume claim, Slot slot) =>
        objects.Find(slot.Id.Workload) is { } workload && StatefulSetKind.ClaimTemplates(workload.Json).TryGetValue(claim.Name, out var its)
            ? its
            : [];

    /// <summary>Whether the files of a local claim are to outlive it.</summary>
    public bool IsRetained(ClaimTerms terms) =>
        Says(terms with { Class = terms.Class ?? StorageClassKind.Local }, StorageClassKind.Retains);

    public void OnSlot(Slot? before, Slot? after)
    {
        if (before is not null) claimants.Remove(before.Id);
        if (after is null || !after.Template.Volumes.Any(volume => volume is ClaimVolume)) return;
        claimants[after.Id] = after;
        after.Claims = this;
        Bind(after);
    }

    /// <summary>A node may have admitted the pod that a claim waits for.</summary>
    public void OnFacts(Slot slot) => IsUnsettled |= slot.Claims is not null && volumes.Count > 0;

    public void OnObject(in ObjectChange change)
    {
        if (change.Role == KindRole.Volume)
        {
            // A volume that is being deleted goes on serving its claim, and is given to no other.
            if (objects.FindEvenTerminating(change.Object.Name) is { } held
                && VolumeSpec.Read(held.Uid, held.Name.Name, held.Json, new TemplateFaults()) is var read
                && (!held.IsDeleting || read.ClaimUid.Length > 0)) volumes[held.Name.Name] = read;
            else volumes.Remove(change.Object.Name.Name);
        }
        if (change.Role == KindRole.VolumeClass) defaultClass = DefaultClassIn(objects);
        if (change.Role is KindRole.Volume or KindRole.VolumeClass or KindRole.Claim) IsUnsettled = true;
        if (change.Role != KindRole.Claim) return;
        Count(change.Object.Uid);
        foreach (var slot in claimants.Values) Bind(slot);
    }

    void Count(Uid claim)
    {
        if (local.Remove(claim, out var was))
        {
            claimed[was.Node] = claimed.GetValueOrDefault(was.Node) - was.Bytes;
            if (claimed[was.Node] == 0) claimed.Remove(was.Node);
        }
        replicated.Remove(claim);
        if (objects.Find(claim) is not { } held || VolumeOf(held).Length > 0 || NodeOf(held) is not { Length: > 0 } name) return;
        var (node, bytes) = local[claim] = (NodeId.Of(name), Math.Max(0, ClaimTerms.Read(held.Json).Storage));
        claimed[node] = claimed.GetValueOrDefault(node) + bytes;
        if (LocalVolume.Of(held) is { IsReplicated: true } volume) replicated[claim] = volume;
    }

    public void OnNode(NodeId node, PlacedNode? now, IEnumerable<PodId> admitted)
    {
        if (now is null) nodes.Remove(node);
        else nodes[node] = now;
    }

    void Bind(Slot slot) => slot.Home = HomeOf(slot, claim => ClaimOf(slot, claim) is { } held ? NodeOf(held) : null);

    /// <summary>Of the first pod with the claim that any has admitted.</summary>
    PlacedNode? NodeOfPod(ObjectName claim)
    {
        foreach (var slot in claimants.Values)
            foreach (var admission in slot.Admissions)
                if (Mounts(slot, claim)) return nodes.GetValueOrDefault(admission.Node);
        return null;
    }

    string? ProvisionerOf(ClaimTerms terms) =>
        terms.Class is { } named && objects.Find(StorageClassKind.NameOf(named)) is { } its
            ? StorageClassKind.ProvisionerOf(its.Json)
            : null;

    bool Says(ClaimTerms terms, Func<Func<string, ReadOnlyMemory<byte>>, bool> what) =>
        terms.Class is { Length: > 0 } named && objects.Find(StorageClassKind.NameOf(named)) is { } its && what(its.Json);

    static bool Reaches(PlacedNode node, VolumeSpec volume) => volume.Nodes.Admits(node.Settings.Labels, node.Name);
}
