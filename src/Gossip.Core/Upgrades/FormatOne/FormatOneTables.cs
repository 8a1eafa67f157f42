using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Wire;

namespace Gossip.Core.Upgrades;

/// <summary>Derives from the rows of data format 1 what later formats record explicitly.</summary>
sealed class FormatOneTables
{
    readonly List<Admission> admissions;
    readonly List<NodeId> owners;

    public FormatOneTables(StoreContents contents)
    {
        var table = new RowTable();
        var recovery = new Recovery(table, new HybridClock());
        recovery.Read(contents);
        admissions = [.. table.Rows(RowKind.Admission).Select(row => Admission.Read(row)).OfType<Admission>()];
        owners = [.. table.Rows(RowKind.Admission).Where(row => row.Cells.Any(cell => cell.Dot.Writer == recovery.Writer))
            .Select(PodFacts.ReadNode).OfType<NodeId>()];
    }

    /// <summary>The node that wrote the store, if that is provably not this one. Only a node itself writes its admissions.</summary>
    public NodeId? OwnerOtherThan(NodeId self) => owners.Count == 0 || owners.Contains(self) ? null : owners[0];

    /// <summary>
    /// Log records to append. They name the other nodes that run pods, so that the first node to come back does not replace those
    /// pods, and the addresses of this node's pods, so that it does not evict them for being outside its range.
    /// </summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> MissingRecords(NodeId self)
    {
        List<ReadOnlyMemory<byte>> records = [];
        var record = new WireBuffer();
        var running = admissions.FindAll(admission => !admission.HasEnded);
        foreach (var peer in running.Select(admission => admission.Node).Where(node => node != self).Distinct())
        {
            JournalRecord.WritePeer(record, new KnownPeer(peer, NodeAddress.None, PeerStanding.MayRunPods));
            records.Add(record.Written.ToArray());
        }
        var addresses = InheritedAddresses.Write(running.Where(own => own.Node == self).Select(own => own.Status.Ip));
        if (addresses.IsEmpty) return records;
        JournalRecord.WriteOwn(record, InheritedAddresses.Key, addresses);
        records.Add(record.Written.ToArray());
        return records;
    }
}
