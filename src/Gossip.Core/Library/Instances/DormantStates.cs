using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.State;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>
/// Keeps two copies of the state of exclusive instances that do not run. Only a state's owner replaces copies, so one host takes the
/// instance's lock for a moment, without running its code.
/// </summary>
sealed class DormantStates(SlotTable slots, IMemberList members, StateRouter state, LockClient locks) : INodePart
{
    const int MaxRepairs = 32;

    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2), RepairTimeout = TimeSpan.FromSeconds(5);

    readonly Queue<string> pending = [];
    readonly List<(LockTicket Ticket, Instant Deadline)> repairs = [];
    ulong? scannedVersion;
    Instant nextScan;
    bool isSynced;

    public void OnSynced(Turn turn) => isSynced = true;

    public void OnSettled(Turn turn)
    {
        for (var i = repairs.Count - 1; i >= 0; i--)
        {
            var (ticket, deadline) = repairs[i];
            var isOpen = ticket.Status == LockStatus.Waiting || (ticket.Status == LockStatus.Held && !state.IsAtRest(ticket.Name));
            if (isOpen && turn.Monotonic < deadline) continue;
            repairs.RemoveAt(i);
            locks.Release(ticket, turn);
            state.OnLock(ticket, turn);
        }
        if (isSynced && pending.Count + repairs.Count == 0 && turn.Monotonic >= nextScan && scannedVersion != state.Host.Auction.Version)
            Scan(turn);
        while (repairs.Count < MaxRepairs && pending.TryDequeue(out var group))
        {
            var ticket = new LockTicket(group, waits: false, state.OnLock);
            repairs.Add((ticket, turn.Monotonic + RepairTimeout));
            locks.Acquire(ticket, turn);
        }
    }

    void Scan(Turn turn)
    {
        nextScan = turn.Monotonic + RetryInterval;
        scannedVersion = state.Host.Auction.Version;
        var records = state.Host.Records.Copies().Where(one => LockNames.IsOfInstance(one.Key)).ToArray();
        if (records.Length == 0) return;
        Member[] hosts = [.. from one in state.Host.Auction.Candidates("", GroupRules.None, Protocol.Groups)
                             where one.Bid.Tier == BidTier.Ready && !one.Member.IsWitness
                             select one.Member];
        if (!Array.Exists(hosts, host => host.Id == members.Self)) return;
        foreach (var (group, record) in records)
        {
            if (!IsToRepair(group, record, hosts)) continue;
            scannedVersion = null; // Look again, until the record shows the repair.
            if (!IsPlaced(group[LockNames.Instance.Length..])) pending.Enqueue(group);
        }
    }

    bool IsToRepair(string group, GroupRecord record, Member[] hosts)
    {
        // Nothing can be copied until a holder is back.
        if (!Array.Exists(record.InSync, holder => members.Find(holder.Id) is { IsLive: true })) return false;
        // This host has restarted, and may have lost its copy.
        if (record.Lists(members.Self) && !record.InSync.Contains(state.Host.Self)) return true;
        if (hosts.Count(host => record.Lists(host.Id)) >= Math.Min(2, hosts.Length)) return false;
        var seed = StableHash.Of(group);
        return hosts.Where(one => one.Supports(Protocol.Instances)).MinBy(one => CopyCandidate.RankOf(seed, one.Id))?.Id == members.Self;
    }

    bool IsPlaced(string hash) => slots.Instances.Sets.Any(set => slots.Instances.Find(new InstanceId(set, hash)) is { } instance
        && slots.Instances.SlotOf(instance) is { } slot && PodJudge.IsHeld(slot, members));
}
