using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>The fields and annotations of a pod that say what it is called, and how it resolves names.</summary>
sealed class NameResolution(Service service, Diagnostics diagnostics)
{
    const string HostGateway = "=host-gateway";

    public (string, JsonNode?)[] Fields() =>
    [
        ("hostname", IsLabel(service["hostname"]) ? service["hostname"].Text : null), ("hostAliases", HostAliases()),
        ("hostNetwork", IfTrue(service.UsesHostNetwork)), ("dnsPolicy", service.UsesHostNetwork ? "ClusterFirstWithHostNet" : null),
        ("dnsConfig", Map(
            ("searches", TextList(service["dns_search"].Texts.Where(domain => domain != "."))),
            ("options", List(service["dns_opt"].Texts.Select(option => option.Split(':', 2))
                .Select(option => Map(("name", option[0]), ("value", option.ElementAtOrDefault(1)))))))),
    ];

    public (string, string?)[] Annotations() =>
    [
        (DockerNetwork.Enabled, service.UsesHostNetwork ? null : "true"),
        (DockerNetwork.SharedNetworks, Joined(Networks.SharedOf(service))),
        (DockerNetwork.Servers, Joined(service["dns"].Items.Where(IsUsableServer).Select(server => server.Text!))),
        (DockerNetwork.Hostname, HostnameOf(service["hostname"])),
        (DockerNetwork.Domain, NameOf(service["domainname"])),
        (DockerNetwork.HostGateway,
            Joined(service["extra_hosts"].Items.Where(IsGateway)
                .Select(host => NameOf(host.AsText(host.Text![..^HostGateway.Length]))).OfType<string>())),
    ];

    static bool IsLabel(Entry name) => name.Text is { Length: > 0 } text && Names.Label(text) is null;

    static bool IsGateway(Entry host) => host.Text!.EndsWith(HostGateway, StringComparison.Ordinal);

    string? HostnameOf(Entry written)
    {
        if (!SwarmTemplates.IsTemplate(written)) return IsLabel(written) ? null : NameOf(written);
        var name = new SwarmTemplates(service, diagnostics).HostnameOf(written);
        // The node completes the name, so a sample is checked.
        return NameOf(written.AsText(DockerNetwork.Fill(name, "n", "p"))) is null ? null : name;
    }

    string? NameOf(Entry name)
    {
        if (name.Text is not { Length: > 0 } text) return null;
        if (!DockerNetwork.IsName(text)) diagnostics.Error(name, "is not a host name: use up to 64 letters, digits, '.', '_' and '-'");
        return text;
    }

    bool IsUsableServer(Entry server)
    {
        if (server.Text is null or "") return false;
        var fixedAddresses = service.Project.Services.Fields.Values.SelectMany(other => other["networks"].Fields.Values)
            .Select(network => network["ipv4_address"].Text);
        var problem = service.UsesHostNetwork ? "with network_mode: host, the machine's resolvers are used"
            : Ipv4.TryParse(server.Text) is not { } address || ClusterRanges.IsSpecial(address)
                ? "the node forwards the queries, so name a server that it reaches over IPv4, and not on loopback"
            : fixedAddresses.Contains(server.Text) ? "no service has a fixed address, so publish its port 53 and name a node's address"
            : null;
        if (problem is not null) diagnostics.Warn(server, $"has no effect: {problem}");
        return problem is null;
    }

    /// <summary>One entry for each address, which is the key of this list in the API.</summary>
    JsonArray? HostAliases()
    {
        List<(string Name, string Address)> hosts = [];
        foreach (var host in service["extra_hosts"].Items.Where(host => !IsGateway(host)))
            if (host.Text!.Split('=', 2) is [var name, var address] && IPAddress.TryParse(address, out _))
                hosts.Add((name.ToLowerInvariant(), address));
            else diagnostics.Error(host, "must be NAME=ADDRESS");
        return List(hosts.GroupBy(host => host.Address, host => host.Name)
            .Select(names => Map(("ip", names.Key), ("hostnames", TextList(names)))));
    }
}
