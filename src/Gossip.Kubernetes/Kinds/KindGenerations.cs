using System.Collections.Immutable;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.CustomKinds;
using Gossip.Kubernetes.Manifests;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Which kinds have a <c>metadata.generation</c> in Kubernetes, and which changes raise it.</summary>
static class KindGenerations
{
    const string Spec = "spec.";

    /// <summary>The beginnings of the paths that count.</summary>
    static readonly Dictionary<string, string[]> Counted = new(StringComparer.Ordinal)
    {
        ["CronJob"] = [Spec],
        ["CustomResourceDefinition"] = [Spec],
        ["DaemonSet"] = [Spec],
        ["Deployment"] = [Spec, "metadata.annotations"],
        ["EndpointSlice"] = ["endpoints", "ports", "metadata.labels"],
        ["FlowSchema"] = [Spec],
        ["Ingress"] = [Spec],
        ["IngressClass"] = [Spec],
        ["Job"] = [Spec],
        ["MutatingWebhookConfiguration"] = ["webhooks"],
        ["NetworkPolicy"] = [Spec],
        ["PodDisruptionBudget"] = [Spec],
        ["PodTemplate"] = ["template"],
        ["PriorityClass"] = [],
        ["PriorityLevelConfiguration"] = [Spec],
        ["ReplicaSet"] = [Spec],
        ["ReplicationController"] = [Spec],
        ["StatefulSet"] = [Spec],
        ["ValidatingAdmissionPolicy"] = [Spec],
        ["ValidatingAdmissionPolicyBinding"] = [Spec],
        ["ValidatingWebhookConfiguration"] = ["webhooks"],
    };

    public static bool HasOne(ServedKind kind) => kind is CustomKind || Counted.ContainsKey(kind.Kind);

    /// <summary>An object of an earlier release has one whatever its kind, and keeps it.</summary>
    public static bool IsShown(ObjectView held) => !held.IsSinceV6 || held.Name.Kind.Contains('.') || Counted.ContainsKey(held.Name.Kind);

    /// <param name="fields">All that the object is to have.</param>
    public static bool IsRaised(ServedKind kind, ObjectView held, ImmutableArray<ObjectField> fields)
    {
        var (before, after) = (held.Fields.Where(Counts).ToDictionary(field => field.Path), fields.Where(Counts).ToArray());
        return before.Count != after.Length
            || !after.All(field => before.TryGetValue(field.Path, out var old) && UnchangedFields.IsSame(old, field));

        bool Counts(ObjectField field) => kind is CustomKind
            ? field.Path == ManifestMapper.Status
                ? kind.StatusIs == StatusRole.PartOfDocument
                : Core.Tables.Generations.IsDesiredState(held.Name, field.Path)
            : Counted.GetValueOrDefault(kind.Kind, []).Any(start => field.Path.StartsWith(start, StringComparison.Ordinal));
    }
}
