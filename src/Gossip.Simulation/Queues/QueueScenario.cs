using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Faults;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Queues;

/// <summary>The fewer faults a run has, the more its queues must keep.</summary>
internal enum QueueFaultLevel
{
    /// <summary>Every host is replaced gracefully, one right after the other.</summary>
    Deploys,

    /// <summary>One crash, pause, lost disk or power cut at a time, with time to recover between them.</summary>
    Crashes,

    /// <summary>Partitions, crashes and pauses overlap. No disk is lost.</summary>
    Chaos,
}

/// <summary>One seed's run of two queues on three to five hosts. protocols/queues.md states the invariants Q1 to Q13.</summary>
internal sealed class QueueScenario : IScenario
{
    static readonly TimeSpan Recovery = TimeSpan.FromSeconds(15), SettlesWithin = TimeSpan.FromMinutes(3);

    readonly QueueFaultLevel level;
    readonly RandomStream random;
    readonly List<SimItem> items = [];
    readonly SimHandlers hosts;
    readonly SimProducers users;

    public QueueScenario(ulong seed, string replay)
    {
        level = (QueueFaultLevel)(seed % 3);
        World = new World(3 + (int)(seed / 3 % 3), seed, NodeTimings.Lan, Card, () => replay, WorldFaults.None);
        var disks = new QueueDiskChecker(World);
        // A sync may take 200 ms and a message 800 ms, and a home's confirmation counts for four round trips.
        var repeats = new JobRepeatChecker(World, noticedWithin: TimeSpan.FromSeconds(level == QueueFaultLevel.Chaos ? 4 : 1));
        World.Check([disks, new HealthChecker(World), new BusyLoopChecker(World), new JobOverlapChecker(World), repeats]);
        QueuePromises.Watch(World, items, disks);
        random = World.RandomStream.For("scenario");
        hosts = new SimHandlers(World, level, items);
        users = new SimProducers(World, items, hosts, disks, World.RandomStream.For("users"));

        // Other names put the queues on other hosts.
        NodeCard Card(int index) => Manifests.Node(index, 4) with { Name = FormattableString.Invariant($"n{index}-{seed}") };
    }

    public World World { get; }

    public TimeSpan? ConvergedAfter { get; private set; }

    public void Run()
    {
        foreach (var node in World.Nodes)
        {
            node.SyncDelay = random.Between(TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(random.Chance(0.5) ? 200 : 5));
            node.CompactAt = 32 * 1024;
            if (random.Chance(0.7)) node.Config = node.Config with { QueueMemory = 1 + random.Below(4000) }; // A few items.
            World.After(TimeSpan.FromMilliseconds(100 * node.Index), node.Start);
        }
        World.After(TimeSpan.FromSeconds(3), users.Produce);
        QueueLayouts.ChangeNowAndThen(World, SimHandlers.Queues[1], World.RandomStream.For("layouts"), () => !users.IsStopped);
        ClockFaults.Begin(World);
        World.RunFor(TimeSpan.FromSeconds(8));
        if (level == QueueFaultLevel.Deploys) Deploy();
        else if (level == QueueFaultLevel.Crashes) Crash();
        else Disturb();
        users.IsStopped = true;
        Heal();
        var healed = World.Elapsed;
        users.WatchAll();
        if (!World.RunUntil(() => Unfinished() is null, Recovery, TimeSpan.FromSeconds(1))) users.WatchAll();
        if (!World.RunUntil(() => (Unfinished() ?? Misplaced()) is null, SettlesWithin, TimeSpan.FromSeconds(1)))
        {
            if (World.Violations.Count == 0) World.Violate(Unfinished() is null ? "Q7" : "Q2", null, (Unfinished() ?? Misplaced())!);
            return;
        }
        ConvergedAfter = World.Elapsed - healed;
        if (level == QueueFaultLevel.Deploys) CheckExactlyOnce();
        World.Health.ExpectNoFalseReport();
        if (LastingLinkFaults.TryBegin(World)) CheckEveryHost("LINK1", "during a lasting link fault, a host's items do not run");
        else if (level == QueueFaultLevel.Deploys) InterruptedHandover.Check(World, random);
    }

    SimNode Anyone() => World.Nodes[random.Below(World.Nodes.Length)];

    TimeSpan Seconds(double min, double max) => random.Between(TimeSpan.FromSeconds(min), TimeSpan.FromSeconds(max));

    void Deploy()
    {
        foreach (var node in World.Nodes.Concat(World.Nodes))
        {
            var hasStopped = false;
            hosts.Stop(node, losesDisk: random.Chance(0.7), () => hasStopped = true);
            if (!World.RunUntil(() => hasStopped, Recovery, TimeSpan.FromMilliseconds(10))) return;
            World.RunFor(Seconds(0, 2));
            node.Start();
            World.RunUntil(() => node.Machine!.HasSynced, Recovery, TimeSpan.FromMilliseconds(10));
            World.RunFor(Seconds(0, 2));
        }
    }

