using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Network;

/// <summary>What the cluster's DNS says to a question, whatever is asked of the name.</summary>
/// <param name="Addresses">A records.</param>
/// <param name="Targets">SRV records.</param>
/// <param name="Alias">The CNAME record; empty for none.</param>
sealed record NameAnswer(ImmutableArray<Ipv4> Addresses, ImmutableArray<NameTarget> Targets, string Alias = "")
{
    /// <summary>The name is there, or others below it are, and nothing is known of it.</summary>
    public static readonly NameAnswer Nothing = new([], []);

    /// <summary>PTR records.</summary>
    public ImmutableArray<string> Pointers { get; init; } = [];

    /// <summary>The TXT record; empty for none.</summary>
    public string Text { get; init; } = "";

    /// <summary>The first address must stay the first.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>A headless Service without ready endpoints, for which DNS returns NXDOMAIN.</summary>
    public bool IsUnready =>
        !ReferenceEquals(this, Nothing) && Addresses.Length + Targets.Length + Pointers.Length + Alias.Length + Text.Length == 0;
}

/// <summary>Where a named port is found.</summary>
readonly record struct NameTarget(string Host, Ipv4 Address, ushort Port);

/// <summary>
/// The names of the cluster: services, their pods and ports, and addresses turned round. As in Kubernetes' specification of DNS-based
/// service discovery, version 1.1.0.
/// </summary>
sealed class NameTable
{
    /// <summary>The name in the zone's NS and SOA records.</summary>
    public const string Server = $"ns.dns.{AddressPlan.Domain}";

    const string Services = $"svc.{AddressPlan.Domain}", Pods = $".pod.{AddressPlan.Domain}", Reverse = ".in-addr.arpa";

    readonly Dictionary<string, NameAnswer> names = new(StringComparer.OrdinalIgnoreCase); // looked up only
    readonly HashSet<string> parents = new(StringComparer.OrdinalIgnoreCase)
    {
        AddressPlan.Domain, Services, Pods[1..], $"dns.{AddressPlan.Domain}",
    };

    readonly Lazy<NameTable> filled; // at the first query: most plans of a burst never get one

    readonly ClusterRanges ranges;

    /// <param name="range">The range of Services; null for the default.</param>
    public NameTable(ImmutableArray<ServiceName> services, Ipv4Range? range = null) =>
        (filled, ranges) = (new(() => Fill(services)), ClusterRanges.Default with { Services = range ?? AddressPlan.Services });

    NameTable Fill(ImmutableArray<ServiceName> services)
    {
        names[$"dns-version.{AddressPlan.Domain}"] = NameAnswer.Nothing with { Text = "1.1.0" };
        names[Server] = new NameAnswer([ranges.Resolver], []);
        foreach (var service in SystemServices.Names(ranges).Concat(services)) Add(service);
        // A host name is the better answer for an address: programs such as Kerberos compare it with their own.
        var pointers = from service in services
                       where service is { Address: null, Alias.Length: 0 }
                       from host in service.Hosts
                       group (host.IsNamed, Name: $"{host.Host}.{NameOf(service)}") by host.Address;
        foreach (var address in pointers)
        {
            var best = address.Where(one => one.IsNamed || !address.Any(other => other.IsNamed));
            names[Turned(address.Key)] = NameAnswer.Nothing with { Pointers = [.. best.Select(one => one.Name).Distinct()] };
        }
        AddAliases(services);
        return this;
    }

    static string NameOf(ServiceName service) => $"{service.Name}.{service.Namespace}.{Services}";

