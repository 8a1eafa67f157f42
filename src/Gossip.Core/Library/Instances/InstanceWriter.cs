using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>Changes instances in the order of <see cref="WriteOrder"/>, so each change sees all earlier ones.</summary>
sealed class InstanceWriter(SlotTable slots, IRowWriter writer, WriteOrder order, RandomStream random) : INodePart
{
    /// <summary>More would overflow the home nodes' socket buffers.</summary>
    public const int MaxConcurrent = 256;

    /// <summary>While so many are in progress, further changes gather, to share their datagrams, syncs and auction rounds.</summary>
    const int Batch = 64;

    sealed record Change(InstanceId Id, Func<Instance?, Turn, Instance?> Apply, Action<bool, Turn> Done)
    {
        public bool KeepsSpelling { get; init; } = true;
        public string? RestoredKey { get; init; }
    }

    readonly Dictionary<InstanceId, Queue<Change>> changes = []; // looked up only
    readonly Queue<Change> ready = [];
    readonly Queue<Action<Turn>> stored = [];
    readonly Dictionary<string, ulong> lastSlots = new(StringComparer.Ordinal); // looked up only
    int active, creating;

    public bool IsFull => slots.Instances.Count + creating >= Instance.MaxCount;

    /// <summary>Consecutive keys share a lot in the auction. Each process starts at a random one, so none is ever used twice.</summary>
    public SlotKey NextSlot(string set)
    {
        // The mask keeps ordinals positive for a billion starts.
        var last = lastSlots.TryGetValue(set, out var known) ? known : random.Next() & 0x7FFF_FFFF_3FFF_FC00;
        lastSlots[set] = last + 1;
        return new SlotKey(last + 1);
    }

    /// <param name="apply">Returns what the instance is to be: the same object for no change, or null for none.</param>
    /// <param name="done">Told whether anything changed, once that is on disk and in the index.</param>
    public void Write(InstanceId id, Func<Instance?, Turn, Instance?> apply, Action<bool, Turn> done) =>
        Enqueue(new Change(id, apply, done));

    /// <param name="keepsSpelling">Whether a row stays for its alias or unusual key, so that other spellings still find the state.</param>
    public void Remove(InstanceId id, bool keepsSpelling, Action<bool, Turn> done) =>
        Enqueue(new Change(id, (_, _) => null, done) { KeepsSpelling = keepsSpelling });

    /// <summary>Removes a row that stayed for its spelling, unless the instance was started again.</summary>
    public void RemoveSpelling(InstanceId id, Action<bool, Turn> done) =>
        Enqueue(new Change(id, (latest, _) => latest, done) { KeepsSpelling = false });

    /// <summary>Gives a restored state whose instance is stopped the row that leads other spellings to it.</summary>
    public void RestoreKey(string set, string key, Action<bool, Turn> done) =>
        Enqueue(new Change(InstanceId.Of(set, key), (latest, _) => latest, done) { RestoredKey = key });

    void Enqueue(Change change)
    {
        if (changes.TryAdd(change.Id, [])) ready.Enqueue(change);
        else changes[change.Id].Enqueue(change);
    }

    public void OnSettled(Turn turn)
    {
        while (stored.TryDequeue(out var finish)) finish(turn);
        if (active >= Batch && Math.Min(ready.Count, MaxConcurrent - active) < Batch) return;
        while (active < MaxConcurrent && ready.TryDequeue(out var change)) Lock(change, turn);
    }

    void Lock(Change change, Turn turn)
    {
        active++;
        order.Lock(change.Id.Name, turn, (locks, later) => Perform(change, locks, later));
    }

    void Perform(Change change, WriteLocks locks, Turn turn)
    {
        var name = change.Id.Name;
        var before = slots.Instances.Find(change.Id);
        var after = change.Apply(before, turn);
        // A partition may have left several rows of the name. The one that counts comes last.
        Uid[] rows = [.. slots.Objects.Every(name).OrderBy(row => !row.NameConflict).Select(row => row.Uid)];
        var isNew = rows.Length == 0;
        var unusualKey = after is null && before is not null && KeySpellings.IsUnusual(before.Key) ? before.Key : null;
        var isOnlySpellingLeft = after is null && (unusualKey is not null || slots.Instances.Spellings.HasSpelling(change.Id));
        var dropsSpelling = isOnlySpellingLeft && !change.KeepsSpelling;

        if (isNew && change.RestoredKey is { } restored)
            writer.Create(RowKind.Object, [BirthCell(), Instance.StoppedCellWith(restored)], turn, OnStored);
        else if (ReferenceEquals(before, after) && !dropsSpelling) Finish(false, turn);
        else if (isOnlySpellingLeft && !dropsSpelling)
        {
            var stopped = unusualKey is null ? Instance.StoppedCell : Instance.StoppedCellWith(unusualKey);
            foreach (var row in rows) writer.Edit(row, [stopped], turn, row == rows[^1] ? OnStored : null);
        }
        else if (after is null)
            foreach (var row in rows) writer.Remove(row, turn, row == rows[^1] ? OnStored : null);
        else if (isNew)
        {
            creating++;
            (string, ReadOnlyMemory<byte>)[] use = after.IsIdle ? [after.UseCell()] : [];
            (string, ReadOnlyMemory<byte>)[] alias = after.Alias is null ? [] : [after.Alias.Cell()];
            writer.Create(RowKind.Object, [BirthCell(), after.SpecCell(), .. use, .. alias], turn, OnStored);
        }
        else if (after.FirstSlot != before?.FirstSlot) writer.Edit(rows[^1], [after.SpecCell()], turn, OnStored);
        else writer.Edit(rows[^1], [after.Alias == before.Alias ? after.UseCell() : after.Alias!.Cell()], turn, OnStored);

        (string, ReadOnlyMemory<byte>) BirthCell() =>
            (Fields.Birth, new ObjectBirth(name, InstanceSetKind.ApiVersion) { IsProvisional = order.IsUnjoined }.ToBytes());

        void OnStored(Uid row, Turn now) => stored.Enqueue(later => Finish(!ReferenceEquals(before, after), later));

        void Finish(bool hasChanged, Turn now)
        {
            active--;
            if (hasChanged && isNew) creating--;
            order.Unlock(locks, now);
            if (changes[change.Id].TryDequeue(out var next)) ready.Enqueue(next);
            else changes.Remove(change.Id);
            change.Done(hasChanged, now);
        }
    }
}
