using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Network;

/// <summary>What the cluster's DNS says to a question, whatever is asked of the name.</summary>
/// <param name="Addresses">A records.</param>
/// <param name="Targets">SRV records.</param>
/// <param name="Pointer">Of an address, the name that it belongs to; else empty.</param>
/// <param name="Alias">Another name to ask for, outside of the cluster; else empty.</param>
sealed record NameAnswer(ImmutableArray<Ipv4> Addresses, ImmutableArray<NameTarget> Targets, string Pointer = "", string Alias = "")
{
    /// <summary>The name is there, or others below it are, and nothing is known of it.</summary>
    public static readonly NameAnswer Nothing = new([], []);
}

/// <summary>Where a named port is found.</summary>
readonly record struct NameTarget(string Host, Ipv4 Address, ushort Port);

/// <summary>
/// The names of the cluster: services, their pods and ports, and addresses turned round. As in Kubernetes' specification of DNS-based
/// service discovery, version 1.1.0.
/// </summary>
sealed class NameTable
{
    const string Services = $"svc.{AddressPlan.Domain}", Pods = $".pod.{AddressPlan.Domain}", Reverse = ".in-addr.arpa";

    readonly Dictionary<string, NameAnswer> names = new(StringComparer.OrdinalIgnoreCase); // looked up only
    readonly HashSet<string> parents = new(StringComparer.OrdinalIgnoreCase) { AddressPlan.Domain, Services, Pods[1..] };

    readonly Lazy<NameTable> filled; // at the first query: most plans of a burst never get one

    readonly Ipv4Range range;

    /// <param name="range">The range of Services; null for the default.</param>
    public NameTable(ImmutableArray<ServiceName> services, Ipv4Range? range = null) =>
        (filled, this.range) = (new(() => Fill(services)), range ?? AddressPlan.Services);

    NameTable Fill(ImmutableArray<ServiceName> services)
    {
        foreach (var service in services)
        {
            var called = $"{service.Name}.{service.Namespace}.{Services}";
            parents.Add($"{service.Namespace}.{Services}");
            names[called] = service switch
            {
                { Alias.Length: > 0 } => new NameAnswer([], [], Alias: service.Alias),
                { Address: { } address } => new NameAnswer([address], []),
                _ => new NameAnswer([.. service.Hosts.Select(host => host.Address)], []),
            };
            foreach (var host in service.Hosts.GroupBy(host => host.Host, StringComparer.Ordinal))
                names[$"{host.Key}.{called}"] = new NameAnswer([.. host.Select(one => one.Address)], []);
            if (service.Address is { } own) names[Turned(own)] = NameAnswer.Nothing with { Pointer = called };
            else
                foreach (var host in service.Hosts)
                    names[Turned(host.Address)] = NameAnswer.Nothing with { Pointer = $"{host.Host}.{called}" };
            foreach (var port in service.Ports)
            {
                var protocol = $"_{port.Protocol.ToString().ToLowerInvariant()}.{called}";
                parents.Add(protocol);
                names[$"_{port.Name}.{protocol}"] = new NameAnswer([], service.Address is { } at
                    ? [new NameTarget(called, at, port.Number)]
                    : [.. service.Hosts.Select(host => new NameTarget($"{host.Host}.{called}", host.Address, port.Number))]);
            }
        }
        AddAliases(services);
        return this;
    }

    /// <summary>An alias never hides another name. Services that share one answer together.</summary>
    void AddAliases(ImmutableArray<ServiceName> services)
    {
        var aliases = services.SelectMany(service => service.DnsAliases
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(alias => (Name: $"{alias}.{service.Namespace}.{Services}", Of: $"{service.Name}.{service.Namespace}.{Services}")));
        foreach (var alias in aliases.GroupBy(one => one.Name, one => names[one.Of], StringComparer.OrdinalIgnoreCase))
            names.TryAdd(alias.Key, alias.First() with { Addresses = [.. alias.SelectMany(answer => answer.Addresses).Distinct()] });
    }

    /// <summary>Whether the cluster answers for a name; others know the rest.</summary>
    public bool IsOurs(string name) =>
        IsBelow(name, AddressPlan.Domain) || AddressOf(name) is { } address && range.Contains(address);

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
