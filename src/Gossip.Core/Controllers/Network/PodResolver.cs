using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Core.Network;

/// <summary>A pod's <c>/etc/resolv.conf</c>: whom its programs ask for names, and how short names are completed.</summary>
static class PodResolver
{
    /// <summary>Empty where the pod asks whom its machine asks.</summary>
    /// <param name="terms">Null on a node without a network.</param>
    public static string TextFor(PodTemplate template, string @namespace, NetworkTerms? terms)
    {
        var dns = template.Dns;
        var asksCluster = terms?.Resolver is not null && dns.Policy switch
        {
            DnsPolicy.ClusterFirst => !template.HostNetwork,
            DnsPolicy.ClusterFirstWithHostNet => true,
            _ => false,
        };
        if (!asksCluster && dns.Policy != DnsPolicy.None) return "";
        ImmutableArray<string> servers = asksCluster ? [terms!.Resolver.ToString()!, .. dns.Nameservers] : dns.Nameservers;
        const string Services = $"svc.{AddressPlan.Domain}";
        ImmutableArray<string> searches = asksCluster
            ? [$"{@namespace}.{Services}", Services, AddressPlan.Domain, .. dns.Searches]
            : dns.Searches;
        // A name with fewer dots is first looked for in the cluster: _http._tcp.web.default.svc has five.
        ImmutableArray<string> options = asksCluster && !dns.Options.Any(option => option.StartsWith("ndots:", StringComparison.Ordinal))
            ? ["ndots:5", .. dns.Options]
            : dns.Options;
        return Text(servers, searches, options);
    }

    /// <summary>Adds the names that stand for the pod's machine to its hosts file.</summary>
    /// <param name="machine">An address at which the pod reaches its machine.</param>
    public static PodTemplate WithHostGateway(PodTemplate template, string machine) =>
        DockerNetwork.HostGatewayOf(template).ToImmutableArray() is [_, ..] names
            ? template with { HostAliases = template.HostAliases.Add(new HostAlias(machine, names)) }
            : template;

    /// <summary>Adds a pod's <c>dnsConfig</c> to the machine's file, for a pod that does not use the cluster's DNS.</summary>
    public static string Merge(string machine, PodDns dns)
    {
        var lines = machine.Split('\n').Select(line => line.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries)).ToArray();
        IEnumerable<string> Values(string key) =>
            lines.Where(words => words is [var first, ..] && first == key).SelectMany(words => words[1..]);
        var kept = Values("options").Where(option => !dns.Options.Any(own => own.Split(':')[0] == option.Split(':')[0]));
        return Text([.. Values("nameserver"), .. dns.Nameservers], [.. Values("search"), .. dns.Searches], [.. kept, .. dns.Options]);
    }

    static string Text(ImmutableArray<string> servers, ImmutableArray<string> searches, ImmutableArray<string> options)
    {
        var lines = servers.Distinct(StringComparer.Ordinal).Select(server => $"nameserver {server}").ToList();
        if (!searches.IsEmpty) lines.Add($"search {string.Join(' ', searches.Distinct(StringComparer.Ordinal))}");
        if (!options.IsEmpty) lines.Add($"options {string.Join(' ', options)}");
        return string.Join('\n', lines) + "\n";
    }
}
