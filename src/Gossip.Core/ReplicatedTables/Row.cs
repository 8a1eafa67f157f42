using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>Which table a row belongs to. Numbers are the wire.</summary>
enum RowKind : byte
{
    /// <summary>What should be: a workload, pod, service, node settings, any API object.</summary>
    Object = 1,
    /// <summary>
    /// Facts about one derived pod: least epoch, failed epochs, succeeded. Or about a workload as a whole: how far its rollout is.
    /// </summary>
    Slot = 2,
    /// <summary>One node's promise to run one pod, and how that goes. Written by that node alone.</summary>
    Admission = 3,
    /// <summary>The last round of one pod's auction, under its auctioneer: who bid, who refused and why.</summary>
    Summary = 4,
}

/// <summary>
/// One register of a row: the greatest (generation, stamp, writer) wins, everywhere alike. A field taken out is a
/// cell with an empty value, so that the removal wins too.
/// </summary>
/// <param name="Generation">
/// That of the cell it overwrote plus the write's step, usually 1; or the value itself where the greatest value must win.
/// </param>
readonly record struct Cell(string Field, Dot Dot, uint Generation, Stamp Stamp, ReadOnlyMemory<byte> Value)
{
    public bool IsNull => Value.IsEmpty;

    /// <summary>
    /// The register's order. Source: last-writer-wins registers of Shapiro et al., 2011, with the generation before the clock.
    /// </summary>
    public bool Overrides(in Cell other)
    {
        if (Generation != other.Generation) return Generation > other.Generation;
        if (Stamp != other.Stamp) return Stamp.CompareTo(other.Stamp) > 0;
        return Dot.CompareTo(other.Dot) > 0;
    }
}

/// <summary>
/// The unit of replication: everything alive of one thing, under the dot of the write that created it. It travels
/// whole. Immutable; a merge makes a new one.
/// </summary>
sealed record Row
{
    readonly byte[] bytes;

    /// <param name="cells">In ordinal order of field, each field once. <see cref="Fields.Birth"/> is always there.</param>
    public Row(Uid uid, RowKind kind, ImmutableArray<Cell> cells) : this(uid, kind, cells.AsSpan()) { }

    /// <inheritdoc cref="Row(Uid, RowKind, ImmutableArray{Cell})"/>
    [OverloadResolutionPriority(1)]
    public Row(Uid uid, RowKind kind, ReadOnlySpan<Cell> cells)
    {
        Uid = uid;
        bytes = CellReader.Pack(kind, uid.Birth, cells);
    }

    public Uid Uid { get; }
    public RowKind Kind => (RowKind)bytes[0];

    /// <summary>Read anew at each call: whoever looks at one or goes over them does better without.</summary>
    public ImmutableArray<Cell> Cells
    {
        get
        {
            var cells = ImmutableArray.CreateBuilder<Cell>(Count);
            foreach (var cell in this) cells.Add(cell);
            return cells.MoveToImmutable();
        }
        init => bytes = CellReader.Pack(Kind, Uid.Birth, value.AsSpan());
    }

    public int Count
    {
        get
        {
            var count = 0;
            for (var cells = GetEnumerator(); cells.MoveNext();) count++;
            return count;
        }
    }

    /// <summary>The cell of a field, or null.</summary>
    public Cell? this[string field]
    {
        get
        {
            for (var cells = GetEnumerator(); cells.MoveNext();)
                if (cells.IsOf(field)) return cells.Current;
            return null;
        }
    }

    /// <summary>A hash of which dots are live here: rows with equal marks are equal.</summary>
    public ulong Mark()
    {
        var mark = StableHash.Mix(Uid.Birth.Writer.Value, Uid.Birth.Seq);
        for (var cells = GetEnumerator(); cells.MoveNext();)
            mark ^= StableHash.Mix(StableHash.Of(cells.Name), StableHash.Mix(cells.Dot.Writer.Value, cells.Dot.Seq));
        return mark;
    }

    public CellReader GetEnumerator() => new(bytes, Uid.Birth);
}

/// <summary>The names of cells that the core itself reads.</summary>
static class Fields
{
    /// <summary>What the row is: written once, with the uid's own dot, never overwritten.</summary>
    public const string Birth = "";
    /// <summary>Of an object: a value means it is being deleted (the grace in seconds, as text).</summary>
    public const string Deleting = "life";
    public const string Labels = "metadata.labels";
    public const string Annotations = "metadata.annotations";
    public const string Finalizers = "metadata.finalizers";
    public const string OwnerReferences = "metadata.ownerReferences";
    public const string Replicas = "spec.replicas";

    /// <summary>Of the cluster's Voters object: names of nodes as a JSON array; its generation is the list's version.</summary>
    public const string Voters = "spec.voters";

    /// <summary>Of the same object, followed by # and a voter's position (its name in 0.1.0): what it promised and consented to.</summary>
    public const string VoterPrefix = "voter.";

    /// <summary>Of the same object, if it replaces a lost list: the cluster's id.</summary>
    public const string ClusterId = "gossip.cluster";

    /// <summary>Of the same object: its generation counts the recovery codes that were withdrawn.</summary>
    public const string WithdrawnCodes = "gossip.recovery";
    public const string Skip = "gossip.skip";

