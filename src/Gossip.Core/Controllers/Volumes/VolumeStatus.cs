using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;

namespace Gossip.Core.Volumes;

/// <summary>What a volume's controller tells others: the log, and the cells of the claim. No rule of a volume reads those cells.</summary>
sealed class VolumeStatus(string self, IRowWriter writer)
{
    string described = "";
    bool isWritingStatus, isWritingOwner;

    /// <summary>The last error; empty for none.</summary>
    public string Error { get; private set; } = "";

    public void Report(string error, LocalVolume volume, Turn turn)
    {
        if (error != Error) turn.Note(new NodeNote(NoteLevel.Warning, "VolumeDegraded", volume.Claim.ToString(), error));
        Error = error;
    }

    public void Clear() => Error = "";

    public void OnRecord(VolumeRecord? record, LocalVolume volume, Turn turn)
    {
        var now = Describe(record);
        if (now == described) return;
        if (record?.Owner == self) turn.Note(new NodeNote(NoteLevel.Information, "VolumeReplicas", volume.Claim.ToString(), now));
        described = now;
    }

    /// <param name="obstacle">A lasting problem that leaves the copies as they are; empty for none.</param>
    public ReplicaStatus Of(VolumeRecord? record, Peers peers, VolumeGoals goals, string obstacle)
    {
        if (record is { IsInSync: true })
        {
            // Without a majority the record cannot follow, so what the owner has seen comes first.
            if (!peers.Replica.HasFailed && goals.Replica == record.Replica)
                return new(record.Replica, true, Error.Length > 0 ? Error : obstacle) { Successor = goals.Successor };
            return new(record.Replica, false, $"node {record.Replica} takes no more writes{(Error.Length > 0 ? $", and {Error}" : "")}");
        }
        var isCatchingUp = record is { Replica: not "" } && peers.Replica.State == ReplicaState.Serving;
        if (Error.Length > 0 && !isCatchingUp) return new("", false, Error);
        var why = goals.Replica.Length > 0 ? $"node {goals.Replica} is catching up" : goals.WhyAlone;
        return new(goals.Replica, false, obstacle.Length > 0 ? $"{obstacle}; {why}" : why);
    }

    public void Publish(CatalogObject claim, ReplicaStatus status, Turn turn)
    {
        if (isWritingStatus || ReplicaStatus.Of(claim.Row, NodeId.Of(self)) == status) return;
        isWritingStatus = true;
        writer.Edit(claim.Uid, status.ToCells(NodeId.Of(self)), turn, (_, _) => isWritingStatus = false);
    }

    /// <summary>The scheduler reads the owner from the claim, so a new owner copies its record there.</summary>
    public void PublishOwner(LocalVolume volume, VolumeRecord record, Turn turn)
    {
        if (isWritingOwner || record.Epoch <= volume.Epoch) return;
        isWritingOwner = true;
        writer.Raise(volume.Uid, ClaimOwner.Field, record.Epoch, new ClaimOwner(record.Epoch, record.Owner).Value, turn,
            (_, _) => isWritingOwner = false);
    }

    static string Describe(VolumeRecord? record) =>
        record is null ? ""
        : record.Replica.Length == 0 ? $"on {record.Owner} alone"
        : $"on {record.Owner}, and {(record.IsInSync ? "in sync" : "catching up")} on {record.Replica}"
            + (record.Successor.Length == 0 ? "" : $", which {record.Successor} will replace");
}
