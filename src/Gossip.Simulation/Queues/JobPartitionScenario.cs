using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Library;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Queues;

/// <summary>
/// One seed's run of plain jobs, jobs with keys and jobs with a limit, on two to five hosts that are cut apart again and again. There is
/// always a backlog, and some handlers run for a minute and ignore their token. It checks Q12 and Q13, and that every job ends (Q2).
/// </summary>
internal sealed class JobPartitionScenario : IScenario
{
    const string Plain = "plain", Keyed = "keyed", Limited = "limited";

    static readonly string[] Queues = [Plain, Keyed, Limited];
    static readonly TimeSpan SettlesWithin = TimeSpan.FromMinutes(20);

    readonly RandomStream random;
    readonly SortedSet<string> unfinished = new(StringComparer.Ordinal);
    readonly HashSet<string> finished = new(StringComparer.Ordinal); // looked up only
    readonly int[] servedLife;
    int enqueued;

    public JobPartitionScenario(ulong seed, string replay)
    {
        var hosts = 2 + (int)(seed % 4);
        var hasGuest = hosts > 2 && seed / 4 % 3 == 0;
        World = new World(hosts, seed, NodeTimings.Lan, Card, () => replay, WorldFaults.None with { KeepsVoters = seed / 12 % 3 != 0 });
        World.Check([new BusyLoopChecker(World), new JobOverlapChecker(World), new JobRepeatChecker(World, JobRepeatChecker.FastNetwork)]);
        random = World.RandomStream.For("scenario");
        servedLife = new int[hosts];
        foreach (var node in World.Nodes) node.Signalled = OnEvent;

        // Other names put the queues on other hosts.
        NodeCard Card(int index)
        {
            var card = Manifests.Node(index, 4) with { Name = FormattableString.Invariant($"n{index}-{seed}") };
            return hasGuest && index == hosts - 1 ? GuestRole.CardOf(card) : card;
        }
    }

    public World World { get; }

    public TimeSpan? ConvergedAfter { get; private set; }

    public void Run()
    {
        foreach (var node in World.Nodes) node.Start();
        Serve();
        World.RunFor(TimeSpan.FromSeconds(12));
        if (random.Chance(0.3)) QueueLayouts.Store(World.Nodes[0], Keyed, new QueueSpec(5, 1 + random.Below(3), 1, GroupRules.None));
        for (var round = 0; round < 3; round++)
        {
            for (var i = 0; i < 60; i++) Enqueue();
            World.RunFor(Seconds(0.01, 2));
            Split();
            RunWithUsers(random.Chance(0.05) ? Seconds(190, 220) : Seconds(1, 40));
            while (random.Chance(0.4)) AddFault();
            Heal();
            RunWithUsers(random.Chance(0.3) ? Seconds(0, 5) : Seconds(10, 20));
        }
        var healed = World.Elapsed;
        if (World.RunUntil(() => unfinished.Count == 0, SettlesWithin, TimeSpan.FromSeconds(1))) ConvergedAfter = World.Elapsed - healed;
        else if (World.Violations.Count == 0) World.Violate("Q2", null, $"{unfinished.Min} was acknowledged, and has not succeeded");
    }

    SimNode Anyone() => World.Nodes[random.Below(World.Nodes.Length)];

    TimeSpan Seconds(double min, double max) => random.Between(TimeSpan.FromSeconds(min), TimeSpan.FromSeconds(max));

    void Split()
    {
        World.Network.Heal();
        var side = 1 + random.Below((1 << World.Nodes.Length) - 2);
        foreach (var from in World.Nodes)
            foreach (var to in World.Nodes)
                if ((side >> from.Index & 1) != (side >> to.Index & 1)) World.Network.Block(from.Index, to.Index, true);
    }

    void AddFault()
    {
        var node = Anyone();
        var fault = random.Below(6);
        if (fault == 0) node.Kill();
        else if (fault == 1) node.LosePower();
        else if (fault == 2) node.Pause();
        else Split();
        if (fault < 2 && random.Chance(0.5)) World.After(Seconds(0.1, 10), node.Start);
        RunWithUsers(Seconds(0.1, 30));
    }

    void Heal()
    {
        World.Network.Heal();
        foreach (var node in World.Nodes)
        {
            node.Resume();
            node.Start();
        }
    }

    void RunWithUsers(TimeSpan time)
    {
        for (var left = 8; left > 0; left--)
        {
            Enqueue();
            World.RunFor(time / 8);
        }
    }

    void Enqueue()
    {
        var node = Anyone();
        if (node.IsPaused) return;
        var queue = Queues[random.Below(Queues.Length)];
        var id = FormattableString.Invariant($"{queue}-{enqueued++}");
        var key = queue == Keyed ? FormattableString.Invariant($"key-{random.Below(3)}") : "";
        var call = QueueCall.Of(QueueOperation.Enqueue, id) with { Details = new JobDetails { OrderKey = key } };
        node.Ask(new CallQueue(queue, call), reply =>
        {
            if (reply is QueueReply { Result.Status: QueueStatus.Done } && !finished.Contains(id)) unfinished.Add(id);
        });
        if (random.Chance(0.05)) World.After(Seconds(0, 15), () => Cancel(queue, id));
    }

    void Cancel(string queue, string id)
    {
        if (Anyone() is not { IsUp: true, IsPaused: false } node) return;
        Finish(id);
        node.Ask(new CallQueue(queue, QueueCall.Of(QueueOperation.Cancel, id)), _ => { });
    }

    void Finish(string id)
    {
        finished.Add(id);
        unfinished.Remove(id);
    }

    void Serve()
    {
        foreach (var node in World.Nodes)
        {
            if (!node.IsUp || node.IsPaused || servedLife[node.Index] == node.Life) continue;
            servedLife[node.Index] = node.Life;
            foreach (var queue in Queues)
                node.Ask(new ServeQueue(queue, 2, QueuePolicy.Default with { MaxRunning = queue == Limited ? 2 : 0 }), _ => { });
        }
        World.After(TimeSpan.FromMilliseconds(250), Serve);
    }

    void OnEvent(SimNode node, HostEvent hostEvent)
    {
        if (hostEvent is not RunItem run) return;
        HostAppScenario.After(node, random.Chance(0.04) ? Seconds(10, 60) : Seconds(0.001, 1.5), () =>
        {
            Finish(run.Item.Id);
            node.Ask(new EndRun(run.Queue, new RunReport(run.Item.Key, 0, RunOutcome.Succeeded, "", default)), _ => { });
        });
    }
}
