using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Network;

/// <summary>
/// The typed view of a NetworkPolicy. What it cannot read lets nobody through: the API has refused that, and a row from elsewhere must not
/// open what somebody closed.
/// </summary>
/// <param name="Pods">Which pods of its namespace it isolates.</param>
/// <param name="Ingress">Who may reach them; null when it leaves that open.</param>
/// <param name="Egress">Whom they may reach; null when it leaves that open.</param>
sealed record PolicySpec(Selector Pods, ImmutableArray<PolicyRule>? Ingress, ImmutableArray<PolicyRule>? Egress)
{
    static readonly Selector Every = new(Labels.Empty, []);

    public ImmutableArray<PolicyRule>? Rules(Traffic way) => way == Traffic.Ingress ? Ingress : Egress;

    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static PolicySpec Read(Func<string, ReadOnlyMemory<byte>> json)
    {
        var (ingress, egress) = (ReadRules(json("spec.ingress"), "from"), ReadRules(json("spec.egress"), "to"));
        var types = JsonTexts.TryParse(json("spec.policyTypes"));
        string[] named = types?.ValueKind == JsonValueKind.Array
            ? [.. types.Value.EnumerateArray().Select(JsonTexts.Scalar)]
            : [];
        // Kubernetes' default: ingress in any case, and egress where it has a rule.
        var (isIngress, isEgress) = named.Length == 0
            ? (true, !egress.IsEmpty)
            : (named.Contains(NetworkPolicyKind.IngressType, StringComparer.Ordinal),
                named.Contains(NetworkPolicyKind.EgressType, StringComparer.Ordinal));
        return new PolicySpec(
            Selector.TryRead(json("spec.podSelector"), out _) ?? Every, isIngress ? ingress : null, isEgress ? egress : null);
    }

    static ImmutableArray<PolicyRule> ReadRules(ReadOnlyMemory<byte> json, string peers)
    {
        var read = JsonTexts.TryParse(json);
        if (read?.ValueKind != JsonValueKind.Array) return [];
        return
        [
            .. read.Value.EnumerateArray().Where(rule => rule.ValueKind is JsonValueKind.Object or JsonValueKind.Null)
                .Select(rule => new PolicyRule([.. Items(rule, peers).Select(ReadPeer)], [.. Items(rule, "ports").Select(ReadPort)])),
        ];
    }

    static IEnumerable<JsonElement> Items(JsonElement of, string name) =>
        JsonTexts.Member(of, name, JsonValueKind.Array) is { } items ? items.EnumerateArray() : [];

    static PolicyPeer ReadPeer(JsonElement item)
    {
        if (JsonTexts.Member(item, "ipBlock", JsonValueKind.Object) is { } block)
        {
            var holes = JsonTexts.Texts(block, "except").Select(ReadBlock).OfType<Interval>();
            return new PolicyPeer(null, ReadBlock(JsonTexts.Text(block, "cidr")) is { } whole ? [.. whole.Without(holes)] : []);
        }
        var chosen = JsonTexts.Member(item, "podSelector", JsonValueKind.Object);
        if (JsonTexts.Member(item, "namespaceSelector", JsonValueKind.Object) is not { } spaces)
            return new PolicyPeer(chosen is { } own ? new PodSet(Selector.TryRead(own, out _), [], AllNamespaces: false) : null, []);
        var pods = chosen is { } these ? Selector.TryRead(these, out _) : Every;
        var namespaces = Selector.TryRead(spaces, out _);
        return new PolicyPeer(
            new PodSet(namespaces is null ? null : pods, [], namespaces?.IsEmpty == true) { NamespaceSelector = namespaces }, []);
    }

    /// <summary>Kubernetes takes an address of the block for the block: 10.1.2.3/8 is 10.0.0.0/8. Pods have no address of IPv6.</summary>
    static Interval? ReadBlock(string? text)
    {
        if (text?.Split('/') is not [var address, var bits] || Ipv4.TryParse(address) is not { } within) return null;
        if (!byte.TryParse(bits, out var shared) || shared > 32) return null;
        var range = Ipv4Range.Around(within, shared);
        return new Interval(range.First.Value, range[range.Size - 1].Value);
    }

    static PolicyPort ReadPort(JsonElement item)
    {
        PortProtocol? protocol = (JsonTexts.Text(item, "protocol") ?? "TCP") switch
        {
            "TCP" => PortProtocol.Tcp,
            "UDP" => PortProtocol.Udp,
            "SCTP" => PortProtocol.Sctp,
            _ => null,
        };
        if (protocol is not { } known) return default;
        if (JsonTexts.Text(item, "port") is { } name) return new PolicyPort(known, name, null);
        if (!item.TryGetProperty("port", out var port) || port.ValueKind == JsonValueKind.Null)
            return new PolicyPort(known, "", Passage.AnyPort);
        if (port.ValueKind != JsonValueKind.Number || !port.TryGetUInt16(out var first)) return default;
        var last = JsonTexts.Member(item, "endPort", JsonValueKind.Number) is { } end && end.TryGetUInt16(out var to) ? to : first;
        return last < first ? default : new PolicyPort(known, "", new Interval(first, last));
    }
}

/// <summary>Connections that a policy lets through.</summary>
/// <param name="Peers">With any of these; empty: with everybody.</param>
/// <param name="Ports">To any of these; empty: to all.</param>
sealed record PolicyRule(ImmutableArray<PolicyPeer> Peers, ImmutableArray<PolicyPort> Ports);

/// <summary>The other side of a connection: pods, or a block of addresses.</summary>
/// <param name="Pods">Null for a block.</param>
/// <param name="Addresses">Of a block, without its exceptions.</param>
sealed record PolicyPeer(PodSet? Pods, ImmutableArray<Interval> Addresses);

/// <summary>Ports by their numbers, or one of the called pod by its name; the default is none.</summary>
/// <param name="Name">Empty for numbers.</param>
readonly record struct PolicyPort(PortProtocol Protocol, string Name, Interval? Numbers)
{
    /// <summary>Whether the called pod says which port it is.</summary>
    public bool IsNamed => Name is { Length: > 0 };
}
