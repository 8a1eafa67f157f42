using System.Buffers.Binary;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Sleep;

/// <summary>What a node says about one sleeper. A node that has been quiet for the timeout says nothing, until a drain begins.</summary>
readonly record struct UseReport(uint Value)
{
    /// <summary>It has had a connection within the timeout.</summary>
    public static readonly UseReport InUse = new(0);

    /// <summary>It has no connection to the pods, and opens none until the workload is awake again.</summary>
    public static UseReport Drained(SleepState draining) => new(draining.Generation);
}

/// <summary>
/// Stores each node's <see cref="UseReport"/> in a row of its own, so that a report costs the same in a cluster of any size. The rows are
/// facts of the workload, and are removed with it.
/// </summary>
sealed class UseReports(SlotTable slots, IMemberList members, ITables tables, IRowWriter writer)
{
    const string Field = "use";

    /// <summary>The kernel keeps forwarding the connections of a node whose process has crashed, and which is about to restart.</summary>
    public static readonly TimeSpan RestartTimeout = TimeSpan.FromMinutes(1);

    readonly HashSet<PodId> writing = []; // looked up only

    public UseReport? Of(Uid workload, NodeId node) =>
        slots.FactsOf(PodId.NodeReportOf(workload, node))?.Greatest(Field) is { Value.Length: sizeof(uint) } cell
            ? new UseReport(BinaryPrimitives.ReadUInt32BigEndian(cell.Value.Span))
            : null;

    public bool IsInUse(Uid workload)
    {
        foreach (var member in members.All)
            if (Of(workload, member.Id) == UseReport.InUse) return true;
        return false;
    }

    public bool IsDrained(CatalogObject workload)
    {
        foreach (var member in members.All)
            if (member.HasPods && Of(workload.Uid, member.Id) != UseReport.Drained(workload.Sleep)) return false;
        return true;
    }

    /// <summary>Removes the reports of nodes that are gone. One that was only cut off writes its own again.</summary>
    public void RemoveStale(Uid workload, Turn turn)
    {
        foreach (var member in members.All)
            if (member.State == MemberState.Left || !member.HasPods && turn.Monotonic >= member.Since + RestartTimeout)
                Write(workload, member.Id, null, turn);
    }

    /// <summary>Does nothing while a write is pending. That one changes the tables, and the caller then looks again.</summary>
    /// <param name="ports">See <see cref="CalledPorts"/>.</param>
    public void Write(Uid workload, NodeId node, UseReport? report, Turn turn, ReadOnlyMemory<byte> ports = default)
    {
        var key = PodId.NodeReportOf(workload, node);
        var hasPorts = ports.Span.SequenceEqual((slots.FactsOf(key)?.Greatest(CalledPorts.Field)?.Value ?? default).Span);
        if (Of(workload, node) == report && hasPorts || writing.Contains(key)) return;
        var rows = (slots.FactsOf(key)?.Rows ?? []).Where(row => tables.Find(row) is not null).ToArray();
        if (report is null && rows.Length == 0) return;
        writing.Add(key);
        WriteDone done = (_, _) => writing.Remove(key);

        // A node that lost its disk can have two rows.
        if (report is null || rows.Length > 1)
        {
            writer.Remove(rows[0], turn, done);
            return;
        }
        var value = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(value, report.Value.Value);
        (string, ReadOnlyMemory<byte>)[] cells = hasPorts ? [(Field, value)] : [(Field, value), (CalledPorts.Field, ports)];
        if (rows is [var existing]) writer.Edit(existing, cells, turn, done);
        else writer.Create(RowKind.Slot, [(Fields.Birth, PodCodec.SlotBirth(key)), .. cells], turn, done);
    }
}
