using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Reads, writes and checks the pool of floating addresses. Its first address serves the API and the Ingress.</summary>
static class FloatingPool
{
    /// <summary>A /24.</summary>
    public const int MaxAddresses = 256;

    public static readonly ObjectName Name = new(FloatingPoolKind.Kind, "", "default");

    public static ImmutableArray<Ipv4> Of(ClusterView view) =>
        JsonTexts.TryParse(view.ObjectIndex.Find(Name)?[FloatingPoolKind.AddressesField] ?? default) is
        { ValueKind: JsonValueKind.Array } items
            ? [.. items.EnumerateArray().Select(item => Ipv4.TryParse(JsonTexts.Scalar(item))).OfType<Ipv4>().Distinct().Take(MaxAddresses)]
            : [];

    /// <summary>Null without a pool.</summary>
    public static Ipv4? FirstOf(ClusterView view) => Of(view) is [var first, ..] ? first : null;

    public static ImmutableArray<ObjectField> Fields(IEnumerable<Ipv4> addresses) =>
        [new(FloatingPoolKind.AddressesField, Encoding.UTF8.GetBytes($"[{string.Join(',', addresses.Select(one => $"\"{one}\""))}]"))];

    /// <summary>Reads addresses, ranges and CIDR blocks. Each text may list several, separated by commas.</summary>
    /// <returns>What is wrong with them; null if nothing is.</returns>
    public static string? TryParse(IEnumerable<string> texts, out ImmutableArray<Ipv4> addresses)
    {
        addresses = [];
        List<Ipv4> all = [];
        foreach (var text in texts.SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries)))
        {
            if (Bounds(text) is not var (first, last)) return Unreadable(Wire.Codec.Cut(text, 64));
            if (last.Value - first.Value >= MaxAddresses) return $"{text} has more than {MaxAddresses} addresses: use a smaller range";
            // On most networks, these two are the subnet's own address and its broadcast address.
            Ipv4[] some = [.. Enumerable.Range(0, (int)(last.Value - first.Value) + 1).Select(at => new Ipv4(first.Value + (uint)at))
                .Where(one => first == last || (one.Value & 255) is not (0 or 255))];
            if (some.Length == 0 || some.Any(ClusterRanges.IsSpecial))
                return $"{text} is loopback, link-local or otherwise reserved: use a free address of the machines' network";
            all.AddRange(some.Except(all).ToArray());
            if (all.Count > MaxAddresses) return $"a pool has at most {MaxAddresses} addresses";
        }
        addresses = [.. all];
        return null;
    }

    /// <summary>Why the address cannot float in this cluster; null if it can.</summary>
    public static string? Objection(Ipv4 address, ClusterView view)
    {
        var host = address.ToString();
        if (view.Nodes.FirstOrDefault(node => node.Member.HasPods && node.Member.Address.Host == host) is { } owner)
            return $"{address} is the address of node {owner.Member.Name}: use a free address of the machines' network";
        if (RangesRecord.Of(view)?.Ranges is not { } ranges) return null;
        // The rest of the pod range may belong to the machines' own network.
        var isOfPods = view.ObjectIndex.OfKind(PodRangeKind.Kind)
            .Any(claim => RangeBook.Read(claim[PodRangeKind.RangeField] ?? default)?.Contains(address) == true);
        return isOfPods || ranges.Services.Contains(address)
            ? $"{address} is in the range of {(isOfPods ? "pods" : "Services")}: use a free address of the machines' network"
            : null;
    }

    static (Ipv4 First, Ipv4 Last)? Bounds(string text) =>
        Ipv4.TryParse(text) is { } single ? (single, single)
        : Ipv4Range.TryParse(text) is { } block ? (block.First, block[block.Size - 1])
        : text.Split('-') is [var from, var to] && Ipv4.TryParse(from) is { } first && Ipv4.TryParse(to) is { } last
            && first.Value <= last.Value ? (first, last)
        : null;

    static string Unreadable(string text) =>
        text.Contains(':') ? $"'{text}': floating addresses are IPv4 only, like the addresses of Services"
        : text.Split('/') is [var start, _] && Ipv4.TryParse(start) is { } address
            ? $"'{text}' is not a CIDR block with zero host bits. For one address, write {address}"
        : $"'{text}' is not an address, a range or a CIDR block, such as 192.168.1.50, 192.168.1.50-192.168.1.59 or 192.168.1.48/29";
}
