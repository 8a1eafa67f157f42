using System.Text;
using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Shards;
using Gossip.Core.State;
using Gossip.Core.Tables.Instances;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Library;

/// <summary>
/// Singletons, shards or instances that read and write their state, change hosts often, and keep calling after they have lost it. Imports
/// take the state without its lock, so that two owners really compete.
/// </summary>
/// <remarks>
/// Invariants: D1, each key is linearizable; D2, a batch is seen whole; D3, a run that has lost its lock writes nothing; D4, a write is
/// acknowledged only when two hosts have it, unless one was alone; D5, at rest the state responds, and exactly two hosts keep it.
/// </remarks>
internal sealed class StateUsers : IHostApp
{
    const int Keys = 12, CallsPerKey = History.Most - 16;
    const string Twin = "twin/";

    public static readonly string[] Singletons = [LockNames.Singleton + "first", LockNames.Singleton + "second"];

    /// <summary>The two shards share a partition.</summary>
    public static readonly string[] Partitioned = ["shard/set/0", "shard/set/64", LockNames.Instance + InstanceId.Of("room", "1").Hash];

    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500), SettlesWithin = TimeSpan.FromMinutes(3);

    sealed record Run(SimNode Node, int Life, string Group, long Id)
    {
        public long Token { get; set; }
        public bool HasEnded { get; set; }
        public bool Holds => Token > 0 && !HasEnded && Node.IsUp && Node.Life == Life;
    }

    readonly World world;
    readonly RandomStream random;
    readonly string[] groups;
    readonly SortedDictionary<long, Run> runs = [];
    readonly SortedDictionary<string, List<Call>> histories = new(StringComparer.Ordinal);
    readonly StateDiskChecker disks;
    long lastId, lastValue;
    bool isEnding;

    public StateUsers(World world, string[] groups)
    {
        this.groups = groups;
        (this.world, random) = (world, world.RandomStream.For("state users"));
        world.Add(disks = new StateDiskChecker(world, Twin + 1));
    }

    /// <summary>Hosts are replaced for good during faults, so both copies can be lost.</summary>
    public bool MayLoseAll { get; set; }

    public void OnStarted(SimNode node)
    {
        var singletons = groups.Intersect(Singletons).Select(group => (group[LockNames.Singleton.Length..], GroupRules.None));
        node.Ask(new DeclareSingletons([.. singletons]), _ => { });
        foreach (var group in groups) Contend(node, group);
        Repeat(node, 60, () => Import(node, groups[0]));
    }

    public void OnEvent(SimNode node, HostEvent hostEvent)
    {
        if (hostEvent is LockChanged { Status: LockStatus.Held } held && runs.GetValueOrDefault(held.Id) is { } run)
        {
            run.Token = held.Token;
            for (var caller = 0; caller < 2; caller++) Repeat(node, 1.5, () => Work(run));
            HostAppScenario.After(node, TimeSpan.FromSeconds(60 * random.Unit()), () => End(isEnding ? null : run));
            EndAtShutdown(run);
        }
        else if (hostEvent is LockChanged lost) Later(node, () => End(runs.GetValueOrDefault(lost.Id)));
        else if (hostEvent is StateTaken taken)
            Later(node, () => End(runs.Values.FirstOrDefault(one => (one.Group, one.Token) == (taken.Group, taken.Token))));
    }

    public void CheckAtRest()
    {
        isEnding = true;
        foreach (var group in groups)
        {
            var why = ReadAll(group) ?? (world.RunUntil(() => Misplaced(group) is null, SettlesWithin, Step) ? null : Misplaced(group));
            if (why is not null && MayLoseAll && IsReported()) world.Sometimes.Count("both copies of a state are lost");
            else if (why is not null && world.Violations.Count == 0) world.Violate("D5", null, $"at rest, {group} {why}");
        }
        foreach (var (key, calls) in histories)
        {
            // A write without a response that nobody has read explains nothing, and would only make the search longer.
            var read = calls.Select(call => call.Found).ToHashSet();
            if (History.Check(calls.Where(call => call.Outcome != CallEnd.Unknown || read.Contains(call.Put))) is { } order)
                world.Violate("D1", null, $"no order explains what was done to {key}:\n{order}");
        }
    }

    bool IsReported() => world.Nodes.Any(node => node.IsUp
        && node.Machine!.CheckHealth(node.Now).Exists(problem => problem.Type is StateHealth.Lost or StateHealth.Unavailable));

    string? ReadAll(string group)
    {
        var (done, why) = (0, "has no owner");
        for (var key = 0; key < Keys; key++)
        {
            var (isOpen, name) = (false, KeyOf(key));
            var hasRead = world.RunUntil(() =>
            {
                if (done > key || isOpen || runs.Values.FirstOrDefault(one => one.Group == group && one.Holds) is not { } run)
                    return done > key;
                isOpen = true;
                Read(run, name, reply => (isOpen, done, why) = (false, done + (reply is StateResult ? 1 : 0), $"responds {reply}"));
                return false;
            }, SettlesWithin, Step / 10);
            if (!hasRead) return why;
        }
        return null;
    }

    string? Misplaced(string group)
    {
        var up = Array.FindAll(world.Nodes, node => node.IsUp);
        var stored = Partitions.Includes(group) ? Partitions.Of(group) : group;
        var points = up.Select(node => node.Machine!.Library.State.Host.Server.Find(stored)?.Point ?? default)
            .Where(point => point != default).ToArray();
        return points.Length == Math.Min(2, up.Length) && points.Distinct().Count() == 1
            ? null : $"has copies at {string.Join(", ", points)}";
    }

    void Contend(SimNode node, string group)
    {
        if (node.Machine!.Members.OwnCapacity.IsStopping) return;
        var run = runs[++lastId] = new Run(node, node.Life, group, lastId);
        node.Ask(new AcquireLock(run.Id, group, Waits: true), _ => { });
    }

    void EndAtShutdown(Run run) => HostAppScenario.After(run.Node, Step / 10, () =>
    {
        if (run.Node.Machine!.Members.OwnCapacity.IsStopping) End(run);
        else if (!run.HasEnded) EndAtShutdown(run);
    });

    void End(Run? run)
    {
        if (run is null || !runs.Remove(run.Id)) return;
        run.HasEnded = true;
        run.Node.Ask(new ReleaseLock(run.Id), _ => { });
        Later(run.Node, () => Contend(run.Node, run.Group));
    }

    bool Work(Run run)
    {
        var (key, choice) = (KeyOf(random.Below(Keys)), random.Below(10));
        if (isEnding || HistoryOf(run.Group, key).Count >= CallsPerKey) return !isEnding && !run.HasEnded;
        if (choice < 4) Read(run, key, _ => { });
        else if (choice == 4) List(run);
        else Write(run, key, choice == 5 ? null : NewValue());
        return !run.HasEnded;
    }

    void Read(Run run, string key, Action<Reply> then)
    {
        var call = new Call(CallKind.Read, null, null, world.Elapsed);
        run.Node.Ask(new GetState(run.Group, run.Token, key), reply =>
        {
            if (reply is StateResult result)
            {
                call.Answer(CallEnd.Done, world.Elapsed, result.Entries is [var entry] ? TextOf(entry) : null);
                HistoryOf(run.Group, key).Add(call);
            }
            then(reply);
        });
    }

    void List(Run run) => run.Node.Ask(new ListState(run.Group, run.Token, Twin, null), reply =>
    {
        if (reply is StateResult { Entries: [_, ..] twins } && (twins.Length != 2 || TextOf(twins[0]) != TextOf(twins[1])))
            world.Violate("D2", run.Node, $"sees half a batch: {string.Join(", ", twins.Select(TextOf))}");
    });

    void Write(Run run, string key, string? value)
    {
        var (call, history, hasEnded) = (new Call(CallKind.Put, null, value, world.Elapsed), HistoryOf(run.Group, key), run.HasEnded);
        var (mark, number) = (NewValue(), lastValue);
        history.Add(call);
        // Some values are large, so that snapshots take several pages.
        StateEntry[] changes = [EntryOf(Twin + 1, mark), EntryOf(key, value, random.Chance(0.05) ? 200_000 : 0), EntryOf(Twin + 2, mark)];
        run.Node.Ask(new WriteState(run.Group, run.Token, changes), reply =>
        {
            if (reply is StateFailed { Failure: not StateFailure.Unavailable }) history.Remove(call);
            world.Sometimes.Count(reply is StateFailed failed ? $"a write of state fails as {failed.Failure}" : "state is written");
            if (reply is not StateResult) return;
            call.Answer(CallEnd.Done, world.Elapsed);
            if (hasEnded) world.Violate("D3", run.Node, $"writes {key} of {run.Group} after it has given up the lock");
            disks.OnAcknowledged(run.Node, run.Group, number);
        });
    }

    bool Import(SimNode node, string group)
    {
        var keys = Enumerable.Range(0, Keys).Select(KeyOf).ToArray();
        if (isEnding || keys.Any(key => HistoryOf(group, key).Count >= CallsPerKey)) return false;
        var value = NewValue();
        var calls = Array.ConvertAll(keys, _ => new Call(CallKind.Put, null, value, world.Elapsed));
        foreach (var (key, call) in keys.Zip(calls)) HistoryOf(group, key).Add(call);
        node.Ask(new ImportState(group, [.. keys.Select(key => EntryOf(key, value))]), reply =>
        {
            if (reply is not StateResult) return;
            world.Sometimes.Count("a state is imported");
            foreach (var call in calls) call.Answer(CallEnd.Done, world.Elapsed);
        });
        return true;
    }

    /// <param name="act">Returns whether to go on.</param>
    void Repeat(SimNode node, double meanSeconds, Func<bool> act) =>
        HostAppScenario.After(node, TimeSpan.FromSeconds(2 * meanSeconds * random.Unit()), () =>
        {
            if (act()) Repeat(node, meanSeconds, act);
        });

    void Later(SimNode node, Action act) => HostAppScenario.After(node, Step * random.Unit(), act);

    List<Call> HistoryOf(string group, string key) =>
        histories.TryGetValue($"{key} of {group}", out var calls) ? calls : histories[$"{key} of {group}"] = [];

    string NewValue() => FormattableString.Invariant($"{++lastValue}");

    static string KeyOf(int key) => FormattableString.Invariant($"key-{key}");

    static StateEntry EntryOf(string key, string? value, int bytes = 0) => new(key, Encoding.UTF8.GetBytes(value?.PadRight(bytes) ?? ""));

    static string TextOf(StateEntry entry) => Encoding.UTF8.GetString(entry.Value.Span).TrimEnd();
}
