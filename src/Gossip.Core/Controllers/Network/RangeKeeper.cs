using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Network;

/// <summary>
/// Claims a range of addresses for the pods of this node, once it knows which are taken. When a partition heals and an older claim to the
/// same range appears, it claims another one.
/// </summary>
sealed class RangeKeeper(NodeConfig config, RangeBook ranges, Catalog objects, IMemberList members, IRowWriter writer) : INodePart
{
    bool isSynced;
    bool isAsked;
    Ipv4Range? last = ranges.Own;
    int ownedAt = -1; // the version of the ranges at which it had one
    int fullAt = -1; // the version of the ranges at which none was free

    public void OnSynced(Turn turn)
    {
        isSynced = true;
        OnSettled(turn);
    }

    public void OnSettled(Turn turn)
    {
        if (!isSynced || isAsked || config.Network is null || ownedAt == ranges.Version) return;
        if (ranges.Own is not null)
        {
            ownedAt = ranges.Version;
            last = ranges.Own;
            return;
        }
        if (ranges.Record is null || ranges.IsChanging || fullAt == ranges.Version) return;
        if (members.Find(members.Self) is { State: MemberState.Left }) return;
        if (Choose() is not { } range)
        {
            fullAt = ranges.Version;
            turn.Note(new NodeNote(NoteLevel.Warning, "PodRangeFull", config.Card.Name,
                $"other nodes hold all of {ranges.Cluster.Pods}, so no pod starts here. Free a part with 'kubectl delete node'"));
            return;
        }
        isAsked = true;
        var name = RangeBook.NameOf(config.Card.Name);
        (string, ReadOnlyMemory<byte>) field = (PodRangeKind.RangeField, Encoding.UTF8.GetBytes($"\"{range}\""));
        void Then(Uid row, Turn later) => isAsked = false;
        if (objects.Find(name) is { } held) writer.Edit(held.Uid, [field], turn, Then);
        else writer.Create(RowKind.Object, [(Fields.Birth, new ObjectBirth(name, "gossip.dev/v1").ToBytes()), field], turn, Then);
    }

    /// <summary>A node that was retired takes its old range again if that is free, so that its pods keep their addresses.</summary>
    Ipv4Range? Choose() => last is { } old && ranges.Cluster.Pods.Contains(old.First) && !ranges.IsClaimed(old.First)
        ? old
        : ranges.Free([.. members.All.ToArray().Select(member => Ipv4.TryParse(member.Address.Host)).OfType<Ipv4>()]);
}
