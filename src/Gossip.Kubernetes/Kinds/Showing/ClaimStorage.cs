using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Classes = Gossip.Core.Kinds.StorageClassKind;
using Volumes = Gossip.Core.Kinds.PersistentVolumeKind;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>Which storage a claim gets, by the rules of <see cref="ClaimBook"/> and the classes and volumes of a view.</summary>
sealed class ClaimStorage
{
    readonly ObjectName name;
    readonly ClusterView view;
    readonly string? provisioner;

    public ClaimStorage(ObjectName name, Func<string, ReadOnlyMemory<byte>> json, ClusterView view)
    {
        (this.name, this.view) = (name, view);
        Terms = ClaimTerms.Read(json).OrDefault(DefaultClass(view));
        if (Terms.Class is { } named && view.ObjectIndex.Find(Classes.NameOf(named)) is { } its)
            provisioner = Classes.ProvisionerOf(path => its[path] ?? default);
    }

    public ClaimTerms Terms { get; }

    /// <summary>It waits for a PersistentVolume, and gets no local one.</summary>
    public bool IsForVolumes => VolumeChoice.IsFor(name, Terms, AllVolumes, !Classes.Provisions(Terms.Class, provisioner));

    public string WhyNoVolume => VolumeChoice.WhyNone(name, Terms, [.. AllVolumes], provisioner);

    /// <inheritdoc cref="Classes.WhyUnusable"/>
    public string? WhyUnusable => Classes.WhyUnusable(Terms.Class, provisioner);

    /// <summary>Whichever PersistentVolume it gets ties its pods to a node.</summary>
    public bool FitsOnlyMachinePaths =>
        VolumeChoice.Fitting(name, Terms, [.. AllVolumes]).ToList() is [_, ..] fitting && fitting.TrueForAll(volume => volume.IsOfMachine);

    public bool AsksForReplication => Classes.Replicates(Terms.Class, provisioner) && !IsForVolumes;

    /// <summary>Null if the claim does not ask for it, or can have it.</summary>
    public string? WhyNoReplication => AsksForReplication ? ReplicaNodes.WhyNone(view.Nodes.Select(node => node.Member)) : null;

    /// <inheritdoc cref="LocalClaims.WhySubstitute"/>
    public string? WhySubstitute => LocalClaims.WhySubstitute(Terms, provisioner);

    /// <summary>For whoever creates the claim; empty if it gets what it asks for.</summary>
    public string Warning => VolumeChoice.IsFor(name, Terms, AllVolumes, provisioner == Classes.NoProvisioner) ? ""
        : WhyUnusable is { } why ? $"the claim waits, because {why}"
        : WhySubstitute ?? "";

    IEnumerable<VolumeSpec> AllVolumes => view.ObjectIndex.OfKind(Volumes.Kind).Where(one => !one.NameConflict)
        .Select(one => VolumeSpec.Read(one.Uid, one.Name.Name, path => one[path] ?? default, new TemplateFaults()));

    /// <inheritdoc cref="ClaimBook.DefaultClassIn"/>
    public static string? DefaultClass(ClusterView view) => view.ObjectIndex.OfRole(KindRole.VolumeClass)
        .Where(one => one is { Deleting: false, NameConflict: false } && Classes.IsDefault(path => one[path] ?? default))
        .MaxBy(one => one.CreatedAt)?.Name.Name;
}
