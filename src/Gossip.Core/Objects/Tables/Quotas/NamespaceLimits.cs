using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Quotas;

/// <summary>The ResourceQuotas and LimitRanges of one namespace, each in order of name.</summary>
sealed record NamespaceLimits(ImmutableArray<Quota> Quotas, ImmutableArray<LimitRange> Ranges)
{
    /// <summary>See <see cref="ContainerDefaults"/>.</summary>
    public string Defaults { get; } = ContainerDefaults.Of(Ranges);

    /// <summary>The StorageClass that a claim without one counts for.</summary>
    public string? DefaultClass { get; init; }

    public bool IsEmpty => Quotas.IsEmpty && Ranges.IsEmpty;

    public static NamespaceLimits Of(Catalog objects, string @namespace) => new(
        [.. objects.OfKind(ResourceQuotaKind.Kind, @namespace).Select(held => Quota.Read(held.Name.Name, held.Json))],
        [.. objects.OfKind(LimitRangeKind.Kind, @namespace).SelectMany(held => LimitRange.Read(held.Json))])
    {
        DefaultClass = ClaimBook.DefaultClassIn(objects),
    };

    /// <summary>What the Jobs or the claims of a namespace take: the kinds that controllers create. The API checks the others.</summary>
    public ResourceList UsedBy(Catalog objects, string kind, string @namespace) =>
        objects.OfKind(kind, @namespace).Aggregate(new ResourceList(), (sum, held) => sum.Add(UsageOf(kind, held.Json)));

    /// <summary>Adds a new Job or claim to what is used, or returns why it is not allowed.</summary>
    /// <param name="json">The value of a field of the new object.</param>
    public string? Take(ResourceList used, string kind, Func<string, ReadOnlyMemory<byte>> json)
    {
        var why = WhyOutOfRange(kind, json) ?? WhyExceeded(used, UsageOf(kind, json));
        if (why is null) used.Add(UsageOf(kind, json));
        return why;
    }

    ResourceList UsageOf(string kind, Func<string, ReadOnlyMemory<byte>> json) =>
        Usage.Of(kind, kind == JobKind.Kind ? "jobs.batch" : "persistentvolumeclaims", json, DefaultClass);

    /// <summary>Of objects other than pods.</summary>
    public string? WhyExceeded(ResourceList used, ResourceList request) => Quotas.Where(quota => quota.Scopes.IsEmpty)
        .Select(quota => quota.WhyExceeded(used, request)).FirstOrDefault(why => why is not null);

    /// <summary>Of objects other than pods. Only claims have a range.</summary>
    public string? WhyOutOfRange(string kind, Func<string, ReadOnlyMemory<byte>> json) => kind != PersistentVolumeClaimKind.Kind ? null
        : Join(Ranges.Where(range => range.Type == kind)
            .SelectMany(range => range.Violations(new ResourceList { ["storage"] = ClaimTerms.Read(json).Storage }, null)));

    /// <summary>Why a pod is not allowed however little the namespace holds; null if it is.</summary>
    /// <param name="pod">With its defaults.</param>
    public string? WhyInvalid(PodTemplate pod)
    {
        ContainerSpec[] containers = [.. pod.InitContainers, .. pod.Containers];
        return containers.SelectMany(AboveLimit).FirstOrDefault()
            ?? Join(Ranges.SelectMany(range => range.Type switch
            {
                LimitRange.OfContainer =>
                    containers.SelectMany(one => range.Violations(Usage.Of(one, Usage.Requests), Usage.Of(one, Usage.Limits))),
                PodKind.Kind => range.Violations(Usage.Of(pod, Usage.Requests), Usage.Of(pod, Usage.Limits)),
                _ => [],
            }))
            ?? Quotas.Where(quota => quota.Selects(pod)).Select(quota => quota.WhyIncomplete(pod)).FirstOrDefault(why => why is not null);
    }

    /// <summary>A default limit can be below the container's own request.</summary>
    static IEnumerable<string> AboveLimit(ContainerSpec container) =>
        from limit in Usage.Of(container, Usage.Limits)
        let request = Usage.Of(container, Usage.Requests).GetValueOrDefault(limit.Key)
        where request > limit.Value
        select $"container {container.Name} requests {ResourceList.Format(limit.Key, request)}, which must be less than or equal to "
            + $"{limit.Key} limit of {ResourceList.Format(limit.Key, limit.Value)}";

    static string? Join(IEnumerable<string> violations) => violations.Distinct().ToArray() switch
    {
        [] => null,
        [var only] => only,
        var several => $"[{string.Join(", ", several)}]",
    };
}
