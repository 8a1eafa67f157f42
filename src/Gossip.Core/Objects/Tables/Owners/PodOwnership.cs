using System.Buffers;
using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Rollouts;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables.Owners;

/// <summary>Who controls a derived pod. The numbers are stored.</summary>
enum PodControl : byte
{
    /// <summary>The workload that it derives from.</summary>
    Workload,

    /// <summary>Nobody: it was orphaned or released. Deleting it ends it for good.</summary>
    None,

    /// <summary>The ReplicaSet that an orphaned Deployment left. A deleted pod is replaced.</summary>
    ReplicaSet,
}

/// <summary>
/// The owners of a derived pod, where they are not just its workload. All records of a workload are one cell of its row. So they arrive
/// together with its deletion, and no node ever stops a pod because it has not heard yet that the pod was orphaned.
/// </summary>
/// <param name="TemplateJson">The pod may outlive the workload's own copy.</param>
/// <param name="Since">The run that was current when this was written.</param>
sealed record PodOwnership(PodId Pod, PodTemplate Template, ReadOnlyMemory<byte> TemplateJson, Epoch Since, PodControl Control)
{
    public const string Field = "gossip.owners";

    public static readonly ImmutableSortedDictionary<PodId, PodOwnership> Empty = ImmutableSortedDictionary<PodId, PodOwnership>.Empty;

    const int TemplateFields = 2, PodFields = 5, MaxCount = 2 * WorkloadSpec.ReplicasMax;

    /// <summary>The owner references that users gave it, as a JSON array; empty for none.</summary>
    public ReadOnlyMemory<byte> Owners { get; init; }

    /// <summary>Those that it was released with. A later run starts with them, so it does not return to its Services.</summary>
    public Labels? Labels { get; init; }

    public bool IsReleased => Control != PodControl.Workload;

    /// <summary>A slot's record, or a new one. Null if the workload no longer has the pod's template.</summary>
    public static PodOwnership? Of(CatalogObject workload, Slot slot)
    {
        if (slot.Ownership is { } known) return known;
        var (template, json) = workload.Spec?.Template is { } present && present.Hash == slot.Id.Template
            ? (present, workload.Json(Fields.Template))
            : Revisions.Find(workload.Revisions, slot.Id.Template) is { } old ? (old.Template, old.Json) : (null, default);
        return template is null ? null : new PodOwnership(slot.Id, template, json, slot.LatestEpoch, PodControl.Workload);
    }

    /// <summary>The cells to write with a workload's deletion. Pods that have other owners stay, and with orphaning all do.</summary>
    public static List<(string, ReadOnlyMemory<byte>)> CellsAtDeletion(CatalogObject workload, bool orphans)
    {
        if (workload.IsDeleting || (!orphans && workload.Ownerships.IsEmpty)) return [];
        if (ObjectKinds.WorkloadOf(workload.Name) is not { } kind || kind is PodKind) return [];
        var control = orphans && kind is DeploymentKind ? PodControl.ReplicaSet : PodControl.None;
        var staying =
            from slot in workload.Slots
            where slot.Ownership is not { IsReleased: true } && slot is { IsDesired: true, Forbidden: null }
            where orphans || slot.Ownership is not null
            select Of(workload, slot) is { } record ? record with { Control = control } : null;
        // A needless write could overwrite a release that another node has just made.
        if (!orphans && !staying.Any()) return [];
        List<(string, ReadOnlyMemory<byte>)> cells = [CellWith(workload, staying.OfType<PodOwnership>())];
        if (orphans && workload.Adopted is not null) cells.Add((AdoptedSet.Field, default));
        return cells;
    }

    /// <summary>The cell after some records have changed. Records of pods that are gone are dropped.</summary>
    public static (string, ReadOnlyMemory<byte>) CellWith(CatalogObject workload, IEnumerable<PodOwnership> changed)
    {
        var records = workload.Slots.Select(slot => slot.Ownership).OfType<PodOwnership>().ToImmutableSortedDictionary(r => r.Pod, r => r)
            .SetItems(changed.Select(record => KeyValuePair.Create(record.Pod, record)))
            .Values.Where(record => record.IsReleased || !record.Owners.IsEmpty).ToArray();
        return (Field, records.Length == 0 ? default(ReadOnlyMemory<byte>) : Write(records));
    }

