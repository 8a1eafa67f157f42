using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Kinds;

/// <summary>What the tables make of an object.</summary>
enum KindRole
{
    /// <summary>It is kept and shown, and decides nothing here.</summary>
    Kept,

    /// <summary>Pods are derived from it: its kind is a <see cref="WorkloadKind"/>.</summary>
    Workload,

    /// <summary>Pods are configured by it.</summary>
    Configuration,

    /// <summary>It has an address, and leads to the pods that it selects.</summary>
    Service,

    /// <summary>The operator's side of a node.</summary>
    NodeSettings,

    /// <summary>Terms of affinity choose namespaces by its labels.</summary>
    NamespaceLabels,

    /// <summary>It bounds how many pods may be disrupted on purpose.</summary>
    Budget,

    /// <summary>It says how much pods matter.</summary>
    Priority,

    /// <summary>It stands for a volume that outlives pods.</summary>
    Claim,

    /// <summary>It is a volume that claims may get.</summary>
    Volume,

    /// <summary>It says how claims of its name get their volumes.</summary>
    VolumeClass,

    /// <summary>It names the nodes by whose majority singletons run.</summary>
    Voters,

    /// <summary>It says which addresses a node gives to its pods.</summary>
    PodRange,

    /// <summary>It says where a service without a selector leads.</summary>
    GivenEndpoints,

    /// <summary>It says who may reach which pods.</summary>
    NetworkPolicy,

    /// <summary>It says which addresses the cluster gives to pods and Services.</summary>
    ClusterRanges,

    /// <summary>It holds the labels and annotations that were written to a derived pod.</summary>
    PodMetadata,

    /// <summary>It lists the floating addresses.</summary>
    FloatingPool,

    /// <summary>It names the Services that the Ingress calls.</summary>
    Ingress,
}

/// <summary>
/// One kind of desired object: how it is validated, and what it is to the tables. Everything that depends on an object's kind is
/// asked of it, so that a new kind is one file here and one line in <see cref="ObjectKinds"/>.
/// </summary>
class ObjectKind
{
    /// <summary>What the tables make of an object of it.</summary>
    public virtual KindRole Role => KindRole.Kept;

    /// <summary>Fields that never change: who wants others deletes the object and creates it anew.</summary>
    public virtual ImmutableArray<string> FixedFields => [];

    /// <summary>Only the voters change it, by their majority's consent.</summary>
    public virtual bool NeedsConsent => false;

    /// <summary>
    /// Its objects are in registers of the voters: each write is decided by most of them, and nothing is merged. Rows only show copies.
    /// </summary>
    public virtual bool IsStrong => false;

    /// <summary>An object of it may ask for a register. Kinds that pods and addresses derive from must work in every partition.</summary>
    public bool MayBeStrong => Role is KindRole.Kept or KindRole.Configuration;

    /// <summary>It has <c>data</c>, of which Kubernetes allows 1 MiB.</summary>
    public virtual bool HasData => false;

    /// <summary>Whether a field of its data is in base64, and not text.</summary>
    public virtual bool IsBase64(string path) => false;

    /// <summary>The finalizer that keeps a deleted object while it is in use or has contents; null for none.</summary>
    public virtual string? Finalizer => null;

    /// <summary>When an application changes such a workload, it deletes it and creates another of the same name.</summary>
    public virtual bool IsRecreated => false;

    /// <summary>Which objects are inside one, and so are deleted before it; null for a kind that contains none.</summary>
    /// <param name="json">The value of a field; empty when the object does not have it, or it is null.</param>
    public virtual Predicate<ObjectName>? ContentsOf(ObjectName name, Func<string, ReadOnlyMemory<byte>> json) => null;

    /// <summary>What is wrong with an object of this kind; null when nothing is.</summary>
    /// <param name="json">The value of a field; empty when the object does not have it, or it is null.</param>
    public virtual TemplateProblem? Validate(ObjectName name, Func<string, ReadOnlyMemory<byte>> json) => null;

    /// <summary>It says that it is the one that counts where none is named: one at most may.</summary>
    /// <param name="json">As above.</param>
    public virtual bool ClaimsDefault(Func<string, ReadOnlyMemory<byte>> json) => false;
}
