using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Turns;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Groups;

/// <summary>
/// Finds the hosts that restart every few seconds. Shards and queues would otherwise move to them after each start, and stand still after
/// each crash. Such a host may have no disk, so its peers count its starts and tell it. It then tells all, so that their bids agree.
/// </summary>
sealed class RestartWatch(IMemberList members, GroupAuction auction, OwnRoom room, Outbox outbox) : INodePart, IMemberObserver
{
    const int RestartsInARow = 3;

    /// <summary>A process that has run this long ends the count, and the probation of its host.</summary>
    static readonly TimeSpan Probation = TimeSpan.FromSeconds(30);

    static readonly TimeSpan RepeatInterval = TimeSpan.FromSeconds(2);

    readonly Dictionary<NodeId, (int Count, Instant LastAt)> restarts = [];
    readonly Dictionary<NodeId, Instant> probationEnds = [];
    Instant repeatAt;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.RestartNotice];

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.After is null) restarts.Remove(change.Node);
        // A process that has just started does not know of this host's probation.
        else if (change.After.Incarnation.Boot != change.Before?.Incarnation.Boot) repeatAt = default;
        if (change is not { Before: { } before, After: { } after } || after.Id == members.Self) return;
        if (after.Incarnation.Boot <= before.Incarnation.Boot) return;

        var now = turn.Monotonic;
        var wasShortLived = restarts.TryGetValue(after.Id, out var earlier) && now - earlier.LastAt < Probation;
        var count = wasShortLived ? earlier.Count + 1 : 1;
        restarts[after.Id] = (count, now);
        if (count < RestartsInARow) return;
        Extend(after.Id, now + Probation);
        members.SendInOrder(outbox, after.Id, new RestartNotice(after.Id, Probation), turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var notice = Codec.Read<RestartNotice>(message.Body);
        if (notice.Node == members.Self && !probationEnds.ContainsKey(notice.Node))
            turn.Note(new NodeNote(NoteLevel.Warning, "KeepsRestarting", members.NameOf(notice.Node),
                $"other hosts are preferred for the app's work until it has run for {Probation.TotalSeconds} s"));
        Extend(notice.Node, turn.Monotonic + notice.Remaining);
    }

    public void OnSettled(Turn turn)
    {
        if (probationEnds.Count == 0) return;
        var now = turn.Monotonic;
        foreach (var (node, end) in probationEnds)
        {
            if (now < end) continue;
            probationEnds.Remove(node);
            SetRestarting(node, false);
        }
        if (now < repeatAt || !probationEnds.TryGetValue(members.Self, out var ownEnd)) return;
        repeatAt = now + RepeatInterval;
        foreach (var member in members.Live)
            if (member.Id != members.Self) outbox.Send(member.Address, new RestartNotice(members.Self, ownEnd - now), turn);
    }

    void Extend(NodeId node, Instant end)
    {
        if (!probationEnds.TryGetValue(node, out var known) || end > known) probationEnds[node] = end;
        SetRestarting(node, true);
    }

    void SetRestarting(NodeId node, bool isRestarting)
    {
        auction.SetRestarting(node, isRestarting);
        if (node == members.Self) room.KeepsRestarting = isRestarting;
    }
}

/// <summary>The node keeps restarting, and is a last resort for so long.</summary>
readonly record struct RestartNotice(NodeId Node, TimeSpan Remaining) : IWireMessage<RestartNotice>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.RestartNotice;

    public static void Write(ref MessagePackWriter writer, in RestartNotice message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Node.Value);
        writer.Write((ushort)message.Remaining.TotalMilliseconds);
    }

    public static RestartNotice Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "restartNotice");
        var notice = new RestartNotice(new NodeId(reader.ReadUInt64()), TimeSpan.FromMilliseconds(reader.ReadUInt16()));
        Codec.SkipRest(ref reader, fields - Fields);
        return notice;
    }
}
