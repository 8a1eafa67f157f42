using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Jobs;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>
/// What the rows say of one pod, whether or not its workload is known yet: rows arrive in any order. Two nodes may
/// each have made a slot row for it, so facts are joined: greatest, union, or.
/// </summary>
sealed class PodFacts
{
    // One entry or none, for nearly every pod: arrays, since there is a pod in every node's memory for each pod there is.
    ImmutableArray<Row> slotRows = [];
    ImmutableArray<Row> summaries = [];
    Epoch greatestSeen;

    /// <summary>Of a fact: yes. Of a failed run also: yes, but it does not count.</summary>
    public static ReadOnlySpan<byte> Yes => "1"u8;
    public static ReadOnlySpan<byte> Uncounted => "0"u8;

    /// <summary>A row that holds facts, to edit.</summary>
    public Uid? FactsRow => slotRows.IsEmpty ? null : slotRows[0].Uid;

    /// <summary>First in order first.</summary>
    public AdmissionList Admissions { get; private set; } = [];

    /// <summary>The node of the latest run that was seen here, also once its admission is gone; none before.</summary>
    public NodeId LastNode { get; private set; }

    public bool IsEmpty => Admissions.IsEmpty && slotRows.IsEmpty && summaries.IsEmpty;

    /// <summary>Slot and summary rows: what is garbage once the workload is gone.</summary>
    public IEnumerable<Uid> Rows => slotRows.Concat(summaries).Select(row => row.Uid);

    public IEnumerable<Uid> SlotRows => slotRows.Select(row => row.Uid);

    public Epoch GreatestSeen => greatestSeen;

    public void Put(Admission admission)
    {
        Take(admission.Uid);
        var at = 0;
        while (at < Admissions.Count && Admissions[at].Precedes(admission)) at++;
        Admissions = Admissions.Insert(at, admission);
        if (admission.Run.Epoch >= greatestSeen) LastNode = admission.Node;
        Saw(admission.Run.Epoch);
    }

    public void Saw(Epoch epoch) => greatestSeen = Epoch.Max(greatestSeen, epoch);

    public void Take(Uid admission) => Admissions = Admissions.Remove(admission);

    public void PutSlot(Row row) => slotRows = With(slotRows, row);
    public void TakeSlot(Uid row) => slotRows = slotRows.RemoveAll(held => held.Uid == row);
    /// <param name="alone">The row as an array of one, which all pods of its lot share.</param>
    public void PutSummary(ImmutableArray<Row> alone) => summaries = summaries.IsEmpty ? alone : With(summaries, alone[0]);
    public void TakeSummary(Uid row) => summaries = summaries.RemoveAll(held => held.Uid == row);

    /// <summary>The last round of each auctioneer, in no order that matters.</summary>
    public ImmutableArray<Row> Rounds => summaries;

    /// <summary>Of a later run; of one run, the one said later. Clocks may be minutes apart, and runs are not.</summary>
    static bool IsLater(in RoundHead one, in RoundHead than) =>
        one.Run.Epoch != than.Run.Epoch ? one.Run.Epoch > than.Run.Epoch : one.At.CompareTo(than.At) >= 0;

    /// <summary>The summary that its slot shows; null if it has none.</summary>
    public Row? LastSummary
    {
        get
        {
            var last = summaries.IsEmpty ? null : summaries[0];
            for (var i = 1; i < summaries.Length; i++)
                if (IsLater(HeadOf(summaries[i]), HeadOf(last!))) last = summaries[i];
            return last;
        }
    }

    /// <summary>A run of it ended well.</summary>
    public bool HasSucceeded => Greatest(Fields.Succeeded) is { IsNull: false };

    /// <summary>It failed for good, though its Job may go on; null while it did not.</summary>
    public CompletionLoss? Loss => slotRows.IsEmpty ? null : CompletionLoss.Read(Greatest(Fields.Lost));

    /// <summary>How many of its runs failed, were followed by another, and count for their Job.</summary>
    public int Failures => slotRows.IsEmpty ? 0 : slotRows.SelectMany(row => row.Cells)
        .Where(cell => cell.Field.StartsWith(Fields.FailedPrefix, StringComparison.Ordinal) && cell.Value.Span.SequenceEqual(Yes))
        .DistinctBy(cell => cell.Field).Count();

    /// <summary>A node has a run of it that is not draining, and that nobody has deleted or evicted.</summary>
    public bool HasCurrentRun =>
        Admissions.Any(run => !run.IsDraining && run.Run.Epoch.Value >= (Greatest(Fields.LeastEpoch)?.Generation ?? 0));

    /// <summary>It must not repeat, and nobody has deleted or evicted the run that has begun.</summary>
    public bool HasBegunRun => Begun().Any(run => run.Birth.Run.Epoch.Value >= (Greatest(Fields.LeastEpoch)?.Generation ?? 0));

    /// <summary>A run of it ended for good, and its node still tells how.</summary>
    public bool HasEnded
    {
        get
        {
            foreach (var admission in Admissions)
                if (admission.HasEnded) return true;
            return false;
        }
    }

    /// <summary>Of the cells of one field that two nodes may each have made, the one that counts.</summary>
    public Cell? Greatest(string field)
    {
        Cell? greatest = null;
        foreach (var row in slotRows)
            if (row[field] is { } cell && (greatest is not { } held || cell.Overrides(held))) greatest = cell;
        return greatest;
    }

