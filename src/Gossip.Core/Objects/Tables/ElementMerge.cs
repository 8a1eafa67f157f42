using System.Globalization;
using System.Text;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>
/// Merges maps and sets by element. The field's own cell still holds the whole value. An edit also
/// writes one cell for each element that it adds, changes or removes, and a reader applies those cells to whichever whole value won.
/// An element that a write only carried along has no new cell, so it cannot undo a concurrent removal.
/// </summary>
static class ElementMerge
{
    /// <summary>Past this many cells, an edit of a new element replaces the whole field instead.</summary>
    public const int MaxCells = 512;

    /// <param name="Json">For a map, <c>"key":value</c>.</param>
    readonly record struct Element(string Key, string Json);

    /// <summary>How a field's elements are identified.</summary>
    /// <param name="Keys">The members that identify an object in a list. Null for a map, empty for a list of strings.</param>
    sealed record Shape(string[]? Keys)
    {
        public static readonly Shape Map = new((string[]?)null), Strings = new([]), ByName = new(["name"]), ByUid = new(["uid"]),
            Subjects = new(["kind", "namespace", "name"]), Taints = new(["key", "effect"]);
    }

    /// <summary>Null for a field that is merged as a whole.</summary>
    static Shape? ShapeOf(string kind, string field) => (kind, field) switch
    {
        (_, Fields.Labels or Fields.Annotations) or (ResourceQuotaKind.Kind, "spec.hard") => Shape.Map,
        (_, Fields.Finalizers) => Shape.Strings,
        (_, Fields.OwnerReferences) => Shape.ByUid,
        ("RoleBinding" or "ClusterRoleBinding", "subjects") => Shape.Subjects,
        (ServiceAccountKind.Kind, "secrets" or "imagePullSecrets") => Shape.ByName,
        (NodeKind.Kind, "spec.taints") => Shape.Taints,
        _ => null,
    };

    /// <summary>Whether a field is merged by element in some kind that the core only stores.</summary>
    public static bool MayMerge(string field) => (ShapeOf("RoleBinding", field) ?? ShapeOf(ServiceAccountKind.Kind, field)) is not null;

    /// <summary>The cells to write together with a field's new value.</summary>
    /// <param name="mayReplaceWhole">False for a write that keeps the generation, because it cannot override earlier elements.</param>
    public static List<(string, ReadOnlyMemory<byte>)> CellsFor(
        CatalogObject stored, string field, ReadOnlyMemory<byte> json, bool mayReplaceWhole = true)
    {
        if (ShapeOf(stored.Name.Kind, field) is not { } shape) return [];
        if (Parse(shape, stored.Json(field)) is not { } before || Parse(shape, json) is not { } after) return [];
        var (old, wanted) = (ByCell(field, before), ByCell(field, after));
        // Existing cells override the old value here: after a write by release 0.1.0 they may be stale, and this write revives them.
        var recorded = ElementCells(stored.Row, field).ToDictionary(cell => cell.Field, cell => Read(shape, cell)?.Json);
        var changed = old.Keys.Union(wanted.Keys).Union(recorded.Keys).Where(name =>
            old.GetValueOrDefault(name) != wanted.GetValueOrDefault(name)
            || (recorded.TryGetValue(name, out var said) && said != wanted.GetValueOrDefault(name))).ToList();
        // Elements that came with a whole value need a cell now, or they would look removed.
        changed.AddRange(Forgotten(stored.Row, field, wanted.Keys).Except(changed).ToList());
        // Even a write that only reorders needs a cell: see IsByElement.
        if (changed.Count == 0) changed.Add(CellName(field, 0));
        var added = changed.Count(name => !recorded.ContainsKey(name));
        var isFull = added > 0 && added + stored.Row.Cells.Count(cell => Fields.FieldOfElement(cell.Field) is not null) > MaxCells;
        if (isFull && mayReplaceWhole) return [];
        return changed.ConvertAll(name => (name, wanted.TryGetValue(name, out var element) ? Write(shape, [element]) : default));
    }

    /// <summary>The fields whose merged value differs from their own cell. Null if none does, as without concurrent writes.</summary>
    public static Dictionary<string, ReadOnlyMemory<byte>>? Resolve(string kind, Row row)
    {
        Dictionary<string, ReadOnlyMemory<byte>>? merged = null;
        string? last = null;
        for (var cells = row.GetEnumerator(); cells.MoveNext();)
        {
            if (!cells.Name.StartsWith("gossip."u8)) continue; // saves decoding the name
            if (Fields.FieldOfElement(cells.Current.Field) is not { } field || field == last) continue;
            last = field;
            if (ShapeOf(kind, field) is { } shape && Resolve(row, field, shape) is { } json) (merged ??= [])[field] = json;
        }
        return merged;
    }

