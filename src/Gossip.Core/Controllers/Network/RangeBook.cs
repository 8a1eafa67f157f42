using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;

namespace Gossip.Core.Network;

/// <summary>Which addresses each node gives to its pods, by the claims that count.</summary>
/// <param name="self">The name of this node.</param>
sealed class RangeBook(string self) : ITableObserver
{
    readonly ClaimBook<Ipv4Range> claims = new();
    readonly SortedDictionary<string, Ipv4Range> byNode = new(StringComparer.Ordinal);
    readonly SortedSet<ObjectName> moved = [];
    readonly SortedSet<string> legacy = new(StringComparer.Ordinal);
    readonly SortedDictionary<ObjectName, RangesRecord> records = [];

    /// <summary>The winning record of the cluster's ranges; null if there is none.</summary>
    public RangesRecord? Record { get; private set; }

    public ClusterRanges Cluster => Record?.Ranges ?? ClusterRanges.Legacy;

    /// <summary>This node's record is on its way to the log.</summary>
    public bool IsChanging { get; set; }

    /// <summary>The ranges that the node's stored data commits it to; null for none.</summary>
    /// <param name="isDamaged">Then a missing record does not show that 0.1.0 wrote the data.</param>
    public ClusterRanges? Stored(OwnRecords own, bool isDamaged) =>
        Record is not null || (!isDamaged && (legacy.Count > 0 || own.Held.ContainsKey(InheritedAddresses.Key))) ? Cluster : null;

    /// <summary>Grows with every change of a claim or record.</summary>
    public int Version { get; private set; }

    /// <summary>Some claim is inside the legacy pod range, whether it counts or not.</summary>
    public bool HasLegacyClaims => legacy.Count > 0;

    /// <summary>Whether the address is in a pod range that the cluster has or had, or that runtimes use without one.</summary>
    public bool IsForPods(Ipv4 address) => ClusterRanges.Legacy.Pods.Contains(address) || ClusterRanges.Default.Pods.Contains(address)
        || records.Values.Any(record => record.Ranges.Pods.Contains(address));

    /// <summary>This node's own; null while it has none, or has lost it to an older claim.</summary>
    public Ipv4Range? Own => Of(self);

    /// <summary>A node's; null when it has none that counts.</summary>
    public Ipv4Range? Of(string node) =>
        byNode.TryGetValue(node, out var range) && Cluster.Pods.Contains(range.First) && claims.IsFreeFor(range, NameOf(node))
            ? range
            : null;

    /// <summary>The one that the hash of this node's name leads to, or the next that nobody claims; null when all are taken.</summary>
    /// <param name="machines">Addresses that it must not contain.</param>
    public Ipv4Range? Free(params IReadOnlyList<Ipv4> machines)
    {
        var count = Cluster.Pods.Size >> (32 - AddressPlan.PodRangeBits);
        var first = (long)(StableHash.Of(self) % (ulong)count);
        for (var i = 0L; i < count; i++)
        {
            var range = new Ipv4Range(Cluster.Pods[((first + i) % count) << (32 - AddressPlan.PodRangeBits)], AddressPlan.PodRangeBits);
            if (claims.HolderOf(range) is null && !machines.Any(range.Contains)) return range;
        }
        return null;
    }

    /// <summary>Whether any node's range has the address.</summary>
    public bool IsClaimed(Ipv4 address) => claims.HolderOf(Ipv4Range.Around(address, AddressPlan.PodRangeBits)) is not null;

    public static ObjectName NameOf(string node) => new(PodRangeKind.Kind, "", node);

    public void OnObject(in ObjectChange change)
    {
        if (change.Role is not (KindRole.PodRange or KindRole.ClusterRanges)) return;
        var name = change.Object.Name;
        Version++;
        if (change.Role == KindRole.ClusterRanges)
        {
            if (change.Counting is { } held && RangesRecord.Read(held.Json(ClusterRangesKind.SpecField), held.CreatedAt) is { } record)
                records[name] = record;
            else records.Remove(name);
            Record = records.Values.Min();
            return;
        }
        legacy.Remove(name.Name);
        if (change.Counting is { } counting && Read(counting.Json(PodRangeKind.RangeField)) is { } range)
        {
            byNode[name.Name] = range;
            if (ClusterRanges.Legacy.Pods.Contains(range.First)) legacy.Add(name.Name);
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
                && range.Bits == AddressPlan.PodRangeBits ? range : null;
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return null;
        }
    }
}
