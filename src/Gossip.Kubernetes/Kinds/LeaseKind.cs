using System.Diagnostics.CodeAnalysis;
using Gossip.Kubernetes.Kinds.Showing;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Leases, by which clients elect a leader among themselves.</summary>
[method: SetsRequiredMembers]
sealed class LeaseKind() : StoredKind(typeof(V1Lease))
{
    public static readonly LeaseKind Instance = new();

    public override IReadOnlyList<Column> Columns { get; } = [Column.OfName, Column.At("Holder", "spec.holderIdentity"), Column.OfAge];
}
