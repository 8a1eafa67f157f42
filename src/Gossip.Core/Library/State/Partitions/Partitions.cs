using System.Globalization;
using Gossip.Core.Locks;
using Gossip.Core.Primitives;
using Gossip.Core.Shards;

namespace Gossip.Core.State;

/// <summary>
/// Maps the states of instances and shards to partitions. A partition is one replica group, so a host that comes or goes moves a few
/// hundred groups, however many keys there are. Its entries are each state's <see cref="KeyHeader"/> under the state's group name, and
/// that state's own entries under <c>GROUP:KEY</c>.
/// </summary>
static class Partitions
{
    public const string Prefix = "partition/";

    /// <summary>All instances share these. Each set of shards has its own, because it has its own placement options.</summary>
    public const int ForInstances = 256, ForEachSet = 64;

    /// <summary>Begins the key of an entry that belongs to no state.</summary>
    public const char MarkerPrefix = '!';

    const char Separator = ':';

    public static readonly string[] OfInstances =
        [.. Enumerable.Range(0, ForInstances).Select(number => FormattableString.Invariant($"{Prefix}{number}"))];

    public static bool IsPartition(string group) => group.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Whether it is the state of an instance or a shard.</summary>
    public static bool Includes(string group) =>
        LockNames.IsOfInstance(group) || group.StartsWith(LockNames.Shard, StringComparison.Ordinal);

    /// <summary>An instance's hash also picks its register in the per-key layout, so a register's keys share a partition.</summary>
    public static string Of(string group)
    {
        Check.That(Includes(group));
        if (LockNames.IsOfInstance(group)) return OfInstances[StableHash.Of(group.AsSpan(LockNames.Instance.Length)) % ForInstances];

        var slash = group.LastIndexOf('/');
        return FormattableString.Invariant($"{Prefix}{group[LockNames.Shard.Length..(slash + 1)]}{NumberOf(group) % ForEachSet}");
    }

    /// <summary>The name of some state that would be in the partition.</summary>
    public static string AnyGroupOf(string partition) => SetOf(partition) is null
        ? Enumerable.InfiniteSequence(0, 1).Select(number => FormattableString.Invariant($"{LockNames.Instance}{number:x24}"))
            .First(group => Of(group) == partition)
        : LockNames.Shard + partition[Prefix.Length..];

    /// <summary>For people.</summary>
    public static string Describe(string partition) =>
        $"{(SetOf(partition) is { } set ? $"some shards of {set}" : "some instances")} (partition {NumberOf(partition)})";

    /// <summary>All that a set of that many shards can have.</summary>
    public static IEnumerable<string> OfSet(string set, int shards) => Enumerable.Range(0, Math.Min(shards, ForEachSet))
        .Select(shard => Of(FormattableString.Invariant($"{LockNames.Shard}{set}/{shard}")));

    /// <summary>The last part of a partition's or a shard's name.</summary>
    public static int NumberOf(string group) =>
        ushort.TryParse(group.AsSpan(group.LastIndexOf('/') + 1), CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>Null for a partition of instances.</summary>
    public static string? SetOf(string partition) => partition.LastIndexOf('/') is var last && last >= Prefix.Length
        ? partition[Prefix.Length..last]
        : null;

    /// <summary>The singleton or shard set that a group belongs to, as <see cref="OwnBids"/> names it.</summary>
    public static string DeclarationOf(string group) =>
        IsPartition(group) && SetOf(group) is { } set ? LockNames.Shard + set : OwnBids.GroupOf(group);

    public static string KeyOf(string group, string key) => $"{group}{Separator}{key}";

    /// <summary>The entry as the app has written it.</summary>
    public static StateEntry Unwrap(StateEntry entry) => entry with { Key = entry.Key[(entry.Key.IndexOf(Separator) + 1)..] };

    public static bool IsHeader(string key) => !key.Contains(Separator) && key[0] != MarkerPrefix;

    /// <summary>What an entry takes of the limits, which count only what the app has written.</summary>
    public static int SizeOf(StateEntry entry) => entry.Key.IndexOf(Separator) is >= 0 and var at ? entry.Size - (at + 1) : 0;

    /// <summary>The states in a partition.</summary>
    /// <param name="entries">In the order of their keys.</param>
    public static IEnumerable<(string Group, StateEntry[] Entries)> Split(StateEntry[] entries)
    {
        var byGroup = entries.Where(entry => entry.Key.Contains(Separator))
            .ToLookup(entry => entry.Key[..entry.Key.IndexOf(Separator)], Unwrap);
        return entries.Where(entry => IsHeader(entry.Key)).Select(header => (header.Key, byGroup[header.Key].ToArray()));
    }
}
