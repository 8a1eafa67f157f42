using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Simulation;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;

namespace Gossip.Bench.Overload;

/// <summary>Replays a day on real <see cref="Core.NodeMachine"/>s. No pod has requests, and a moving pod uses both its nodes.</summary>
sealed class SimulatedDay
{
    const int LooksPerMinute = 4;

    /// <summary>Probes and gossip are five times as slow as by default, which makes a day affordable.</summary>
    static readonly NodeTimings Timings = NodeTimings.Lan with
    {
        ProbeInterval = TimeSpan.FromSeconds(5),
        GossipInterval = TimeSpan.FromSeconds(1),
        DigestInterval = TimeSpan.FromSeconds(5),
    };

    readonly TraceDay day;
    readonly World world;
    readonly SimUse use;
    int step, moves;

    public SimulatedDay(TraceDay day, ulong seed)
    {
        this.day = day;
        NodeCard Card(int index) => Simulation.Scenarios.Manifests.Node(index, 1) with
        {
            Allocatable = new Resources(new MilliCpu(day.Sizes[index].Cpu), new Bytes(day.Sizes[index].Memory), default, 110, []),
        };
        world = new World(day.Sizes.Length, seed, Timings, Card, () => "", WorldFaults.None);
        var pods = day.Pods.ToDictionary(pod => pod.Name);
        use = new SimUse(world, pod => pods[pod.Template.Labels["app"]!].Use[step]);
    }

    public (double Minutes, int Moves) Run(string policy)
    {
        foreach (var node in world.Nodes) node.Start();
        use.Begin();
        world.RunFor(TimeSpan.FromMinutes(1));
        Ask(Simulation.Scenarios.Manifests.Rebalancing(policy));
        var overloaded = 0;
        for (step = 0; step < TraceDay.Steps; step++)
        {
            BeginStep();
            for (var look = 0; look < TraceDay.StepMinutes * LooksPerMinute; look++)
            {
                world.RunFor(TimeSpan.FromMinutes(1) / LooksPerMinute);
                overloaded += world.Nodes.Select(use.Measure).Count(node => node.Used.Above(node.Size) != default);
            }
            if (world.Violations.Count > 0) throw new ScenarioFailed(world.Violations);
            if (world.Nodes.Sum(node => use.Measure(node).Pods.Length) < day.Pods.Count(pod => pod.Born <= step))
                throw new InvalidOperationException($"a pod does not run at step {step}, which would hide its load");
        }
        return ((double)overloaded / LooksPerMinute, moves + world.Nodes.Sum(MovesOf));
    }

    static int MovesOf(SimNode node) => node.Machine!.Moves.Made.Values.Sum();

    void BeginStep()
    {
        if (day.DownAt(step - 1) is { } back)
        {
            world.Nodes[back].LosePower();
            world.Nodes[back].Start();
        }
        if (day.DownAt(step) is { } down)
        {
            moves += MovesOf(world.Nodes[down]);
            SimShutdown.BeginOfMachine(world.Nodes[down]);
        }
        foreach (var pod in day.Pods)
        {
            var name = new ObjectName(DeploymentKind.Kind, "default", pod.Name);
            if (pod.Born == step) Ask(new CreateObject(name, "apps/v1", FieldsOf(pod)));
            if (pod.Redeployed == step) Ask(new ReplaceObject(name, 0, FieldsOf(pod)));
        }
    }

    void Ask(Request request) => world.Nodes.First(node => node.Index != day.DownAt(step) && node.Index != day.DownAt(step - 1))
        .Ask(request, reply =>
        {
            if (reply is Refused) throw new InvalidOperationException(reply.ToString());
        });

    ImmutableArray<ObjectField> FieldsOf(TracePod pod) =>
    [
        new(Fields.Selector, Encoding.UTF8.GetBytes($$"""{"matchLabels":{"app":"{{pod.Name}}"} }""")),
        new(Fields.Replicas, "1"u8.ToArray()),
        new(Fields.Template, Encoding.UTF8.GetBytes($$"""
            {"metadata":{"labels":{"app":"{{pod.Name}}","version":"v{{step}}"} },
            "spec":{"runtimeClassName":"process","containers":[{"name":"main","command":["server"]}]} }
            """)),
    ];
}
