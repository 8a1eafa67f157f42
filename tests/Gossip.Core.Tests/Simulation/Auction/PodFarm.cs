using Gossip.Core;
using Gossip.Core.Explain;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Scheduling;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Nodes that run bare Pods for given times, and whose host apps may have rules for the kind <see cref="Kind"/>.</summary>
sealed class PodFarm
{
    public const string Kind = "build";

    readonly Meter meter;
    int unanswered;

    /// <param name="rule">Gets the node's index and the pod's name. Null for a cluster without rules.</param>
    /// <param name="declare">What each node says of its rules; null for a node without any.</param>
    public PodFarm(
        int nodes, int cores, Func<int, string, HostQuestion, (HostAnswer, TimeSpan)>? rule = null,
        Func<int, SchedulingRules?>? declare = null, ulong seed = 1, bool checksAll = true)
    {
        NodeCard Card(int index) => Manifests.Node(index, 1) with
        {
            Allocatable = new Resources(new MilliCpu(1000 * cores), new Bytes(1L << 36), default, 110, []),
        };
        World = new World(nodes, seed, NodeTimings.Lan, Card, () => "", WorldFaults.None);
        meter = new Meter(World);
        World.Check(checksAll ? [.. CheckerSet.For(World), meter] : [meter]);
        foreach (var node in World.Nodes)
        {
            var declared = declare is null ? SchedulingRules.Default.WithBidRules(Kind) : declare(node.Index);
            if (rule is not null && declared is not null) node.Rules = new SimHostRules(declared, question => Call(rule, node, question));
            node.Start();
        }
        Run(6.Seconds());
    }

    public World World { get; }

    /// <summary>The calls of the rules, in order.</summary>
    public List<(int Node, string Pod, TimeSpan At)> Calls { get; } = [];

    /// <summary>The placements, in order.</summary>
    public List<(int Node, string Pod, TimeSpan At)> Placed => meter.Placed;

    /// <summary>The lots of all bid requests so far.</summary>
    public int LotsAsked => meter.LotsAsked;

    public static (HostAnswer, TimeSpan) Bids(HostQuestion question, int bid, int milliseconds = 20) =>
        (new HostAnswer(question.Number, null, 0, "", "") { Bid = bid }, milliseconds.Milliseconds());

    public static (HostAnswer, TimeSpan) Declines(HostQuestion question) =>
        (new HostAnswer(question.Number, "declined: no checkout", 0, "", ""), 1.Milliseconds());

    public static (HostAnswer, TimeSpan) TimesOut(HostQuestion question) =>
        (new HostAnswer(question.Number, "too slow", 0, "", "too slow") { IsTimeout = true }, 1.Seconds());

    /// <summary>Returns when the pod is stored, so pods are as old as the order of the calls says.</summary>
    /// <param name="seconds">Null for a pod that runs until it is deleted.</param>
    /// <param name="spec">Further members of its spec.</param>
    public PodFarm Start(
        string name, int cpu = 1000, double? seconds = null, string kind = Kind, string @namespace = "default",
        params (string Path, string Json)[] spec) => Ask(PodOf(name, cpu, seconds, kind, @namespace, spec));

    /// <summary>All at once, so they are stored in any order.</summary>
    public PodFarm StartMany(string prefix, int count, int cpu = 1000, double? seconds = null)
    {
        for (var i = 0; i < count; i++) Send(PodOf($"{prefix}-{i:0000}", cpu, seconds, Kind, "default", []));
        return this;
    }

    static CreateObject PodOf(string name, int cpu, double? seconds, string kind, string @namespace, (string Path, string Json)[] spec)
    {
        var command = seconds is { } time ? $"\"run-for\",\"{(int)(time * 1000)}\"" : "\"server\"";
        (string Path, string Json)[] fields =
        [
            .. spec,
            ("metadata.labels", $$"""{"{{KindPod.KindLabel}}":"{{kind}}","name":"{{name}}"}"""),
            ("spec.runtimeClassName", "\"process\""),
            ("spec.restartPolicy", "\"Never\""),
            ("spec.containers", $$"""[{"name":"main","command":[{{command}}],"resources":{"requests":{"cpu":"{{cpu}}m"} } }]"""),
        ];
        return new CreateObject(
            new ObjectName("Pod", @namespace, name), "v1",
            [.. fields.DistinctBy(field => field.Path).Select(field => PlanTests.Field(field.Path, field.Json))]);
    }

    public PodFarm Ask(Request request)
    {
        Send(request);
        Until(() => unanswered == 0);
        return this;
    }

    void Send(Request request)
    {
        unanswered++;
        World.Nodes[0].Ask(request, reply =>
        {
            unanswered--;
            Assert.False(reply is Refused, reply.ToString());
        });
    }

    public PodFarm Run(TimeSpan time)
    {
        World.RunFor(time);
        return World.Violations.Count == 0 ? this : throw new ScenarioFailed(World.Violations);
    }

    /// <returns>How long it took.</returns>
    public TimeSpan Until(Func<bool> holds, double maxSeconds = 60)
    {
        var start = World.Elapsed;
        var held = World.RunUntil(holds, TimeSpan.FromSeconds(maxSeconds), 2.Milliseconds());
        Assert.Empty(World.Violations);
        Assert.True(held, $"placed: {string.Join(' ', Placed.TakeLast(20).Select(one => one.Pod))}");
        return World.Elapsed - start;
    }

    public TimeSpan UntilPlaced(string pod, double maxSeconds = 60) => Until(() => IsPlaced(pod), maxSeconds);

    public bool IsPlaced(string pod) => Placed.Exists(one => one.Pod == pod);

    public int NodeOf(string pod) => Placed.Single(one => one.Pod == pod).Node;

    public int[] Counts() => [.. World.Nodes.Select(node => Placed.Count(one => one.Node == node.Index))];

    public string WhyOf(string pod)
    {
        var view = World.Nodes[^1].Machine!.View(World.Nodes[^1].Now);
        return Why.Explain(view.Pods.Single(one => one.Name == pod), view).ToText();
    }

    (HostAnswer, TimeSpan) Call(Func<int, string, HostQuestion, (HostAnswer, TimeSpan)> rule, SimNode node, HostQuestion question)
    {
        var pod = question.Pod.Labels["name"] ?? "";
        Calls.Add((node.Index, pod, World.Elapsed));
        return rule(node.Index, pod, question);
    }

    sealed class Meter(World world) : Checker(world, "farm")
    {
        readonly HashSet<PodRun> seen = [];
        readonly long[] admitted = new long[world.Nodes.Length];

        public List<(int Node, string Pod, TimeSpan At)> Placed { get; } = [];

        public int LotsAsked { get; private set; }

        public override void MessageSent(SimNode from, NodeAddress to, MessageKind kind, ReadOnlyMemory<byte> body)
        {
            if (kind == MessageKind.BidRequest) LotsAsked += Codec.Read<BidRequest>(body).Lots.Length;
        }

        public override void After(SimNode node, in NodeInput input)
        {
            if (node.Machine is not { } machine || machine.Room.Books.Admitted == admitted[node.Index]) return;
            admitted[node.Index] = machine.Room.Books.Admitted;
            var names = machine.Room.Books.Claims.Where(claim => seen.Add(claim.Run))
                .Select(claim => machine.Slots.Find(claim.Run.Pod)!.Name);
            Placed.AddRange(names.Order(StringComparer.Ordinal).Select(name => (node.Index, name, World.Elapsed)));
        }
    }
}
