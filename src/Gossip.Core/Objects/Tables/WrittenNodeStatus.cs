using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>The extended resources and conditions that clients wrote to a node's status, in an object of the node's name.</summary>
static class WrittenNodeStatus
{
    /// <summary>A map of names to whole numbers, and a list.</summary>
    public const string CapacityField = "capacity", ConditionsField = "conditions";

    public static ObjectName NameOf(string node) => new(NodeStatusKind.Kind, "", node);

    /// <summary>
    /// The card's extended resources with the written ones. Null if there are too many: a node's free capacity travels in one datagram
    /// with its card, and may be no larger.
    /// </summary>
    public static ImmutableArray<ExtendedResource>? Merge(NodeCard card, ReadOnlyMemory<byte> capacity)
    {
        var all = new SortedDictionary<string, long>(StringComparer.Ordinal);
        if (JsonTexts.TryParse(capacity) is { ValueKind: JsonValueKind.Object } written)
            foreach (var one in written.EnumerateObject())
                if (one.Name.Length <= Wire.Limits.Name && Quantity.TryReadWhole(JsonTexts.Scalar(one.Value), out var count, out _))
                    all[one.Name] = count;
        foreach (var own in card.Allocatable.Extended.AsSpan()) all[own.Name] = own.Count;
        ImmutableArray<ExtendedResource> merged = [.. all.Select(one => new ExtendedResource(one.Key, one.Value))];
        var size = card with { Labels = Labels.Empty, Taints = [], Allocatable = card.Allocatable with { Extended = merged } };
        return CardCodec.Fits(size) ? merged : null;
    }
}
