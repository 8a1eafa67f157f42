using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Rollouts;

/// <summary>
/// The templates that a workload keeps. They are cells of its own row, written together with the change of the template: so no node
/// ever knows of the new template and not of the old one, whose pods still run.
/// </summary>
static class Revisions
{
    /// <summary>A cell is <c>gossip.revision.NN</c>. NN follows from the template, so that two partitions seldom take the same.</summary>
    public const string Prefix = "gossip.revision.";

    /// <summary>Cells of revisions that are gone stay as empty ones: 64 of 60 bytes at most.</summary>
    const int CellsMax = 64;

    /// <summary>As many as there are cells, with room for those whose pods still run.</summary>
    public const int KeptMost = CellsMax / 2;

    const int CauseMax = 1024;
    const int CellFields = 4;
    const string CauseAnnotation = "kubernetes.io/change-cause";

    /// <summary>In order of number. A cell that cannot be read is none.</summary>
    /// <param name="known">Templates that were read already: the same one stands for the same pods.</param>
    /// <param name="complete">Adds what the workload's kind gives to its pods, to a template that is not among those.</param>
    public static ImmutableArray<Revision> Read(Row row, Func<PodTemplate, PodTemplate> complete, params ReadOnlySpan<PodTemplate?> known)
    {
        List<(Revision Revision, Stamp At)>? found = null;
        foreach (var cell in row)
        {
            if (cell.IsNull || !cell.Field.StartsWith(Prefix, StringComparison.Ordinal)) continue;
            if (Read(cell, complete, known) is { } revision) (found ??= []).Add((revision, cell.Stamp));
        }
        if (found is null) return [];
        found.Sort(static (one, other) => one.Revision.Number != other.Revision.Number
            ? one.Revision.Number.CompareTo(other.Revision.Number)
            : one.At.CompareTo(other.At));
        var numbered = ImmutableArray.CreateBuilder<Revision>(found.Count);
        foreach (var (revision, _) in found) // two partitions may have given one number twice
            numbered.Add(numbered.Count == 0 || revision.Number > numbered[^1].Number
                ? revision
                : revision with { Number = numbered[^1].Number + 1 });
        return numbered.MoveToImmutable();
    }

    /// <summary>
    /// Adds the present template if its cell was lost: one node can prune a revision while another rolls back to it. The next change of
    /// the template writes it again.
    /// </summary>
    public static ImmutableArray<Revision> WithPresent(ImmutableArray<Revision> stored, Row row, PodTemplate? present)
    {
        if (stored.IsEmpty || present is null || Find(stored, present.Hash) is not null || row[Fields.Template] is not { } cell)
            return stored;
        var number = stored[^1].Number + 1;
        return stored.Add(new Revision(number, number, present, cell.Value, "", Cell: "") { CreatedAt = cell.Stamp });
    }

    /// <summary>
    /// The cells that a change of the template writes besides it: the old and the new revision, and those that are too old.
    /// </summary>
    /// <param name="next">The new template.</param>
    /// <param name="json">The same as it was sent.</param>
    /// <param name="keeps">How many old ones stay for the user to go back to. Those that pods still have stay anyway.</param>
    public static IEnumerable<(string Cell, ReadOnlyMemory<byte> Value)> Change(
        CatalogObject workload, PodTemplate next, ReadOnlyMemory<byte> json, int keeps)
    {
        if (workload.Spec?.Template is not { } present || present.Hash == next.Hash) yield break;
        var known = workload.Revisions;
        var latest = known.IsEmpty ? 1 : known[^1].Number;
        var taken = known.Select(revision => revision.Cell).ToHashSet(StringComparer.Ordinal);
        var old = Find(known, present.Hash) ?? new Revision(latest, latest, present, default, "", Cell: "");
        var oldCell = old.Cell.Length > 0 ? old.Cell : FreeCell(present, taken);
        yield return (oldCell, Write(old.Number, old.First, CauseOf(workload), workload.Json(Fields.Template), old.CreatedAt));
        taken.Add(oldCell);
        var again = Find(known, next.Hash);
        yield return (again?.Cell ?? FreeCell(next, taken), Write(latest + 1, again?.First ?? latest + 1, "", json, again?.CreatedAt));
        var others = known.Where(revision => revision != old && revision != again).ToArray();
        var inUse = Cohorts.Of(workload).Select(cohort => cohort.Template.Hash).ToHashSet();
        foreach (var outdated in others.Take(Math.Max(0, others.Length + 1 - Math.Min(keeps, KeptMost))))
            if (!inUse.Contains(outdated.Template.Hash)) yield return (outdated.Cell, default);
    }

