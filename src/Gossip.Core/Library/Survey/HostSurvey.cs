using System.Collections.Immutable;
using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.Shards;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Survey;

/// <summary>Answered by <see cref="HostsSurveyed"/>, at the latest after 1.5 s.</summary>
sealed record SurveyHosts : DisklessRequest;

/// <param name="Reports">By node name.</param>
/// <param name="Silent">The live nodes that did not respond.</param>
/// <param name="Schedules">By name, as the voters last stored them.</param>
/// <param name="WhyNoMajority">Null while the voters can decide, and while nothing needs them.</param>
sealed record HostsSurveyed(
    ImmutableSortedDictionary<string, HostReport> Reports, ImmutableArray<string> Silent,
    ImmutableDictionary<string, ScheduleState> Schedules, ImmutableArray<ShardSetInfo> Shards, string? WhyNoMajority) : Reply
{
    public static readonly HostsSurveyed None = new(ImmutableSortedDictionary<string, HostReport>.Empty, [], [], [], null);

    public ImmutableArray<GroupInfo> Groups { get; init; } = [];

    /// <inheritdoc cref="QueueReach.HasJoined"/>
    public bool HasJoined { get; init; }

    /// <inheritdoc cref="QueueReach.MissingHomes"/>
    public ImmutableArray<string> MissingHomes { get; init; } = [];

    /// <summary>The missing hosts that may have job schedules, or queues that no live host knows.</summary>
    public string[] LostHomes { get; init; } = [];

    public IEnumerable<string> Queues => Reports.Values.SelectMany(host => host.Queues).Select(queue => queue.Name).Distinct();

    /// <summary>A host that has more queues than it has listed, or null.</summary>
    public string? CrowdedHost => Reports.FirstOrDefault(host => host.Value.IsCut && host.Value.Queues.Length == HostReport.MaxEntries).Key;
}

/// <summary>
/// Collects the locks, schedules, shards and queues of the whole cluster. Voters know a lock only by its hash, and only a queue's homes
/// know the queue, so every node is asked. Between surveys it keeps nothing, sends nothing and sets no timer.
/// </summary>
/// <remarks>
/// Inputs: <see cref="SurveyHosts"/>, the timer SurveyDue. Inputs and outputs: <see cref="HostQuery"/>, <see cref="HostReport"/>.
/// </remarks>
sealed class HostSurvey(
    IMemberList members, LockPeers peers, HostLocks locks, Scheduler scheduler, ShardController shards, QueueRouter queues,
    GroupPlacements groups, Outbox outbox) : INodePart
{
    /// <summary>Responses to more at once could overflow the socket's buffer. Six rounds reach 1,536 nodes.</summary>
    const int QueriesPerRound = 256, Rounds = 6;

    static readonly TimeSpan Round = TimeSpan.FromMilliseconds(250);

    /// <param name="Turns">The nodes that may still be asked, the next one first.</param>
    /// <param name="HasJoined">When the nodes to ask were chosen.</param>
    sealed record OpenSurvey(
        RequestId Request, Queue<NodeId> Turns, HashSet<NodeId> Awaited, Dictionary<NodeId, HostReport> Reports, bool HasJoined);

    readonly Dictionary<ulong, OpenSurvey> open = []; // looked up only
    ulong count;

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.HostQuery, MessageKind.HostReport];
    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.SurveyDue];
    public ReadOnlySpan<Type> Questions => new[] { typeof(SurveyHosts) };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        List<NodeId> others = [];
        foreach (var member in members.Live)
            if (member.Id != members.Self && peers.CanRespond(member.Id)) others.Add(member.Id);
        var number = StableHash.Mix(outbox.Boot, ++count);
        var hasJoined = queues.Reach.HasJoined(turn.Monotonic);
        open.Add(number, new OpenSurvey(id, new(others), [.. others], new() { [members.Self] = Report(number, turn) }, hasJoined));
        Advance(number, round: 0, turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (open.ContainsKey(timer.Subject)) Advance(timer.Subject, timer.Epoch, turn);
    }

    public void OnMessage(in Message message, Turn turn)
    {
        if (message.Kind == MessageKind.HostQuery)
        {
            peers.Send(message.Sender, Report(Codec.Read<HostQuery>(message.Body).Number, turn), turn);
            return;
        }
        var report = Codec.Read<HostReport>(message.Body);
        if (!open.TryGetValue(report.Number, out var survey) || !survey.Awaited.Remove(message.Sender)) return;
        survey.Reports.Add(message.Sender, report);
        if (survey.Awaited.Count == 0) Finish(report.Number, turn);
    }

    void Advance(ulong number, ulong round, Turn turn)
    {
        var survey = open[number];
        if (survey.Awaited.Count == 0 || round == Rounds)
        {
            Finish(number, turn);
            return;
        }
        for (var left = Math.Min(QueriesPerRound, survey.Awaited.Count); left > 0;)
        {
            if (survey.Turns.Dequeue() is var node && !survey.Awaited.Contains(node)) continue;
            peers.Send(node, new HostQuery(number), turn);
            survey.Turns.Enqueue(node);
            left--;
        }
        turn.Wake(new NodeTimer(NodeTimerKind.SurveyDue, number, round + 1), members.Timeout(Round));
    }

    void Finish(ulong number, Turn turn)
    {
        open.Remove(number, out var survey);
        var reports = survey!.Reports.ToImmutableSortedDictionary(one => members.NameOf(one.Key), one => one.Value, StringComparer.Ordinal);
        ImmutableArray<ShardSetInfo> sets = [.. shards.List()];
        var needsVoters = sets.Any(set => set.Layout.IsExclusive) || reports.Values.Any(one => one.Locks.Length + one.Schedules.Length > 0);
        var found = new HostsSurveyed(
            reports, [.. survey.Awaited.Select(members.NameOf).Order(StringComparer.Ordinal)], scheduler.ListStored(), sets,
            needsVoters && !peers.HasMajority ? peers.WhyNoDecision() : null)
        {
            Groups = groups.List(reports),
            HasJoined = survey.HasJoined,
            LostHomes = queues.Reach.LostHomes(QueueSpec.Default.Copies),
        };
        turn.Reply(survey.Request, found with { MissingHomes = [.. queues.Reach.MissingHomes(found.Queues, turn.Monotonic)] });
    }

    HostReport Report(ulong number, Turn turn)
    {
        var isCut = false;
        ImmutableArray<T> First<T>(IEnumerable<T> all)
        {
            ImmutableArray<T> first = [.. all.Take(HostReport.MaxEntries + 1)];
            isCut |= first.Length > HostReport.MaxEntries;
            return first[..Math.Min(first.Length, HostReport.MaxEntries)];
        }
        var (held, declared, served) = (First(locks.List()), First(scheduler.ListDeclared(turn)), First(queues.List()));
        return new HostReport(number, isCut, held, declared, served);
    }
}
