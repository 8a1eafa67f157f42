using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Shards;

/// <summary>The latest report of every other host, and which members have this host's.</summary>
sealed class ShardReports(IMemberList members, Outbox outbox)
{
    readonly Dictionary<NodeId, ShardReport> reports = []; // looked up only
    readonly Dictionary<NodeId, ShardAck> acks = []; // looked up only

    public bool IsEmpty => reports.Count == 0;

    /// <summary>Null if the member has sent none since it started.</summary>
    public ShardReport? Of(Member member) =>
        reports.TryGetValue(member.Id, out var report) && report.Boot >= member.Incarnation.Boot ? report : null;

    /// <summary>Stores and acknowledges a report. An unknown sender will repeat it. True if it is news.</summary>
    public bool Receive(NodeId sender, ShardReport report, ulong ownVersion, Turn turn)
    {
        if (members.Find(sender) is not { } member) return false;
        outbox.Send(member.Address, new ShardAck(report.Boot, report.Version, outbox.Boot, ownVersion), turn);
        if (reports.TryGetValue(sender, out var known) && !report.IsNewerThan(known)) return false;
        reports[sender] = report;
        return true;
    }

    public void Receive(NodeId sender, ShardAck ack)
    {
        if (ack.Boot != outbox.Boot || members.Find(sender) is null) return;
        if (!acks.TryGetValue(sender, out var known) || (ack.OwnBoot, ack.Version).CompareTo((known.OwnBoot, known.Version)) > 0)
            acks[sender] = ack;
    }

    public void OnMember(in MemberChange change)
    {
        if (change.After is null)
        {
            reports.Remove(change.Node);
            acks.Remove(change.Node);
        }
        // Others had given this node up, so they may have forgotten it.
        else if (change.Node == members.Self && change.Before?.Incarnation != change.After.Incarnation) acks.Clear();
    }

    /// <summary>Sends the report to the members that lack it. False if there are none.</summary>
    public bool Send(ShardReport own, Turn turn)
    {
        var hasSent = false;
        foreach (var member in members.Live)
        {
            if (!IsPeer(member) || AckOf(member)?.Version >= own.Version) continue;
            outbox.Send(member.Address, own, turn);
            hasSent = true;
        }
        return hasSent;
    }

    /// <summary>Whether every member knows of this host's sets, and this host knows what each ran when it learned of them.</summary>
    /// <param name="declaredIn">The first version of this host's report that has them.</param>
    public bool AreExchanged(ulong declaredIn)
    {
        foreach (var member in members.Live)
            if (IsPeer(member) && !(AckOf(member) is { } ack && ack.Version >= declaredIn && ack.OwnVersion <= (Of(member)?.Version ?? 0)))
                return false;
        return true;
    }

    ShardAck? AckOf(Member member) => acks.TryGetValue(member.Id, out var ack) && ack.OwnBoot >= member.Incarnation.Boot ? ack : null;

    bool IsPeer(Member member) => member.Id != members.Self;
}
