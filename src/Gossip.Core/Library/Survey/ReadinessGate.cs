using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Registers;
using Gossip.Core.State;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Survey;

/// <summary>The last step of a host app's readiness check. Once it has passed, it always does.</summary>
sealed record CheckReadiness : DisklessRequest;

/// <param name="WaitsFor">Null if the host is ready.</param>
sealed record Readiness(string? WaitsFor) : Reply;

/// <summary>
/// Keeps a new host unready until the cluster would survive the loss of another, which holds up a deployment. It waits only for work in
/// progress, so data that is lost for good does not block the deployment that deals with it.
/// </summary>
sealed class ReadinessGate(
    NodeConfig config, IMemberList members, VoterBook voters, RegisterBook registers, QueueRouter queues, StateRouter state,
    InstanceSync instances, Outbox outbox) : INodePart, IMemberObserver
{
    static readonly Type[] requests = [typeof(CheckReadiness)];
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>While no host serves, as after a restart of all, a longer wait would be an outage.</summary>
    static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(15);

    readonly Dictionary<NodeId, ReadinessReport> reports = []; // looked up only
    VoterList? askedWith;
    Instant nextQuery;
    Instant? waitsSince;
    ulong round = outbox.StartId >> 1;
    bool isSynced, isServing;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.ReadinessQuery, MessageKind.ReadinessReport];

    public ReadOnlySpan<Type> Questions => requests;

    IEnumerable<Member> Staying => members.Live.ToArray().Where(member => !member.Capacity.IsStopping);

    /// <summary>This host is among them until it has nothing pending either.</summary>
    IEnumerable<Member> Awaited => members.Live.ToArray().Where(member => PendingOf(member) != "");

    bool HasMajority => voters.List is { } list && list.Ids.Count(id => members.Find(id) is { IsLive: true }) >= list.Majority;

    public void OnSynced(Turn turn) => isSynced = true;

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change.After is not { IsLive: true }) reports.Remove(change.Node);
        if (!change.ChangesLiveness && change.Before?.Incarnation.Boot == change.After?.Incarnation.Boot) return;
        round++;
        instances.Forget(change.Node);
    }

    public void OnSettled(Turn turn)
    {
        if (!config.HasReadinessCheck || isServing || !isSynced || members.Live.Length < 2) return;
        if (!ReferenceEquals(askedWith, voters.List)) round++;
        askedWith = voters.List;
        if (turn.Monotonic < nextQuery) return;
        nextQuery = turn.Monotonic + Interval;
        var query = new ReadinessQuery(round, HashMembers(), askedWith?.Version ?? 0);
        foreach (var member in Awaited) outbox.Send(member.Address, query, turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.ReadinessReport)
        {
            var report = Codec.Read<ReadinessReport>(message.Body);
            reports[message.Sender] = report;
            instances.OnReport(message.Sender, report.Instances);
            return;
        }
        var query = Codec.Read<ReadinessQuery>(message.Body);
        var mayServe = isServing || (config.HasReadinessCheck && waitsSince is null);
        var pending = OwnPending(message.Sender, query, turn);
        outbox.Send(message.From, new ReadinessReport(query.Round, mayServe, pending, instances.Count), turn);
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        waitsSince ??= turn.Monotonic;
        var waitsFor = isServing || members.Live.Length < 2 ? null : WaitsFor();
        if (waitsFor is not null && turn.Monotonic >= waitsSince + MaxOutage && !Staying.Any(MayBeServing)) waitsFor = null;
        isServing = waitsFor is null;
        turn.Reply(id, new Readiness(waitsFor));
    }

    string? WaitsFor()
    {
        if (voters.List is null && config.ExpectedHosts > 1 && members.LiveRegular().Length >= config.ExpectedHosts)
            return "the first voters are being chosen";
        if (HasMajority && voters.List is { } list)
        {
            var possible = Staying.Count(member => list.Has(member.Id) || VoterPlan.CanVote(member));
            if (possible >= 3 && Staying.Count(member => list.Has(member.Id)) <= list.Majority)
                return "the voters would lose their majority, and are being changed";
        }
        return Awaited.Select(member => $"{member.Name} {PendingOf(member)}").FirstOrDefault();
    }

    string PendingOf(Member member)
    {
        if (!reports.TryGetValue(member.Id, out var report) || report.Round != round) return "has not reported on its copies";
        return instances.MissingFrom(member.Id) is > 0 and var count ? $"has {count} instances that are not here yet" : report.Pending;
    }

    bool MayBeServing(Member member) => !member.IsWitness && (!reports.TryGetValue(member.Id, out var report) || report.IsServing);

    ulong HashMembers()
    {
        var hash = 0UL;
        foreach (var member in members.Live)
            hash += StableHash.Mix(StableHash.Mix(member.Id.Value, member.Incarnation.Boot), StableHash.Of(member.Release));
        return hash;
    }

    string OwnPending(NodeId sender, in ReadinessQuery query, Turn turn)
    {
        // Until it knows who has come and gone, it has not begun the copies.
        if (!isSynced || query.Members != HashMembers() || query.VoterList != (voters.List?.Version ?? 0))
            return "does not see the same hosts and voters";
        if (members.Find(sender) is not { Capacity.HasStarted: true }) return "has not heard that this host has started";
        if (queues.FindCopying() is { } queue) return $"is copying queue {queue}";

        // Without a majority, the rest cannot make progress.
        if (!HasMajority) return "";
        if (voters.List!.Has(members.Self) && !registers.IsSettled(voters.List)) return "is a voter, and is copying the others' data";
        if (state.Owners.CountUnplaced(turn) is > 0 and var partitions) return $"is moving {partitions} partitions of state";
        if (state.Host.Layout.CountOwnUnmigrated() is > 0 and var unmigrated) return $"is migrating {unmigrated} states";
        return state.CountCopying(turn.Monotonic) is > 0 and var count ? $"is copying {count} states" : "";
    }
}
