using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Decides when a host that has started may act on its queues. Others may have finished, cancelled or paused what it has on disk. So it
/// waits for a host that is current, or until everyone is back who outlived one of those present (Skeen, "Determining the last process to
/// fail", 1985). Hosts can be gone for good, so each wait ends by itself.
/// </summary>
sealed class QueueRejoin(QueueHost host, NodeTimings timings, KnownPeers known)
{
    public const string Problem = "QueuesWaitForHosts";

    /// <summary>In a larger cluster, these stand for the rest.</summary>
    const int MaxPeers = 32;

    /// <summary>For a peer that has died, and is not declared dead yet.</summary>
    static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Where newer data is unlikely.</summary>
    readonly TimeSpan shortWait = TimeSpan.FromSeconds(Math.Min(25, timings.PartitionGrace.TotalSeconds));

    readonly LastPeers lastPeers = new(host.Records);
    readonly Dictionary<NodeId, RejoinState> reports = [];
    readonly Dictionary<NodeId, Instant> firstAsked = [];
    NodeId[] awaited = [], outlivers = [];
    bool wasAlone, hasJustStopped, hasConnected, hasLogged;

    /// <summary>It began without data, and has met no host that is up to date. So its word cannot end another's wait.</summary>
    bool isBlank;

    TimeSpan waitedBefore;
    ulong? storedVersion;
    Instant startedAt, askAt;
    Instant? majorityAt, currentAt;

    public bool IsCurrent { get; private set; }

    /// <summary>Hosts are missing, so this may take long. Otherwise a host that is not current will be in a moment.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>The owners on this host have begun without knowing all their peers.</summary>
    public bool HasWaited { get; private set; }

    string Explanation => "jobs wait, because hosts that may have newer data have not been reached since the start. Start them, check "
        + $"the network, or remove them. Without them, jobs go on within {timings.PartitionGrace.TotalSeconds:0} s, "
        + "but those with a key or a limit also need a majority";

    /// <param name="hasItems">The data directory has queues.</param>
    public void Start(bool hasItems, Turn turn)
    {
        startedAt = turn.Monotonic;
        var stored = lastPeers.Read();
        isBlank = stored is null && !hasItems;
        waitedBefore = lastPeers.Waited;
        wasAlone = stored is [];
        hasJustStopped = lastPeers.StoppedAloneWithin(shortWait, turn.Wall);
        if (stored is not null) awaited = stored;
        else if (hasItems) awaited = [.. known.InOrder().Where(peer => peer.Standing == PeerStanding.MayRunPods).Select(peer => peer.Node)];
        // Without voters, peers also stop counting a host whose process they have seen exit.
        outlivers = [.. lastPeers.ReadOutlivers().Union(host.Members.Roster is { Exists: true } ? [] : awaited)];
    }

    /// <summary>Whether a peer that has not been met since this host's start may have led a side of its own. See the work rule.</summary>
    public bool MayHaveRunAlone(NodeId peer) => outlivers.Contains(peer);

    /// <summary>Until then, a caller is better served by a delay than by old data.</summary>
    public bool IsInShortWait(Instant now) => now < startedAt + shortWait;

    /// <summary>A new host cannot know which schedules are paused, so its ticks wait longer than its jobs.</summary>
    public bool HoldsTicks(Instant now)
    {
        hasConnected |= host.Members.Authority.IsConnected;
        return HasWaited && awaited.Length == 0 && !wasAlone && !hasConnected && now < startedAt + timings.PartitionGrace;
    }

    public void OnReport(NodeId sender, in RejoinReport report, Turn turn)
    {
        isBlank &= report.State == RejoinState.Waiting;
        if (isBlank && !IsOver(turn.Monotonic))
        {
            // The sender is about to copy its old items here.
            IsCurrent = false;
            currentAt = null;
        }
        if (!IsCurrent) reports[sender] = report.State;
        if (report.WantsResponse && host.Members.Find(sender) is { } peer)
            host.SendDatagram(peer, new RejoinReport(OwnState(turn.Monotonic), WantsResponse: false), turn);
    }

    /// <summary>Called only while the host has queues.</summary>
    public void Flush(Turn turn)
    {
        if (!IsCurrent) Advance(turn);
        if (!IsCurrent || storedVersion == host.Auction.Version) return;
        storedVersion = host.Auction.Version;
        var peers = LivePeers().Select(peer => peer.Id).ToArray();
        outlivers = [.. outlivers.Intersect(host.Members.Missing().Select(member => member.Id))];
        lastPeers.WriteOutlivers(host.IsStopping ? [.. outlivers.Union(peers).Union(lastPeers.ReadOutlivers())] : outlivers, turn);
        // Of hosts that stop together, each could see the others go first.
        lastPeers.Write(host.IsStopping ? peers.Union(lastPeers.Read() ?? []) : peers, turn);
    }

