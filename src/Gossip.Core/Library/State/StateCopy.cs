using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.State;

/// <summary>This host's copy of one group's state. Its entries and its point are <see cref="OwnRecords"/>, written together.</summary>
/// <param name="onGrowth">Told of each change, with the bytes that it adds.</param>
sealed class StateCopy(string group, OwnRecords records, Action<long> onGrowth)
{
    public const string Prefix = "state/";

    readonly Dictionary<string, ReadOnlyMemory<byte>> values = new(StringComparer.Ordinal);

    // Most copies are never listed and rarely change, and a host can have 100,000 of them.
    SortedSet<string>? sortedKeys;
    List<(string Key, ReadOnlyMemory<byte> Value)>? unsaved;
    readonly bool isPartition = Partitions.IsPartition(group);
    LogPoint saved;
    long frozenEpoch = -1;
    (long Epoch, ulong[] Starts) sources = (0, []);

    public string Group => group;

    /// <summary>It has been handed over, and takes no further change of its epoch.</summary>
    public bool IsFrozen => frozenEpoch == Point.Epoch;

    /// <summary>The processes whose frozen copies of this epoch it includes. It can stand in for them in a recovery.</summary>
    public ulong[] Sources => sources.Epoch == Point.Epoch ? sources.Starts : [];

    /// <summary>The host that has sent its last change. That has the state too, also while no record says so.</summary>
    public (NodeId Id, ulong Boot) Sender { get; set; }

    public LogPoint Point { get; private set; }

    /// <summary>It rejects earlier epochs. A restart may lower it, but a restarted host is no longer in any record.</summary>
    public long Sealed { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>How many a partition holds.</summary>
    public int States { get; private set; }

    /// <summary>The groups whose state it holds.</summary>
    public IEnumerable<string> Groups => isPartition ? values.Keys.Where(Partitions.IsHeader) : [group];

    SortedSet<string> SortedKeys => sortedKeys ??= new SortedSet<string>(values.Keys, StringComparer.Ordinal);

    /// <summary>The group that one of the node's records belongs to, or null.</summary>
    public static string? GroupOf(string recordKey) =>
        recordKey.StartsWith(Prefix, StringComparison.Ordinal) ? recordKey[Prefix.Length..].Split(':', 2)[0] : null;

    public void Load(string recordKey, ReadOnlyMemory<byte> record)
    {
        if (recordKey.Length > Prefix.Length + group.Length) Set(new StateEntry(recordKey[(Prefix.Length + group.Length + 1)..], record));
        else
        {
            var reader = new MessagePackReader(record);
            saved = Point = LogPoint.Read(ref reader);
            Sealed = Point.Epoch;
        }
    }

    /// <summary>The log was damaged, so any change may be missing.</summary>
    public void Distrust() => Point = LogPoint.Unknown;

    /// <returns>False if it is sealed at a later epoch.</returns>
    public bool TrySeal(long epoch)
    {
        Sealed = Math.Max(Sealed, epoch);
        return Sealed == epoch;
    }

    public void Freeze() => frozenEpoch = Point.Epoch;

    public void AddSources(ulong[] starts) =>
        sources = (Point.Epoch, Sources is [] ? starts : [.. starts.Union(Sources).Take(StatePage.MaxSources)]);

    public StateEntry? Find(string key) => values.TryGetValue(key, out var value) ? new StateEntry(key, value) : null;

    /// <summary>See <see cref="ListState"/>.</summary>
    public IEnumerable<StateEntry> List(string prefix, string? after) =>
        From(after is null ? prefix : after + '\0').TakeWhile(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>In order, from this key on.</summary>
    IEnumerable<StateEntry> From(string first) => SortedKeys.Max is { } last && string.CompareOrdinal(first, last) <= 0
        ? SortedKeys.GetViewBetween(first, last).Select(key => new StateEntry(key, values[key]))
        : [];

    public StateEntry[] Snapshot()
    {
        var entries = new StateEntry[values.Count];
        var next = 0;
        IEnumerable<string> keys = values.Count > 1 ? SortedKeys : values.Keys;
        foreach (var key in keys) entries[next++] = new StateEntry(key, values[key]);
        return entries;
    }

    /// <summary>By how many bytes the changes would grow it.</summary>
    public long Growth(StateEntry[] changes) => changes.Reverse().DistinctBy(change => change.Key)
        .Sum(change => (long)SizeOf(change) - SizeOf(Find(change.Key)));

    public void Append(StateEntry[] changes, LogPoint to)
    {
        Check.That(to > Point && to.Epoch == Sealed);
        foreach (var change in changes) Change(change);
        Point = to;
    }

    public void Replace(IReadOnlyCollection<StateEntry> entries, LogPoint point)
    {
        if (point < Point) sources = (0, []);
        if (values.Count > 0)
            foreach (var key in values.Keys.Except(entries.Select(entry => entry.Key)).ToArray()) Change(new StateEntry(key, default));
        foreach (var entry in entries)
            if (Find(entry.Key)?.Value.Span.SequenceEqual(entry.Value.Span) != true) Change(entry);
        Point = point;
    }

    public void Save(Turn turn)
    {
        List<(string Key, ReadOnlyMemory<byte> Value)> batch = [];
        SaveTo(batch);
        if (batch.Count > 0) records.KeepAll(batch, turn);
    }

    /// <summary>The caller writes the batch in this turn.</summary>
    public void SaveTo(List<(string Key, ReadOnlyMemory<byte> Value)> batch)
    {
        if (unsaved is null && saved == Point) return;
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        Point.Write(ref writer);
        writer.Flush();
        batch.AddRange(unsaved ?? []);
        batch.Add((Prefix + group, Point == default ? default : buffer.Written.ToArray()));
        unsaved = null;
        saved = Point;
    }

    int SizeOf(StateEntry? entry) =>
        entry is not { Value.IsEmpty: false } stored ? 0 : isPartition ? Partitions.SizeOf(stored) : stored.Size;

    void Change(StateEntry change)
    {
        Set(change);
        unsaved ??= [];
        unsaved.Add(($"{Prefix}{group}:{change.Key}", change.Value));
    }

    void Set(StateEntry change)
    {
        var before = Find(change.Key);
        var growth = SizeOf(change) - SizeOf(before);
        if (isPartition && Partitions.IsHeader(change.Key)) States += (change.Value.IsEmpty ? 0 : 1) - (before is null ? 0 : 1);
        Bytes += growth;
        onGrowth(growth);
        if (change.Value.IsEmpty)
        {
            values.Remove(change.Key);
            sortedKeys?.Remove(change.Key);
            return;
        }
        values[change.Key] = change.Value;
        if (before is null) sortedKeys?.Add(change.Key);
    }
}