    /// <summary>The old revisions beyond the history limit that no pod has, of a workload whose rollout is complete.</summary>
    public static IEnumerable<Revision> Surplus(CatalogObject workload) => workload.Revisions
        .Where(revision => revision.Template.Hash != workload.Spec?.Template?.Hash)
        .SkipLast(Math.Min(RolloutRules.HistoryOf(workload.Json), KeptMost))
        .Where(revision => !HasPods(workload, revision.Template.Hash));

    static bool HasPods(CatalogObject workload, ulong template) =>
        workload.Slots.Any(slot => slot.Id.Template == template && (slot.IsDesired || slot.Admissions.Any(one => !one.HasEnded)))
        || (workload.IsAsleep && workload.Sleep.Placements.All.Any(kept => kept.Template == template));

    public static Revision? Find(ImmutableArray<Revision> revisions, ulong template)
    {
        foreach (var revision in revisions)
            if (revision.Template.Hash == template) return revision;
        return null;
    }

    /// <summary>What the user says of the present template.</summary>
    public static string CauseOf(CatalogObject workload)
    {
        if (workload.Json(Fields.Annotations) is not { IsEmpty: false } json) return "";
        try
        {
            using var document = JsonDocument.Parse(json);
            return JsonTexts.Text(document.RootElement, CauseAnnotation) ?? "";
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return "";
        }
    }

    static string FreeCell(PodTemplate template, HashSet<string> taken)
    {
        var cell = "";
        for (var i = 0UL; i < CellsMax; i++)
        {
            cell = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{(template.Hash + i) % CellsMax:00}");
            if (!taken.Contains(cell)) break;
        }
        return cell;
    }

    /// <param name="createdAt">Null for the time of this write.</param>
    static byte[] Write(uint number, uint first, string cause, ReadOnlyMemory<byte> json, Stamp? createdAt)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(CellFields + 1);
        writer.Write(number);
        writer.Write(first);
        Codec.WriteText(ref writer, cause, CauseMax);
        writer.Write(json.Span);
        if (createdAt is { } stamp) writer.Write(stamp.Value);
        else writer.WriteNil();
        writer.Flush();
        return buffer.Written.ToArray();
    }

    static Revision? Read(in Cell cell, Func<PodTemplate, PodTemplate> complete, ReadOnlySpan<PodTemplate?> known)
    {
        try
        {
            var reader = new MessagePackReader(cell.Value);
            var fields = Codec.ReadArray(ref reader, CellFields, "revision");
            var (number, first) = (reader.ReadUInt32(), reader.ReadUInt32());
            var cause = Codec.ReadText(ref reader, CauseMax, "revision.cause");
            if (reader.ReadBytes() is not { } bytes) return null;
            var json = System.Buffers.BuffersExtensions.ToArray(bytes);
            if (PodTemplateReader.TryRead(json, out _) is not { } read) return null;
            var template = complete(read);
            foreach (var one in known)
                if (one?.Hash == template.Hash) template = one;
            var createdAt = fields == CellFields ? Stamp.Zero : reader.TryReadNil() ? cell.Stamp : new Stamp(reader.ReadUInt64());
            return new Revision(number, first, template, json, cause, cell.Field) { CreatedAt = createdAt };
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }
}
