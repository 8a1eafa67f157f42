using System.Net;
using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>The fields of a pod that say what it is called, and how it resolves names.</summary>
sealed class NameResolution(Service service, Diagnostics diagnostics)
{
    public (string, JsonNode?)[] Fields() =>
    [
        ("hostname", Hostname()), ("hostAliases", List(service["extra_hosts"].Items.Select(HostAlias))),
        ("hostNetwork", IfTrue(service.UsesHostNetwork)), ("dnsPolicy", service.UsesHostNetwork ? "ClusterFirstWithHostNet" : null),
        ("dnsConfig", Map(
            ("searches", TextList(service["dns_search"].Texts.Where(domain => domain != "."))),
            ("options", List(service["dns_opt"].Texts.Select(option => option.Split(':', 2))
                .Select(option => Map(("name", option[0]), ("value", option.ElementAtOrDefault(1)))))))),
    ];

    string? Hostname()
    {
        if (service["hostname"].Text is not { Length: > 0 } name) return null;
        if (Names.Label(name) is null) return name;
        var label = Target.LabelOf(name.Split('.')[0]);
        diagnostics.Warn(service["hostname"], $"is not a DNS label: others can use it, but the container calls itself {label}");
        return label;
    }

    JsonObject? HostAlias(Entry host)
    {
        var parts = host.Text!.Split('=', 2);
        if (parts is [var name, var address] && IPAddress.TryParse(address, out _))
            return Map(("ip", address), ("hostnames", TextList([name.ToLowerInvariant()])));
        if (parts is [_, "host-gateway"]) diagnostics.Warn(host, "has no effect: a pod can be on any node, so give that machine's address");
        else diagnostics.Error(host, "must be NAME=ADDRESS");
        return null;
    }
}
