using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Keeps two copies of the state of instances that do not run. Each register has one host that repairs it. That host takes no locks:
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

    /// <summary>The states that no live host had. They are searched again when the hosts have changed.</summary>
    readonly Dictionary<string, ulong> missingAt = new(StringComparer.Ordinal);
    string whyMissing = "";
    Instant nextScan;
    bool isSynced, isStopping, isFlushPending, isTickPending;

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.StateRepairDue];

    IEnumerable<ObjectName> OwnRegisters => copies.Shortages.Where(one => one.Value.Groups.Count > 0).Select(one => one.Key)
        .Where(register => host.Holders.HomesOf(register.Name, GroupRules.None) is [var first, ..] && first.Id == host.Members.Self);

    /// <summary>A voter's handover has a deadline, and each write in between is one more for the next voters to copy.</summary>
    bool IsPaused => voters.List is not { } list || list.Ids.Any(HandsOver);

    /// <summary>The states that this host has yet to repair.</summary>
    public int CountPending(Instant now)
    {
        copies.Refresh(now);
        return OwnRegisters.Sum(register => copies.Shortages[register].Groups.Count(IsRepairable));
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
        if (queue.Count > 0 || copies.Shortages.Count + missingAt.Count == 0) return;

        if (missingAt.Count > 0) ForgetFound();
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
            repair.Flush(isTick, OnMissing, turn);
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
        if (missingAt.Count > 0)
            problems.Add(new HealthProblem(
                StateHealth.Lost, $"{StateHealth.Describe(missingAt.Keys.First(), missingAt.Count)} is missing: {whyMissing}"));
        copies.CheckHealth(problems);
    }

    void Begin(ObjectName register, Turn turn)
    {
        if (turn.Monotonic < retryAt.GetValueOrDefault(register) || repairs.Exists(repair => repair.Register == register)) return;
        copies.Refresh(turn.Monotonic);
        if (!copies.Shortages.TryGetValue(register, out var shortage)) return;
        var table = host.Records.CopiesIn(register);
        var groups = shortage.Groups.FindAll(group => !Array.Exists(table[group].InSync, IsAwaited) && IsRepairable(group));
        if (groups.Count > 0) repairs.Add(new RegisterRepair(register, groups, host, FlushSoon, turn));
    }

    bool IsAwaited(CopyHolder holder) => host.Holders.StatusOf(holder) == HolderStatus.Unknown || HandsOver(holder.Id);

    /// <summary>A stopping host of an older release sends nothing, and waits for the repair instead.</summary>
    bool HandsOver(NodeId node) => host.Members.Find(node) is { IsLive: true, Capacity.IsStopping: true, Level: >= Protocol.StateHandover };

    bool IsRepairable(string group) => missingAt.GetValueOrDefault(group) != host.Holders.Version
        && !slots.Instances.HostsOf(group[LockNames.Instance.Length..], host.Members).Any();

    void OnMissing(StateOwner owner)
    {
        missingAt[owner.Group] = host.Holders.Version;
        whyMissing = owner.Why;
    }

    void ForgetFound()
    {
        var unrepaired = OwnRegisters.SelectMany(register => copies.Shortages[register].Groups);
        foreach (var group in missingAt.Keys.Except(unrepaired).ToArray()) missingAt.Remove(group);
    }

    void FlushSoon(Turn turn)
    {
        if (!isFlushPending) turn.Wake(new NodeTimer(NodeTimerKind.StateRepairDue, Soon), TimeSpan.Zero);
        isFlushPending = true;
    }
}
