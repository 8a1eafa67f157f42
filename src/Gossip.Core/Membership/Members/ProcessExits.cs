using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Membership;

/// <summary>
/// Tells a process that has exited from one that is cut off. The proof is that its kernel closes an idle connection and refuses the next,
/// and that the member then responds to no probe. A refusal alone may come from a firewall.
/// </summary>
sealed class ProcessExits(IMemberList members) : INodePart, IMemberObserver
{
    sealed record Watched(NodeAddress Address, ulong Boot)
    {
        public Instant? RefusedAt { get; set; }

        public Instant? LostAt { get; set; }
    }

    /// <summary>A member that is not dead this long after a refusal has survived it.</summary>
    static readonly TimeSpan EvidenceLasts = TimeSpan.FromSeconds(3);

    readonly SortedDictionary<NodeId, Watched> watched = [];
    readonly SortedDictionary<NodeId, ulong> exited = [];
    bool hasLostMembers;

    /// <summary>The boot number of each process that has exited, until its node is back.</summary>
    public IReadOnlyDictionary<NodeId, ulong> All => exited;

    public bool HasExited(Member member) => exited.TryGetValue(member.Id, out var boot) && boot == member.Incarnation.Boot;

    public bool IsWatching(NodeAddress address) => watched.Values.Any(one => one.Address == address);

    /// <summary>The connection stays until the member is lost.</summary>
    public void Watch(NodeId node, Turn turn)
    {
        if (node == members.Self || watched.ContainsKey(node) || members.Find(node) is not { IsLive: true } member) return;
        watched.Add(node, new Watched(member.Address, member.Incarnation.Boot));
        turn.Effects.Watch(member.Address, isWatched: true);
    }

    /// <summary>Records proof that this node or a peer has seen.</summary>
    public void Add(NodeId node, ulong boot)
    {
        if (members.FindListed(node) is { IsLive: false } member && member.Incarnation.Boot == boot) exited[node] = boot;
    }

    public void OnStreamFailed(NodeAddress peer, StreamFailure why, Turn turn)
    {
        if (why != StreamFailure.ClosedAndRefused) return;
        foreach (var (node, process) in watched.Where(one => one.Value.Address == peer))
        {
            process.RefusedAt = turn.Monotonic;
            Add(node, process.Boot);
        }
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.After is null or { IsLive: true }) exited.Remove(change.Node);
        if (!watched.TryGetValue(change.Node, out var process)) return;
        if (change.After is not { } member || member.Incarnation.Boot != process.Boot || member.Address != process.Address)
        {
            Unwatch(change.Node, turn);
            Watch(change.Node, turn);
            return;
        }
        process.LostAt = member.IsLive ? null : process.LostAt ?? turn.Monotonic;
        hasLostMembers |= !member.IsLive;
        if (turn.Monotonic < process.RefusedAt + EvidenceLasts) Add(change.Node, process.Boot);
    }

    /// <summary>The news of a death can overtake the proof, so a connection is kept a little longer.</summary>
    public void OnSettled(Turn turn)
    {
        if (!hasLostMembers) return;
        foreach (var (node, process) in watched.ToArray())
            if (turn.Monotonic >= process.LostAt + EvidenceLasts) Unwatch(node, turn);
        hasLostMembers = watched.Values.Any(process => process.LostAt is not null);
    }

    void Unwatch(NodeId node, Turn turn)
    {
        watched.Remove(node, out var process);
        if (!IsWatching(process!.Address)) turn.Effects.Watch(process.Address, isWatched: false);
    }
}
