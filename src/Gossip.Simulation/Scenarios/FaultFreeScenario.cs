using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// One seed's run of ordinary use. Equal nodes start as host apps do, some join while pods are being placed, and then users create, scale
/// and roll out workloads. Nothing fails, so stronger invariants hold than in the other scenarios: replicas are spread evenly (A13),
/// and none runs on two nodes (A14).
/// </summary>
internal sealed class FaultFreeScenario : IScenario
{
    const int Steps = 4;

    static readonly TimeSpan RestTimeout = TimeSpan.FromMinutes(5);
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    static readonly string[] Kinds = ["Deployment", "Deployment", "ReplicaSet", StatefulSetKind.Kind];

    sealed record Workload(ObjectName Name, int Replicas, int MilliCpu, PodShape Shape, int Version = 1);

    readonly RandomStream random;
    readonly int maxReplicas;
    readonly List<Workload> workloads = [];
    int unanswered;

    /// <param name="maxNodes">Each seed draws its cluster's size.</param>
    /// <param name="maxReplicas">Of one workload.</param>
    public FaultFreeScenario(int maxNodes, int maxReplicas, ulong seed)
    {
        this.maxReplicas = Math.Max(1, maxReplicas);
        random = new RandomStream(StableHash.Mix(seed, 3));
        var nodes = Math.Min(maxNodes, 2 + random.Below(Math.Max(1, maxNodes - 1)));
        var zones = random.Below(4);
        var replay = FormattableString.Invariant($"gossip sim --no-faults --nodes {maxNodes} --pods {maxReplicas} --seed {seed}");
        World = new World(
            nodes, seed, NodeTimings.Lan, index => Node(index, zones), () => replay, WorldFaults.None with { KeepsVoters = true });
        World.Check([.. CheckerSet.For(World), new EvenSpreadChecker(World), new SingleCopyChecker(World)]);
    }

    public World World { get; }

    public TimeSpan? ConvergedAfter => null;

    public void Run()
    {
        foreach (var node in World.Nodes) node.SyncDelay = random.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(40));
        Form();
        for (var i = random.Below(3); i > 0; i--) LoadOneNode(i);
        AwaitRest();
        for (var i = 1 + random.Below(5); i > 0; i--) Create(i);
        AwaitRest();
        for (var step = 0; step < Steps && World.Violations.Count == 0; step++)
        {
            for (var i = 0; i < workloads.Count; i++) Change(i);
            AwaitRest();
        }
    }

    /// <summary>Each node has room for all pods, so capacity never explains an uneven spread.</summary>
    NodeCard Node(int index, int zones) => Manifests.Node(index, 20 * maxReplicas + 40) with
    {
        Labels = zones == 0 ? Labels.Empty : Labels.Of((EvenSpreadChecker.ZoneLabel, FormattableString.Invariant($"z{index % zones}"))),
    };

    /// <summary>Most hosts start together. The others join while a burst of pods is placed, which changes its auctioneer.</summary>
    void Form()
    {
        var first = World.Nodes.Length - random.Below(World.Nodes.Length / 2 + 1);
        var mailer = new Workload(Manifests.NameOf(HostApps.Workload), Replicas(), 1, PodShape.Copies);
        var hosts = new HostApps(World, World.RandomStream.For("hosts"), mailer.Replicas);
        hosts.Start(World.Nodes[..first], (SeedSetup)random.Below(3));
        World.RunFor(TimeSpan.FromSeconds(22));
        foreach (var late in World.Nodes[first..])
            World.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)), () => hosts.Start(late));
        ObjectName[] burst = [.. Enumerable.Range(0, 6).Select(i => Manifests.NameOf(FormattableString.Invariant($"early-{i}")))];
        foreach (var name in burst)
            World.After(
                random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1.5)),
                () => Send(Manifests.Deployment(name.Name, Replicas(), 1)));
        World.RunFor(TimeSpan.FromSeconds(12));
        foreach (var name in burst) Send(new DeleteObject(name, null)); // placed before all nodes had joined, so not even
        workloads.Add(mailer);
        Await(() => Unsettled() ?? EvenSpreadChecker.Uneven(World)); // the replicas of a host app move to hosts that join
    }

    /// <summary>Equal nodes are seldom equally loaded.</summary>
    void LoadOneNode(int number)
    {
        var card = World.Nodes[random.Below(World.Nodes.Length)].Config.Card;
        var name = FormattableString.Invariant($"load-{number}");
        Send(Manifests.Pod(name, (int)(card.Allocatable.Cpu.Value / 4), $"nodeName:\"{card.Name}\""));
    }

    void Create(int number)
    {
        var name = new ObjectName(Kinds[random.Below(Kinds.Length)], "default", FormattableString.Invariant($"web-{number}"));
        var workload = new Workload(name, Replicas(), 1 + random.Below(100), PodShape.Plain);
        workloads.Add(workload);
        Send(new CreateObject(name, "apps/v1", [.. FieldsOf(workload)]));
    }

    void Change(int index)
    {
        var before = workloads[index];
        var rollsOut = before.Name.Kind != "ReplicaSet" && random.Chance(0.4);
        var after = workloads[index] = rollsOut ? before with { Version = before.Version + 1 } : before with { Replicas = Replicas() };
        var change = rollsOut ? "rolled out" : after.Replicas < before.Replicas ? "scaled down" : "scaled up";
        World.Sometimes.Count($"a {before.Name.Kind} is {change}");
        Send(new ReplaceObject(after.Name, 0, [.. FieldsOf(after)]));
    }

    int Replicas() => 1 + random.Below(random.Chance(0.5) ? Math.Min(maxReplicas, World.Nodes.Length + 1) : maxReplicas);

    static IEnumerable<ObjectField> FieldsOf(Workload workload)
    {
        var version = workload.Version.ToString(CultureInfo.InvariantCulture);
        return Manifests.Deployment(workload.Name.Name, workload.Replicas, workload.MilliCpu, version, workload.Shape).Fields;
    }

    void Send(Request request, bool isRetry = false)
    {
        if (!isRetry) unanswered++;
        SimNode[] ready = [.. World.Nodes.Where(node => node is { IsPaused: false, Machine.HasSynced: true })];
        var node = ready.Length > 0 ? ready[random.Below(ready.Length)] : World.Nodes[0];
        node.Ask(request, reply =>
        {
            if (reply is Refused { Because: RefusedBecause.Unavailable })
            {
                World.After(PollInterval, () => Send(request, isRetry: true));
                return;
            }
            unanswered--;
            if (reply is Refused refused) World.Violate("API", node, $"{request} was rejected: {refused}");
        });
    }

    void AwaitRest()
    {
        Await(Unsettled);
        if (World.Violations.Count == 0) World.AtRest();
    }

    Shortcoming? Unsettled() => unanswered > 0
        ? new Shortcoming("API", null, "a request has no response")
        : RulesState.WhyNot(World) ?? Rollouts.WhyNot(World);

    void Await(Func<Shortcoming?> whyNot)
    {
        if (!World.RunUntil(() => whyNot() is null, RestTimeout, PollInterval) && World.Violations.Count == 0 && whyNot() is { } because)
            World.Violate(because.Rule, because.Node, because.What);
    }
}
