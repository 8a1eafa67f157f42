using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Groups;
using Gossip.Core.Kinds;
using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.Shards;
using Gossip.Core.Survey;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Dashboard.Streaming;
using Gossip.Kubernetes.Draining;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>The singletons, locks, schedules, shards and queues of all host apps in the cluster. Thread-safe.</summary>
sealed class HostPage(ClusterAccess node)
{
    const int MaxLocks = 500, MaxBids = 12;

    static readonly string[] Resources = ["singletons", "locks", "schedules", "shards", "queues", InstancePages.Resource];

    readonly Lock gate = new();

    /// <summary>In progress. A survey asks every node, so requests that come meanwhile share it.</summary>
    Task<Reply>? survey;

    public static bool IsVisibleTo(Visitor visitor) => Resources.Any(resource => Sees(resource, visitor));

    public async Task<JsonObject> ShowAsync(Visitor visitor, CancellationToken cancel)
    {
        var found = IsVisibleTo(visitor) ? await SurveyAsync(cancel) : HostsSurveyed.None;
        var cluster = await node.LookAsync(cancel);
        var locks = (from report in found.Reports from held in report.Value.Locks select (Node: report.Key, Lock: held)).ToArray();
        JsonArray? IfSeen(string resource, IEnumerable<JsonObject> items) => Sees(resource, visitor) ? Json.Array(items) : null;
        return new JsonObject
        {
            ["now"] = node.Clock.GetUtcNow().ToUnixTimeMilliseconds(),
            ["warnings"] = Json.Texts(WarningsOf(found, LocksOf(locks, LockNames.Lock).Count())),
            ["gaps"] = IsVisibleTo(visitor)
                ? new JsonObject().With("hosts", SurveyGaps.OfHosts(found)).With("queues", SurveyGaps.OfAllQueues(found))
                : [],
            ["singletons"] = IfSeen("singletons", Placed(GroupKind.Singleton, SingletonsOf(locks, found), found)),
            ["locks"] = IfSeen("locks", LocksOf(locks, LockNames.Lock).Take(MaxLocks)),
            ["schedules"] = IfSeen("schedules", SchedulesOf(found)),
            ["shards"] = IfSeen("shards", Placed(GroupKind.Shards, found.Shards.Select(ShardsOf), found)),
            ["queues"] = IfSeen("queues", Placed(GroupKind.Queue, QueuesOf(found, cluster), found)),
            ["instances"] = Sees(InstancePages.Resource, visitor) ? Json.Array(await InstancePages.ListAsync(node, cancel)) : null,
            ["can"] = new JsonObject
            {
                ["run"] = visitor.MayAct(Visitor.OnHosts("create", "schedules", "run")),
                ["retry"] = visitor.MayAct(Visitor.OnHosts("create", "queues", "retry")),
                ["failed"] = visitor.May(Visitor.OnHosts("get", "queues", "failed")),
            },
        };
    }

    /// <summary>In the form of the stream's problems.</summary>
    public async Task<JsonObject> ListProblemsAsync(Visitor visitor, CancellationToken cancel)
    {
        Problem[] problems = IsVisibleTo(visitor) ? [.. HostProblems.Of(await SurveyAsync(cancel), visitor)] : [];
        var worst = problems.Order(Problem.WorstFirst).Take(Problem.MaxListed);
        return new JsonObject { ["total"] = problems.Length, ["items"] = Json.Array(worst.Select(problem => problem.ToJson())) };
    }

    public async Task<ApiAnswer> ShowScheduleAsync(string name, Visitor visitor, CancellationToken cancel)
    {
        var found = await SurveyAsync(cancel);
        if (SchedulesOf(found).FirstOrDefault(row => (string?)row["name"] == name) is not { } schedule)
            return SurveyGaps.OfHosts(found) is { } gap
                ? Statuses.Unavailable($"it is not known whether there is a schedule '{name}': {gap}")
                : Statuses.Missing($"no live host declares a schedule '{name}'");
        schedule.With("gap", SurveyGaps.OfHosts(found));
        schedule["runs"] = Json.Array((found.Schedules.GetValueOrDefault(name)?.RecentRuns ?? []).Select(Run));
        schedule["warnings"] = Json.Texts(WarningsOf(found, locks: 0));
        schedule["can"] = JobJson.Allowed(visitor, "schedules", name, "run", "pause", "resume");
        return new ApiAnswer(200, schedule);
    }

