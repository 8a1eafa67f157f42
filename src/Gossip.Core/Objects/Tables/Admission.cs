using System.Buffers.Binary;
using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>
/// A placement as the tables hold it. Every node has one for each pod, so it keeps only what is asked all the time, and reads the rest
/// from its row. Immutable.
/// </summary>
sealed class Admission
{
    readonly AdmissionShape shape;
    readonly SlotKey key;
    readonly uint epoch, tag;
    readonly StatusSummary summary;

    /// <summary>Null until somebody needs more than the summary.</summary>
    AdmissionStatus? status;

    /// <summary>One that no table has.</summary>
    public Admission(Uid uid, AdmissionBirth birth, AdmissionStatus status)
        : this(RowOf(uid, birth), birth, StatusSummary.Of(status), neighbour: null) => this.status = status;

    Admission(Row row, AdmissionBirth birth, StatusSummary summary, Admission? neighbour)
    {
        Row = row;
        shape = AdmissionShape.Of(birth, neighbour?.shape);
        key = birth.Run.Pod.Key;
        epoch = birth.Run.Epoch.Value;
        tag = birth.Tag;
        this.summary = summary;
    }

    Admission(Admission before, Row row, StatusSummary summary)
    {
        Row = row;
        shape = before.shape;
        key = before.key;
        epoch = before.epoch;
        tag = before.tag;
        this.summary = summary;
    }

    Row Row { get; }

    ReadOnlyMemory<byte> BirthCell => Row[Fields.Birth]!.Value.Value;

    /// <summary>The uid of the pod.</summary>
    public Uid Uid => Row.Uid;

    /// <summary>The node that admitted it.</summary>
    public NodeId Node => shape.Node;

    /// <summary>The pod and the epoch of its run.</summary>
    public PodRun Run => new(new PodId(shape.Workload, key, shape.Template), new Epoch(epoch));

    /// <summary>When it was admitted.</summary>
    public Stamp AdmittedAt => AdmissionCodec.ReadAdmittedAt(BirthCell);

    /// <summary>The pod's priority at its admission.</summary>
    public int Priority => shape.Priority;

    /// <summary>Whether the newest of two admissions stays, in place of the oldest.</summary>
    public bool KeepsNewest => shape.KeepsNewest;

    /// <inheritdoc cref="AdmissionBirth.IsMove"/>
    internal bool IsMove => shape.IsMove;

    internal RunIdentity Identity => new(Run, tag);

    /// <summary>It is to replace that copy, and has not taken the lead yet.</summary>
    internal bool IsReplacing(Admission other) => IsMove && Status.Rank == 0 && other.Run.Epoch < Run.Epoch;

    /// <summary>What its node last reported. It stays in memory once it is read, so code for all pods uses the properties below.</summary>
    public AdmissionStatus Status => status ??= ReadStatus();

    /// <summary>The same, for code that reads it once of every pod. It does not stay in memory.</summary>
    internal AdmissionStatus PeekStatus() => status ?? ReadStatus();

    public PodPhase Phase => summary.Phase;
    public bool HasEnded => Phase is PodPhase.Succeeded or PodPhase.Failed;
    public bool IsReady => Has(StatusFlags.IsReady);
    public bool IsDraining => Has(StatusFlags.IsDraining);
    public string Ip => !Has(StatusFlags.HasAddress) ? "" : status?.Ip ?? AdmissionCodec.ReadIp(StatusCell(Row));

    /// <inheritdoc cref="AdmissionStatus.Use"/>
    internal Load? Use => Has(StatusFlags.HasUse) ? PeekStatus().Use : null;

    /// <summary>Whether its status has any of these.</summary>
    internal bool Has(StatusFlags any) => (summary.Flags & any) != 0;

    /// <summary>All of it, read anew at each call.</summary>
    public AdmissionBirth Birth => AdmissionCodec.ReadBirth(BirthCell);

    /// <summary>The devices it holds; null when it asked for none.</summary>
    public DeviceGrant? Devices => shape.HasDevices ? Birth.Devices : null;

    /// <summary>The key of its <see cref="RunLocks">run lock</see>; null for none.</summary>
    internal ulong? RunLock =>
        Row[Fields.RunLock] is { } cell && BinaryPrimitives.TryReadUInt64BigEndian(cell.Value.Span, out var key) ? key : null;

    /// <summary>The LimitRange defaults that its pod got; see <see cref="Quotas.ContainerDefaults"/>.</summary>
    internal string Defaults => Row[Fields.Defaults] is { } cell ? Encoding.UTF8.GetString(cell.Value.Span) : "";

    /// <summary>The cell that says so in a new admission; none if the pod got no defaults.</summary>
    internal static (string, ReadOnlyMemory<byte>)[] DefaultsOf(PodTemplate pod) =>
        pod.Declared is var (_, defaults) ? [(Fields.Defaults, Encoding.UTF8.GetBytes(defaults))] : [];

    /// <summary>Null for a row that cannot be read, which stays in the table and does nothing.</summary>
    /// <param name="before">The same row as it was: its birth never changes.</param>
    /// <param name="neighbour">Another admission, with which it may share memory.</param>
    public static Admission? Read(Row row, Admission? before = null, Admission? neighbour = null)
    {
        try
        {
            var summary = AdmissionCodec.ReadSummary(StatusCell(row));
            return before is null
                ? new Admission(row, AdmissionCodec.ReadBirth(row[Fields.Birth]!.Value.Value), summary, neighbour)
                : new Admission(before, row, summary);
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            return null;
        }
    }

    /// <summary>The same with a status that its row does not have.</summary>
    public Admission With(AdmissionStatus other) => new(this, Row, StatusSummary.Of(other)) { status = other };

    /// <summary>
    /// The order of two admissions of one pod (protocols/auction.md): rank, highest first, then who admitted first (last,
    /// where the pod keeps the newest), then node id. Never readiness: a rule by readiness drains both copies when each is unready to the
    /// other.
    /// </summary>
    public bool Precedes(Admission other)
    {
        if (Status.Rank != other.Status.Rank) return Status.Rank > other.Status.Rank;
        if (AdmittedAt != other.AdmittedAt) return AdmittedAt.CompareTo(other.AdmittedAt) < 0 != (KeepsNewest || other.KeepsNewest);
        return Node.CompareTo(other.Node) < 0;
    }

    static Row RowOf(Uid uid, AdmissionBirth birth) =>
        new(uid, RowKind.Admission, [new Cell(Fields.Birth, uid.Birth, 1, birth.AdmittedAt, AdmissionCodec.Write(birth))]);

    static ReadOnlyMemory<byte> StatusCell(Row row) =>
        row[Fields.Status] is { IsNull: false } cell ? cell.Value : AdmissionCodec.Write(AdmissionStatus.Admitted);

    /// <summary>The placement already counts by the head of its status, so a malformed rest is only left out.</summary>
    AdmissionStatus ReadStatus()
    {
        var cell = StatusCell(Row);
        try
        {
            return AdmissionCodec.ReadStatus(cell);
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            return AdmissionCodec.ReadStatusHead(cell);
        }
    }
}
