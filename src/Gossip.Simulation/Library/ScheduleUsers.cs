using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Schedules;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Library;

/// <summary>Two schedules on every host, one with overlap and one without, which are also triggered by hand.</summary>
/// <remarks>
/// Invariants: T1, a tick starts again only with a higher attempt, and never after its end was recorded; T2, two runs of a tick, or of a
/// schedule without overlap, never run at once, unless one was cancelled or is paused; T3, at rest every tick and every acknowledged
/// trigger has run to its end; T4, no tick starts early.
/// </remarks>
internal sealed class ScheduleUsers(World world) : IHostApp
{
    const long Interval = 3000;

    sealed record Run(SimNode Node, int Life, RunTick Tick)
    {
        public bool IsCancelled { get; set; }
    }

    static readonly ScheduleSpec[] specs =
    [
        ScheduleSpec.Every("serial", Interval) with { Missed = MissedTickRule.RunAll },
        ScheduleSpec.Every("overlapping", Interval) with { Missed = MissedTickRule.RunAll, AllowsOverlap = true },
    ];

    readonly RandomStream random = world.RandomStream.For("schedule users");
    readonly List<Run> running = [];
    readonly Dictionary<(string, TickId), int> attempts = [];
    readonly HashSet<(string, TickId)> ended = [], recorded = [];
    readonly List<(string, TickId)> expected = [];
    readonly Dictionary<SimNode, int> declaredIn = []; // looked up only
    TimeSpan lastStart;

    public Promise[] Promises => [new("no tick starts", IsStalled, ScheduleHealth.Overdue, ScheduleHealth.Ahead)];

    public void OnStarted(SimNode node)
    {
        declaredIn[node] = node.Life;
        foreach (var spec in specs) node.Ask(new DeclareSchedule(spec), _ => { });
        HostAppScenario.After(node, TimeSpan.FromSeconds(60 * random.Unit()), () =>
        {
            var name = specs[random.Below(specs.Length)].Name;
            node.Ask(new TriggerSchedule(name), reply =>
            {
                if (reply is ScheduleTriggered triggered) expected.Add((name, triggered.Tick));
            });
        });
    }

    public void OnEvent(SimNode node, HostEvent hostEvent)
    {
        running.RemoveAll(run => !run.Node.IsUp || run.Node.Life != run.Life);
        if (hostEvent is CancelTick cancel && running.Find(run => run.Node == node && run.Tick.Id == cancel.Id) is { } cancelled)
        {
            cancelled.IsCancelled = true;
            HostAppScenario.After(node, TimeSpan.FromSeconds(random.Unit()), () => End(cancelled, isInterrupted: true));
        }
        if (hostEvent is not RunTick tick) return;
        Check(node, tick);
        lastStart = world.Elapsed;
        var started = new Run(node, node.Life, tick);
        running.Add(started);
        var seconds = random.Chance(0.03) ? 25 : tick.Schedule == "serial" ? 0.5 : 6;
        HostAppScenario.After(node, TimeSpan.FromSeconds(seconds * random.Unit()), () => End(started, isInterrupted: false));
    }

    public void CheckAtRest()
    {
        var until = SimClock.TrueTime(world.Elapsed);
        foreach (var name in specs.Select(spec => spec.Name))
        {
            var first = attempts.Keys.Where(key => key.Item1 == name && !key.Item2.IsTriggered).Min(key => (long?)key.Item2.At);
            for (var at = first ?? until / Interval * Interval; at <= until + Interval; at += Interval)
                expected.Add((name, new(at, false)));
        }
        if (!world.RunUntil(() => expected.TrueForAll(ended.Contains), TimeSpan.FromMinutes(5), TimeSpan.FromSeconds(1)))
            world.Violate("T3", null, $"at rest, {expected.Find(tick => !ended.Contains(tick))} has not run to its end");
        else if (random.Chance(0.5)) IsolateEveryHost();
    }

    bool IsStalled() => (world.Elapsed - lastStart).TotalMilliseconds > 2 * Interval
        && Array.Exists(world.Nodes, node => node.IsUp && declaredIn.GetValueOrDefault(node, -1) == node.Life);

    /// <summary>The other faults end too soon to show that an overdue tick is reported.</summary>
    void IsolateEveryHost()
    {
        world.IsHealed = false;
        foreach (var one in world.Nodes)
            foreach (var other in world.Nodes) world.Network.Block(one.Index, other.Index, one != other);
        world.RunFor(TimeSpan.FromSeconds(60));
        world.Network.Heal();
    }

    void Check(SimNode node, RunTick tick)
    {
        var key = (tick.Schedule, tick.Run.Tick);
        world.Sometimes.Count(tick.Run.Attempt > 1 ? "an interrupted tick runs again" : "a tick runs");
        if (tick.Run.Attempt <= attempts.GetValueOrDefault(key) || recorded.Contains(key))
            world.Violate("T1", node, $"starts {key} again, as attempt {tick.Run.Attempt}");
        attempts[key] = tick.Run.Attempt;
        if (running.Find(run => run is { IsCancelled: false, Node.IsPaused: false } && run.Tick.Schedule == tick.Schedule
            && (tick.Schedule == "serial" || run.Tick.Run.Tick == tick.Run.Tick)) is { } other)
            world.Violate("T2", node, $"starts {key} while {other.Tick.Run.Tick} runs on {other.Node.Config.Card.Name}");
        if (!key.Tick.IsTriggered && key.Tick.At > SimClock.TrueTime(world.Elapsed) + 2000)
            world.Violate("T4", node, $"starts {key} early");
    }

    void End(Run run, bool isInterrupted)
    {
        if (running.RemoveAll(one => ReferenceEquals(one, run)) == 0) return;
        var (node, key) = (run.Node, (run.Tick.Schedule, run.Tick.Run.Tick));
        if (!isInterrupted) ended.Add(key);
        node.Ask(new EndTick(run.Tick.Id, null, isInterrupted), _ => HostAppScenario.After(node, TimeSpan.Zero, () =>
            node.Ask(new ReadSchedule(key.Schedule), reply =>
            {
                if (((ScheduleIs)reply).State.LastRun?.Tick == key.Tick) recorded.Add(key);
            })));
    }
}
