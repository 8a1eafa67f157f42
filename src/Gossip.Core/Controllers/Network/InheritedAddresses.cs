using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Network;

/// <summary>The addresses of the pods that ran when the node was migrated from data format 1, which had no ranges.</summary>
static class InheritedAddresses
{
    /// <summary>Among the node's <see cref="OwnRecords"/>. The value is the addresses, separated by commas.</summary>
    public const string Key = "inherited-addresses";

    public static ReadOnlyMemory<byte> Write(IEnumerable<string> addresses) => Encoding.ASCII.GetBytes(
        string.Join(',', addresses.Where(text => Ipv4.TryParse(text) is { } address && ClusterRanges.Legacy.Pods.Contains(address))));

    public static ImmutableArray<Ipv4> Read(OwnRecords own) => own.Held.TryGetValue(Key, out var value)
        ? [.. Encoding.ASCII.GetString(value.Span).Split(',').Select(text => Ipv4.TryParse(text)).OfType<Ipv4>()]
        : [];
}
