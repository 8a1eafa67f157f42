using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Scheduling;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Upgrades;

/// <summary>
/// Reports data of another version that this node cannot act on. The node stores and replicates such rows and skips such messages, which
/// nobody would notice otherwise. A row is reported while it exists, a message until its sender restarts or is gone.
/// </summary>
/// <remarks>Inputs: rows, members, unread messages. Outputs: capacity, log entries.</remarks>
sealed class NewerDataWatch(NodeConfig config, RowTable table, Catalog objects, IMemberList members, CapacityAnnouncer capacity)
    : INodePart, IRowObserver, IMemberObserver
{
    const string LogReason = "NewerData";

    // Their order never matters: the values are only combined.
    readonly Dictionary<Uid, NewerData> rows = [];
    readonly Dictionary<NodeId, NewerData> senders = [];
    bool hasChanged;

    public void Start(Turn turn)
    {
        foreach (var row in table.All()) Inspect(row, turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.After is { } row) Inspect(row, turn);
        else hasChanged |= rows.Remove(change.Uid);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.After is not { IsLive: true } after || after.Incarnation.Boot != change.Before?.Incarnation.Boot)
            hasChanged |= senders.Remove(change.Node);
    }

    /// <summary>A message was skipped in whole (<see cref="NewerData.Messages"/>) or in part (<see cref="NewerData.Fields"/>).</summary>
    public void OnSkipped(in Message message, NewerData what, Turn turn)
    {
        var known = senders.GetValueOrDefault(message.Sender);
        if ((known & what) != 0 || members.Find(message.Sender) is not { IsLive: true } sender) return;
        senders[sender.Id] = known | what;
        hasChanged = true;
        var skipped = what == NewerData.Fields ? "fields" : "messages";
        Log(sender.Name, $"sends {skipped} that this version cannot read (message type {(byte)message.Kind})", turn);
    }

    /// <summary>From a newer release, a malformed message most likely holds a value that was added since.</summary>
    public void OnMalformed(in Message message, Turn turn)
    {
        if (members.Find(message.Sender) is { } sender && Releases.IsNewer(sender.Release, config.Release))
            OnSkipped(message, NewerData.Messages, turn);
    }

    public void OnSettled(Turn turn)
    {
        if (!hasChanged) return;
        hasChanged = false;
        var found = rows.Values.Concat(senders.Values).Aggregate(NewerData.None, (all, one) => all | one);
        if (found != capacity.NewerData) capacity.Report(found, turn);
    }

    void Inspect(Row row, Turn turn)
    {
        if (row.Kind is RowKind.Slot or RowKind.Admission or RowKind.Summary) return;
        var stored = objects.Find(row.Uid);
        var found = Classify(stored);
        if (found == rows.GetValueOrDefault(row.Uid)) return;
        hasChanged = true;
        if (found == NewerData.None)
        {
            rows.Remove(row.Uid);
            return;
        }
        rows[row.Uid] = found;
        if (stored is null) Log(row.Uid.ToString(), $"is a row of type {(byte)row.Kind} that this version cannot read", turn);
        else if (found == NewerData.Kinds) Log(stored.Name.ToString(), "is of a kind that this version does not know", turn);
        else Log(stored.Name.ToString(), $"cannot run on this version: {stored.Spec!.Field} {stored.Spec.Problem}", turn);
    }

    /// <remarks>Every version validates a workload before it stores it, so an invalid one comes from another version.</remarks>
    static NewerData Classify(CatalogObject? stored) => stored switch
    {
        null => NewerData.Rows,
        { IsDeleting: true } or { Birth: { IsCopy: true, ApiVersion: "gossip.dev/v1" } } => NewerData.None, // the API's own registers
        { Spec.Problem.Length: > 0 } => NewerData.Workloads,
        _ => ObjectKinds.IsSupported(stored.Name.Kind) ? NewerData.None : NewerData.Kinds,
    };

    static void Log(string subject, string message, Turn turn) => turn.Note(new NodeNote(NoteLevel.Warning, LogReason, subject, message));
}