    /// <summary>The containers that were added to a run, the first one first.</summary>
    public ImmutableArray<ReadOnlyMemory<byte>> AddedTo(Epoch run)
    {
        if (slotRows.IsEmpty) return [];
        List<Cell>? found = null;
        foreach (var row in slotRows)
            foreach (var cell in row)
                if (!cell.IsNull && cell.Field.StartsWith(Fields.DebugPrefix, StringComparison.Ordinal)
                    && cell.Field.StartsWith(EphemeralField(run, ""), StringComparison.Ordinal) && Greatest(cell.Field)?.Dot == cell.Dot)
                    (found ??= []).Add(cell);
        return found is null ? [] : [.. found.OrderBy(cell => cell.Stamp).ThenBy(cell => cell.Field, StringComparer.Ordinal)
            .Select(cell => cell.Value)];
    }

    /// <summary>Leaves out the runs that its Job's rules let another follow.</summary>
    ImmutableArray<BegunRun> Begun()
    {
        ImmutableArray<BegunRun> begun = [];
        foreach (var row in slotRows)
            foreach (var cell in row)
                if (BegunRun.Read(row.Uid, cell) is { } run && Greatest($"{Fields.FailedPrefix}{run.Birth.Run.Epoch}") is null)
                    begun = begun.Add(run);
        return begun;
    }

    /// <summary>See <see cref="Fields.Renamed"/>; 0 if it has its first name.</summary>
    public uint Renamed => Greatest(Fields.Renamed)?.Generation ?? 0;

    /// <summary>The cells that count among those whose fields start so, removed ones too.</summary>
    public IEnumerable<Cell> StartingWith(string prefix) => slotRows.SelectMany(row => row.Cells)
        .Where(cell => cell.Field.StartsWith(prefix, StringComparison.Ordinal) && Greatest(cell.Field)?.Dot == cell.Dot);

    public static string EphemeralField(Epoch run, string container) =>
        string.Create(CultureInfo.InvariantCulture, $"{Fields.DebugPrefix}{run.Value}.{container}");

    /// <summary>Writes what is known into the slot that was derived for the pod.</summary>
    public void CopyTo(Slot slot)
    {
        var (least, why, succeeded) = (Epoch.None, RunEnd.Deleted, false);
        SortedSet<Epoch>? failed = null;
        foreach (var row in slotRows)
            foreach (var cell in row)
            {
                if (cell.Field == Fields.LeastEpoch)
                {
                    if (cell.Generation < least.Value) continue;
                    least = new Epoch(cell.Generation);
                    why = cell.Value.Span is [(byte)RunEnd.Evicted, ..] ? RunEnd.Evicted : RunEnd.Deleted;
                }
                else if (cell.IsNull) continue;
                else if (cell.Field == Fields.Succeeded) succeeded = true;
                else if (cell.Field.StartsWith(Fields.FailedPrefix, StringComparison.Ordinal)
                    && uint.TryParse(
                        cell.Field.AsSpan(Fields.FailedPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var epoch))
                    (failed ??= []).Add(new Epoch(epoch));
            }
        var last = LastSummary;
        slot.LeastEpoch = least;
        slot.LeastBecause = why;
        slot.Succeeded = succeeded;
        slot.FailedEpochs = failed is null ? [] : [.. failed];
        slot.IsLost = Loss is not null;
        slot.Begun = Begun();
        slot.Admissions = Admissions;
        slot.GreatestEpoch = Epoch.Max(greatestSeen, failed is null ? Epoch.None : failed.Max);
        // Who restarted has not seen the admissions of before that are gone; whoever called a round for the epoch after them had.
        if (last is not null && RoundSummaryCodec.ReadRun(last[Fields.Round]!.Value.Value).Epoch is { Value: > 0 } called)
            slot.GreatestEpoch = Epoch.Max(slot.GreatestEpoch, new Epoch(called.Value - 1));
    }

    /// <summary>How long a run that somebody ended has by their word; null where they said nothing of it.</summary>
    public TimeSpan? GraceOf(Epoch run)
    {
        TimeSpan? least = null;
        foreach (var row in slotRows)
            if (row[Fields.LeastEpoch] is { Value.Span: [_, .. var text] } cell && run.Value < cell.Generation
                && Deletion.ReadGrace(text) is { } grace && !(least <= grace))
                least = grace;
        return least;
    }

    /// <summary>Whose admission it is; null of a poison row.</summary>
    public static NodeId? ReadNode(Row admission)
    {
        try
        {
            return AdmissionCodec.ReadNode(admission[Fields.Birth]!.Value.Value);
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }

    public static PodId? ReadPod(Row row)
    {
        try
        {
            return PodCodec.ReadSlotBirth(row[Fields.Birth]!.Value.Value);
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }

    /// <summary>The pods that a summary row speaks of; none for a poison row.</summary>
    public static PodId[] PodsOfSummary(Row row)
    {
        if (ReadPod(row) is not { } first || ReadSummary(row) is not { } summary) return [];
        var ranges = RoundSummaryCodec.ReadPods(summary.Cell);
        return ranges.Length == 0
            ? [first]
            : [.. ranges.SelectMany(range => Enumerable.Range(0, range.Count).Select(index => first with { Key = range[index] }))];
    }

    public static RoundSummary? ReadSummary(Row row)
    {
        if (row[Fields.Round] is not { IsNull: false } cell) return null;
        try
        {
            return RoundSummaryCodec.Read(cell.Value);
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }

    /// <summary>In order of uid; in the place of what was held under it.</summary>
    static ImmutableArray<Row> With(ImmutableArray<Row> held, Row one)
    {
        var at = 0;
        while (at < held.Length && held[at].Uid.CompareTo(one.Uid) < 0) at++;
        return at < held.Length && held[at].Uid == one.Uid ? held.SetItem(at, one) : held.Insert(at, one);
    }

    internal static RoundHead HeadOf(Row summary) => RoundSummaryCodec.ReadHead(summary[Fields.Round]!.Value.Value, out _);
}