    public static ImmutableSortedDictionary<PodId, PodOwnership> Read(CatalogObject workload)
    {
        if (workload.Json(Field) is not { IsEmpty: false } cell) return Empty;
        var records = Empty.ToBuilder();
        try
        {
            var reader = new MessagePackReader(cell);
            for (var templates = Codec.ReadCount(ref reader, MaxCount, Field); templates > 0; templates--)
            {
                var fields = Codec.ReadArray(ref reader, TemplateFields, Field);
                var json = ReadBytes(ref reader);
                var template = TemplateOf(workload, json);
                for (var pods = Codec.ReadCount(ref reader, MaxCount, Field); pods > 0; pods--)
                    if (ReadPod(ref reader, workload.Uid, template, json) is { } record) records[record.Pod] = record;
                Codec.SkipRest(ref reader, fields - TemplateFields);
            }
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            // What was read until here stands.
        }
        return records.ToImmutable();
    }

    static PodOwnership? ReadPod(ref MessagePackReader reader, Uid workload, PodTemplate? template, byte[] json)
    {
        var fields = Codec.ReadArray(ref reader, PodFields, Field);
        var (key, since, control) = (new SlotKey(reader.ReadUInt64()), new Epoch(reader.ReadUInt32()), (PodControl)reader.ReadByte());
        var owners = ReadBytes(ref reader);
        var labels = reader.TryReadNil() ? null : ReadLabels(ref reader);
        Codec.SkipRest(ref reader, fields - PodFields);
        return template is null ? null
            : new(new PodId(workload, key, template.Hash), template, json, since, control) { Owners = owners, Labels = labels };
    }

    static Labels ReadLabels(ref MessagePackReader reader)
    {
        List<KeyValuePair<string, string>> pairs = [];
        for (var left = Codec.ReadCount(ref reader, MaxCount, Field) / 2; left > 0; left--)
            pairs.Add(new(Codec.ReadText(ref reader, Limits.ObjectBytes, Field), Codec.ReadText(ref reader, Limits.ObjectBytes, Field)));
        return Gossip.Labels.Of(pairs);
    }

    static byte[] ReadBytes(ref MessagePackReader reader) => reader.ReadBytes() is { } bytes ? bytes.ToArray() : [];

    /// <summary>An instance that was read before is preferred, so that the pod keeps its slot.</summary>
    static PodTemplate? TemplateOf(CatalogObject workload, byte[] json)
    {
        if (PodTemplateReader.TryRead(json, out _) is not { } read) return null;
        return workload.Spec?.Template is { } present && present.Hash == read.Hash ? present
            : workload.Ownerships.Values.FirstOrDefault(record => record.Pod.Template == read.Hash)?.Template
                ?? ObjectKinds.WorkloadOf(workload.Name)!.Complete(read, workload.Json);
    }

    static byte[] Write(PodOwnership[] records)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        var templates = records.ToLookup(record => record.Pod.Template);
        writer.WriteArrayHeader(templates.Count);
        foreach (var pods in templates)
        {
            writer.WriteArrayHeader(TemplateFields);
            writer.Write(pods.First().TemplateJson.Span);
            writer.WriteArrayHeader(pods.Count());
            foreach (var record in pods) record.Write(ref writer);
        }
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(PodFields);
        writer.Write(Pod.Key.Value);
        writer.Write(Since.Value);
        writer.Write((byte)Control);
        writer.Write(Owners.Span);
        if (Labels is null) writer.WriteNil();
        else writer.WriteArrayHeader(2 * Labels.Count);
        foreach (var (key, value) in Labels ?? Gossip.Labels.Empty)
        {
            writer.Write(key);
            writer.Write(value);
        }
    }
}
