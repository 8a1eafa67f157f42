using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Nodes;

/// <summary>Deletes a node that is not live, even if it is no longer listed. Answered by <see cref="Deleted"/>.</summary>
sealed record RemoveNode(string Name) : Request;

/// <summary>
/// Deletes nodes that are down. The deletion is a <see cref="DeletedNodeKind"/> object, so it reaches every node and survives restarts.
/// Each node then treats the member as one that left, and stops listing it. A deleted node that runs again simply rejoins.
/// </summary>
sealed class NodeDeletion(Swim members, Catalog objects, VoterBook voters, IRowWriter writer) : INodePart, IRowObserver, IMemberObserver
{
    readonly SortedDictionary<Uid, string> records = []; // the node's name, by the row of its deletion
    readonly SortedSet<string> changed = new(StringComparer.Ordinal);
    readonly HashSet<Uid> removing = []; // looked up only
    bool hasSynced;

    /// <summary>For a live node, and for a name that no node has, a deletion only removes the operator's settings.</summary>
    public bool IsFor(Request request) =>
        request is RemoveNode || (request is DeleteObject { Name.Kind: NodeKind.Kind } delete && IsDown(delete.Name.Name));

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var name = question is RemoveNode remove ? NodeBook.NameOf(remove.Name) : ((DeleteObject)question).Name;
        if (Find(name.Name) is { IsLive: true })
        {
            turn.Reply(id, new Refused(RefusedBecause.Conflict, $"{name.Name} is running. Stop it first"));
            return;
        }
        var wasKnown = Find(name.Name) is not null || members.IsDeleted(NodeId.Of(name.Name));
        string[] kinds = [NodeKind.Kind, PodRangeKind.Kind, NodeKind.ConditionsKind, NodeStatusKind.Kind];
        foreach (var held in kinds.SelectMany(kind => objects.Every(name with { Kind = kind })).ToArray())
            if (!held.IsDeleting) ObjectEnd.Begin(held, grace: null, writer, turn, (_, _) => { });
        var birth = new ObjectBirth(DeletedNodeKind.NameOf(name.Name), "gossip.dev/v1");
        var boot = Encoding.UTF8.GetBytes((Find(name.Name)?.Incarnation.Boot ?? 0).ToString(CultureInfo.InvariantCulture));
        writer.Create(
            RowKind.Object, [(Fields.Birth, birth.ToBytes()), (DeletedNodeKind.BootField, boot)], turn,
            (_, later) => later.Reply(id, new Deleted(name) { Warning = VoteWarning(name.Name), WasUnknown = !wasKnown }));
    }

    string VoteWarning(string name) =>
        voters.List is { } list && list.Has(NodeId.Of(name)) && list.WhyNoMajority(id => members.Find(id) is { IsLive: true }) is { } why
            ? $"{name} keeps its vote, and leases, locks and singletons are unavailable, because {why}"
            : "";

    public void OnSynced(Turn turn)
    {
        hasSynced = true;
        foreach (var held in objects.Between(DeletedNodeKind.NameOf(""), DeletedNodeKind.NameOf("~"))) records[held.Uid] = held.Name.Name;
        changed.UnionWith(records.Values);
        OnSettled(turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind != RowKind.Object || !hasSynced) return;
        if (change.After is null && records.Remove(change.Uid, out var name)) changed.Add(name);
        else if (change.Before is null && objects.Find(change.Uid) is { Name.Kind: DeletedNodeKind.Kind } held)
            changed.Add(records[held.Uid] = held.Name.Name);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change is { ChangesLiveness: true, After: { IsLive: true } member } && records.Count > 0) changed.Add(member.Name);
    }

    public void OnSettled(Turn turn)
    {
        if (changed.Count == 0) return;
        foreach (var name in changed)
        {
            var node = NodeId.Of(name);
            CatalogObject[] deletions = [.. objects.Every(DeletedNodeKind.NameOf(name))];
            members.SetDeleted(node, deletions.Length > 0 && node != members.Self, turn);
            foreach (var held in deletions)
                if (IsBack(node, held) && removing.Add(held.Uid)) writer.Remove(held.Uid, turn, (row, _) => removing.Remove(row));
        }
        changed.Clear();
    }

    Member? Find(string name) => members.Find(NodeId.Of(name)) ?? members.Former.Find(NodeId.Of(name));

    bool IsDown(string name) => Find(name) is { IsLive: false } member && member.Id != members.Self && !members.IsDeleted(member.Id);

    /// <summary>Only the node itself knows that it was merely cut off: others may not have heard of its death yet.</summary>
    bool IsBack(NodeId node, CatalogObject deletion) =>
        node == members.Self || members.Find(node) is { IsLive: true } member
        && ulong.TryParse(deletion.Json(DeletedNodeKind.BootField).Span, CultureInfo.InvariantCulture, out var boot)
        && member.Incarnation.Boot > boot;
}
