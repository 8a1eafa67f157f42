using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Jobs;
using Gossip.Core.Tables.Owners;
using Gossip.Core.Tables.Rollouts;

namespace Gossip.Core.Tables;

/// <summary>An object as the catalog holds it. Mutable, owned by <see cref="Catalog"/>.</summary>
sealed class CatalogObject
{
    Dictionary<string, ReadOnlyMemory<byte>>? merged; // see ElementMerge.Resolve; never enumerated

    public required Uid Uid { get; init; }
    public required ObjectBirth Birth { get; init; }
    public Row Row { get; private set; } = null!;
    public ObjectName Name => Birth.Name;

    /// <summary>Its <c>metadata.uid</c>.</summary>
    public string ShownUid => Strong?.Uid.ToString() ?? Uid.Shown(Birth.IsSinceV6);

    public Stamp CreatedAt => Row[Fields.Birth]!.Value.Stamp;
    public bool IsDeleting { get; private set; }
    public Deletion? Deletion => Tables.Deletion.Of(Row[Fields.Deleting]);

    /// <summary>Somebody wants to do something before it is gone: it stays until they have taken their names out of the list.</summary>
    public bool HasFinalizers => Json(Fields.Finalizers) is { IsEmpty: false } list && !list.Span.SequenceEqual("[]"u8);

    public ImmutableArray<string> Finalizers => JsonTexts.TryParse(Json(Fields.Finalizers)) is { ValueKind: JsonValueKind.Array } list
        ? [.. list.EnumerateArray().Select(JsonTexts.Scalar)]
        : [];

    /// <summary>Another object of the name counts instead: this one derives nothing.</summary>
    public bool NameConflict { get; internal set; }

    /// <summary>The number of the change that touched it last (<see cref="SlotTable.Version"/>).</summary>
    public ulong Version { get; internal set; }

    /// <summary>What it derives, when it is a workload.</summary>
    public WorkloadSpec? Spec { get; internal set; }

    public int DesiredPods => Spec?.Keys.Count ?? 0;

    /// <summary>The templates that it keeps, in order of number; none while its template never changed.</summary>
    public ImmutableArray<Revision> Revisions { get; internal set; } = [];

    /// <summary>Whether it is the present template or a kept revision.</summary>
    public bool HasTemplate(ulong hash) => Spec?.Template?.Hash == hash || Rollouts.Revisions.Find(Revisions, hash) is not null;

    /// <summary>How far its pods are on their way to its present template; null while nobody has led them anywhere.</summary>
    public Rollout? Rollout { get; private set; }

    /// <summary>Its present template has been available. A first template is recorded so only if it has an idle timeout.</summary>
    public bool IsRolledOut => Rollout is { IsWhole: true } rollout && rollout.Target == Spec?.Template?.Hash;

    /// <summary>Null for a workload that never sleeps. Written by <see cref="WorkloadReader"/>.</summary>
    public TimeSpan? IdleTimeout { get; internal set; }

    public SleepState Sleep { get; private set; } = SleepState.Initial;
    public bool MaySleep => IdleTimeout is not null && DesiredPods > 0;
    public bool IsAsleep => Sleep.Phase == SleepPhase.Asleep;

    /// <summary>The last usable versions of objects that its pods need to wake. Only in this node's memory. Looked up only.</summary>
    public Dictionary<ObjectName, CatalogObject>? RemovedConfig { get; set; }

    /// <summary>Its version is proven, and connections wait for its pods. So its sleep is no loss to those who depend on it.</summary>
    public bool ServesOnDemand => MaySleep && IsRolledOut && Sleep.Obstacle.Length == 0;

    /// <summary>Of a workload: its pods that have other owners, or none. Written by <see cref="OwnershipBook"/>.</summary>
    public ImmutableSortedDictionary<PodId, PodOwnership> Ownerships { get; internal set; } = PodOwnership.Empty;

    /// <summary>Null unless it is a workload that has adopted something. Written by <see cref="OwnershipBook"/>.</summary>
    public AdoptedSet? Adopted { get; internal set; }

    /// <summary>Of a Job: that it is over; null while it is not.</summary>
    public JobEnd? End { get; private set; }

    /// <summary>Of a CronJob: the time for which its last Job was made; null while there is none.</summary>
    public WallTime? LastTick { get; private set; }

    /// <summary>Of a CronJob: when a Job of it last succeeded; null while none has.</summary>
    public WallTime? LastSuccess { get; private set; }

    /// <summary>What its keeper says of it as a whole, which may be here before it.</summary>
    internal void Take(PodFacts? own)
    {
        Rollout = Rollouts.Rollout.Read(own?.Greatest(Fields.Rollout));
        var placements = Sleep.Placements.Reread(own?.Greatest(KeptPlacements.Field));
        Sleep = SleepState.Read(own?.Greatest(SleepState.Field));
        if (placements != Sleep.Placements) Sleep = Sleep with { Placements = placements };
        End = JobEnd.Read(own?.Greatest(Fields.Ended));
        LastTick = CronTicks.Last(own?.Greatest(Fields.Ticked), own?.Greatest(Fields.Rewound));
        LastSuccess = own?.Greatest(Fields.LastSuccess) is { } success ? new WallTime(1000L * success.Generation) : null;
    }

    /// <summary>Every slot of it that lives, in order of id; wanted or not.</summary>
    internal SortedSlots Slots { get; } = new();

    /// <summary>Of the slot that it got last, for the next one to share.</summary>
    internal SlotShape? LastShape { get; set; }

    /// <summary>What a register of the voters had when this copy was made; null for other objects.</summary>
    public StrongObject? Strong { get; private set; }

    /// <summary>The register's version by then; 0 for other objects.</summary>
    public uint Count { get; private set; }

    internal void Take(Row row)
    {
        Row = row;
        IsDeleting = row[Fields.Deleting] is { IsNull: false };
        merged = ElementMerge.Resolve(Name.Kind, row);
        foreach (var (path, json) in PackedData.Unpack(ObjectKinds.Of(Name), row)) (merged ??= [])[path] = json;
        if (!Birth.IsCopy || row[Fields.Strong] is not { } copy || copy.Generation == Count) return;
        (Strong, Count) = (StrongObject.Read(copy.Value), copy.Generation);
    }

    public ReadOnlyMemory<byte> Json(string path) => Strong?.Json(path) ?? (Row[path] is { } cell ? ValueOf(cell) : default);

    /// <summary>A cell's value; for a map or set, with the elements of concurrent writes merged in. Empty for a removed field.</summary>
    public ReadOnlyMemory<byte> ValueOf(in Cell cell) =>
        merged is not null && merged.TryGetValue(cell.Field, out var json) ? json : cell.Value;

    /// <summary>Every field that has a value.</summary>
    public IEnumerable<ObjectField> Values()
    {
        if (Strong is not null) return Strong.Fields;
        List<ObjectField> fields = [];
        foreach (var cell in Row)
            if (ValueOf(cell) is { IsEmpty: false } json) fields.Add(new ObjectField(cell.Field, json));
        return fields;
    }
}
