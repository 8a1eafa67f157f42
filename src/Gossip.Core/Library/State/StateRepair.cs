using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Keeps two copies of the state of instances that do not run, until the cluster has switched to partitions.
/// Each register has one host that repairs it. That host takes no locks:
/// an instance that wakes meanwhile claims a later epoch, which ends the repair.
/// </summary>
sealed class StateRepair(StateHost host, MissingCopies copies, SlotTable slots, VoterBook voters) : INodePart
{
    /// <summary>In progress at once. More would delay the wakes that share the voters.</summary>
    const int MaxRegisters = 16, MaxStates = 256;

    const ulong Soon = 0, Tick = 1;

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500), RetryAfter = TimeSpan.FromSeconds(2);

    readonly List<RegisterRepair> repairs = [];
    readonly Queue<ObjectName> queue = [];
    readonly Dictionary<ObjectName, Instant> retryAt = []; // looked up only

    /// <summary>The states that could not be repaired. They are tried again when the hosts have changed.</summary>
    readonly Dictionary<string, (ulong Version, bool IsMissing)> stuck = new(StringComparer.Ordinal);

    /// <summary>When this host first saw each claim that has not been opened.</summary>
    readonly Dictionary<(string Group, long Epoch), Instant> claimedAt = []; // looked up only
    string whyMissing = "";
    Instant nextScan;
    bool isSynced, isStopping, isFlushPending, isTickPending;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.StateRepairDue];

    IEnumerable<ObjectName> OwnRegisters => copies.Shortages.Where(one => one.Value.Groups.Count > 0).Select(one => one.Key)
        .Where(register => host.Holders.HomesOf(register.Name, GroupRules.None) is [var first, ..] && first.Id == host.Members.Self);

    /// <summary>A voter's handover has a deadline, and each write in between is one more for the next voters to copy.</summary>
    bool IsPaused => host.Layout.IsPartitioned || voters.List is not { } list || list.Ids.Any(HandsOver);

    /// <summary>The states that this host has yet to repair, or that new runs are about to.</summary>
    public int CountPending(Instant now)
    {
        if (host.Layout.IsPartitioned) return 0;
        copies.Refresh(now);
        var waitsForOwners = host.Holders.IsFailingOver(now);
        return OwnRegisters.SelectMany(register => copies.Shortages[register].Groups)
            .Count(group => waitsForOwners ? !IsStuck(group) : IsRepairable(group));
    }

    public void OnSynced(Turn turn) => isSynced = true;

    public void OnStop(Turn turn)
    {
        isStopping = true;
        foreach (var repair in repairs) repair.Cancel(turn);
        repairs.Clear();
        queue.Clear();
    }

    public void OnSettled(Turn turn)
    {
        if (!isSynced || isStopping || turn.Monotonic < nextScan) return;
        nextScan = turn.Monotonic + Interval;
        copies.Refresh(turn.Monotonic);
        if (copies.Shortages.Count == 0) claimedAt.Clear();
        if (queue.Count > 0 || copies.Shortages.Count + stuck.Count == 0) return;

        if (stuck.Count > 0) ForgetRepaired();
        foreach (var register in OwnRegisters) queue.Enqueue(register);
        if (queue.Count > 0) FlushSoon(turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        var isTick = timer.Subject == Tick;
        if (isTick) isTickPending = false;
        else isFlushPending = false;

        foreach (var repair in repairs)
        {
            repair.Flush(isTick, OnStuck, turn);
            if (repair.Count == 0) retryAt[repair.Register] = turn.Monotonic + RetryAfter;
        }
        repairs.RemoveAll(repair => repair.Count == 0);

        if (IsPaused) queue.Clear();
        while (repairs.Count < MaxRegisters && repairs.Sum(repair => repair.Count) < MaxStates && queue.TryDequeue(out var register))
            Begin(register, turn);
        if (repairs.Count == 0 || isTickPending) return;
        isTickPending = true;
        turn.Wake(new NodeTimer(NodeTimerKind.StateRepairDue, Tick), Interval);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (isStopping) return;
        foreach (var alike in stuck.GroupBy(one => one.Value.IsMissing, one => one.Key))
        {
            var what = StateHealth.Describe(alike.First(), alike.Count());
            problems.Add(alike.Key
                ? new HealthProblem(StateHealth.Lost, $"{what} is missing: {whyMissing}")
                : new HealthProblem(StateHealth.SingleCopy, $"{what} cannot be repaired: {GroupRecords.Full}"));
        }
        copies.CheckHealth(problems);
    }

    void Begin(ObjectName register, Turn turn)
    {
        if (turn.Monotonic < retryAt.GetValueOrDefault(register) || repairs.Exists(repair => repair.Register == register)) return;
        copies.Refresh(turn.Monotonic);
        if (!copies.Shortages.TryGetValue(register, out var shortage)) return;
        var table = host.Records.CopiesIn(register);
        var groups = shortage.Groups.FindAll(group => !Array.Exists(table[group].InSync, IsAwaited) && IsRepairable(group));
        groups.RemoveAll(group => IsBeingOpened(group, table[group], turn.Monotonic));
        if (groups.Count > 0) repairs.Add(new RegisterRepair(register, groups, host, FlushSoon, turn));
    }

    /// <summary>By a restore, or by a run whose pod this host has not heard of yet.</summary>
    bool IsBeingOpened(string group, GroupRecord record, Instant now)
    {
        if (record.Epoch == record.Floor.Epoch || stuck.ContainsKey(group)) return false;
        claimedAt.TryAdd((group, record.Epoch), now);
        return now < claimedAt[(group, record.Epoch)] + (record.IsImporting ? StateHost.Timeout : RetryAfter);
    }

    bool IsAwaited(CopyHolder holder) => host.Holders.StatusOf(holder) == HolderStatus.Unknown || HandsOver(holder.Id);

    /// <summary>A stopping host of an older release sends nothing, and waits for the repair instead.</summary>
    bool HandsOver(NodeId node) => host.Members.Find(node) is { IsLive: true, Capacity.IsStopping: true, Level: >= Protocol.StateHandover };

    bool IsStuck(string group) => stuck.GetValueOrDefault(group).Version == host.Holders.Version;

    bool IsRepairable(string group) => !IsStuck(group) && !slots.Instances.HostsOf(group[LockNames.Instance.Length..], host.Members).Any();

    void OnStuck(StateOwner owner)
    {
        stuck[owner.Group] = (host.Holders.Version, owner.IsMissing);
        if (owner.IsMissing) whyMissing = owner.Why;
    }

    void ForgetRepaired()
    {
        var unrepaired = OwnRegisters.SelectMany(register => copies.Shortages[register].Groups);
        foreach (var group in stuck.Keys.Except(unrepaired).ToArray()) stuck.Remove(group);
    }

    void FlushSoon(Turn turn)
    {
        if (!isFlushPending) turn.Wake(new NodeTimer(NodeTimerKind.StateRepairDue, Soon), TimeSpan.Zero);
        isFlushPending = true;
    }
}
