using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Requests;

/// <param name="Unreachable">The nodes that were out of reach when the homes were chosen; null for none.</param>
sealed record WriteLocks(List<HomeCall> Calls, string? Unreachable)
{
    public static WriteLocks None => new([], null);

    /// <summary>The nodes that responded to this write. Until they are counted, it is as on a node without peers.</summary>
    public Authority Side { get; init; } = Authority.Of(1, 1);

    public bool HasPrecondition { get; init; }

    public WriteRank Rank { get; init; } = WriteRank.Usual;

    /// <summary>The object's rows before the write.</summary>
    public ImmutableArray<RowState> Before { get; init; } = [];

    /// <summary>No other writer on this side can hold the name: every home within reach granted its lock.</summary>
    public bool AreExclusive =>
        Calls.Count == 0 || (Calls.Exists(call => call.HasSucceeded) && Calls.TrueForAll(call => call.HasSucceeded == call.HasResponded));

    public bool HaveExpired(Instant now) => Calls.Exists(call => call.HasSucceeded && now - call.SentAt >= HomeServer.LockTerm);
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

    /// <summary>Each silent node costs <see cref="HomeClient.ShortTimeout"/>, and the first lock must outlast them all.</summary>
    const int MaxSubstitutes = 8;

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
    /// <param name="onLate">Runs when a home's response is overdue, unless an earlier home was given up already.</param>
    public void Lock(ObjectName name, Turn turn, Action<WriteLocks, Turn> then, Action<Turn>? onLate = null) => WhenReady(turn, now =>
    {
        var unreachable = UnreachableNodes();
        LockNext(name, HomesOf(name), [], onLate, now, (calls, later) => then(new WriteLocks(calls, unreachable), later));
    });

    /// <summary>A node that has just restarted cannot know the homes. It meets its peers in milliseconds, or ends its sync wait.</summary>
    public void WhenReady(Turn turn, Action<Turn> write)
    {
        if (!hasSynced && members.Missed > 0) deferred.Add(write);
        else write(turn);
    }

    /// <summary>Locks the next nodes on the ring in place of silent homes, as a writer does that has declared those dead.</summary>
    public void LockSubstitutes(ObjectName name, WriteLocks locks, Turn turn, Action<Turn> then)
    {
        var calls = locks.Calls;
        var next = Successors(name, Homes + MaxSubstitutes).Find(node => !calls.Exists(call => call.Home.Id == node.Id));
        if (next is null || calls.Count(call => call.HasResponded) >= Homes)
        {
            then(turn);
            return;
        }
        client.Call(HomeOperation.Lock, name, next, HomeClient.ShortTimeout, turn, (call, later) =>
        {
            calls.Add(call);
            LockSubstitutes(name, locks, later, then);
        });
    }

    public List<Member> HomesOf(ObjectName name) => Successors(name, Homes);

    public void Unlock(WriteLocks locks, Turn turn)
    {
        foreach (var call in locks.Calls) client.Unlock(call, turn);
    }

    /// <summary>Why a concurrent write may have been missed; empty if none can have been.</summary>
    public string WarningOf(WriteLocks locks, Instant now)
    {
        if (locks.Calls.Find(call => !call.HasSucceeded || now - call.SentAt >= HomeServer.LockTerm) is { } missed)
            return $"this write could not be checked with node {missed.Home.Name} in time. "
                + "If another node changed the object meanwhile, the two writes will be merged";
        return (locks.Unreachable ?? UnreachableNodes()) is { } unreachable
            ? $"{unreachable} cannot be reached. If the object is changed there too, the two writes will be merged. "
                + "Remove a node that is gone for good with: kubectl delete node NAME"
            : IsUnjoined ? Unjoined : "";
    }

    /// <summary>One home after the other, in ring order, so that two writers cannot each hold what the other waits for.</summary>
    void LockNext(
        ObjectName name, List<Member> homes, List<HomeCall> locks, Action<Turn>? onLate, Turn turn, Action<List<HomeCall>, Turn> then)
    {
        if (locks.Count == homes.Count)
        {
            then(locks, turn);
            return;
        }
        var timeout = locks.TrueForAll(call => call.HasSucceeded) ? HomeClient.Timeout : HomeClient.ShortTimeout;
        var sent = client.Call(HomeOperation.Lock, name, homes[locks.Count], timeout, turn, (call, later) =>
        {
            locks.Add(call);
            LockNext(name, homes, locks, onLate, later, then);
        });
        if (locks.TrueForAll(call => call.HasResponded)) sent.OnLate = onLate;
    }

    /// <summary>The first live nodes after a name's hash on the ring. Empty if there is nobody to ask about the name.</summary>
    public List<Member> Successors(ObjectName name, int max, Predicate<Member>? matches = null)
    {
        List<Member> found = [];
        var live = members.Live;
        if (live.Length < 2 || !HomeCodec.Fits(name) || members.Find(members.Self) is null) return found;
        var first = members.Successor(StableHash.Mix(StableHash.Of(name.ToString())));
        for (var i = 0; i < live.Length && found.Count < max; i++)
        {
            var member = live[(first + i) % live.Length];
            if (matches?.Invoke(member) != false) found.Add(member);
        }
        return found;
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
