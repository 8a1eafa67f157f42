using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>What a Service is reached by.</summary>
enum ServiceType : byte
{
    /// <summary>An address of its own, inside the cluster.</summary>
    ClusterIp,

    /// <summary>Also a port of every node.</summary>
    NodePort,

    /// <summary>Also, on that port's number and its own, the nodes' addresses as a load balancer's.</summary>
    LoadBalancer,

    /// <summary>Another name, outside of the cluster.</summary>
    ExternalName,
}

/// <summary>A port of a service, and which port of its pods it leads to.</summary>
/// <param name="Target">A number or the name of a container's port.</param>
/// <param name="NodePort">On every node; 0 for none.</param>
readonly record struct ServicePort(string Name, PortProtocol Protocol, ushort Number, string Target, ushort NodePort)
{
    /// <summary>The end of the range that starts here, whose ports keep their numbers; 0 if it is a single port.</summary>
    public ushort Last { get; init; }

    /// <summary>Its number, and the others of its range.</summary>
    public IEnumerable<int> Numbers => Enumerable.Range(Number, Math.Max(Last - Number, 0) + 1);

    /// <summary>Which port a pod has for it; 0 when it has none of that name.</summary>
    public ushort On(PodTemplate pod)
    {
        if (Target.Length == 0) return Number;
        if (ushort.TryParse(Target, out var number)) return number;
        foreach (var container in pod.AllContainers)
            foreach (var port in container.Ports)
                if (string.Equals(port.Name, Target, StringComparison.Ordinal) && port.Protocol == Protocol) return port.Number;
        return 0;
    }
}

