using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Shards;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.State;

/// <summary>
/// Gets a stopping host's copies to hosts that stay. It needs neither locks nor voters, which may be moving too. The records follow
/// later, when a state is next opened or migrated.
/// </summary>
sealed class StateHandover(
    StateHost host, StateRouter state, PartitionPlacement placement, ShardController shards, OwnBids bids,
    InstanceSync instances) : INodePart
{
    /// <summary>Of a copy that a staying host has too.</summary>
    const int KeptRank = 2;

    static readonly Type[] requests = [typeof(HandOverState), typeof(CountStateLeft)];
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>A frozen copy holds up writes, so the owner of a state in use gets this long to replace it instead.</summary>
    static readonly TimeSpan OwnerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>While some copies wait for their owners. A plan visits all copies, so a host with 100,000 makes one in 3 s.</summary>
    static readonly TimeSpan PlanDelayPerCopy = TimeSpan.FromMicroseconds(30);

    readonly List<BundleSender> senders = [];
    readonly List<RequestId> waiting = [];
    readonly Dictionary<(string Group, long Epoch), Instant> inUseSince = []; // looked up only
    readonly HashSet<CopyHolder> stoppingPartners = []; // looked up only
    readonly HashSet<NodeId> stoppedEarlier = []; // looked up only
    HashSet<string> declared = [];
    Instant? replanAt;

    /// <summary>The partitions that needed this host at the last plan, and when that number last changed.</summary>
    (int Count, Instant Since) partitionsLeft;
    ulong plannedVersion, timers;
    bool isStopping, haveRunsEnded, isDone;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.StateBundle];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.StateHandoverDue];

    public ReadOnlySpan<Type> Questions => requests;

    IEnumerable<Member> Staying => host.Members.Live.ToArray().Where(one => one.Id != host.Members.Self && !one.Capacity.IsStopping);

    public void OnStop(Turn turn)
    {
        isStopping = true;
        // A host that began to stop well before this one has planned without it.
        if (turn.Monotonic >= host.Holders.ChangedAt + (2 * Interval))
            stoppedEarlier.UnionWith(host.Members.Live.ToArray().Where(one => one.Capacity.IsStopping).Select(one => one.Id));
        host.Holders.OnStop();
        instances.CountUnshared([.. Staying], turn); // Their reports then arrive before the first plan.

        // Hosts that stop together must hear of each other first.
        if (host.Server.ByRegister.Count + instances.Count > 0) Wake(turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        // This host may exit before it has passed them on. The sender soon hears that it stops.
        if (isStopping) return;
        var bundle = Codec.Read<StateBundle>(message.Body);
        if (bundle.Pages.Any(page => Partitions.IsPartition(page.Install.Group))) host.Layout.OnSwitched(turn);
        host.Server.OnBundle(message.Sender, bundle, turn);
        foreach (var register in bundle.Pages.Select(page => GroupRecords.RegisterOf(page.Install.Group)).Distinct())
            state.Collect(register, turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        if (question is CountStateLeft)
        {
            turn.Reply(id, Plan(turn));
            return;
        }
        haveRunsEnded = true;
        waiting.Add(id);
        Advance(turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (timer.Epoch == timers) Advance(turn);
    }

    /// <summary>A holder that begins to stop now counts on this host to fill one of the two homes.</summary>
    public void OnSettled(Turn turn)
    {
        if (!isDone || plannedVersion == host.Holders.Version) return;
        isDone = false;
        Wake(turn);
    }

    void Wake(Turn turn) => turn.Wake(new NodeTimer(NodeTimerKind.StateHandoverDue, Epoch: ++timers), Interval);

    void Advance(Turn turn)
    {
        isDone = false;
        var isUnderWay = replanAt is { } at ? turn.Monotonic < at : senders.Exists(sender => sender.IsBusy);
        if ((isUnderWay && plannedVersion == host.Holders.Version) || !IsDone(Plan(turn), turn.Monotonic))
        {
            Wake(turn);
            return;
        }
        foreach (var id in waiting) turn.Reply(id, StateResult.Empty);
        waiting.Clear();
        isDone = true;
    }

    bool IsDone(StateLeft left, Instant now)
    {
        if (left.Pending > 0) return false;
        if (left.OnlyHere.Count + left.Instances == 0) return true;
        return !host.Members.ExpectsNewcomer(now) && !Staying.Any(IsStarting);
    }

    /// <summary>Sends each copy that too few staying hosts have, and counts them.</summary>
    StateLeft Plan(Turn turn)
    {
        BeginPlan(turn.Monotonic);
        var pending = 0;
        var partitions = 0;
        List<string> onlyHere = [];
        foreach (var (register, copies) in host.Server.ByRegister)
        {
            var table = host.Records.CopiesIn(register);
            foreach (var copy in copies)
            {
                if (copy.Point == default) continue;
                var record = table[copy.Group];
                var isRecorded = copy.Point.Epoch <= record.Floor.Epoch;
                var kept = isRecorded ? host.Holders.Count(record, HolderStatus.Staying) : 0;
                if (kept >= Math.Max(1, host.Holders.Needed)) continue;

                if (Partitions.IsPartition(copy.Group)) partitions++;
                var homes = HomesOf(copy.Group);
                if (isRecorded) homes = OwnShare(homes, record);
                var isOnOwner = !isRecorded && IsFromStayingHost(copy);
                var delivered = Send(copy, homes, isOnOwner ? KeptRank : RankOf(record, kept), turn.Monotonic);
                if (delivered < homes.Length) pending++;
                if (isRecorded) kept += host.Holders.Count(record, HolderStatus.Unsuitable);
                if (kept + delivered == 0 && !isOnOwner && copy.Bytes > 0) onlyHere.AddRange(copy.Groups);
            }
        }
        if (partitions != partitionsLeft.Count) partitionsLeft = (partitions, turn.Monotonic);
        foreach (var sender in senders) sender.Flush(turn);
        var unshared = instances.CountUnshared([.. Staying], turn);
        return new StateLeft(Staying.Any() ? pending + unshared : pending, onlyHere, unshared);
    }

    bool IsFromStayingHost(StateCopy copy) =>
        state.OwnerOf(copy.Group) is null && state.Owners.Find(copy.Group) is null
        && Staying.Any(one => (one.Id, one.Incarnation.Boot) == copy.Sender);

    void BeginPlan(Instant now)
    {
        host.Holders.Refresh(now);
        plannedVersion = host.Holders.Version;
        replanAt = null;
        var reports = shards.Reports().Where(one => one.Host.Id != host.Members.Self && !one.Report.IsLeaving);
        declared = [.. reports.SelectMany(one => one.Report.Bids.Keys)];
        foreach (var sender in senders.ToArray())
        {
            sender.ClearQueue();
            if (Staying.Any(one => one.Id == sender.Peer.Id && one.Incarnation.Boot == sender.Peer.Incarnation.Boot)) continue;
            sender.Cancel();
            senders.Remove(sender);
        }
    }

    Member[] HomesOf(string group) => Partitions.IsPartition(group)
        ? placement.StayingHomesOf(group)
        : host.Holders.HomesOf(GroupRecords.PlacementKey(group), bids.RulesOf(OwnBids.GroupOf(group)));

    /// <summary>Time may run out, so every state gets one safe copy before any gets a second.</summary>
    int RankOf(GroupRecord record, int kept)
    {
        if (kept > 0) return KeptRank;
        return record.InSync is [var first, _] && first != host.Self && StopsToo(first) ? 1 : 0;
    }

    /// <summary>One home is enough if the other holder stays, or stops too and fills the other home.</summary>
    Member[] OwnShare(Member[] homes, GroupRecord record)
    {
        if (homes.Length < 2 || record.InSync is not [var first, var second]) return homes;
        var place = Array.IndexOf(record.InSync, host.Self);
        if (place < 0) return homes;
        var partner = place == 0 ? second : first;
        if (host.Holders.StatusOf(partner) == HolderStatus.Staying) return [homes[0].Id == partner.Id ? homes[1] : homes[0]];
        return StopsToo(partner) ? [homes[place]] : homes;
    }

    /// <summary>Also after it has finished its part and exited, but not if it has died.</summary>
    bool StopsToo(CopyHolder partner)
    {
        if (host.Members.Find(partner.Id) is not { State: not MemberState.Dead }) return false;
        if (host.Holders.StatusOf(partner) == HolderStatus.Stopping) stoppingPartners.Add(partner);
        return stoppingPartners.Contains(partner) && !stoppedEarlier.Contains(partner.Id);
    }

    /// <returns>How many of the homes have the copy already.</returns>
    int Send(StateCopy copy, Member[] homes, int rank, Instant now)
    {
        if (homes is []) return 0;
        if (!copy.IsFrozen && WaitsForOwner(copy, isKept: rank == KeptRank, now))
        {
            replanAt = now + (PlanDelayPerCopy * host.Server.Count);
            return 0;
        }
        copy.Freeze();
        var delivered = 0;
        foreach (var home in homes)
        {
            var sender = senders.Find(one => one.Peer.Id == home.Id);
            if (sender is null) senders.Add(sender = new BundleSender(home, host, Advance));
            if (sender.Has(copy)) delivered++;
            else sender.Add(copy, rank);
        }
        return delivered;
    }

    bool WaitsForOwner(StateCopy copy, bool isKept, Instant now)
    {
        // Owners move their partitions, unless the voters are gone. They get longer if a staying host has a copy already.
        if (Partitions.IsPartition(copy.Group))
            return partitionsLeft.Count == 0 || now < partitionsLeft.Since + (isKept ? 3 * OwnerTimeout : OwnerTimeout);

        // A run that is stopping can still save.
        if (state.OwnerOf(copy.Group) is not null && !haveRunsEnded) return true;

        if (!declared.Contains(copy.Group)) return false;
        var key = (copy.Group, copy.Point.Epoch);
        inUseSince.TryAdd(key, now);
        return now < inUseSince[key] + OwnerTimeout;
    }

    static bool IsStarting(Member member) => member.Capacity.Unready == Capacity.Starting;
}
