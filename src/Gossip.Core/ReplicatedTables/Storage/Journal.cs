using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Replication;

/// <summary>Numbers the log's records and hands them over. Every change of the tables is one, remote ones too.</summary>
/// <remarks>
/// Peers' placements and summaries are most of the changes, and nothing waits for this node's copy of them: their authors have them on
/// disk. So they are deferred, and share one sync. Any other record is logged at once, after all that were deferred. So whatever is
/// durable comes with everything that the node knew when it wrote that. Timer: JournalDue.
/// </remarks>
sealed class Journal
{
    /// <summary>Leaves the disk a fifth of the second within which a peer's row is to be durable.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(800);

    /// <summary>Deferred rows are cut into records of about this size, so that a damaged record loses few.</summary>
    const int MaxRecordBytes = 64 * 1024;

    /// <summary>With one more entry and all headers, a part of a batch stays well below the longest record of 4 MiB.</summary>
    const int MaxPartBytes = 1 << 20;

    readonly WireBuffer record = new();
    readonly WireBuffer deferredRecord = new();
    List<Row> deferredRows = [];
    List<RowRemoval> deferredRemovals = [];
    bool isTimerSet;

    /// <summary>False while the node catches up or stops.</summary>
    public bool MayDefer { get; set; }

    /// <summary>The record last appended.</summary>
    public ReadOnlySpan<byte> Last => record.Written;

    public LogPosition At { get; private set; }

    public LogPosition Boot(ulong boot, Turn turn)
    {
        JournalRecord.WriteBoot(record, boot);
        return Append(turn);
    }

    public LogPosition Writer(WriterId id, Turn turn)
    {
        JournalRecord.WriteWriter(record, id);
        return Append(turn);
    }

    public LogPosition Rows(ReadOnlySpan<Row> rows, bool own, Turn turn)
    {
        JournalRecord.WriteRows(record, rows, own);
        return Append(turn);
    }

    public void PeerRows(ReadOnlySpan<Row> rows, Turn turn)
    {
        foreach (var row in rows)
        {
            if (IsDeferred(row.Kind)) continue;
            Rows(rows, own: false, turn);
            return;
        }
        deferredRows.AddRange(rows);
        SetTimer(turn);
    }

    /// <param name="kind">Null if this node did not have the row.</param>
    public void PeerRemoval(in RowRemoval removal, RowKind? kind, Turn turn)
    {
        if (!IsDeferred(kind))
        {
            Removal(removal.Uid, removal.Dots, turn);
            return;
        }
        deferredRemovals.Add(removal);
        SetTimer(turn);
    }

    public void OnTimer(Turn turn)
    {
        isTimerSet = false;
        Flush(turn);
    }

    /// <summary>Logs what was deferred. Removals may come last, because no row changes after its removal.</summary>
    public void Flush(Turn turn)
    {
        if (deferredRows.Count + deferredRemovals.Count == 0) return;
        for (var rest = CollectionsMarshal.AsSpan(deferredRows); !rest.IsEmpty;)
        {
            var count = 0;
            for (var bytes = 0; count < rest.Length && bytes < MaxRecordBytes; count++) bytes += RowCodec.Measure(rest[count]);
            JournalRecord.WriteRows(deferredRecord, rest[..count], own: false);
            Append(deferredRecord, turn);
            rest = rest[count..];
        }
        foreach (var removal in deferredRemovals)
        {
            JournalRecord.WriteRemoval(deferredRecord, removal.Uid, removal.Dots);
            Append(deferredRecord, turn);
        }
        // New lists, so that a burst leaves no large ones behind.
        deferredRows = [];
        deferredRemovals = [];
    }

    public LogPosition Removal(Uid uid, ImmutableArray<Dot> dots, Turn turn)
    {
        JournalRecord.WriteRemoval(record, uid, dots);
        return Append(turn);
    }

    public LogPosition Context(CausalContext context, Turn turn)
    {
        JournalRecord.WriteContext(record, context);
        return Append(turn);
    }

    public LogPosition Peer(in KnownPeer peer, Turn turn)
    {
        JournalRecord.WritePeer(record, peer);
        return Append(turn);
    }

    public LogPosition Own(string key, ReadOnlyMemory<byte> value, Turn turn)
    {
        JournalRecord.WriteOwn(record, key, value);
        return Append(turn);
    }

    /// <summary>A batch that is too long for one record takes several, which count only together.</summary>
    public LogPosition OwnBatch(IReadOnlyCollection<(string Key, ReadOnlyMemory<byte> Value)> batch, Turn turn)
    {
        List<List<(string, ReadOnlyMemory<byte>)>> parts = [[]];
        var bytes = 0;
        foreach (var entry in batch)
        {
            if (bytes >= MaxPartBytes)
            {
                parts.Add([]);
                bytes = 0;
            }
            parts[^1].Add(entry);
            bytes += Encoding.UTF8.GetByteCount(entry.Key) + entry.Value.Length;
        }
        for (var index = 0; index < parts.Count; index++)
        {
            JournalRecord.WriteOwnBatch(record, parts[index], index, parts.Count);
            Append(turn);
        }
        return At;
    }

    public void Shrink()
    {
        record.Reset();
        deferredRecord.Reset();
    }

    bool IsDeferred(RowKind? kind) => MayDefer && kind is RowKind.Admission or RowKind.Summary;

    void SetTimer(Turn turn)
    {
        if (!isTimerSet) turn.Wake(new NodeTimer(NodeTimerKind.JournalDue), MaxDelay);
        isTimerSet = true;
    }

    LogPosition Append(Turn turn)
    {
        Flush(turn);
        return Append(record, turn);
    }

    LogPosition Append(WireBuffer encoded, Turn turn)
    {
        At = new LogPosition(At.Value + 1);
        turn.Persist(At, encoded.Written);
        return At;
    }
}