    /// <param name="resource">singletons, shards or queues.</param>
    public async Task<ApiAnswer> ExplainAsync(string resource, string name, CancellationToken cancel)
    {
        var found = await SurveyAsync(cancel);
        GroupInfo[] alike = [.. found.Groups.Where(group => GroupExplanation.ResourceOf(group.Kind) == resource)];
        string[] unknown = found.Silent.IsEmpty ? [] : [$"No response from {GroupTexts.Names(found.Silent)}."];
        if (Array.Find(alike, group => group.Name == name) is not { } named)
        {
            var known = alike.Length == 0 ? "There are none." : $"There are: {GroupTexts.Names([.. alike.Select(one => one.Name)])}.";
            return Statuses.Missing(string.Join(' ', [$"{resource} \"{name}\" not found on any live host.", known, .. unknown]));
        }
        var json = GroupExplanation.Of(named);
        string[] noMajority = named.Kind != GroupKind.Queue && found.WhyNoMajority is { } why ? [$"The voters cannot decide: {why}."] : [];
        foreach (var remark in unknown.Concat(noMajority)) json["remarks"]!.AsArray().Add((JsonNode)remark);
        return new ApiAnswer(200, json);
    }

    /// <summary>Null if there is no such node.</summary>
    public async Task<JsonObject?> ListOnAsync(string name, ClusterIndex cluster, Visitor visitor, CancellationToken cancel)
    {
        if (cluster.Node(NodeId.Of(name)) is not { } host) return null;
        var found = IsVisibleTo(visitor) ? await SurveyAsync(cancel) : HostsSurveyed.None;
        var groups = new NodeGroups(host, cluster.View, found);
        var seen = new GroupList(groups.List(kind => Sees(GroupExplanation.ResourceOf(kind), visitor)), groups.IsKnown);
        return JsonSerializer.SerializeToNode(seen, DrainJson.Default.GroupList)!.AsObject()
            .With("gap", found.Silent.Contains(name) ? $"{name} did not respond" : null);
    }

    public static bool IsPaused(string queue, ClusterIndex cluster) =>
        cluster.Find(QueuePause.NameOf(queue))?[QueuePause.Field] is { } paused && QueuePause.Read(paused);

    static IEnumerable<JsonObject> Placed(GroupKind kind, IEnumerable<JsonObject> rows, HostsSurveyed found)
    {
        var groups = found.Groups.Where(group => group.Kind == kind).ToDictionary(group => group.Name);
        return rows.Select(row =>
            row.With("placement", groups.TryGetValue((string)row["name"]!, out var group) ? GroupExplanation.Of(group, MaxBids) : null));
    }

    /// <summary>A singleton that no host may run has nobody waiting for its lock.</summary>
    static IEnumerable<JsonObject> SingletonsOf((string Node, LockInfo Lock)[] locks, HostsSurveyed found) =>
        LocksOf(locks, LockNames.Singleton)
            .Concat(found.Groups.Where(group => group.Kind == GroupKind.Singleton)
                .Select(group => new JsonObject { ["name"] = group.Name, ["holder"] = null, ["waiting"] = new JsonArray() }))
            .DistinctBy(row => (string)row["name"]!).OrderBy(row => (string)row["name"]!, StringComparer.Ordinal);

    static bool Sees(string resource, Visitor visitor) => visitor.May(Visitor.OnHosts("list", resource));

    public async Task<HostsSurveyed> SurveyAsync(CancellationToken cancel)
    {
        Task<Reply> shared;
        lock (gate) shared = survey ??= Task.Run(AskAsync, CancellationToken.None);
        var reply = await shared.WaitAsync(cancel);
        return reply as HostsSurveyed ?? throw new NodeAway(((Refused)reply).Message);
    }

    async Task<Reply> AskAsync()
    {
        try
        {
            return await node.AskAsync(new SurveyHosts(), CancellationToken.None);
        }
        finally
        {
            lock (gate) survey = null;
        }
    }

    static IEnumerable<string> WarningsOf(HostsSurveyed found, int locks)
    {
        if (found.WhyNoMajority is { } why) yield return $"Singletons, locks, schedules and exclusive shards cannot proceed: {why}.";
        if (found.Reports.Where(report => report.Value.IsCut).Select(report => report.Key).ToArray() is [_, ..] cut)
            yield return $"Only the first {HostReport.MaxEntries} locks, schedules and queues of {GroupTexts.Names(cut)} are known.";
        else if (locks > MaxLocks) yield return $"Only {MaxLocks} of {locks} locks are listed.";
    }