    public void OnLastQueueClosed(Turn turn)
    {
        storedVersion = null;
        lastPeers.Delete(turn);
    }

    public void OnHandover(Turn turn)
    {
        if (IsCurrent) lastPeers.OnStopped(turn);
    }

    public void CheckHealth(List<HealthProblem> problems)
    {
        if (IsWaiting) problems.Add(new HealthProblem(Problem, Explanation));
    }

    void Advance(Turn turn)
    {
        var now = turn.Monotonic;
        var own = OwnState(now);
        var peers = LivePeers();
        if (own == RejoinState.Current) currentAt ??= now;
        if (currentAt is null && (now >= askAt || peers.Any(peer => !firstAsked.ContainsKey(peer.Id)))) Ask(peers, own, turn);

        RejoinState?[] states = [own, .. peers.Select(peer => StateOf(peer, now))];
        var hasJoined = host.HasSynced || (host.KnowsPeers(now) && states.Skip(1).Contains(RejoinState.Current));
        var isResolved = states.Contains(RejoinState.Current) || Array.TrueForAll(states, state => state == RejoinState.Complete);
        // A pause travels with the tables, which take a moment to sync after a late join.
        if (isResolved && hasJoined) currentAt ??= HasWaited && peers.Length > 0 ? now + timings.Comeback : now;

        IsCurrent = currentAt <= now;
        IsWaiting = host.HasSynced && currentAt is null && states.Contains(RejoinState.Waiting) && !states.Contains(null);
        HasWaited |= IsWaiting;
        isBlank &= !states.Skip(1).Contains(RejoinState.Current);
        if (IsCurrent || IsWaiting) lastPeers.SetWaited(IsCurrent ? TimeSpan.Zero : now - startedAt + waitedBefore, turn);
        if (IsWaiting && !hasLogged && !IsInShortWait(now))
        {
            hasLogged = true;
            turn.Note(new NodeNote(NoteLevel.Warning, Problem, host.Members.NameOf(host.Members.Self), Explanation));
        }
        if (!IsCurrent) host.FlushAt(currentAt ?? askAt, turn);
    }

    void Ask(Member[] peers, RejoinState own, Turn turn)
    {
        askAt = turn.Monotonic + host.Retry;
        foreach (var peer in peers)
        {
            firstAsked.TryAdd(peer.Id, turn.Monotonic);
            host.SendDatagram(peer, new RejoinReport(own, WantsResponse: true), turn);
        }
    }

    RejoinState OwnState(Instant now)
    {
        if (IsCurrent || IsOver(now)) return RejoinState.Current;
        if (currentAt is not null) return RejoinState.Complete;
        var members = host.Members;
        var missing = awaited.Count(IsMissing);
        if (missing > 0)
        {
            if (2 * missing <= awaited.Length || members.Authority.HasMajority) majorityAt ??= now;
            return now >= majorityAt + shortWait ? RejoinState.Current : RejoinState.Waiting;
        }
        // Nobody outlived it. But it is new, or others may have started while it was down.
        var expectsOthers = members.Live.Length <= 1 && (members.Authority.State == AuthorityState.Unjoined || members.Missed > 0);
        return expectsOthers && !hasJustStopped && IsInShortWait(now) ? RejoinState.Waiting : RejoinState.Complete;
    }

    /// <returns>Null while its response may still come.</returns>
    RejoinState? StateOf(Member peer, Instant now)
    {
        if (reports.TryGetValue(peer.Id, out var state)) return state;
        return firstAsked.TryGetValue(peer.Id, out var asked) && now - asked >= ResponseTimeout ? RejoinState.Complete : null;
    }

    bool IsOver(Instant now) => !IsInShortWait(now) && now - startedAt + waitedBefore >= timings.PartitionGrace;

    bool IsMissing(NodeId peer) =>
        host.Members.Find(peer) is not ({ IsLive: true } or { State: MemberState.Left }) && !host.Members.IsDeleted(peer);

    /// <summary>Those that can store queues.</summary>
    Member[] LivePeers() =>
    [
        .. host.Members.Live.ToArray().Where(peer => peer.Id != host.Members.Self && !peer.IsWitness)
            .OrderBy(peer => peer.Id.Value).Take(MaxPeers),
    ];
}
