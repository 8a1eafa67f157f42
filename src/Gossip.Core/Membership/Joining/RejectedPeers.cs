using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Upgrades;

namespace Gossip.Core.Membership;

/// <summary>
/// Applies the <see cref="JoinCheck"/> to the records that arrive, and remembers who failed it. Such a node stays a stranger, whose
/// messages are not read, until a record of it passes. What this node has on its disk is never checked: the peer may be upgraded by now.
/// </summary>
sealed class RejectedPeers(NodeConfig config, MemberTable table)
{
    /// <param name="Boot">Of the rejected node.</param>
    sealed record Rejection(ulong Boot, string Reason, Instant At, Instant LoggedAt);

    const string Type = "PeerTooOld";

    /// <summary>Longer than three waits between two tries at a lost member, so the report lasts while that member keeps trying.</summary>
    static readonly TimeSpan ReportFor = TimeSpan.FromMinutes(3), LogEvery = TimeSpan.FromMinutes(10);

    readonly SortedDictionary<NodeId, Rejection> peers = [];

    /// <summary>Why the sender of this list cannot be joined; null if it can.</summary>
    public static string? WhyRejected(ReadOnlySpan<MemberRecord> list)
    {
        foreach (ref readonly var record in list)
            if (WhyRejected(record) is { } reason) return reason;
        return null;
    }

    public bool Contains(NodeId node) => peers.Count > 0 && peers.ContainsKey(node);

    public bool HasRecent(Instant now) => peers.Count > 0 && Recent(now).Any();

    /// <summary>Whether the record may enter the member table.</summary>
    public bool Admits(in MemberRecord record, Turn turn)
    {
        if (WhyRejected(record) is null)
        {
            peers.Remove(record.Id);
            return true;
        }
        Reject(record, cause: record, turn);
        return false;
    }

    /// <summary>Whether the sender of a list may join. A member stays one, and only the old nodes in its list are left out.</summary>
    public bool Admits(NodeId sender, MemberRecord[] list, Turn turn)
    {
        var at = Array.FindIndex(list, record => record.Id == sender);
        if (at < 0) return true; // It only requests a list, or this is a part of a long one.
        var own = list[at];

        // A list that is sent by datagram has only its sender, so it does not show that the old node is gone.
        if (list.Length == 1 && peers.GetValueOrDefault(sender)?.Boot == own.Incarnation.Boot && WhyRejected(own) is null) return false;

        var isMember = table.Find(sender) is { IsLive: true };
        foreach (var record in isMember ? [own] : list)
        {
            if (WhyRejected(record) is null || IsOutdated(record)) continue;
            Reject(own, cause: record, turn);
            return false;
        }
        return true;
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (Recent(now.Monotonic).FirstOrDefault() is { } rejection) problems.Add(new HealthProblem(Type, rejection.Reason));
    }

    static string? WhyRejected(in MemberRecord record) => record.State == MemberState.Left
        ? null
        : JoinCheck.WhyRejected(record.Card.Name, record.Release, isLive: record.State <= MemberState.Suspect);

    /// <summary>The record is of an earlier life of a node that has been upgraded since, as this node may have been.</summary>
    bool IsOutdated(in MemberRecord record) =>
        record.Id == config.Card.Id || (table.Find(record.Id) is { } held && !record.Overrides(held));

    IEnumerable<Rejection> Recent(Instant now) => peers.Values.Where(rejection => now < rejection.At + ReportFor);

    void Reject(in MemberRecord rejected, in MemberRecord cause, Turn turn)
    {
        var node = rejected.Id;
        var reason = WhyRejected(cause)!;
        var now = turn.Monotonic;
        var last = peers.GetValueOrDefault(node);
        if (last?.Reason == reason && now < last.LoggedAt + LogEvery)
        {
            peers[node] = last with { Boot = rejected.Incarnation.Boot, At = now };
            return;
        }
        foreach (var (other, rejection) in peers.ToArray())
            if (now >= rejection.At + config.Timings.DeadRecord) peers.Remove(other);
        peers[node] = new Rejection(rejected.Incarnation.Boot, reason, now, now);
        turn.Note(new NodeNote(NoteLevel.Warning, Type, cause.Card.Name, reason));
    }
}
