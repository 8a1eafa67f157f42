using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>An address behind a service without a selector, as somebody wrote it.</summary>
/// <param name="Host">Its own name below the service's; mostly empty.</param>
/// <param name="NodeName">Where it is, as far as it says so.</param>
sealed record GivenEndpoint(Ipv4 Address, string Host, string NodeName, bool IsReady, ImmutableArray<NamedPort> Ports)
{
    public bool IsServing { get; init; } = IsReady;

    public bool IsTerminating { get; init; }

    /// <summary>It is from an Endpoints object, which counts only for a Service without a selector.</summary>
    public bool IsMirrored { get; init; }

    /// <summary>Which port it has for one of the service's, by its name; 0 for none.</summary>
    public ushort On(ServicePort port)
    {
        foreach (var own in Ports)
            if (own.Protocol == port.Protocol && string.Equals(own.Name, port.Name, StringComparison.Ordinal)) return own.Number;
        return 0;
    }
}

/// <summary>
/// What users give to services without a selector, by EndpointSlices with the service's name as a label, or by Endpoints of its name.
/// </summary>
static class GivenEndpoints
{
    public const string OfService = "kubernetes.io/service-name", ManagedBy = "endpointslice.kubernetes.io/managed-by";

    /// <summary>The managers of the slices that are derived from a selector, and from Endpoints.</summary>
    public const string SliceController = "endpointslice-controller.k8s.io", MirrorController = "endpointslicemirroring-controller.k8s.io";

    /// <summary>Only Endpoints have it.</summary>
    const string Subsets = "subsets";

    static readonly DerivedIndex<ObjectView, Written> ByService = new(
        one => ObjectKinds.RoleOf(one.Name) == KindRole.GivenEndpoints && !one.NameConflict && !one.Deleting && ServiceOf(one) is { } name
            ? [new(new ObjectName(ServiceKind.Kind, one.Name.Namespace, name), one, [.. Read(one)])]
            : [],
        (one, other) => one.Service.CompareTo(other.Service) is not 0 and var order ? order : ObjectIndex.ByName(one.Source, other.Source));

    sealed record Written(ObjectName Service, ObjectView Source, GivenEndpoint[] Endpoints);

    /// <summary>In order of address.</summary>
    public static ImmutableArray<GivenEndpoint> Of(ObjectName service, ClusterView view)
    {
        var written = view.ObjectIndex.Get(ByService).Range(service, static (one, name) => one.Service.CompareTo(name));
        if (!written.Any()) return [];
        var services = RangesRecord.RangesOf(view).Services; // a Service is no endpoint
        return [.. written.SelectMany(one => one.Endpoints).Where(one => !services.Contains(one.Address)).OrderBy(one => one.Address)];
    }

    /// <summary>The Services for which something else is written, some more than once.</summary>
    public static IEnumerable<ObjectName> Changed(ClusterView before, ClusterView after) =>
        before.ObjectIndex.Get(ByService).ChangedSince(after.ObjectIndex.Get(ByService)).Select(one => one.Service);

    /// <summary>Whether an Endpoints object leads anywhere. Some are only locks, and others opt out.</summary>
    public static bool IsMirrored(ObjectView endpoints) =>
        NodeBook.ReadLabels(endpoints[Fields.Labels] ?? default)["endpointslice.kubernetes.io/skip-mirror"] != "true"
        && !(JsonTexts.TryParse(endpoints[Fields.Annotations] ?? default) is { } annotations
            && JsonTexts.Text(annotations, "control-plane.alpha.kubernetes.io/leader") is not null);

    /// <summary>A stored copy of a derived slice, as from a backup, has the addresses of pods that are long gone.</summary>
    static string? ServiceOf(ObjectView one)
    {
        if (one[Subsets] is not null) return IsMirrored(one) ? one.Name.Name : null;
        var labels = NodeBook.ReadLabels(one[Fields.Labels] ?? default);
        return labels[ManagedBy] is SliceController or MirrorController ? null : labels[OfService];
    }

    static IEnumerable<GivenEndpoint> Read(ObjectView one)
    {
        if (one[Subsets] is { } older)
        {
            var subsets = JsonTexts.TryParse(older);
            foreach (var subset in Items(subsets))
                foreach (var (member, isReady) in ((string, bool)[])[("addresses", true), ("notReadyAddresses", false)])
                    foreach (var address in Items(JsonTexts.Member(subset, member, JsonValueKind.Array)))
                        if (ReadAddress(JsonTexts.Text(address, "ip")) is { } ip)
                            yield return Make(ip, address, isReady, ReadPorts(JsonTexts.Member(subset, "ports", JsonValueKind.Array))) with
                            {
                                IsMirrored = true,
                            };
            yield break;
        }
        var endpoints = JsonTexts.TryParse(one["endpoints"] ?? default);
        var ports = JsonTexts.TryParse(one["ports"] ?? default);
        foreach (var endpoint in Items(endpoints))
        {
            var now = JsonTexts.Member(endpoint, "conditions", JsonValueKind.Object);
            bool Is(string condition, JsonValueKind value) => now is { } known && JsonTexts.Member(known, condition, value) is not null;
            // All addresses of one endpoint are the same machine's: the first counts, as for kube-proxy.
            if (JsonTexts.Texts(endpoint, "addresses") is [var first, ..] && ReadAddress(first) is { } ip)
                yield return Make(ip, endpoint, !Is("ready", JsonValueKind.False), ReadPorts(ports)) with
                {
                    IsServing = !Is("serving", JsonValueKind.False),
                    IsTerminating = Is("terminating", JsonValueKind.True),
                };
        }
    }

    static GivenEndpoint Make(Ipv4 ip, JsonElement of, bool isReady, ImmutableArray<NamedPort> ports) =>
        new(ip, JsonTexts.Text(of, "hostname") ?? "", JsonTexts.Text(of, "nodeName") ?? "", isReady, ports);

    /// <summary>
    /// What is every machine's own is no place to lead to. (Source: Kubernetes' ValidateNonSpecialIP, which the
    /// API goes by as well.)
    /// </summary>
    static Ipv4? ReadAddress(string? text) =>
        Ipv4.TryParse(text) is { } address && !ClusterRanges.IsSpecial(address) ? address : null;

    static ImmutableArray<NamedPort> ReadPorts(JsonElement? ports) =>
    [
        .. Items(ports).Select(port => new NamedPort(
            JsonTexts.Text(port, "name") ?? "",
            JsonTexts.Text(port, "protocol") switch { "UDP" => PortProtocol.Udp, "SCTP" => PortProtocol.Sctp, _ => PortProtocol.Tcp },
            JsonTexts.Member(port, "port", JsonValueKind.Number) is { } number && number.TryGetUInt16(out var read) ? read : (ushort)0)),
    ];

    static IEnumerable<JsonElement> Items(JsonElement? list) =>
        list is { ValueKind: JsonValueKind.Array } items ? items.EnumerateArray() : [];
}