    /// <summary>Of an object: counts the writes that raise its generation and that no cell of its desired state counts.</summary>
    public const string Raised = "gossip.generation";

    /// <summary>Of an object that is in a register of the voters: a copy, whose generation is the register's version.</summary>
    public const string Strong = "gossip.strong";
    public const string Template = "spec.template";
    public const string Selector = "spec.selector";
    /// <summary>Of a slot: the generation is the least epoch.</summary>
    public const string LeastEpoch = "least";
    /// <summary>Of a slot: one cell an epoch, <c>failed.3</c>.</summary>
    public const string FailedPrefix = "failed.";
    /// <summary>Of a slot: why a runtime last gave up one of its runs, as text.</summary>
    public const string RuntimeFailure = "runtime-failure";
    /// <summary>Of a slot: its last move to another node.</summary>
    public const string Moved = "moved";
    public const string Succeeded = "succeeded";
    /// <summary>Of a slot: a container that was added to one of its runs, <c>debug.3.NAME</c>; see <c>EphemeralReader</c>.</summary>
    public const string DebugPrefix = "debug.";
    /// <summary>Of a slot: a part of the status that a client wrote to one of its runs; see <c>WrittenStatus</c>.</summary>
    public const string WrittenPrefix = "written.";
    /// <summary>Of a slot: from the epoch that is its generation on, the pod has another name.</summary>
    public const string Renamed = "renamed";
    /// <summary>Of a bare Pod that was updated in place: the hash that it was created with, and that of its present spec.</summary>
    public const string Identity = "gossip.identity";
    /// <summary>Of a slot of a Job: its completion failed for good.</summary>
    public const string Lost = "lost";
    /// <summary>Of a workload's own facts: how far its rollout is. The generation is the number of pods that were moved so far.</summary>
    public const string Rollout = "rollout";
    /// <summary>Of a Job's own facts: that it is over.</summary>
    public const string Ended = "ended";
    /// <summary>Of a CronJob's own facts: the generation is the minute since 1970 of its last tick, the value its second.</summary>
    public const string Ticked = "ticked";
    /// <summary>Of a CronJob's own facts: its last tick while <see cref="Ticked"/> lies in the future. See <c>CronTicks</c>.</summary>
    public const string Rewound = "rewound";
    /// <summary>Of a CronJob's own facts: the generation is the second since 1970 at which a Job of it last succeeded.</summary>
    public const string LastSuccess = "last-success";
    /// <summary>Of an object's own facts: the last event that its controller reported.</summary>
    public const string Event = "event";
    /// <summary>Of an admission: the LimitRange defaults that its pod got.</summary>
    public const string Defaults = "defaults";
    /// <summary>Of a Job: which CronJob made it.</summary>
    public const string Cron = "gossip.cron";
    /// <summary>Of a Job that must not overlap with others of its CronJob: that CronJob's name.</summary>
    public const string Exclusive = "gossip.exclusive";
    /// <summary>Of a placement: the key of the run lock that it holds or asks for.</summary>
    public const string RunLock = "lock";
    /// <summary>Of a slot, followed by a placement's uid: that run of a pod that must not repeat may have started.</summary>
    public const string BegunPrefix = "begun.";
    /// <summary>Of a claim, followed by a keeper's id and a time: the name of the PersistentVolume that it gave, as JSON.</summary>
    public const string Volume = "gossip.volume";

    /// <summary>Of a claim, followed by a node's id: that node bound it.</summary>
    public const string BoundPrefix = "gossip.bound.";

    /// <summary>Of a claim: the retention policy of the StatefulSet that uses it.</summary>
    public const string Retention = "gossip.retention";

    /// <summary>Of an admission: how the pod does.</summary>
    public const string Status = "status";
    /// <summary>Of a summary: the last round.</summary>
    public const string Round = "round";

    /// <summary>Of an object, followed by a field, a dot and 16 hex digits: one element of a map or set.</summary>
    public const string ElementPrefix = "gossip.element.";

    /// <summary>The map or set that a cell holds an element of; null for any other cell.</summary>
    public static string? FieldOfElement(string cell) =>
        cell.Length > ElementPrefix.Length + 17 && cell.StartsWith(ElementPrefix, StringComparison.Ordinal)
            ? cell[ElementPrefix.Length..^17]
            : null;

    /// <summary>Of an object, followed by a field: that field's value as plain or compressed bytes. See <c>PackedData</c>.</summary>
    public const string PackedPrefix = "gossip.packed.";

    /// <summary>The field whose value a cell holds in packed form; null for any other cell.</summary>
    public static string? FieldOfPacked(string cell) =>
        cell.StartsWith(PackedPrefix, StringComparison.Ordinal) ? cell[PackedPrefix.Length..] : null;

    /// <summary>Whether a cell of an object is Gossip's own bookkeeping.</summary>
    public static bool IsInternal(string cell) =>
        cell.StartsWith("gossip.", StringComparison.Ordinal) || cell.StartsWith(VoterPrefix, StringComparison.Ordinal);
}

/// <summary>What happened to a row. <paramref name="Before"/> is null for a new one, <paramref name="After"/> for a removed one.</summary>
readonly record struct RowChange(Uid Uid, RowKind Kind, Row? Before, Row? After);
