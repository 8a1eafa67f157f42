using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Network;

/// <summary>
/// What a name means to a pod that expects Docker's DNS. Programs such as nginx use no search list, so the caller's address says in which
/// namespace to look. Thread-safe.
/// </summary>
sealed class DockerNames
{
    readonly NameTable table;
    readonly Dictionary<Ipv4, DockerPeer> peers;
    readonly Lazy<ILookup<string, ServiceName>> servicesByName;
    readonly Lazy<ILookup<string, DockerPeer>> peersByName;

    public DockerNames(NameTable table, ImmutableArray<ServiceName> services, ImmutableArray<DockerPeer> all)
    {
        this.table = table;
        peers = all.DistinctBy(peer => peer.Address).ToDictionary(peer => peer.Address);
        peersByName = new(() => all.ToLookup(peer => peer.Name, StringComparer.OrdinalIgnoreCase));
        servicesByName = new(() => services
            .SelectMany(service => Split(service.DnsAliases).Append(service.Name), (service, name) => (Service: service, Name: name))
            .ToLookup(one => one.Name, one => one.Service, StringComparer.OrdinalIgnoreCase));
    }

    /// <summary>Who resolves outside names for the caller; none for the machine's resolvers.</summary>
    public string[] ServersOf(Ipv4 caller) => Split(peers.GetValueOrDefault(caller)?.Servers ?? "");

    /// <param name="name">Without a dot at its end.</param>
    /// <returns>Null if the name means the same to this caller as to any other.</returns>
    public NameAnswer? Find(string name, Ipv4 caller)
    {
        if (!peers.TryGetValue(caller, out var peer)) return null;
        var suffix = SuffixOf(peer.Namespace);
        if (name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase)) name = name[..^suffix.Length];
        return OwnService(name, peer) ?? table.Find(name + suffix) ?? Pod(name, peer) ?? OnSharedNetwork(name, peer);
    }

    /// <summary>Servers such as Kafka listen on the address that their own name resolves to, and replicas find each other by it.</summary>
    NameAnswer? OwnService(string name, DockerPeer peer)
    {
        var own = servicesByName.Value[name].FirstOrDefault(service => service.Namespace == peer.Namespace
            && service.StableAddress is not null && service.Hosts.Any(host => host.Address == peer.Address));
        // An alias does not hide another Service.
        if (own is null || table.Find(name + SuffixOf(peer.Namespace)) is not { } usual) return null;
        if (!usual.Addresses.Contains(own.StableAddress!.Value)) return null;
        var others = usual.Addresses.Remove(own.StableAddress.Value).Concat(own.Hosts.Select(host => host.Address));
        return usual with { Addresses = [.. others.Prepend(peer.Address).Distinct()], IsOrdered = true };
    }

    /// <summary>A pod's name is its default host name, which programs such as Airflow give to others.</summary>
    NameAnswer? Pod(string name, DockerPeer peer) =>
        Answer(peersByName.Value[name].Where(other => other.Namespace == peer.Namespace).Select(other => other.Address));

    /// <summary>Any namespace can join a shared network, so it must not be able to claim a name of the internet there.</summary>
    NameAnswer? OnSharedNetwork(string name, DockerPeer peer)
    {
        var networks = Split(peer.Networks);
        if (networks.Length == 0 || name.Contains('.', StringComparison.Ordinal)) return null;
        return Answer(
            from service in servicesByName.Value[name]
            where service.Hosts.Any(host => peers.GetValueOrDefault(host.Address) is { } other && other.Namespace == service.Namespace
                && Split(other.Networks).Intersect(networks, StringComparer.Ordinal).Any())
            from address in table.Find(service.Name + SuffixOf(service.Namespace))?.Addresses ?? []
            select address);
    }

    static NameAnswer? Answer(IEnumerable<Ipv4> addresses) =>
        addresses.Distinct().ToImmutableArray() is [_, ..] found ? new NameAnswer(found, []) : null;

    static string SuffixOf(string @namespace) => $".{@namespace}.svc.{AddressPlan.Domain}";

    static string[] Split(string list) => list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
