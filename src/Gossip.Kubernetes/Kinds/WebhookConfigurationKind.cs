using System.Diagnostics.CodeAnalysis;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>The two kinds that register admission webhooks.</summary>
[method: SetsRequiredMembers]
sealed class WebhookConfigurationKind(Type model) : StoredKind(model, namespaced: false)
{
    public static readonly WebhookConfigurationKind Mutating = new(typeof(V1MutatingWebhookConfiguration));

    public static readonly WebhookConfigurationKind Validating = new(typeof(V1ValidatingWebhookConfiguration));

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new WebhooksRule()];

    public override IReadOnlyList<Column> Columns { get; } =
        [Column.OfName, new("Webhooks", (shown, _) => Cells.Count(shown["webhooks"]), Type: "integer"), Column.OfAge];
}
