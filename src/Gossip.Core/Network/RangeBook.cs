using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Network;

/// <summary>Which addresses each node gives to its pods, by the claims that count.</summary>
/// <param name="self">The name of this node.</param>
sealed class RangeBook(string self) : ITableObserver
{
    readonly ClaimBook<Ipv4Range> claims = new();
    readonly SortedDictionary<string, Ipv4Range> byNode = new(StringComparer.Ordinal);
    readonly SortedSet<ObjectName> moved = [];

    /// <summary>This node's own; null while it has none, or has lost it to an older claim.</summary>
    public Ipv4Range? Own => Of(self);

    /// <summary>A node's; null when it has none that counts.</summary>
    public Ipv4Range? Of(string node) =>
        byNode.TryGetValue(node, out var range) && claims.IsFreeFor(range, NameOf(node)) ? range : null;

    /// <summary>The one that the hash of this node's name leads to, or the next that nobody claims; null when all are taken.</summary>
    public Ipv4Range? Free()
    {
        var count = AddressPlan.Pods.Size >> (32 - AddressPlan.PodRangeBits);
        var first = (long)(StableHash.Of(self) % (ulong)count);
        for (var i = 0L; i < count; i++)
        {
            var range = new Ipv4Range(AddressPlan.Pods[((first + i) % count) << (32 - AddressPlan.PodRangeBits)], AddressPlan.PodRangeBits);
            if (claims.HolderOf(range) is null) return range;
        }
        return null;
    }

    /// <summary>Whether any node's range has the address.</summary>
    public bool IsClaimed(Ipv4 address) => claims.HolderOf(Ipv4Range.Around(address, AddressPlan.PodRangeBits)) is not null;

    public static ObjectName NameOf(string node) => new(PodRangeKind.Kind, "", node);

    public void OnObject(in ObjectChange change)
    {
        if (change.Role != KindRole.PodRange) return;
        var name = change.Object.Name;
        if (change.Counting is { } counting && Read(counting.Json(PodRangeKind.RangeField)) is { } range)
        {
            byNode[name.Name] = range;
            claims.Put(name, counting.CreatedAt, [range], moved);
        }
        else
        {
            byNode.Remove(name.Name);
            claims.Put(name, default, [], moved);
        }
        moved.Clear(); // who has lost its own looks for itself
    }

    /// <summary>Null for what is no range of pods' addresses.</summary>
    public static Ipv4Range? Read(ReadOnlyMemory<byte> json)
    {
        try
        {
            if (json.IsEmpty) return null;
            using var read = JsonDocument.Parse(json);
            return read.RootElement.ValueKind == JsonValueKind.String && Ipv4Range.TryParse(read.RootElement.GetString()) is { } range
                && range.Bits == AddressPlan.PodRangeBits && AddressPlan.Pods.Contains(range.First) ? range : null;
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return null;
        }
    }
}
