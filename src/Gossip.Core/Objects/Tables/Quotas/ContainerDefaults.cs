using System.Globalization;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Quotas;

/// <summary>
/// The defaults of a namespace's LimitRanges as one text, such as <c>limits.cpu=500,requests.cpu=100</c>. A pod's placement stores
/// the text that the pod got, so it keeps those defaults when the LimitRanges change.
/// </summary>
static class ContainerDefaults
{
    /// <summary>Empty for none. Of two defaults for one amount, the first counts.</summary>
    public static string Of(IEnumerable<LimitRange> ranges)
    {
        var all = new ResourceList();
        foreach (var range in ranges.Where(range => range.Type == LimitRange.OfContainer))
            all.FillFrom(Named(Usage.Limits, range.DefaultLimits)).FillFrom(Named(Usage.Requests, range.DefaultRequests));
        return string.Join(',', all.Select(one => string.Create(CultureInfo.InvariantCulture, $"{one.Key}={one.Value}")));

        // Devices are read from the template itself, and cannot be added later.
        static IEnumerable<KeyValuePair<string, long>> Named(string part, ResourceList list) => list
            .Where(one => !one.Key.StartsWith("gossip.dev/", StringComparison.Ordinal))
            .Select(one => KeyValuePair.Create($"{part}.{one.Key}", one.Value));
    }

    /// <summary>The template with the defaults in each container that lacks them. Its hash stays, and so do its pods' names.</summary>
    public static PodTemplate Apply(PodTemplate declared, string defaults)
    {
        if (defaults.Length == 0) return declared;
        var pod = declared with
        {
            InitContainers = [.. declared.InitContainers.Select(Complete)],
            Containers = [.. declared.Containers.Select(Complete)],
            Declared = (declared, defaults),
        };
        return pod with { Requests = declared.Requests + (Sum(pod) - Sum(declared)) };

        static Resources Sum(PodTemplate pod) => ResourceReader.OfPod(pod.InitContainers, pod.Containers, Resources.Zero);

        ContainerSpec Complete(ContainerSpec container) => container with
        {
            Requests = ResourceReader.ToResources(Usage.Of(container, Usage.Requests).FillFrom(Parse(defaults, Usage.Requests))),
            Limits = ResourceReader.ToResources(Usage.Of(container, Usage.Limits).FillFrom(Parse(defaults, Usage.Limits))),
        };
    }

    public static IEnumerable<KeyValuePair<string, long>> Parse(string defaults, string part)
    {
        foreach (var entry in defaults.Split(','))
            if (entry.Split('=') is [var name, var text] && name.StartsWith($"{part}.", StringComparison.Ordinal)
                && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var amount) && amount <= Resources.Greatest)
                yield return KeyValuePair.Create(name[(part.Length + 1)..], amount);
    }
}