    /// <summary>As in CoreDNS, the name of a Service or host also has SRV records, for all ports. StatefulSets find peers so.</summary>
    void Add(ServiceName service)
    {
        var called = NameOf(service);
        parents.Add($"{service.Namespace}.{Services}");
        if (service.Alias.Length > 0)
        {
            names[called] = Ipv4.TryParse(service.Alias) is { } ip ? new([ip], []) : new([], [], service.Alias.TrimEnd('.'));
            return;
        }
        ImmutableArray<NamedPort> ports = service.Ports.IsEmpty ? [new NamedPort("", PortProtocol.Tcp, 0)] : service.Ports;
        IEnumerable<NameTarget> Targets(IEnumerable<NamedHost> hosts, int port) => service.Address is { } at
            ? [new NameTarget(called, at, ports[port].Number)]
            : from host in hosts
              let number = host.Ports.IsEmpty ? ports[port].Number : host.Ports[port]
              where number != 0 || service.Ports.IsEmpty
              select new NameTarget($"{host.Host}.{called}", host.Address, number);
        NameAnswer Answer(IEnumerable<Ipv4> addresses, IEnumerable<NamedHost> hosts) =>
            new([.. addresses.Distinct()], [.. ports.SelectMany((_, port) => Targets(hosts, port)).Distinct()]);

        var preferred = service.Hosts.All(host => host.IsAvoided) ? service.Hosts : service.Hosts.RemoveAll(host => host.IsAvoided);
        var own = service.Address ?? service.StableAddress;
        names[called] = Answer(own is null ? preferred.Select(host => host.Address) : [own.Value], preferred);
        if (own is { } address) names[Turned(address)] = NameAnswer.Nothing with { Pointers = [called] };
        // Docker Swarm's name for the replicas behind a service's address.
        if (service.StableAddress is not null) names[$"tasks.{called}"] = Answer(preferred.Select(host => host.Address), preferred);
        foreach (var host in service.Hosts.GroupBy(host => host.Host, StringComparer.Ordinal))
            names[$"{host.Key}.{called}"] = Answer(host.Select(one => one.Address), host);
        for (var port = 0; port < ports.Length; port++)
        {
            if (ports[port].Name.Length == 0) continue;
            var protocol = $"_{ports[port].Protocol.ToString().ToLowerInvariant()}.{called}";
            parents.Add(protocol);
            names[$"_{ports[port].Name}.{protocol}"] = new NameAnswer([], [.. Targets(preferred, port).Distinct()]);
        }
    }

    /// <summary>An alias never hides another name. Services that share one answer together.</summary>
    void AddAliases(ImmutableArray<ServiceName> services)
    {
        var aliases = services.SelectMany(service => service.DnsAliases
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(alias => (Name: $"{alias}.{service.Namespace}.{Services}", Of: NameOf(service))));
        foreach (var alias in aliases.GroupBy(one => one.Name, one => names[one.Of], StringComparer.OrdinalIgnoreCase))
            names.TryAdd(alias.Key, alias.First() with { Addresses = [.. alias.SelectMany(answer => answer.Addresses).Distinct()] });
    }

    /// <summary>Whether the cluster answers for a name; others know the rest.</summary>
    public bool IsOurs(string name) => IsBelow(name, AddressPlan.Domain)
        || AddressOf(name) is { } address && (ranges.Services.Contains(address) || filled.Value.names.ContainsKey(name));

    /// <summary>The names that a pod tries for a short one, in its order.</summary>
    public static IEnumerable<string> Completed(string name, string @namespace) =>
        [$"{name}.{@namespace}.{Services}", $"{name}.{Services}", $"{name}.{AddressPlan.Domain}", name];

    /// <param name="name">Without a dot at its end, in any case.</param>
    /// <returns>Null when there is no such name.</returns>
    public NameAnswer? Find(string name)
    {
        if (filled.Value.names.TryGetValue(name, out var known)) return known;
        if (parents.Contains(name)) return NameAnswer.Nothing;
        // 100-64-5-2.default.pod.cluster.local is 100.64.5.2, whoever has it.
        if (!name.EndsWith(Pods, StringComparison.OrdinalIgnoreCase)) return null;
        var labels = name[..^Pods.Length].Split('.');
        if (labels is [var @namespace] && parents.Contains($"{@namespace}.{Services}")) return NameAnswer.Nothing;
        return labels is [var address, _] && address.Count(letter => letter == '-') == 3
            && Ipv4.TryParse(address.Replace('-', '.')) is { } pod ? new NameAnswer([pod], []) : null;
    }

    static bool IsBelow(string name, string domain) =>
        name.EndsWith(domain, StringComparison.OrdinalIgnoreCase) && (name.Length == domain.Length || name[^(domain.Length + 1)] == '.');

    static string Turned(Ipv4 address) => string.Create(CultureInfo.InvariantCulture,
        $"{address.Value & 255}.{address.Value >> 8 & 255}.{address.Value >> 16 & 255}.{address.Value >> 24}{Reverse}");

    static Ipv4? AddressOf(string name) =>
        name.EndsWith(Reverse, StringComparison.OrdinalIgnoreCase) && name[..^Reverse.Length].Split('.') is [var d, var c, var b, var a]
            ? Ipv4.TryParse($"{a}.{b}.{c}.{d}")
            : null;
}
