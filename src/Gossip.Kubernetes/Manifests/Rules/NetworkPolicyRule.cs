using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>Each peer and port of a network policy can be acted on: one that could not be read would let nobody through.</summary>
sealed class NetworkPolicyRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec) return;
        CheckSelector(spec["podSelector"], "spec.podSelector", findings);
        foreach (var (type, field) in Items(spec, "policyTypes", "spec")) findings.OneOf(field, type, "Ingress", "Egress");
        foreach (var (rules, peers) in (ReadOnlySpan<(string, string)>)[("ingress", "from"), ("egress", "to")])
            foreach (var (rule, field) in Items(spec, rules, "spec"))
            {
                foreach (var (peer, at) in Items(rule, peers, field)) CheckPeer(peer, at, findings);
                foreach (var (port, at) in Items(rule, "ports", field)) CheckPort(port, at, findings);
            }
    }

    static IEnumerable<(JsonNode? Item, string Field)> Items(JsonNode? of, string name, string field) =>
        (of.Below(name) as JsonArray ?? []).Select(
            (item, i) => (item, string.Create(CultureInfo.InvariantCulture, $"{field}.{name}[{i}]")));

    static void CheckSelector(JsonNode? selector, string field, Findings findings)
    {
        if (selector is JsonObject && Selector.TryRead(JsonBytes.Of(selector), out var problem) is null)
            findings.Fault(field, selector, FaultReason.Invalid, problem);
    }

    static void CheckPeer(JsonNode? peer, string field, Findings findings)
    {
        var selects = peer.Below("podSelector") is not null || peer.Below("namespaceSelector") is not null;
        CheckSelector(peer.Below("podSelector"), $"{field}.podSelector", findings);
        CheckSelector(peer.Below("namespaceSelector"), $"{field}.namespaceSelector", findings);
        if (peer.Below("ipBlock") is not { } block)
        {
            if (!selects)
                findings.Fault(
                    field, peer, FaultReason.Missing, "is empty: set podSelector, namespaceSelector or ipBlock; {} selects all");
            return;
        }
        if (selects) findings.Fault(field, peer, FaultReason.Invalid, "has an ipBlock and a selector: split them into two peers");
        var whole = ReadBlock(block.Below("cidr").AsText());
        if (whole is null)
            findings.Fault($"{field}.ipBlock.cidr", block, FaultReason.Invalid, "is not a CIDR block such as 192.0.2.0/24");
        foreach (var (hole, at) in Items(block, "except", $"{field}.ipBlock"))
            if (ReadBlock(hole.AsText()) is not { } part)
                findings.Fault(at, hole, FaultReason.Invalid, "is not a CIDR block such as 192.0.2.0/28");
            else if (whole is { } around && !(part.PrefixLength > around.PrefixLength && around.Contains(part.BaseAddress)))
                findings.Fault(at, hole, FaultReason.Invalid, $"is not a part of {around}");
    }

    /// <summary>As Kubernetes, it takes any address of a block for the block.</summary>
    static IPNetwork? ReadBlock(string text)
    {
        if (text.Split('/') is not [var address, var bits] || !IPAddress.TryParse(address, out var within)) return null;
        var bytes = within.GetAddressBytes();
        if (!int.TryParse(bits, NumberStyles.None, CultureInfo.InvariantCulture, out var shared) || shared > bytes.Length * 8) return null;
        for (var i = 0; i < bytes.Length; i++) bytes[i] &= (byte)(0xFF00 >> Math.Clamp(shared - i * 8, 0, 8));
        return new IPNetwork(new IPAddress(bytes), shared);
    }

    static void CheckPort(JsonNode? port, string field, Findings findings)
    {
        findings.OneOf($"{field}.protocol", port.Below("protocol"), "TCP", "UDP", "SCTP");
        var (first, last) = (port.Below("port"), port.Below("endPort"));
        if (first is JsonValue name && name.GetValueKind() == JsonValueKind.String)
            findings.FaultIf(Names.PortName(name.AsText()), $"{field}.port", name);
        else findings.Range($"{field}.port", first, 1, 65535);
        if (last is null) return;
        if (first.AsInteger() is { } least) findings.Range($"{field}.endPort", last, least, 65535);
        else findings.Fault($"{field}.endPort", last, FaultReason.Invalid, "requires a numeric port");
    }
}
