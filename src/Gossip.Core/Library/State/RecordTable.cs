using System.Globalization;
using System.Text;
using Gossip.Core.Locks;
using Gossip.Core.Primitives;

namespace Gossip.Core.State;

/// <summary>The text of one register: a line for each <see cref="GroupRecord"/>, and one for the states that were deleted.</summary>
sealed class RecordTable
{
    const string DeletedWord = "deleted", OwnerPrefix = "by:";

    /// <summary>The group, its five numbers, its role, and the rest of the line.</summary>
    const int MaxWords = 8;

    readonly Dictionary<string, GroupRecord> records = new(StringComparer.Ordinal);

    /// <summary>
    /// Every epoch in this range was claimed through this register, so a copy from it whose group has no record was deleted.
    /// An earlier copy may have lost its record with the voters, and the record of a later one may be on its way.
    /// </summary>
    EpochRange deleted;

    public IReadOnlyDictionary<string, GroupRecord> Records => records;

    /// <summary>The record of a group that has none has epoch 0.</summary>
    public GroupRecord this[string group] => records.GetValueOrDefault(group, GroupRecord.None) switch
    {
        { Epoch: 0 } none => none with { Deleted = deleted },

        // The deletion of a neighbour may have extended the range past this claim.
        { InSync: [] } claimed => claimed with { Deleted = deleted with { End = Math.Min(deleted.End, claimed.Epoch) } },
        var record => record,
    };

    /// <param name="record">With epoch 0, it deletes the group's.</param>
    public void Set(string group, GroupRecord record, WallTime now)
    {
        var needsRange = LockNames.IsOfInstance(group) || record.Epoch == 0;
        if (deleted.First == 0 && needsRange) deleted = new EpochRange(FirstEpoch(record, now), 0);
        if (record.Epoch > 0) records[group] = record;
        if (record.Epoch == 0 && records.Remove(group, out var last))
            deleted = deleted with { End = Math.Max(deleted.End, last.Epoch + 1) };
    }

    /// <summary>Lines that somebody has edited beyond recognition are left out.</summary>
    public static RecordTable Parse(ReadOnlySpan<char> text)
    {
        var table = new RecordTable();

        // Most records name the same few processes.
        var known = new Dictionary<string, CopyHolder[]>(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();
        Span<Range> words = stackalloc Range[MaxWords];
        foreach (var range in text.Split('\n'))
        {
            var line = text[range];
            var count = line.Split(words, ' ');
            if (count == 3 && line[words[0]] is DeletedWord) table.deleted = new EpochRange(Number(line[words[1]]), Number(line[words[2]]));
            if (count < MaxWords - 1) continue;

            var group = line[words[0]].ToString();
            if (!LockNames.IsOfGroup(group) && !Partitions.IsPartition(group)) continue;
            var names = count == MaxWords ? line[words[7]] : [];
            if (!known.TryGetValue(names, out var holders)) known[names] = holders = ParseHolders(names.ToString());
            var floor = new LogPoint(Number(line[words[4]]), Number(line[words[5]]));
            table.records[group] = new GroupRecord(Number(line[words[1]]), Number(line[words[2]]), Hex(line[words[3]]), floor, holders)
            {
                IsImporting = line[words[6]] is "importing",
                Owner = line[words[6]].StartsWith(OwnerPrefix) ? line[words[6]][OwnerPrefix.Length..].ToString() : null,
            };
        }
        return table;
    }

    public override string ToString()
    {
        var text = new StringBuilder();
        var culture = CultureInfo.InvariantCulture;
        if (deleted.First > 0) text.Append(culture, $"{DeletedWord} {deleted.First} {deleted.End}");
        foreach (var (group, record) in records)
        {
            if (text.Length > 0) text.Append('\n');
            text.Append(culture, $"{group} {record.Token} {record.Epoch} {record.Claimant:x} {record.Floor.Epoch} {record.Floor.Seq}");
            text.Append(record.Owner is { } owner ? $" {OwnerPrefix}{owner}" : record.IsImporting ? " importing" : " owned");
            foreach (var holder in record.InSync) text.Append(culture, $" {holder.Name}@{holder.Start:x}");
        }
        return text.ToString();
    }

    long FirstEpoch(GroupRecord added, WallTime now)
    {
        // These are from before registers had a range, or of shards, which only a migration deletes.
        if (records.Count > 0) return records.Values.Min(one => one.Floor.Epoch > 0 ? one.Floor.Epoch : one.Epoch);

        // A first record that is open already was claimed through a register that is lost.
        return added.InSync is [] ? added.Epoch : EpochRange.EpochAt(now);
    }

    static CopyHolder[] ParseHolders(string text) => Array.ConvertAll(text.Split(' ', StringSplitOptions.RemoveEmptyEntries), holder =>
    {
        var parts = holder.Split('@');
        return new CopyHolder(parts[0], Hex(parts[^1]));
    });

    static long Number(ReadOnlySpan<char> text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < long.MaxValue / 4 ? number : 0;

    static ulong Hex(ReadOnlySpan<char> text) => ulong.TryParse(text, NumberStyles.AllowHexSpecifier, null, out var number) ? number : 0;
}
