using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Leases;

/// <summary>
/// What the voters granted one run on this node. It counts each grant from when it was asked for, which is before the voter counted.
/// </summary>
sealed class Lease(PodRun run, Instant since, Inquiry inquiry)
{
    const int AsksMost = 16;

    readonly List<(ulong Number, Instant Sent, uint List)> asks = [];
    readonly SortedDictionary<NodeId, (Instant Sent, uint List)> granted = [];

    public PodRun Run => run;

    /// <summary>
    /// What is granted to one pod at a time: a hash of the workload's name and the pod's key. It stays the same when the template changes
    /// or the workload is made anew. Null while a node that lost its tables does not know the name; it cannot ask then.
    /// </summary>
    public ulong? Place { get; set; }

    public static ulong PlaceOf(Slot slot) => StableHash.Mix(StableHash.Of(slot.Workload.ToString()), slot.Id.Key.Value);

    /// <summary>When this life of the node first wanted it.</summary>
    public Instant Since { get; } = since;

    /// <summary>Of the voters. Each try has a number of its own, for a grant counts from the try that it answers.</summary>
    public Inquiry Inquiry => inquiry;

    public Instant NextAsk => inquiry.NextTry;

    /// <summary>The last ask so far; 0 before any.</summary>
    public ulong LastNumber => asks.Count > 0 ? asks[^1].Number : 0;

    /// <summary>How often it was asked for in vain since it was last held.</summary>
    public int Failures { get; set; }

    /// <summary>Some voter says that another has it.</summary>
    public bool IsHeldElsewhere { get; set; }

    /// <summary>What the last voter that refused said.</summary>
    public string Why { get; set; } = "";

    /// <summary>Its place in the <see cref="NodeLease"/>; null while that does not renew it.</summary>
    public LinkedListNode<Lease>? Shared { get; set; }

    /// <summary>The first shared renewal whose grants count for it.</summary>
    public ulong? SharedRound { get; set; }

    /// <summary>Called whenever a shared renewal begins or succeeds, so that its user needs no timer while it is held.</summary>
    public Action<Turn>? Review { get; set; }

    public void Asked(ulong number, Instant at, uint list)
    {
        if (asks.Count == AsksMost) asks.RemoveAt(0);
        asks.Add((number, at, list));
    }

    /// <summary>False for an ask that was given up meanwhile.</summary>
    public bool TryGrant(ulong number, NodeId voter)
    {
        foreach (var ask in asks)
        {
            if (ask.Number != number) continue;
            Grant(voter, ask.Sent, ask.List);
            return true;
        }
        return false;
    }

    public void Grant(NodeId voter, Instant sent, uint list)
    {
        if (!granted.TryGetValue(voter, out var before) || before.Sent < sent) granted[voter] = (sent, list);
    }

    /// <summary>False if the voter had not granted it.</summary>
    public bool Revoke(NodeId voter) => granted.Remove(voter);

    public bool Knows(ulong number) => asks.Exists(ask => ask.Number == number);

    public void Forget()
    {
        asks.Clear();
        granted.Clear();
        SharedRound = null;
    }

    public int GrantsOf(VoterList list, Instant after)
    {
        var count = 0;
        foreach (var voter in list.Ids)
            if (HasGrantOf(voter, list, after)) count++;
        return count;
    }

    public bool HasGrantOf(NodeId voter, VoterList list, Instant after) => GrantedAt(voter, list) > after;

    /// <summary>From when its term counts: the latest moment since which a majority has granted it; null without a majority.</summary>
    public Instant? From(VoterList? list)
    {
        if (list is null) return null;
        var each = new List<Instant>(list.Ids.Length);
        foreach (var voter in list.Ids)
            if (GrantedAt(voter, list) is { } from) each.Add(from);
        if (each.Count < list.Majority) return null;
        each.Sort();
        return each[^list.Majority];
    }

    /// <summary>Two versions on, the voter may have left the list, restarted and come back without waiting out its grants.</summary>
    Instant? GrantedAt(NodeId voter, VoterList list) =>
        granted.TryGetValue(voter, out var grant) && grant.List + 1 >= list.Version ? grant.Sent : null;
}
