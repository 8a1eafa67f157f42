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

/// <summary>Replays a day on real <see cref="Core.NodeMachine"/>s. No pod has requests.</summary>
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
        var workloads = day.Workloads.ToDictionary(workload => workload.Name);
        use = new SimUse(world, pod => workloads[pod.Template.Labels["app"]!].Use[step]);
    }

    public DayResult Run(string policy)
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
            var desired = day.Workloads.Where(workload => workload.Born <= step).Sum(workload => workload.Replicas);
            if (world.Nodes.Sum(node => use.Measure(node).Pods.Length) < desired)
                throw new InvalidOperationException($"a pod does not run at step {step}, which would hide its load");
        }
        return new DayResult((double)overloaded / LooksPerMinute, moves + world.Nodes.Sum(MovesOf));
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
        foreach (var workload in day.Workloads)
        {
            var name = new ObjectName(DeploymentKind.Kind, "default", workload.Name);
            if (workload.Born == step) Ask(new CreateObject(name, "apps/v1", FieldsOf(workload)));
            if (workload.Redeployed == step) Ask(new ReplaceObject(name, 0, FieldsOf(workload)));
        }
    }

    void Ask(Request request) => world.Nodes.First(node => node.Index != day.DownAt(step) && node.Index != day.DownAt(step - 1))
        .Ask(request, reply =>
        {
            if (reply is Refused) throw new InvalidOperationException(reply.ToString());
        });

    ImmutableArray<ObjectField> FieldsOf(TraceWorkload workload) =>
    [
        new(Fields.Selector, Encoding.UTF8.GetBytes($$"""{"matchLabels":{"app":"{{workload.Name}}"} }""")),
        new(Fields.Replicas, Encoding.UTF8.GetBytes($"{workload.Replicas}")),

        // The cost of a move or a rollout: for this long, the pod loads both its nodes.
        new("spec.minReadySeconds", "60"u8.ToArray()),
        new(Fields.Template, Encoding.UTF8.GetBytes($$"""
            {"metadata":{"labels":{"app":"{{workload.Name}}","version":"v{{step}}"} },
            "spec":{"runtimeClassName":"process","containers":[{"name":"main","command":["server"]}]} }
            """)),
    ];
}
