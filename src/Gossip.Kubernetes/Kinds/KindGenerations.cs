using System.Collections.Immutable;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Manifests;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Which changes raise <c>metadata.generation</c> in Kubernetes.</summary>
static class KindGenerations
{
    /// <summary>What counts besides <c>spec</c>.</summary>
    static readonly Dictionary<string, string[]> Counted = new(StringComparer.Ordinal)
    {
        ["Deployment"] = ["metadata.annotations"],
        ["EndpointSlice"] = ["endpoints", "ports", "metadata.labels"],
        ["MutatingWebhookConfiguration"] = ["webhooks"],
        ["PodTemplate"] = ["template"],
        ["ValidatingWebhookConfiguration"] = ["webhooks"],
    };

    /// <param name="fields">All that the object is to have.</param>
    public static bool IsRaised(ServedKind kind, ObjectView held, ImmutableArray<ObjectField> fields)
    {
        var (before, after) = (held.Fields.Where(Counts).ToDictionary(field => field.Path), fields.Where(Counts).ToArray());
        return before.Count != after.Length
            || !after.All(field => before.TryGetValue(field.Path, out var old) && UnchangedFields.IsSame(old, field));

        bool Counts(ObjectField field) => field.Path == ManifestMapper.Status
            ? kind is CustomKind { StatusIs: StatusRole.PartOfDocument }
            : Generations.IsDesiredState(held.Name, field.Path) || Counted.GetValueOrDefault(kind.TableKind, []).Contains(field.Path);
    }
}
