using Gossip.Core.Membership;
using Gossip.Core.Moves;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Nodes with a GiB for each core, whose pods use what a test says.</summary>
sealed class LoadedCluster
{
    public const long GiB = 1L << 30;

    /// <summary>Until every node has its first figures, and so takes moved pods.</summary>
    public const int SecondsToMeasure = 45;

    readonly Dictionary<string, Load> uses = [];
    int unanswered;

    /// <param name="zones">A letter for each node.</param>
    public LoadedCluster(int[] cores, string policy = "none", ulong seed = 1, string? zones = null)
    {
        NodeCard Card(int index) => Manifests.Node(index, 1) with
        {
            Labels = zones is null ? Labels.Empty : Labels.Of((EvenSpreadChecker.ZoneLabel, $"{zones[index]}")),
            Allocatable = new Resources(new MilliCpu(1000 * cores[index]), new Bytes(GiB * cores[index]), default, 110, []),
        };
        World = new World(cores.Length, seed, NodeTimings.Lan, Card, () => "", WorldFaults.None);
        World.Check(CheckerSet.For(World));
        foreach (var node in World.Nodes) node.Start();
        Use = new SimUse(World, pod => uses.GetValueOrDefault(pod.Template.Labels["app"]!));
        Use.Begin();
        Operators = new Operators(World, World.RandomStream.For("operators"));
        Run(6).Ask(Manifests.Priority("major", 1000));
        Ask(Manifests.Rebalancing(policy));
        Run(1);
    }

    public World World { get; }
    public SimUse Use { get; }
    public Operators Operators { get; }

    public int Moves => World.Nodes.Sum(node => node.Machine?.Moves.Made.Values.Sum() ?? 0);

    public PodRun[] Runs => [.. World.Nodes.SelectMany(node => node.Runtime.Pods.Keys)];

    public static string On(int node) => $$""" "nodeSelector":{"kubernetes.io/hostname":"n{{node:00}}"}, """;

    public static string Prefers(int node) => $$"""
        "affinity":{"nodeAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":100,
        "preference":{"matchExpressions":[{"key":"kubernetes.io/hostname","operator":"In","values":["n{{node:00}}"]}]} }]} },
        """;

    public LoadedCluster Deploy(
        string name, int replicas = 1, int cpu = 0, string spec = "", string annotations = "", string container = "",
        string @namespace = "default", string kind = "Deployment", string command = "server", string workloadAnnotations = "",
        string labels = "")
    {
        var template = $$"""
            {"metadata":{"labels":{ {{labels}} "app":"{{name}}"},"annotations":{ {{annotations}} } },
            "spec":{ {{spec}} "runtimeClassName":"process",
            "containers":[{ {{container}} "name":"main","command":["{{command}}"],"resources":{"requests":{"cpu":"{{cpu}}m"} } }]} }
            """;
        Ask(new CreateObject(new ObjectName(kind, @namespace, name), "apps/v1",
        [
            PlanTests.Field(Fields.Selector, $$"""{"matchLabels":{"app":"{{name}}"} }"""),
            PlanTests.Field(Fields.Replicas, $"{replicas}"), PlanTests.Field(Fields.Template, template),
            PlanTests.Field(Fields.Annotations, $"{{{workloadAnnotations}}}"),
        ]));
        return this;
    }

    public LoadedCluster Uses(string app, double gibibytes)
    {
        uses[app] = new Load(0, (long)(gibibytes * GiB));
        return this;
    }

    /// <summary>Places pods while all other nodes are cordoned.</summary>
    public LoadedCluster OnlyOn(int node, Action deploy)
    {
        var others = Enumerable.Range(0, World.Nodes.Length).Where(other => other != node).ToList();
        others.ForEach(Operators.Cordon);
        Run(2);
        deploy();
        Run(4);
        others.ForEach(Operators.TakeBack);
        return Run(2);
    }

    public void Rebalance(string policy) => Ask(new ReplaceObject(MoveSettings.Policy, 0, Manifests.Rebalancing(policy).Fields));

    public LoadedCluster Serve(string app)
    {
        Ask(new CreateObject(new ObjectName("Service", "default", app), "v1",
            [PlanTests.Field("spec.ports", """[{"port":80}]"""), PlanTests.Field(Fields.Selector, $$"""{"app":"{{app}}"}""")]));
        return this;
    }

    public void Quota(int pods) => Ask(new CreateObject(
        new ObjectName("ResourceQuota", "default", "pods"), "v1", [PlanTests.Field("spec.hard", $$"""{"pods":"{{pods}}"}""")]));

    public void Break(int node) => World.Nodes[node].Runtime.Faults = RuntimeFaults.None with { Exits = 1 };

    public void Ask(Request request)
    {
        unanswered++;
        World.Nodes.First(node => node.IsUp).Ask(request, reply =>
        {
            unanswered--;
            Assert.False(reply is Refused, reply.ToString());
        });
    }

    /// <summary>As kubectl waits between two objects. Creates that overlap are stored in any order.</summary>
    public LoadedCluster UntilAnswered()
    {
        Assert.True(World.RunUntil(() => unanswered == 0, 1.Seconds(), TimeSpan.FromMilliseconds(1)));
        return this;
    }

    /// <param name="always">Checked ten times a second.</param>
    public LoadedCluster Run(int seconds, Func<bool>? always = null)
    {
        Assert.False(World.RunUntil(() => always?.Invoke() == false, seconds.Seconds(), TimeSpan.FromMilliseconds(100)));
        return World.Violations.Count == 0 ? this : throw new ScenarioFailed(World.Violations);
    }

    /// <summary>The running pods of each node whose names begin so.</summary>
    public int[] Counts(string prefix = "") =>
    [
        .. World.Nodes.Select(node =>
            node.Runtime.Pods.Values.Count(pod => pod.Runs && pod.Launch.Name.StartsWith(prefix, StringComparison.Ordinal))),
    ];

    /// <summary>Whether so many pods run, and every node shows them as ready.</summary>
    public bool AreReady(int pods) =>
        Counts().Sum() >= pods && World.Nodes.All(node => node.Machine!.View(node.Now).Pods.Count(pod => pod.Ready) >= pods);
}
