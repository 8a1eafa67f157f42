using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

/// <summary>
/// Fast failover. A voter keeps a connection to each process that asks for it. If the kernel closes that, the next is refused, and the node
/// then responds to no probe, the voter ends those of its grants that allow it. A holder that sees such a close discards that grant.
/// </summary>
sealed class HolderWatch(NodeConfig config, Voter voter, LockClient client, IMemberList members) : INodePart, IMemberObserver
{
    sealed record Holder(NodeId Node, NodeAddress Address, uint Process)
    {
        public Instant? RefusedAt { get; set; }
    }

    /// <summary>A node that is not dead this long after a refusal has survived it.</summary>
    static readonly TimeSpan EvidenceLasts = TimeSpan.FromSeconds(3);

    readonly SortedDictionary<NodeId, Holder> holders = [];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.HolderWatchEnds];

    /// <summary>Also for a request that is rejected, so that a standby is connected before it takes over.</summary>
    public void Add(NodeId node, uint process, Turn turn)
    {
        if (node == members.Self || members.Find(node) is not { IsLive: true } member) return;
        if (holders.TryGetValue(node, out var known) && known.Process == process && known.Address == member.Address) return;
        foreach (var old in holders.Values.Where(one => one.Node == node || one.Address == member.Address).ToArray()) Remove(old, turn);
        holders.Add(node, new Holder(node, member.Address, process));
        turn.Effects.Watch(member.Address, isWatched: true);
    }

    public void OnStreamFailed(NodeAddress peer, StreamFailure why, Turn turn)
    {
        if (why == StreamFailure.WatcherClosed)
        {
            foreach (var member in members.All)
                if (member.Address == peer && member.Id != members.Self) client.OnWatchClosed(member.Id, turn);
        }
        else if (why == StreamFailure.ClosedAndRefused && holders.Values.FirstOrDefault(one => one.Address == peer) is { } holder)
        {
            holder.RefusedAt = turn.Monotonic;
            ReleaseIfEnded(holder, turn);
        }
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (!holders.TryGetValue(change.Node, out var holder)) return;
        if (change.After is not { } after || after.Incarnation.Boot != change.Before?.Incarnation.Boot) Remove(holder, turn);
        else if (after.IsLive) Add(holder.Node, holder.Process, turn); // Its address may have changed.
        else if (change.ChangesLiveness)
        {
            turn.Wake(new NodeTimer(NodeTimerKind.HolderWatchEnds, holder.Node.Value), config.Timings.LeaseTerm);
            ReleaseIfEnded(holder, turn);
        }
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var node = new NodeId(timer.Subject);
        if (members.Find(node) is not { IsLive: true } && holders.TryGetValue(node, out var holder)) Remove(holder, turn);
    }

    void ReleaseIfEnded(Holder holder, Turn turn)
    {
        var isRefused = turn.Monotonic < holder.RefusedAt + EvidenceLasts;
        if (!isRefused || members.Find(holder.Node) is not { State: MemberState.Dead }) return;
        foreach (var grant in voter.Honoured.ToArray())
            if (grant.FastFailover && grant.Holder == holder.Node && LockClaim.Of(grant.Run).Process == holder.Process)
                voter.ReleaseLock(holder.Node, grant.Run);
        Remove(holder, turn);
    }

    void Remove(Holder holder, Turn turn)
    {
        holders.Remove(holder.Node);
        if (members.Exits?.IsWatching(holder.Address) != true) turn.Effects.Watch(holder.Address, isWatched: false);
    }
}
