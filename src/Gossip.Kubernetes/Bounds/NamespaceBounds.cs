using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using WorkloadSpec = Gossip.Core.Kinds.WorkloadSpec;

namespace Gossip.Kubernetes.Bounds;

/// <summary>
/// What the LimitRanges and ResourceQuotas of a namespace say to a document, by what this node knows. The pods of workloads are judged
/// when they are derived, by <see cref="QuotaBook"/>.
/// </summary>
static class NamespaceBounds
{
    /// <summary>Adds the defaults of LimitRanges to a Pod; whether there were any.</summary>
    /// <param name="present">The Pod before. It keeps the amounts that it has, whatever the defaults are now.</param>
    public static bool Complete(JsonObject root, JsonObject? present, ServedKind kind, string @namespace, ClusterIndex cluster)
    {
        if (kind is not PodKind || NamespaceUsage.LimitsOf(cluster.View, @namespace).Defaults is not { Length: > 0 } defaults) return false;
        var isChanged = false;
        foreach (var container in PodResources.ContainersOf(root["spec"]))
        {
            var before = PodResources.ContainersOf(present?["spec"])
                .FirstOrDefault(one => one["name"].AsText() == container["name"].AsText());
            // Requests come first: a container's own limit is its request, and a default limit is not.
            foreach (var part in (ReadOnlySpan<string>)[Usage.Requests, Usage.Limits])
                foreach (var (name, amount) in ContainerDefaults.Parse(defaults, part))
                    isChanged |= PodResources.TryAdd(container, part, name, container.Below("resources", Usage.Limits, name)
                        ?? (before is null ? ResourceList.Format(name, amount) : before.Below("resources", part, name)));
        }
        return isChanged;
    }

    /// <summary>Why the namespace does not take a document, or null.</summary>
    public static ApiAnswer? Refuse(JsonObject root, JsonObject? present, ServedKind kind, ObjectName name, ClusterIndex cluster)
    {
        if (name.Namespace.Length == 0 || NamespaceUsage.LimitsOf(cluster.View, name.Namespace) is not { IsEmpty: false } limits)
            return null;
        if (kind is ConfigMapKind && name.Name == ApiAccess.AuthorityMap) return null; // it counts before it is stored
        var problem = kind is PodKind
            ? JudgePod(TemplateOf(root, kind), present is null ? null : TemplateOf(present, kind), limits, cluster.UsageOf(name.Namespace))
            : JudgeObject(root, present, kind, limits, cluster.UsageOf(name.Namespace));
        return problem is null ? null : Statuses.Forbidden(kind, name.Name, problem);
    }

    /// <summary>Whether a quota may count more after the write than before.</summary>
    public static bool TakesQuota(JsonObject root, JsonObject? present, ServedKind kind, ObjectName name, ClusterIndex cluster)
    {
        if (name.Namespace.Length == 0 || NamespaceUsage.LimitsOf(cluster.View, name.Namespace).Quotas is not [_, ..] quotas) return false;
        if (kind is PodKind) return present is null || !JsonNode.DeepEquals(root["spec"], present["spec"]);
        var request = RequestOf(root, present, kind, cluster.UsageOf(name.Namespace));
        return quotas.Any(quota => quota.Hard.Keys.Any(limited => request.GetValueOrDefault(Usage.Canonical(limited)) > 0));
    }

    /// <summary>A workload is accepted even if none of its pods will be, as in Kubernetes. Null if they may be.</summary>
    public static string? Warning(JsonObject root, ServedKind kind, string @namespace, ClusterIndex cluster) =>
        kind is WorkloadKind && NamespaceUsage.LimitsOf(cluster.View, @namespace) is { IsEmpty: false } limits
        && TemplateOf(root, kind) is { } template && limits.WhyInvalid(ContainerDefaults.Apply(template, limits.Defaults)) is { } why
            ? $"its pods are forbidden: {why}"
            : null;

    /// <summary>An update that takes no more than before is always allowed.</summary>
    static string? JudgePod(PodTemplate? pod, PodTemplate? before, NamespaceLimits limits, NamespaceUsage usage)
    {
        if (pod is null) return null;
        var (request, had) = (Usage.Of(pod), before is null ? [] : Usage.Of(before));
        if (request.SequenceEqual(had)) return null;
        return limits.WhyInvalid(pod) ?? limits.Quotas.Where(quota => quota.Selects(pod))
            .Select(quota => quota.WhyExceeded(usage.Of(quota), new ResourceList().Add(request).Add(had, -1)))
            .FirstOrDefault(why => why is not null);
    }

    static string? JudgeObject(JsonObject root, JsonObject? present, ServedKind kind, NamespaceLimits limits, NamespaceUsage usage)
    {
        var request = RequestOf(root, present, kind, usage);
        if (request.Values.All(amount => amount <= 0)) return null;
        return limits.WhyOutOfRange(kind.TableKind, FieldsOf(root, kind)) ?? limits.WhyExceeded(usage.Objects, request);
    }

    /// <summary>What an object other than a pod takes beyond what it took before.</summary>
    static ResourceList RequestOf(JsonObject root, JsonObject? present, ServedKind kind, NamespaceUsage usage)
    {
        var request = usage.Of(kind.TableKind, kind.Resource, FieldsOf(root, kind));
        return present is null ? request : request.Add(usage.Of(kind.TableKind, kind.Resource, FieldsOf(present, kind)), -1);
    }

    static PodTemplate? TemplateOf(JsonObject root, ServedKind kind) =>
        WorkloadSpec.ReadTemplate(kind.Kind, ManifestMapper.ToFields(root, kind))?.Template;

    static Func<string, ReadOnlyMemory<byte>> FieldsOf(JsonObject root, ServedKind kind)
    {
        var fields = ManifestMapper.ToFields(root, kind);
        return path => ObjectRules.Json(fields, path);
    }
}
