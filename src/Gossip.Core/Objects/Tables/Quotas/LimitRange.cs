using System.Globalization;
using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Quotas;

/// <summary>One item of a LimitRange. The messages are Kubernetes' own.</summary>
/// <param name="Type">What it limits: a container, a pod or a claim.</param>
/// <param name="MaxRatios">Of limit to request, in thousandths.</param>
sealed record LimitRange(
    string Type, ResourceList Min, ResourceList Max, ResourceList DefaultLimits, ResourceList DefaultRequests, ResourceList MaxRatios)
{
    public const string OfContainer = "Container";

    /// <summary>A missing default limit is the maximum, and a missing default request is the default limit, or else the minimum.</summary>
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static IEnumerable<LimitRange> Read(Func<string, ReadOnlyMemory<byte>> json)
    {
        if (JsonTexts.TryParse(json("spec.limits")) is not { ValueKind: JsonValueKind.Array } items) yield break;
        foreach (var item in items.EnumerateArray())
        {
            ResourceList List(string name) => ResourceList.Read(JsonTexts.Member(item, name, JsonValueKind.Object));
            var (min, max, ratios) = (List("min"), List("max"), new ResourceList());
            var limits = List("default").FillFrom(max);
            foreach (var (name, text) in JsonTexts.Labels(item, "maxLimitRequestRatio"))
                if (Quantity.TryReadMilli(text, out var ratio, out _)) ratios[name] = ratio;
            yield return new LimitRange(
                JsonTexts.Text(item, "type") ?? "", min, max, limits, List("defaultRequest").FillFrom(limits).FillFrom(min), ratios);
        }
    }

    /// <param name="limits">Null for a claim, whose request alone counts.</param>
    public IEnumerable<string> Violations(ResourceList requests, ResourceList? limits)
    {
        foreach (var (name, min) in Min)
            if (Violation("minimum", name, min, "request", requests, amount => amount < min) is { } why) yield return why;
        var part = limits is null ? "request" : "limit";
        foreach (var (name, max) in Max)
            if (Violation("maximum", name, max, part, limits ?? requests, amount => amount > max) is { } why) yield return why;
        if (limits is null) yield break;
        foreach (var (name, max) in MaxRatios)
        {
            var (request, limit) = (requests.GetValueOrDefault(name), limits.GetValueOrDefault(name));
            var rule = string.Create(CultureInfo.InvariantCulture, $"{name} max limit to request ratio per {Type} is {max / 1000m}");
            if (request == 0 || limit == 0) yield return $"{rule}, but no {(request == 0 ? "request" : "limit")} is specified";
            else if ((Int128)limit * 1000 > (Int128)request * max)
                yield return string.Create(CultureInfo.InvariantCulture, $"{rule}, but provided ratio is {(double)limit / request:F6}");
        }
    }

    string? Violation(string end, string name, long bound, string part, ResourceList amounts, Func<long, bool> isBeyond)
    {
        var rule = $"{end} {name} usage per {Type} is {ResourceList.Format(name, bound)}";
        return !amounts.TryGetValue(name, out var amount) ? $"{rule}.  No {part} is specified"
            : isBeyond(amount) ? $"{rule}, but {part} is {ResourceList.Format(name, amount)}"
            : null;
    }
}
