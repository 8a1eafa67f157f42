using System.Collections.Immutable;
using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Shards;

/// <summary>
/// Decides which shards this host runs, and who owns the others. Hosts report their sets and running shards to every member, and all
/// compute the same <see cref="ShardAssignment"/> from that. A host starts a shard only when no live host reports running it, so a
/// shard that moves ends before it starts again. At rest it sends nothing and sets no timer.
/// </summary>
sealed class ShardController(NodeConfig config, IMemberList members, VoterBook voters, OwnBids bids, ShardCounts counts, Outbox outbox)
    : INodePart, IMemberObserver, IReportObserver
{
    enum Stage : byte { Idle, Running, Stopping }

    sealed record OwnSet(ShardLayout Layout, Stage[] Shards, ShardFailures Failures);

    /// <summary>Handlers end in bursts; one plan and one report cover them.</summary>
    static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(5);

    /// <summary>A plan visits every shard, so a cluster with thousands makes fewer.</summary>
    static readonly TimeSpan DelayPerShard = TimeSpan.FromMicroseconds(30);

    /// <summary>Longer than a handover takes.</summary>
    static readonly TimeSpan ReportAfter = TimeSpan.FromSeconds(15);

    const long ExpiryInterval = 10_000; // ms

    readonly SortedDictionary<string, Instant> unownedSince = new(StringComparer.Ordinal);
    readonly ShardReports reports = new(members, outbox);
    readonly SortedDictionary<string, OwnSet> own = new(StringComparer.Ordinal);
    readonly SortedDictionary<string, ShardOwners> published = new(StringComparer.Ordinal);
    readonly Dictionary<string, ShardLayout> overruledBy = new(StringComparer.Ordinal); // looked up only
    readonly SingletonPlacement singletons = new();
    readonly VoteHandover votes = new(voters, members);
    VoterList? plannedVoters;
    Instant? waitsSince;
    long? expiryCheckedAt; // null without failures
    ulong version, declaredIn, timer;
    bool isSynced, mayStart, knowsBids, isLeaving, isDirty, isPlanDue, waitsForVotes;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.ShardReport, MessageKind.ShardAck];
    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.ShardsDue];
    public ReadOnlySpan<Type> Questions =>
        new[] { typeof(DeclareShards), typeof(DeclareSingletons), typeof(ShardEnded), typeof(ShardFailed) };

    bool DeclaresAny => !bids.All.IsEmpty;

    /// <summary>Long enough to find a relay to a host that runs shards behind a broken link.</summary>
    TimeSpan ExchangeTimeout => config.Timings.SyncWait + (8 * members.Timeout(config.Timings.ProbeInterval));

    /// <summary>The node's last process is known to have crashed, and its data is intact.</summary>
    public bool FollowsCrash { get; init; }

    public int DeclaredCount => own.Count;

    public IEnumerable<(string Name, ShardLayout Layout)> Declared => own.Select(set => (set.Key, set.Value.Layout));

    public void OnCountChanged(Turn turn)
    {
        if (published.Count == 0 && own.Count == 0) return;
        isDirty = true;
        OnSettled(turn);
    }

    /// <summary>A sole voter that misses no peer has nobody to sync with, so its work need not wait for that to time out.</summary>
    public void Start(Turn turn) =>
        isSynced |= FollowsCrash && members.Missed == 0 && voters.List?.Ids is [var sole] && sole == members.Self;

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        string[] unplaced = [.. singletons.Unplaced.Concat(own.Keys.Where(IsRejectedByAll))];
        if (unplaced.Length > 0 && !isLeaving)
            problems.Add(new HealthProblem("NoMatchingHost", $"no live host meets the placement options of {string.Join(", ", unplaced)}. "
                + "Start or label such a host; 'gossip why NAME' shows each host's reason"));
        string[] sets = [.. unownedSince.Where(set => now.Monotonic - set.Value >= ReportAfter).Select(set => set.Key)];
        sets = Array.FindAll(sets, name => counts.Allows(name, own[name].Layout)); // A rejected count is a problem of its own.
        if (!sets.Except(unplaced).Any() || isLeaving) return;
        var cause = sets.Any(name => own[name].Layout.IsExclusive) && !HasMajority()
            ? "exclusive shards need a majority of the voters. Start the missing hosts"
            : "a handler may be ignoring its stop token, or hosts cannot reach each other. See the logs of the other hosts";
        problems.Add(new HealthProblem("ShardsUnowned", $"some shards of {string.Join(", ", sets)} do not run on their owner: {cause}"));
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        turn.Reply(id, new ShardsNoted());
        if (question is ShardFailed failed)
        {
            OnFailed(failed, turn.Now.Wall.UnixMilliseconds);
            return;
        }
        MarkChanged();
        if (question is ShardEnded ended) own[ended.Name].Shards[ended.Index] = Stage.Idle;
        else Declare(question, turn.Monotonic);
    }

    public void OnReport(PodReport report, Turn turn)
    {
        if (report is HostServing host) bids.SetServing(host.IsServing, turn.Monotonic);
    }

    void MarkChanged()
    {
        version++;
        isDirty = true;
    }

    void OnFailed(ShardFailed failed, long now)
    {
        expiryCheckedAt ??= now;
        if (own[failed.Name].Failures.Add(failed.Index, now)) MarkChanged();
    }

    void ExpireFailures(long now)
    {
        if (expiryCheckedAt is not { } last || Math.Abs(now - last) < ExpiryInterval) return;
        var hosts = HostsByName();
        foreach (var (name, set) in own)
        {
            var others = hosts[name].Where(host => host.Id != members.Self && host.Set.Layout == set.Layout).Select(host => host.Set);
            if (set.Failures.Expire([.. others], now)) MarkChanged();
        }
        expiryCheckedAt = own.Values.All(set => set.Failures.IsEmpty) ? null : now;
    }

    void Declare(Request declaration, Instant now)
    {
        if (declaration is DeclareShards shards)
        {
            foreach (var (name, layout) in shards.Sets)
            {
                own.TryAdd(name, new OwnSet(layout, new Stage[layout.Count], new ShardFailures()));
                bids.Declare(LockNames.Shard + name, shards.Rules.GetValueOrDefault(name, GroupRules.None));
            }
            (mayStart, waitsSince, declaredIn) = (false, null, version);
        }
        foreach (var (name, rules) in (declaration as DeclareSingletons)?.Singletons ?? [])
        {
            singletons.Declare(name);
            bids.Declare(LockNames.Singleton + name, rules);
        }
        bids.Update(now);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.ShardReport)
            isDirty |= reports.Receive(message.Sender, Codec.Read<ShardReport>(message.Body), version, turn);
        else
        {
            reports.Receive(message.Sender, Codec.Read<ShardAck>(message.Body));
            isDirty |= !mayStart && isSynced && reports.AreExchanged(declaredIn);
        }
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        reports.OnMember(change);
        isDirty |= change.ChangesLiveness || change.Before?.Incarnation != change.After?.Incarnation
            || change.Before?.Capacity.HasStarted != change.After?.Capacity.HasStarted;
    }

    public void OnSynced(Turn turn)
    {
        isSynced = isDirty = true;
        OnSettled(turn);
    }

    public void OnStop(Turn turn)
    {
        if (DeclaresAny && !isLeaving) version++;
        isLeaving = isDirty = true;
    }

    public void OnLeave(Turn turn) => OnStop(turn);

    public void OnSettled(Turn turn)
    {
        if (!DeclaresAny && reports.IsEmpty && published.Count == 0) return;
        ExpireFailures(turn.Now.Wall.UnixMilliseconds);
        if (bids.Update(turn.Monotonic)) MarkChanged();
        if (isPlanDue || !isDirty && ReferenceEquals(plannedVoters, voters.List)) return;
        isDirty = isPlanDue = true;
        var shardCount = published.Values.Sum(set => set.Count);
        turn.Wake(new NodeTimer(NodeTimerKind.ShardsDue, Epoch: ++timer), BatchDelay + (DelayPerShard * shardCount));
    }

    public void OnTimer(NodeTimer due, Turn turn)
    {
        if (due.Epoch != timer) return;
        var isWaiting = DeclaresAny && isSynced && !mayStart;
        if (isWaiting)
        {
            waitsSince ??= turn.Monotonic;
            isDirty |= mayStart = reports.AreExchanged(declaredIn) || turn.Monotonic - waitsSince.Value >= ExchangeTimeout;
            knowsBids |= mayStart;
        }
        if (isDirty || (waitsForVotes && !votes.IsUnderWay(turn.Monotonic))) Plan(turn);
        isDirty = isPlanDue = false;
        if (DeclaresAny && reports.Send(OwnReport(), turn) || isWaiting && !mayStart || waitsForVotes)
            turn.Wake(new NodeTimer(NodeTimerKind.ShardsDue, Epoch: ++timer), members.Timeout(config.Timings.GossipInterval));
    }

    /// <summary>The sets of all live hosts, by name.</summary>
    public IEnumerable<ShardSetInfo> List() =>
        from set in HostsByName()
        where set.Value.Count > 0
        let layout = ChooseLayout(set.Key, set.Value) ?? set.Value[0].Set.Layout
        let hosts = set.Value.Where(host => host.Set.Layout == layout)
            .Select(host => (Node: members.NameOf(host.Id), Enumerable.Range(0, layout.Count).Where(host.Set.Runs).ToArray()))
        select new ShardSetInfo(set.Key, layout, [.. hosts.OrderBy(host => host.Node, StringComparer.Ordinal)]);

    /// <summary>The latest report of each live host that has sent one, this host's among them.</summary>
    public List<(Member Host, ShardReport Report)> Reports()
    {
        List<(Member, ShardReport)> all = [];
        foreach (var member in members.Live)
            if ((member.Id == members.Self ? OwnReport() : reports.Of(member)) is { } report) all.Add((member, report));
        return all;
    }

    bool IsRejectedByAll(string set) => mayStart && Reports().TrueForAll(one =>
        !one.Report.Sets.Any(hosted => hosted.Name == set)
        || one.Report.Bids.GetValueOrDefault(LockNames.Shard + set).Tier == BidTier.Rejected);

    void Plan(Turn turn)
    {
        plannedVoters = voters.List;
        waitsForVotes = own.Count > 0 && votes.IsUnderWay(turn.Monotonic);
        if (isSynced)
            singletons.Plan(bids, [.. Reports().Select(one => one.Report).Where(report => !report.IsLeaving)], knowsBids, turn);
        foreach (var (name, hosts) in HostsByName()) PlanSet(name, hosts, turn);
    }

    SortedDictionary<string, List<ShardHost>> HostsByName()
    {
        var hostsByName = new SortedDictionary<string, List<ShardHost>>(StringComparer.Ordinal);
        foreach (var name in published.Keys.Concat(own.Keys)) hostsByName[name] = [];
        foreach (var (member, report) in Reports())
            foreach (var set in report.Sets)
            {
                hostsByName.TryAdd(set.Name, []);
                var bid = report.Bids.GetValueOrDefault(LockNames.Shard + set.Name, GroupBid.Best);
                hostsByName[set.Name].Add(new ShardHost(member.Id, set, report.IsLeaving, bid));
            }
        return hostsByName;
    }

    void PlanSet(string name, List<ShardHost> hosts, Turn turn)
    {
        var layout = ChooseLayout(name, hosts);
        ShardHost[] takers = layout?.IsExclusive == true && !HasMajority()
            ? []
            : ShardAssignment.Winners([.. WithoutStarting(hosts.FindAll(host => !host.IsLeaving && host.Set.Layout == layout))]);
        NodeId[] owners = takers.Length == 0 ? [] : [.. ShardAssignment.Assign(takers).Select(at => takers[at].Id)];
        Publish(name, layout?.Count ?? 0, owners, takers, turn);
        if (!own.TryGetValue(name, out var set)) return;
        if (counts.Allows(name, set.Layout)) WarnIfOverruled(name, set.Layout, layout ?? set.Layout, turn);

        // Under another count the same keys belong to other shards, so all of those must end first.
        var isClear = mayStart && !hosts.Exists(host => host.Set.Layout != layout && host.Set.RunsAny);
        isClear &= !(waitsForVotes && set.Layout.IsExclusive);
        for (var shard = 0; shard < set.Shards.Length; shard++)
        {
            var isOwner = shard < owners.Length && owners[shard] == members.Self;
            if (!isOwner && set.Shards[shard] == Stage.Running)
            {
                set.Shards[shard] = Stage.Stopping;
                turn.Signal(new StopShard(name, shard));
            }
            else if (isOwner && set.Shards[shard] == Stage.Idle && isClear && !RunsAnywhere(hosts, set.Layout, shard))
            {
                Check.That(set.Layout == layout && !isLeaving); // Under another layout, its lock would cover other keys.
                set.Shards[shard] = Stage.Running;
                version++;
                turn.Signal(new StartShard(name, shard));
            }
        }
        var reported = takers.ToDictionary(host => host.Id, host => host.Set);
        bool Runs(int shard) => owners[shard] == members.Self ? set.Shards[shard] == Stage.Running : reported[owners[shard]].Runs(shard);
        if (owners.Length > 0 && Enumerable.Range(0, owners.Length).All(Runs)) unownedSince.Remove(name);
        else unownedSince.TryAdd(name, turn.Monotonic);
    }

    /// <summary>Hosts whose count would hide state have no say, however many they are.</summary>
    ShardLayout? ChooseLayout(string name, List<ShardHost> hosts)
    {
        var allowed = hosts.Select(host => host.Set.Layout).Distinct().Where(layout => counts.Allows(name, layout)).ToHashSet();
        return ShardAssignment.ChooseLayout(hosts.Where(host => allowed.Contains(host.Set.Layout)));
    }

    /// <summary>A large first sync takes many seconds. Running shards are not stopped for a host that cannot start them yet.</summary>
    List<ShardHost> WithoutStarting(List<ShardHost> hosts)
    {
        var started = hosts.FindAll(host => host.Set.RunsAny || members.Find(host.Id)!.Capacity.HasStarted);
        return started.Exists(host => host.Set.RunsAny) ? started : hosts;
    }

    static bool RunsAnywhere(List<ShardHost> hosts, ShardLayout layout, int shard) =>
        hosts.Exists(host => host.Set.Layout == layout && host.Set.Runs(shard));

    /// <summary>Only the locks make shards exclusive. This keeps a minority from naming owners that cannot get them.</summary>
    bool HasMajority() => voters.List is { } list && list.Ids.Count(id => members.Find(id) is { IsLive: true }) >= list.Majority;

    void Publish(string name, int count, NodeId[] ids, ShardHost[] takers, Turn turn)
    {
        var byId = takers.Select(host => members.Find(host.Id)!)
            .ToDictionary(host => host.Id, host => new ShardOwner(host.Name, host.Address));
        var owners = new ShardOwners(name, count, [.. ids.Select(id => byId[id])]);
        if (published.TryGetValue(name, out var before) ? before.Count == count && before.Owners.SequenceEqual(owners.Owners) : count == 0)
            return;
        if (count == 0) published.Remove(name);
        else published[name] = owners;
        turn.Signal(owners);
    }

    void WarnIfOverruled(string name, ShardLayout declared, ShardLayout chosen, Turn turn)
    {
        if (overruledBy.GetValueOrDefault(name, declared) == chosen) return;
        overruledBy[name] = chosen;
        if (chosen != declared && !isLeaving)
            turn.Note(new NodeNote(NoteLevel.Warning, "ShardsDiffer", name,
                $"this host declares {Describe(declared)}, but the cluster uses {Describe(chosen)}. "
                + "It runs none until most hosts declare the same"));

        static string Describe(ShardLayout layout) => $"{layout.Count} {(layout.IsExclusive ? "exclusive shards" : "shards")}";
    }

    ShardReport OwnReport() =>
        new(outbox.Boot, version, isLeaving, [.. own.Select(set => ReportOf(set.Key, set.Value))]) { Bids = bids.All };

    static HostedShards ReportOf(string name, OwnSet set) =>
        new(name, set.Layout, BitsOf(set.Layout.Count, shard => set.Shards[shard] != Stage.Idle))
        {
            Failed = set.Failures.IsEmpty ? [] : BitsOf(set.Layout.Count, set.Failures.Contains),
        };

    static ImmutableArray<byte> BitsOf(int count, Func<int, bool> isSet)
    {
        var bits = new byte[HostedShards.BytesFor(count)];
        for (var shard = 0; shard < count; shard++)
            if (isSet(shard)) bits[shard >> 3] |= (byte)(1 << (shard & 7));
        return [.. bits];
    }
}
