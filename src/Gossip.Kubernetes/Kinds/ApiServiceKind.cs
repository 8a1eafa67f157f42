using System.Diagnostics.CodeAnalysis;
using Gossip.Kubernetes.Kinds.Showing;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>APIServices: group versions that another server serves.</summary>
[method: SetsRequiredMembers]
sealed class ApiServiceKind() : StoredKind(typeof(V1APIService), namespaced: false)
{
    public static readonly ApiServiceKind Instance = new();

    public override IReadOnlyList<Column> Columns { get; } = [Column.OfName, Column.OfAge];
}
