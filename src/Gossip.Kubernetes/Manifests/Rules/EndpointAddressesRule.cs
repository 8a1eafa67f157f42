using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>
/// Endpoints that somebody writes are addresses of machines: what is every machine's own would open to callers of the service what only
/// listens to its own machine.
/// </summary>
sealed class EndpointAddressesRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Root["addressType"].AsText() == "FQDN") return;
        foreach (var (endpoint, field) in Items(manifest.Root, "endpoints", ""))
            foreach (var (address, at) in Items(endpoint, "addresses", $"{field}.")) Check(address, at, findings);
        foreach (var (subset, field) in Items(manifest.Root, "subsets", ""))
            foreach (var list in (ReadOnlySpan<string>)["addresses", "notReadyAddresses"])
                foreach (var (address, at) in Items(subset, list, $"{field}.")) Check(address.Below("ip"), $"{at}.ip", findings);
    }

    static IEnumerable<(JsonNode? Item, string Field)> Items(JsonNode? of, string name, string before) =>
        (of.Below(name) as JsonArray ?? []).Select(
            (item, i) => (item, string.Create(CultureInfo.InvariantCulture, $"{before}{name}[{i}]")));

    static void Check(JsonNode? node, string field, Findings findings)
    {
        if (!IPAddress.TryParse(node.AsText(), out var address))
            findings.Fault(field, node, FaultReason.Invalid, "is not an IP address");
        else if (IPAddress.IsLoopback(address) || address.IsIPv6LinkLocal || address.IsIPv6Multicast || address.Equals(IPAddress.IPv6Any)
            || address.GetAddressBytes() is [0 or >= 224, _, _, _] or [169, 254, _, _])
            findings.Fault(field, node, FaultReason.Invalid, "must not be a loopback, link-local or multicast address");
    }
}
