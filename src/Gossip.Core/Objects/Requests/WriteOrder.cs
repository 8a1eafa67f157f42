using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Requests;

/// <param name="Unreachable">The nodes that were out of reach when the homes were chosen; null for none.</param>
sealed record WriteLocks(List<HomeCall> Calls, string? Unreachable)
{
    public static WriteLocks None => new([], null);
}

/// <summary>
/// Orders writes to one object across nodes. A name has two home nodes, the first live successors of its hash on the ring. A writer locks
/// the name at both, receives their state of it, writes to its own disk, and unlocks with the result. Two nodes whose member lists differ
/// by one join or failure still share a home, so they exclude each other. A silent home is skipped, and the client is warned.
/// </summary>
/// <remarks>Inputs: <see cref="RefreshObject"/>. protocols/writes-through-several-nodes.md has the reasoning.</remarks>
sealed class WriteOrder(IMemberList members, HomeClient client) : INodePart
{
    const int Homes = 2;

    const string Unjoined = "this node has not joined its cluster yet. If the cluster has an object of this name, that one will count. "
        + "Check the node's seeds and the network, or use another node";

    readonly List<Action<Turn>> deferred = [];
    bool hasSynced;

    public ReadOnlySpan<Type> Questions => new[] { typeof(RefreshObject) };

    /// <summary>The node cannot know which names the cluster has.</summary>
    public bool IsUnjoined => members.Authority.State == AuthorityState.Unjoined || (members.Missed > 0 && members.All.Length == 1);

    /// <summary>No node that this one has yet to hear from can be using an object.</summary>
    public bool MayRetire => members.Authority.MayDecide && members.Missed == 0;

    public void OnSynced(Turn turn)
    {
        hasSynced = true;
        foreach (var write in deferred) write(turn);
        deferred.Clear();
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        var name = ((RefreshObject)question).Name;
        var homes = HomesOf(name);
        var left = homes.Count;
        if (left == 0) turn.Reply(id, new Refreshed());
        foreach (var home in homes)
            client.Call(HomeOperation.Read, name, home, HomeClient.Timeout, turn, (_, later) =>
            {
                if (--left == 0) later.Reply(id, new Refreshed());
            });
    }

    /// <param name="then">Gets the locks to pass to <see cref="Unlock"/>. On a node without peers it runs at once.</param>
    public void Lock(ObjectName name, Turn turn, Action<WriteLocks, Turn> then)
    {
        // A node that has just restarted cannot know the homes yet. It meets its peers in milliseconds, or gives up after the sync wait.
        if (!hasSynced && members.Missed > 0)
        {
            deferred.Add(later => Lock(name, later, then));
            return;
        }
        var unreachable = UnreachableNodes();
        LockNext(name, HomesOf(name), [], turn, (calls, later) => then(new WriteLocks(calls, unreachable), later));
    }

    /// <returns>Why a concurrent write may have been missed; empty if none can have been.</returns>
    public string Unlock(WriteLocks locks, Turn turn)
    {
        foreach (var call in locks.Calls) client.Unlock(call, turn);
        if (locks.Calls.Find(call => !call.HasSucceeded || turn.Monotonic - call.SentAt >= HomeServer.LockTerm) is { } missed)
            return $"this write could not be checked with node {missed.Home.Name} in time. "
                + "If another node changed the object meanwhile, the two writes will be merged";
        return (locks.Unreachable ?? UnreachableNodes()) is { } unreachable
            ? $"{unreachable} cannot be reached. If the object is changed there too, the two writes will be merged. "
                + "Remove a node that is gone for good with: kubectl delete node NAME"
            : IsUnjoined ? Unjoined : "";
    }

    /// <summary>One home after the other, in ring order, so that two writers cannot each hold what the other waits for.</summary>
    void LockNext(ObjectName name, List<Member> homes, List<HomeCall> locks, Turn turn, Action<List<HomeCall>, Turn> then)
    {
        if (locks.Count == homes.Count)
        {
            then(locks, turn);
            return;
        }
        var timeout = locks.TrueForAll(call => call.HasSucceeded) ? HomeClient.Timeout : HomeClient.ShortTimeout;
        client.Call(HomeOperation.Lock, name, homes[locks.Count], timeout, turn, (call, later) =>
        {
            locks.Add(call);
            LockNext(name, homes, locks, later, then);
        });
    }

    List<Member> HomesOf(ObjectName name)
    {
        List<Member> homes = [];
        var live = members.Live;
        if (live.Length < 2 || !HomeCodec.Fits(name) || members.Find(members.Self) is null) return homes;
        var first = members.Successor(StableHash.Mix(StableHash.Of(name.ToString())));
        for (var i = 0; i < live.Length && homes.Count < Homes; i++) homes.Add(live[(first + i) % live.Length]);
        return homes;
    }

    /// <summary>A node that was declared dead may be alive behind a partition, with homes of its own.</summary>
    string? UnreachableNodes()
    {
        if (members.All.Length == members.Live.Length && members.Missed == 0) return null;
        var (count, first) = (members.Missed, "");
        foreach (var member in members.All)
        {
            if (member.State != MemberState.Dead || member.IsGuest) continue;
            count++;
            first = member.Name;
        }
        return count == 0 ? null : count > 1 ? $"{count} nodes" : first.Length > 0 ? $"node {first}" : "one node";
    }
}
