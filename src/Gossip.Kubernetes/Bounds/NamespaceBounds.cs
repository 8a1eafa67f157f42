using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Bounds;

/// <summary>
/// What the LimitRanges and ResourceQuotas of a namespace say to a document, by what this node knows. Pods derive from their workload, so
/// it is the workload that is refused, not its pods one by one.
/// </summary>
static class NamespaceBounds
{
    /// <summary>Adds the defaults of LimitRanges to the pods of a document; whether there were any.</summary>
    /// <param name="present">The object before; pods that stay as they are get no defaults that are newer than they.</param>
    public static bool Complete(JsonObject root, JsonObject? present, ServedKind kind, string @namespace, ClusterIndex cluster)
    {
        if (kind.PodOf(root) is not { } pod) return false;
        if (present is not null && kind.PodOf(present) is { } before && JsonNode.DeepEquals(before.Template["spec"], pod.Spec))
            return false;
        var isChanged = false;
        foreach (var range in RangesOf(@namespace, "Container", cluster))
            foreach (var container in Containers(pod))
            {
                // A limit of its own is what the container asks for, before any default.
                foreach (var (name, amount) in ResourceUse.AmountsOf(container, "requests").ToArray())
                    isChanged |= Default(container, "requests", name, amount);
                foreach (var (name, amount) in range["default"] as JsonObject ?? [])
                    isChanged |= Default(container, "limits", name, amount);
                foreach (var (name, amount) in range["defaultRequest"] as JsonObject ?? [])
                    isChanged |= Default(container, "requests", name, amount);
            }
        return isChanged;
    }

    /// <summary>Why the namespace does not take a document, or null.</summary>
    public static ApiAnswer? Refuse(JsonObject root, JsonObject? present, ServedKind kind, ObjectName name, ClusterIndex cluster)
    {
        if (name.Namespace.Length == 0) return null;
        var problem = (kind.PodOf(root) is { } pod ? OutOfRange(pod, name.Namespace, cluster) : null)
            ?? OverQuota(root, present, kind, name, cluster);
        return problem is null ? null : Statuses.Forbidden(kind, name.Name, problem);
    }

    static string? OutOfRange(PodPart pod, string @namespace, ClusterIndex cluster)
    {
        foreach (var range in RangesOf(@namespace, "Container", cluster))
            foreach (var container in Containers(pod))
                if (OutOfRange(range, "Container", (part, name) => Milli(container, part, name)) is { } problem) return problem;
        foreach (var range in RangesOf(@namespace, "Pod", cluster))
            if (OutOfRange(range, "Pod", (part, name) => Containers(pod).Sum(container => Milli(container, part, name))) is { } problem)
                return problem;
        return null;
    }

    static string? OutOfRange(JsonObject range, string what, Func<string, string, long?> ask)
    {
        foreach (var (name, least) in range["min"] as JsonObject ?? [])
            if (!(ask("requests", name) >= JsonQuantity.Milli(least)))
                return $"minimum {name} usage per {what} is {JsonQuantity.Text(least)}, but request is {Said(ask("requests", name))}";
        foreach (var (name, most) in range["max"] as JsonObject ?? [])
            if (!(ask("limits", name) <= JsonQuantity.Milli(most)))
                return $"maximum {name} usage per {what} is {JsonQuantity.Text(most)}, but limit is {Said(ask("limits", name))}";
        return null;
    }

    static string? OverQuota(JsonObject root, JsonObject? present, ServedKind kind, ObjectName name, ClusterIndex cluster)
    {
        var quotas = cluster.ObjectsOf(ResourceQuotaKind.Instance.Kind).Where(quota => quota.Name.Namespace == name.Namespace
            && !quota.Deleting).ToArray();
        if (quotas.Length == 0) return null;
        var (wanted, had) = (new ResourceUse().Add(kind, root), present is null ? new ResourceUse() : new ResourceUse().Add(kind, present));
        var used = cluster.UseOf(name.Namespace);
        foreach (var quota in quotas)
            foreach (var (limit, most) in ManifestMapper.ToJson(quota).Below("spec", "hard") as JsonObject ?? [])
            {
                var more = wanted[limit] - had[limit];
                if (MissingIn(root, kind, ResourceUse.Plain(limit)) is { } container)
                    return $"failed quota: {quota.Name.Name}: must specify {limit} for: {container}";
                if (more > 0 && used[limit] + more > JsonQuantity.Milli(most))
                    return $"exceeded quota: {quota.Name.Name}, requested: {limit}={ResourceUse.Write(more)}, "
                        + $"used: {limit}={used.Text(limit)}, limited: {limit}={JsonQuantity.Text(most)}";
            }
        return null;
    }

    /// <summary>Where cpu or memory is bounded, every container says how much it takes.</summary>
    static string? MissingIn(JsonObject root, ServedKind kind, string limit)
    {
        if (limit.Split('.', 2) is not [("requests" or "limits") and var part, ("cpu" or "memory") and var resource]) return null;
        if (kind.PodOf(root) is not { } pod) return null;
        return Containers(pod).FirstOrDefault(container => Milli(container, part, resource) is null)?["name"].AsText();
    }

    static IEnumerable<JsonObject> RangesOf(string @namespace, string type, ClusterIndex cluster) =>
        from held in cluster.ObjectsOf(LimitRangeKind.Instance.Kind)
        where held.Name.Namespace == @namespace && !held.Deleting
        from range in (ManifestMapper.ToJson(held).Below("spec", "limits") as JsonArray ?? []).OfType<JsonObject>()
        where range["type"].AsText() == type
        select range;

    static IEnumerable<JsonObject> Containers(PodPart pod) => (pod.Spec["containers"] as JsonArray ?? []).OfType<JsonObject>();

    static long? Milli(JsonObject container, string part, string name) =>
        ResourceUse.AmountsOf(container, part).FirstOrDefault(amount => amount.Key == name).Value is { } value ? JsonQuantity.Milli(value)
            : null;

    static string Said(long? milli) => milli is { } amount ? ResourceUse.Write(amount) : "not set";

    static bool Default(JsonObject container, string part, string name, JsonNode? amount)
    {
        if (amount is null) return false;
        if (container["resources"] is not JsonObject resources) container["resources"] = resources = [];
        if (resources[part] is not JsonObject amounts) resources[part] = amounts = [];
        return amounts.TryAdd(name, amount.DeepClone());
    }
}
