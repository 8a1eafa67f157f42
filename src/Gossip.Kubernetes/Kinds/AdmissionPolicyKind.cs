using System.Diagnostics.CodeAnalysis;
using Gossip.Kubernetes.Kinds.Showing;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>ValidatingAdmissionPolicy and its binding. <see cref="Policies.PolicyAdmission"/> enforces them.</summary>
[method: SetsRequiredMembers]
sealed class AdmissionPolicyKind(Type model) : StoredKind(model, namespaced: false)
{
    public static readonly AdmissionPolicyKind Policy = new(typeof(V1ValidatingAdmissionPolicy));

    public static readonly AdmissionPolicyKind Binding = new(typeof(V1ValidatingAdmissionPolicyBinding));

    public override IReadOnlyList<Column> Columns { get; } = [Column.OfName, Column.OfAge];
}