    /// <summary>Whether the field's last write recorded its elements. Its cells share a generation, so they win together.</summary>
    public static bool IsByElement(Row row, string field) =>
        row[field] is { } whole && ElementCells(row, field).Any(cell => cell.Dot == whole.Dot);

    /// <summary>The cell name of each element that the object has.</summary>
    public static IEnumerable<string> NamesIn(CatalogObject stored)
    {
        foreach (var cell in stored.Row.Cells)
            if (ShapeOf(stored.Name.Kind, cell.Field) is { } shape)
                foreach (var element in Parse(shape, stored.ValueOf(cell)) ?? []) yield return CellName(cell.Field, element);
    }

    /// <summary>The key of the element in a cell, such as a label's name. Null if the cell records a removal.</summary>
    public static string? KeyOf(string kind, Cell cell) =>
        Fields.FieldOfElement(cell.Field) is { } field && ShapeOf(kind, field) is { } shape ? Read(shape, cell)?.Key : null;

    static ReadOnlyMemory<byte>? Resolve(Row row, string field, Shape shape)
    {
        var whole = row[field] ?? default;
        if (Parse(shape, whole.Value) is not { } elements) return null;
        // A write of only the whole value overrides the element cells that came before it.
        var minGeneration = IsByElement(row, field) ? 0 : whole.Generation;
        var current = ByCell(field, elements);
        var forgotten = minGeneration == 0 ? Forgotten(row, field, current.Keys).ToHashSet() : [];
        var isChanged = forgotten.Count > 0 && elements.RemoveAll(element => forgotten.Contains(CellName(field, element))) > 0;
        foreach (var cell in ElementCells(row, field))
        {
            var element = Read(shape, cell);
            if (cell.Generation < minGeneration || element?.Json == current.GetValueOrDefault(cell.Field)) continue;
            isChanged = true;
            var at = elements.FindIndex(other => CellName(field, other) == cell.Field);
            elements.RemoveAll(other => CellName(field, other) == cell.Field);
            if (element is { } added) elements.Insert(at < 0 ? elements.Count : at, added);
        }
        if (!isChanged) return null;
        return elements.Count == 0 ? ReadOnlyMemory<byte>.Empty : Write(shape, elements.Select(element => element.Json));
    }

    /// <summary>Those that have no cell, and did not exist when removals were forgotten. A concurrent write has carried them.</summary>
    static IEnumerable<string> Forgotten(Row row, string field, IEnumerable<string> names)
    {
        if (!ForgottenKeys.AreIn(row)) return [];
        var lists = ForgottenKeys.In(row).ToList();
        return names.Except(ElementCells(row, field).Select(cell => cell.Field))
            .Where(name => lists.Exists(one => !one.ListsElement(name)));
    }

    static IEnumerable<Cell> ElementCells(Row row, string field) => row.Cells.Where(cell => Fields.FieldOfElement(cell.Field) == field);

    /// <summary>Of two list items with one key, the first.</summary>
    static Dictionary<string, string> ByCell(string field, List<Element> elements)
    {
        var byCell = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var element in elements) byCell.TryAdd(CellName(field, element), element.Json);
        return byCell;
    }

    /// <summary>By hash, because a key may be longer than a cell's name.</summary>
    static string CellName(string field, Element element) => CellName(field, StableHash.Of(element.Key));

    static string CellName(string field, ulong hash) =>
        string.Create(CultureInfo.InvariantCulture, $"{Fields.ElementPrefix}{field}.{hash:x16}");

    /// <summary>An element's cell holds a map or list with just that element.</summary>
    static Element? Read(Shape shape, Cell cell) => Parse(shape, cell.Value) is [var element] ? element : null;

    /// <summary>Null if the value does not have the shape.</summary>
    static List<Element>? Parse(Shape shape, ReadOnlyMemory<byte> json)
    {
        if (json.IsEmpty) return [];
        try
        {
            using var document = JsonDocument.Parse(json);
            var root = document.RootElement;
            if (root.ValueKind != (shape.Keys is null ? JsonValueKind.Object : JsonValueKind.Array)) return null;
            return shape.Keys is { } keys
                ? [.. root.EnumerateArray().Select(item => new Element(KeyOf(item, keys), item.GetRawText()))]
                : [.. root.EnumerateObject().Select(pair => new Element(pair.Name, pair.ToString()))];
        }
        catch (Exception broken) when (JsonTexts.IsBroken(broken))
        {
            return null;
        }
    }

    static string KeyOf(JsonElement item, string[] keys) => keys.Length == 0 || item.ValueKind != JsonValueKind.Object
        ? JsonTexts.Scalar(item)
        : string.Join('/', keys.Select(key => JsonTexts.Text(item, key)));

    static ReadOnlyMemory<byte> Write(Shape shape, IEnumerable<string> elements) =>
        Encoding.UTF8.GetBytes(shape.Keys is null ? $"{{{string.Join(',', elements)}}}" : $"[{string.Join(',', elements)}]");
}
