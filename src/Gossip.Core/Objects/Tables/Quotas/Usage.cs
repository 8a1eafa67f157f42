using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Quotas;

/// <summary>What containers, pods and other objects take, by the names that a ResourceQuota has for it.</summary>
static class Usage
{
    public const string Requests = "requests", Limits = "limits";

    /// <summary>One name where Kubernetes has two.</summary>
    public static string Canonical(string name) => name switch
    {
        "cpu" or "memory" or "ephemeral-storage" => $"{Requests}.{name}",
        "count/pods" => "pods",
        "configmaps" or "secrets" or "services" or "persistentvolumeclaims" or "replicationcontrollers" or "resourcequotas" =>
            $"count/{name}",
        _ => name.StartsWith("hugepages-", StringComparison.Ordinal) ? $"{Requests}.{name}" : name,
    };

    /// <summary>The requests or limits that a container sets. A limit without a request is its request too.</summary>
    public static ResourceList Of(ContainerSpec container, string part) =>
        ResourceList.Of(part == Limits ? container.Limits : container.Requests).FillFrom(container.ZeroAmounts
            .Where(name => name.StartsWith(part, StringComparison.Ordinal))
            .Select(name => KeyValuePair.Create(name[(part.Length + 1)..], 0L)));

    /// <summary>The most that a pod's containers request, or may use, at one time.</summary>
    public static ResourceList Of(PodTemplate pod, string part)
    {
        if (part == Requests) // the pod's own sum has its overhead, and lacks its devices
            return ResourceList.Of(Resources.Max(pod.Requests, ResourceReader.OfPod(pod.InitContainers, pod.Containers, Resources.Zero)));
        return ResourceList.Of(ResourceReader.OfPod(
            [.. pod.InitContainers.Select(AtLimits)], [.. pod.Containers.Select(AtLimits)], Resources.Zero));

        static ContainerSpec AtLimits(ContainerSpec container) => container with { Requests = container.Limits };
    }

    public static ResourceList Of(PodTemplate pod)
    {
        var list = new ResourceList { ["pods"] = 1 };
        foreach (var part in (ReadOnlySpan<string>)[Requests, Limits])
            foreach (var (name, amount) in Of(pod, part)) list[$"{part}.{name}"] = amount;
        return list;
    }

    /// <summary>Of an object that is not a pod.</summary>
    /// <param name="resource">Its plural with its group, such as <c>jobs.batch</c>.</param>
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    /// <param name="defaultClass">The StorageClass of a claim that names none; null if the cluster has no default of its own.</param>
    public static ResourceList Of(string kind, string resource, Func<string, ReadOnlyMemory<byte>> json, string? defaultClass)
    {
        var list = new ResourceList { [$"count/{resource}"] = 1 };
        if (kind == PersistentVolumeClaimKind.Kind)
        {
            var claim = ClaimTerms.Read(json);
            list["requests.storage"] = claim.Storage;
            if ((claim.Class ?? defaultClass ?? StorageClassKind.Local) is not { Length: > 0 } name) return list;
            list[$"{name}.storageclass.storage.k8s.io/requests.storage"] = claim.Storage;
            list[$"{name}.storageclass.storage.k8s.io/persistentvolumeclaims"] = 1;
        }
        else if (kind == ServiceKind.Kind && JsonTexts.TryParse(json("spec.type")) is { } type)
        {
            var isBalanced = JsonTexts.Scalar(type) == "LoadBalancer";
            if (isBalanced) list["services.loadbalancers"] = 1;
            if ((isBalanced || JsonTexts.Scalar(type) == "NodePort")
                && JsonTexts.TryParse(json("spec.ports")) is { ValueKind: JsonValueKind.Array } ports)
                list["services.nodeports"] = isBalanced && json("spec.allocateLoadBalancerNodePorts").Span.SequenceEqual("false"u8)
                    ? ports.EnumerateArray().Count(port => JsonTexts.Member(port, "nodePort", JsonValueKind.Number) is not null)
                    : ports.GetArrayLength();
        }
        return list;
    }
}