    static IEnumerable<JsonObject> LocksOf((string Node, LockInfo Lock)[] all, string prefix)
    {
        var named = all.Where(one => one.Lock.Name.StartsWith(prefix, StringComparison.Ordinal)).GroupBy(one => one.Lock.Name);
        foreach (var claims in named.OrderBy(claims => claims.Key, StringComparer.Ordinal))
        {
            // A host that was paused may not know yet that it has lost the lock. The greater token is the later one.
            var (holder, held) = claims.Where(one => one.Lock.IsHeld).OrderByDescending(one => one.Lock.Token).FirstOrDefault();
            var json = new JsonObject
            {
                ["name"] = claims.Key[prefix.Length..],
                ["holder"] = holder,
                ["waiting"] = Json.Texts(claims.Where(one => !one.Lock.IsHeld).Select(one => one.Node).Distinct()),
            };
            if (holder is not null) (json["token"], json["since"]) = (held.Token.ToString(CultureInfo.InvariantCulture), held.Since);
            yield return json;
        }
    }

    static IEnumerable<JsonObject> SchedulesOf(HostsSurveyed found)
    {
        var declared = (from report in found.Reports from one in report.Value.Schedules select (Node: report.Key, Schedule: one))
            .ToLookup(one => one.Schedule.Name);
        foreach (var name in declared.Select(hosts => hosts.Key).Union(found.Schedules.Keys).Order(StringComparer.Ordinal))
        {
            var (state, hosts) = (found.Schedules.GetValueOrDefault(name), declared[name]);
            yield return new JsonObject
            {
                ["name"] = name,
                ["spec"] = Describe(state?.Spec ?? hosts.First().Schedule.Spec),
                ["paused"] = state?.IsPaused ?? false,
                ["triggered"] = state?.Triggers.Length ?? 0,
                ["running"] = Json.Array((state?.Running ?? []).Select(Run)),
                ["hosts"] = Json.Texts(hosts.Select(one => one.Node)),
            }.With("next", hosts.Max(one => one.Schedule.Next)).With("last", state?.LastRun is { } last ? Run(last) : null);
        }
    }

    /// <summary>An interval is stored in milliseconds.</summary>
    static string Describe(string spec)
    {
        if (spec.Split(' ') is not ["every", var number, "ms"] || !long.TryParse(number, out var interval)) return spec;
        foreach (var (length, unit) in ((long, string)[])[(86_400_000, "d"), (3_600_000, "h"), (60_000, "min"), (1000, "s")])
            if (interval % length == 0) return $"every {interval / length} {unit}";
        return spec;
    }

    static JsonObject Run(TickRun run) => new JsonObject
    {
        ["host"] = run.Host,
        ["at"] = run.Tick.At,
        ["startedAt"] = run.StartedAt,
        ["attempt"] = run.Attempt,
        ["manual"] = run.Tick.IsTriggered,
    }.With("endedAt", run.EndedAt).With("error", run.Error);

    static JsonObject ShardsOf(ShardSetInfo set) => new()
    {
        ["name"] = set.Name,
        ["count"] = set.Layout.Count,
        ["exclusive"] = set.Layout.IsExclusive,
        ["owners"] = Json.Array(set.Hosts.Select(host => new JsonObject
        {
            ["node"] = host.Node,
            ["shards"] = OrdinalRanges.Of(host.Shards).ToString(),
            ["count"] = host.Shards.Length,
        })),
        ["unowned"] = OrdinalRanges.Of(Enumerable.Range(0, set.Layout.Count).Except(set.Hosts.SelectMany(host => host.Shards))).ToString(),
    };

    static IEnumerable<JsonObject> QueuesOf(HostsSurveyed found, ClusterIndex cluster)
    {
        var named = from report in found.Reports from one in report.Value.Queues group (Node: report.Key, Queue: one) by one.Name;
        foreach (var parts in named.OrderBy(parts => parts.Key, StringComparer.Ordinal))
        {
            var owners = parts.Where(part => part.Queue.IsOwner).ToArray();
            var isPartial = SurveyGaps.OfQueue(parts.Key, found) is not null;
            long? Sum(Func<QueueInfo, long> count)
            {
                var sum = owners.Sum(owner => count(owner.Queue));
                return owners.Length == 0 || (isPartial && sum == 0) ? null : sum;
            }
            var placed = found.Groups.FirstOrDefault(group => group.Kind == GroupKind.Queue && group.Name == parts.Key);
            var chosen = placed?.Hosts.Where(host => host.Owned > 0).Select(host => host.Node) ?? [];
            yield return new JsonObject
            {
                ["name"] = parts.Key,
                ["owners"] = Json.Texts(owners.Select(owner => owner.Node).Union(chosen).Order(StringComparer.Ordinal)),
                ["paused"] = IsPaused(parts.Key, cluster),
                ["partial"] = isPartial,
                ["waiting"] = Sum(queue => queue.Waiting),
                ["delayed"] = Sum(queue => queue.Delayed),
                ["running"] = Sum(queue => queue.Running),
                ["failed"] = Sum(queue => queue.Failed),
                ["handlers"] = Json.Texts(parts.Where(part => part.Queue.HasHandler).Select(part => part.Node)),
            };
        }
    }
}