    void Crash()
    {
        for (var round = 0; round < 4; round++)
        {
            var (node, fault, isAcknowledged) = (Anyone(), random.Below(5), false);
            users.WhenAcknowledged = () => isAcknowledged = true;
            World.RunUntil(() => isAcknowledged, Recovery, TimeSpan.FromMilliseconds(1));
            if (fault != 0 && random.Chance(0.4)) CutShutdownShort(node);
            if (fault == 0) node.Pause();
            else if (fault == 1) node.Kill();
            else if (fault == 2) Array.ForEach(World.Nodes, each => each.LosePower());
            else node.LosePower();
            if (fault >= 2) node.LoseDisk();
            World.RunFor(random.Chance(0.4) && fault != 2 ? Seconds(20, 40) : Seconds(0.1, 8));
            Heal();
            World.RunFor(Recovery);
        }
        new BootFaults(World, World.Nodes, _ => true) { MayPartition = false }.RollBack.Happens(random);
        World.RunFor(2 * Recovery);
    }

    void CutShutdownShort(SimNode node)
    {
        hosts.Stop(node, losesDisk: false, () => { });
        World.RunFor(SimShutdown.CutShort(node, random) + TimeSpan.FromMilliseconds(2));
    }

    void Disturb()
    {
        World.Network.Faults = new LinkFaults(
            random.Unit() * 0.1, random.Unit() * 0.05, TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(1 + random.Below(20)),
            random.Unit() * 0.02, TimeSpan.FromMilliseconds(800));
        var network = new NetworkFaults(World, new Fleet(World, null)).Kinds;
        for (var left = 6 + random.Below(8); left > 0; left--)
        {
            var (node, fault) = (Anyone(), random.Below(8));
            if (fault == 0 && hosts.IsServing(node) && random.Chance(0.5)) CutShutdownShort(node);
            if (fault == 0) node.Kill();
            else if (fault == 1) node.LosePower();
            else if (fault == 2) node.Pause();
            else if (fault == 3) node.FillDisk(true);
            else if (fault == 4) new BootFaults(World, World.Nodes, _ => false).LateNetwork.Happens(random);
            else network[random.Below(network.Length)].Happens(random);
            World.After(Seconds(0.1, 20), () => Revive(node));
            World.RunFor(Seconds(0, 8));
        }
        users.IsStopped = true;
        World.RunFor(TimeSpan.FromSeconds(40)); // The longest network fault ends.
        Heal();
        CheckBothSides();
    }

    /// <summary>Each side has a host with the handlers.</summary>
    void CheckBothSides()
    {
        World.RunUntil(() => World.Nodes.All(node => node.Machine!.LiveMembers == World.Nodes.Length), SettlesWithin, Seconds(1, 1));
        World.Cut(..1);
        CheckEveryHost("Q8", "a side of a partition does not run the items that it enqueues");

        // An item that waits on the lone host has one copy for long enough that a health check must say so.
        users.Enqueue(World.Nodes[0], users.Create(TimeSpan.FromSeconds(55), TimeSpan.Zero, failures: 0));
        World.RunFor(TimeSpan.FromSeconds(55));
    }

    void CheckEveryHost(string rule, string violation)
    {
        var probes = World.Nodes.Select(_ => users.Create(TimeSpan.Zero, TimeSpan.Zero, failures: 0)).ToArray();
        foreach (var node in World.Nodes) users.Enqueue(node, probes[node.Index]);
        // The lone host can take longer to give up on its peers than this scenario keeps a result, which then ends as expired.
        static bool HasRun(SimItem item) => item.Successes > 0 && item.Outcomes.Values.Any(state => state is null or ItemState.Succeeded);
        if (!World.RunUntil(() => probes.All(HasRun), 4 * Recovery, Seconds(1, 1))) World.Violate(rule, null, violation);
    }

    void Heal()
    {
        World.Network.Heal();
        foreach (var node in World.Nodes) Revive(node);
    }

    static void Revive(SimNode node)
    {
        node.Resume();
        node.Start();
        if (node.IsDiskFull) node.FillDisk(false);
    }

    string? Unfinished() => items.Find(item => !item.Keys.All(item.Outcomes.ContainsKey)) is { } open
        ? $"{open.Id} of {open.Queue} was acknowledged, has started {open.Starts} times, and has not ended"
        : null;

    string? Misplaced() => SimHandlers.Queues.Select(queue => QueueLayouts.Misplaced(World, queue)).FirstOrDefault(why => why is not null);

    void CheckExactlyOnce()
    {
        foreach (var item in items)
        {
            var failures = Math.Min(item.Failures, SimHandlers.Policy.MaxAttempts);
            // The id of an item that was cancelled with its parent is free again.
            var isAcceptedTwice = item.Keys.Count > 1 && item is not { Starts: 0, Parent.IsCancelRequested: true };
            if (isAcceptedTwice || item.Successes > 1 || item.FailedRuns > failures)
                World.Violate("Q5", null,
                    $"{item.Id} was accepted {item.Keys.Count} times, and {item.Successes} runs succeeded and {item.FailedRuns} failed");
        }
    }
}