/// <summary>
/// The typed view of a Service. It forgives what it cannot read: the API has refused that, and a row from elsewhere must not stop a node.
/// </summary>
/// <param name="Address">Its own; null when it has none yet, or is headless.</param>
/// <param name="IsHeadless">Its name leads to its pods' addresses: <c>clusterIP: None</c>.</param>
/// <param name="Alias">Of <see cref="ServiceType.ExternalName"/>.</param>
sealed record ServiceSpec(
    ServiceType Type, Ipv4? Address, bool IsHeadless, string Alias, ImmutableArray<ServicePort> Ports, ImmutableArray<Ipv4> ExternalIps)
{
    public const string AddressField = "spec.clusterIP", PortsField = "spec.ports", AliasesAnnotation = "gossip.dev/dns-aliases";

    public const string ClassField = "spec.loadBalancerClass";

    /// <summary>A headless Service with the first gets an address all the same, which the cluster records in the second.</summary>
    public const string StableAnnotation = "gossip.dev/stable-ip", AssignedAnnotation = "gossip.dev/assigned-ip";

    public const string PublishedAnnotation = "gossip.dev/published", PortRangesAnnotation = "gossip.dev/port-ranges";

    /// <summary>A value of <see cref="PublishedAnnotation"/>, for a ClusterIP Service.</summary>
    public const string Loopback = "loopback";

    const string SourceRangesAnnotation = "service.beta.kubernetes.io/load-balancer-source-ranges";

    /// <summary>A client stays with its pod, for <see cref="AffinitySeconds"/> after its last connection.</summary>
    public bool KeepsClients { get; init; }

    public int AffinitySeconds { get; init; }

    /// <summary>The callers that the load balancer accepts; null for all.</summary>
    public ImmutableArray<Ipv4Range>? SourceRanges { get; init; }

    /// <summary>The addresses that the controller of its <c>loadBalancerClass</c> gave it.</summary>
    public ImmutableArray<Ipv4> ForeignBalancerIps { get; init; } = [];

    /// <summary>From <c>trafficDistribution</c>. A preference for the node falls back to the zone.</summary>
    public bool PrefersNode { get; init; }

    /// <inheritdoc cref="PrefersNode"/>
    public bool PrefersZone { get; init; }

    /// <summary>Connections from outside go to pods of the node that they reach, and these see who calls.</summary>
    public bool IsLocalOutside { get; init; }

    /// <summary>Connections of pods go to pods of their own node.</summary>
    public bool IsLocalInside { get; init; }

    /// <summary>Its name leads to pods that are not ready as well.</summary>
    public bool ShowsUnready { get; init; }

    /// <summary>More names in its namespace, separated by commas. Unlike its own, they may have dots and underscores.</summary>
    public string DnsAliases { get; init; } = "";

    /// <summary>It is headless, and wants a <see cref="StableAddress"/>.</summary>
    public bool HasStableAddress { get; init; }

    /// <summary>Leads to the pods on every port. Null if it has none yet, or wants none.</summary>
    public Ipv4? StableAddress { get; init; }

    /// <summary>Like a port that Docker publishes: it also answers on loopback, and pods of the called machine see the client.</summary>
    public bool IsPublished { get; init; }

    /// <summary>Its TCP ports are open at 127.0.0.1 of every node.</summary>
    public bool IsOnLoopbackOnly { get; init; }

    /// <summary>It wants an address of its own.</summary>
    public bool HasAddress => Type != ServiceType.ExternalName && !IsHeadless;

    /// <summary>It wants ports of the nodes.</summary>
    public bool HasNodePorts => Type is ServiceType.NodePort or ServiceType.LoadBalancer;

    /// <summary>A load balancer that gets only the node ports which it names.</summary>
    public bool DeclinesNodePorts { get; init; }

    public static ServiceSpec Of(ObjectView service) => Read(path => service[path] ?? default);

    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static ServiceSpec Read(Func<string, ReadOnlyMemory<byte>> json)
    {
        var address = Text(json(AddressField));
        var (annotations, distribution) = (JsonTexts.TryParse(json(Fields.Annotations)), Text(json("spec.trafficDistribution")));
        string Annotation(string key) => annotations is { } all ? JsonTexts.Text(all, key) ?? "" : "";
        var isForeign = Text(json(ClassField)).Length > 0 && Text(json("spec.type")) == "LoadBalancer";
        var isStable = address == "None" && Annotation(StableAnnotation) == "true";
        return new ServiceSpec(
            Text(json("spec.type")) switch
            {
                "NodePort" => ServiceType.NodePort,
                "LoadBalancer" => ServiceType.LoadBalancer,
                "ExternalName" => ServiceType.ExternalName,
                _ => ServiceType.ClusterIp,
            },
            Ipv4.TryParse(address), address == "None", Text(json("spec.externalName")),
            WithRanges(ReadPorts(json(PortsField)), Annotation(PortRangesAnnotation)), ReadAddresses(json("spec.externalIPs")))
        {
            HasStableAddress = isStable,
            StableAddress = isStable ? Ipv4.TryParse(Annotation(AssignedAnnotation)) : null,
            IsPublished = Annotation(PublishedAnnotation) == "true",
            IsOnLoopbackOnly = Annotation(PublishedAnnotation) == Loopback && Text(json("spec.type")) is "" or "ClusterIP",
            DeclinesNodePorts = Text(json("spec.type")) == "LoadBalancer"
                && json("spec.allocateLoadBalancerNodePorts").Span.SequenceEqual("false"u8),
            KeepsClients = Text(json("spec.sessionAffinity")) == "ClientIP",
            IsLocalOutside = Text(json("spec.externalTrafficPolicy")) == "Local",
            IsLocalInside = Text(json("spec.internalTrafficPolicy")) == "Local",
            ShowsUnready = json("spec.publishNotReadyAddresses").Span.SequenceEqual("true"u8),
            DnsAliases = Annotation(AliasesAnnotation),
            AffinitySeconds = ReadAffinity(json("spec.sessionAffinityConfig")),
            SourceRanges = ReadRanges(json("spec.loadBalancerSourceRanges"), Annotation(SourceRangesAnnotation)),
            ForeignBalancerIps = isForeign ? ReadBalancerIps(json("status")) : [],
            PrefersNode = distribution == "PreferSameNode",
            PrefersZone = distribution is "PreferSameNode" or "PreferSameZone" or "PreferClose",
        };
    }

    /// <summary><c>10000-20000/udp</c> extends the Service's UDP port 10000.</summary>
    static ImmutableArray<ServicePort> WithRanges(ImmutableArray<ServicePort> ports, string annotation)
    {
        if (annotation.Length == 0) return ports;
        var lasts = new Dictionary<(ushort, PortProtocol), ushort>();
        foreach (var range in annotation.Split(',', StringSplitOptions.TrimEntries))
            if (range.Split('-', '/') is [var from, var to, ("tcp" or "udp") and var protocol]
                && ushort.TryParse(from, out var first) && ushort.TryParse(to, out var last) && first < last)
                lasts[(first, protocol == "udp" ? PortProtocol.Udp : PortProtocol.Tcp)] = last;
        // Overlapping ranges could otherwise multiply the work of every plan.
        var left = 2 * (int)ushort.MaxValue;
        return
        [
            .. ports.Select(port => lasts.TryGetValue((port.Number, port.Protocol), out var last) && (left -= last - port.Number) >= 0
                ? port with { Last = last }
                : port),
        ];
    }

    static int ReadAffinity(ReadOnlyMemory<byte> json) =>
        JsonTexts.TryParse(json) is { } config && JsonTexts.Member(config, "clientIP", JsonValueKind.Object) is { } byIp
        && JsonTexts.Member(byIp, "timeoutSeconds", JsonValueKind.Number) is { } timeout && timeout.TryGetInt32(out var seconds)
            ? Math.Clamp(seconds, 1, 86_400)
            : Balancer.DefaultAffinitySeconds;

    /// <summary>A range that cannot be read admits nobody.</summary>
    static ImmutableArray<Ipv4Range>? ReadRanges(ReadOnlyMemory<byte> json, string annotation)
    {
        var texts = Texts(json) is [_, ..] listed ? listed : annotation.Split(',', StringSplitOptions.RemoveEmptyEntries);
        if (texts.Length == 0) return null;
        Ipv4Range[] ranges = [.. texts.Select(text => ReadRange(text.Trim())).OfType<Ipv4Range>().Distinct()];
        // nftables rejects a set in which one range contains another.
        return [.. ranges.Where(range => !Array.Exists(ranges, other => other.Bits < range.Bits && other.Contains(range.First)))];
    }

    static Ipv4Range? ReadRange(string text) =>
        text.Split('/') is [var first, var length] && Ipv4.TryParse(first) is { } address
        && byte.TryParse(length, out var bits) && bits <= 32
            ? Ipv4Range.Around(address, bits)
            : null;

    static ImmutableArray<Ipv4> ReadBalancerIps(ReadOnlyMemory<byte> json) =>
        JsonTexts.TryParse(json) is { } status && JsonTexts.Member(status, "loadBalancer", JsonValueKind.Object) is { } balancer
        && JsonTexts.Member(balancer, "ingress", JsonValueKind.Array) is { } points
            ? [.. points.EnumerateArray().Where(point => JsonTexts.Text(point, "ipMode") != "Proxy")
                .Select(point => Ipv4.TryParse(JsonTexts.Text(point, "ip"))).OfType<Ipv4>()]
            : [];

    static ImmutableArray<ServicePort> ReadPorts(ReadOnlyMemory<byte> json)
    {
        var read = JsonTexts.TryParse(json);
        if (read?.ValueKind != JsonValueKind.Array) return [];
        var ports = ImmutableArray.CreateBuilder<ServicePort>();
        foreach (var item in read.Value.EnumerateArray())
            if (Number(item, "port") is > 0 and var number)
                ports.Add(new ServicePort(
                    JsonTexts.Text(item, "name") ?? "",
                    JsonTexts.Text(item, "protocol") switch
                    {
                        "UDP" => PortProtocol.Udp,
                        "SCTP" => PortProtocol.Sctp,
                        _ => PortProtocol.Tcp,
                    },
                    number,
                    item.TryGetProperty("targetPort", out var target) && target.ValueKind is JsonValueKind.String or JsonValueKind.Number
                        ? JsonTexts.Scalar(target)
                        : "",
                    Number(item, "nodePort")));
        return ports.DrainToImmutable();
    }

    static ImmutableArray<Ipv4> ReadAddresses(ReadOnlyMemory<byte> json) =>
        [.. Texts(json).Select(text => Ipv4.TryParse(text)).OfType<Ipv4>()];

    static string[] Texts(ReadOnlyMemory<byte> json) => JsonTexts.TryParse(json) is { ValueKind: JsonValueKind.Array } items
        ? [.. items.EnumerateArray().Where(item => item.ValueKind == JsonValueKind.String).Select(JsonTexts.Scalar)]
        : [];

    static ushort Number(JsonElement of, string name) =>
        JsonTexts.Member(of, name, JsonValueKind.Number) is { } value && value.TryGetUInt16(out var number) ? number : (ushort)0;

    static string Text(ReadOnlyMemory<byte> json)
    {
        var read = JsonTexts.TryParse(json);
        return read?.ValueKind == JsonValueKind.String ? JsonTexts.Scalar(read.Value) : "";
    }
}
