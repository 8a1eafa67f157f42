using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>A built-in kind that no controller here acts on. It is stored so that charts install, and every write gets a warning.</summary>
[method: SetsRequiredMembers]
sealed class InertKind(Type model, string consequence, string shortName = "", bool namespaced = false)
    : StoredKind(model, shortName, namespaced)
{
    const string NoCsi = "CSI drivers are not called, so pods cannot mount CSI volumes",
        NoFairness = "it is NOT ENFORCED: API priority and fairness is not supported";

    public static IReadOnlyList<InertKind> All { get; } =
    [
        new(typeof(V1PodTemplate), "", namespaced: true), // as in Kubernetes
        new(typeof(V1CertificateSigningRequest), "there is no built-in signer, so only a signer that you run issues certificates", "csr")
        {
            HasApproval = true,
        },
        new(typeof(V1FlowSchema), NoFairness),
        new(typeof(V1PriorityLevelConfiguration), NoFairness),
        new(typeof(V1CSIDriver), NoCsi),
        new(typeof(V1CSINode), NoCsi),
        new(typeof(V1CSIStorageCapacity), NoCsi, namespaced: true),
        new(typeof(V1VolumeAttachment), NoCsi),
    ];

    public bool HasApproval { get; init; }

    public override string? NameProblem(string name) =>
        HasApproval ? RoleKind.Instance.NameProblem(name) : base.NameProblem(name.ToLowerInvariant());

    public override IReadOnlyList<SelectableField> SelectableFields => HasApproval ? ["spec.signerName"] : [];

    public override string Caveat => consequence.Length == 0 ? "" : $"this {Kind} is only stored: {consequence}";

    public override IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster) =>
        Caveat.Length == 0 || JsonNode.DeepEquals(present["spec"], wanted["spec"]) ? [] : [Caveat];

    public override IReadOnlyList<Subresource> Subresources =>
        HasApproval ? [.. base.Subresources, StatusWrites.Of(this, StatusWrites.Approval)] : base.Subresources;

    public override IReadOnlyList<Column> Columns { get; } = [Column.OfName, Column.OfAge];
}
