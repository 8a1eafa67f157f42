using System.Numerics;
using Gossip.Core.Leases;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Locks;

/// <summary>A claim of this node, with what the voters have said to it.</summary>
/// <param name="list">The one list whose majority can acquire it. Renewals follow the latest.</param>
sealed class LockAttempt(LockClaim claim, long token, VoterList list, Lease grants)
{
    uint responded; // a bit for each voter of the list
    (uint Request, uint Voters) overtaken;

    public LockClaim Claim => claim;
    public long Token => token;
    public VoterList List => list;
    public Lease Grants => grants;
    public bool FastFailover { get; init; }

    public uint Requests { get; set; }
    public List<(NodeId Voter, LockResponse Response)> Rejections { get; } = [];

    /// <summary>Who holds it; null until a majority has granted it.</summary>
    public LockTicket? Holder { get; set; }

    /// <summary>The start of the latest term that a majority has granted.</summary>
    public Instant HeldFrom { get; set; }

    /// <summary>When voters that lack its grant may next be asked for it.</summary>
    public Instant RenewCopiesAt { get; set; }

    /// <summary>Of the rejections that name a holder, one that names the most frequent.</summary>
    public LockResponse? LikelyHolder => Rejections.Select(one => one.Response).Where(one => one.Verdict == LockVerdict.Held)
        .GroupBy(one => one.HolderAttempt).MaxBy(same => same.Count())?.First();

    /// <returns>How many voters have responded so far.</returns>
    public int CountResponse(NodeId voter)
    {
        responded |= BitOf(voter, list);
        return BitOperations.PopCount(responded);
    }

    /// <summary>Takes the rejection of a renewal. True once a majority has named another holder in response to the latest.</summary>
    public bool IsOvertaken(NodeId voter, in LockResponse response, VoterList? latest)
    {
        if (latest is null || response.Verdict != LockVerdict.Held || response.Number != Requests) return false;
        var earlier = overtaken.Request == Requests ? overtaken.Voters : 0;
        overtaken = (Requests, earlier | BitOf(voter, latest));
        return BitOperations.PopCount(overtaken.Voters) >= latest.Majority;
    }

    static uint BitOf(NodeId voter, VoterList among) => among.Ids.IndexOf(voter) is >= 0 and var index ? 1u << index : 0;
}

/// <summary>What this node knows of one lock while somebody here holds or wants it.</summary>
sealed class LockLine(ulong hash, Instant since)
{
    public ulong Hash => hash;
    public LinkedList<LockTicket> Waiters { get; } = [];

    /// <summary>Nodes that have asked to be told of the release, in order of arrival.</summary>
    public List<NodeId> OtherNodes { get; } = [];

    public bool WantsFastFailover => Waiters.First?.Value.FastFailover == true;

    /// <summary>Under way, or held.</summary>
    public LockAttempt? Attempt { get; set; }

    /// <summary>When the next request is sent.</summary>
    public Instant Due { get; set; }

    /// <summary>When <see cref="LockTimers"/> serves it next.</summary>
    public Instant? Armed { get; set; }

    public int Failures { get; set; }

    /// <summary>Attempts in a row whose token was out of date when it arrived.</summary>
    public int StaleTokens { get; set; }

    /// <summary>The last holder gave this node the turn. It keeps it, and the queue, through this many failed attempts.</summary>
    public int TurnRetries { get; set; }

    /// <summary>This node has passed the lock on, and is in the queue that went with it.</summary>
    public bool IsQueued { get; set; }

    /// <summary>The other node's claim that the last attempt met, and since when it has been met.</summary>
    public (NodeId Node, ulong Attempt, Instant Since)? Blocker { get; set; }

    /// <summary>When it was last found that the voters decide nothing.</summary>
    public Instant? UndecidedAt { get; set; }

    /// <summary>When the voters last had a reason not to grant it that will pass.</summary>
    public Instant LastProgress { get; set; } = since;

    public void Enqueue(NodeId waiter)
    {
        if (OtherNodes.Count < LockFreed.MaxWaiters && !OtherNodes.Contains(waiter)) OtherNodes.Add(waiter);
    }
}
