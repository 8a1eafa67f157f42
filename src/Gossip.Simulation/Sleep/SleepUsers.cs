using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Sleep;

/// <summary>
/// Calls workloads through random nodes, at gaps around their idle timeout, and deploys new versions in between. Z1: every call is served.
/// Z3: in the end all sleep, and nothing of them runs. <see cref="SleepChecker"/> watches Z2.
/// </summary>
internal sealed class SleepUsers
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2), CalmTime = TimeSpan.FromMinutes(1), Step = TimeSpan.FromMilliseconds(500);

    /// <summary>Enough for a deployment that stops its old pods first, on slow runtimes.</summary>
    static readonly TimeSpan ServedWithin = TimeSpan.FromSeconds(30);

    static readonly (string Kind, string Name, int Replicas)[] Workloads =
        [(DeploymentKind.Kind, "idle-web", 2), (DeploymentKind.Kind, "idle-api", 1), (StatefulSetKind.Kind, "idle-db", 1)];

    readonly World world;
    readonly RandomStream random;
    readonly ClusterClient client;
    readonly SimTraffic traffic;
    readonly SleepChecker checker;
    TimeSpan callsEnd;
    int version;

    public SleepUsers(World world)
    {
        this.world = world;
        random = world.RandomStream.For("sleep users");
        client = new ClusterClient(world, random);
        traffic = new SimTraffic(world);
        world.Add(checker = new SleepChecker(world, traffic));
    }

    /// <summary>Creates the workloads, and calls them while the faults last.</summary>
    public void Begin(TimeSpan length)
    {
        world.After(TimeSpan.FromSeconds(1.5), () =>
        {
            foreach (var (kind, name, replicas) in Workloads)
            {
                client.Ask(Manifests.NodeService(name), (_, _) => { }, tries: 20);
                client.Ask(Manifest(kind, name, replicas), (_, _) => { }, tries: 20);
            }
        });
        CallFor(length);
    }

    /// <summary>Calls them again, after the cluster has converged.</summary>
    public void CheckWithoutFaults()
    {
        checker.IsConnected = true;
        CallFor(CalmTime);
        if (world.RunUntil(() => Unserved(ServedWithin) is not null, CalmTime + ServedWithin, Step)) Report(Unserved(ServedWithin));
        else if (!world.RunUntil(() => WhyNot() is null, CalmTime, Step)) Report(WhyNot());
    }

    /// <summary>Null when every call was served, and all sleep.</summary>
    public Shortcoming? WhyNot()
    {
        if (Unserved(TimeSpan.Zero) is { } unserved) return unserved;
        foreach (var node in world.Nodes.Where(node => node.IsUp))
            foreach (var workload in node.Machine!.Slots.Objects.All.Where(one => one is { MaySleep: true, NameConflict: false }))
            {
                var runs = node.Runtime.Pods.Keys.Any(run => run.Pod.Workload == workload.Uid);
                if ((runs || !workload.IsAsleep || !workload.IsRolledOut) && Exists(workload.Name.Name))
                    return new Shortcoming("Z3", node, $"{workload.Name} is idle, and not asleep in its last version: {workload.Sleep}");
            }
        return null;
    }

    Shortcoming? Unserved(TimeSpan after) => traffic.Connections
        .Where(held => held.Pod is null && world.Elapsed >= held.ArrivedAt + after && Exists(held.Service.Name))
        .Select(held => new Shortcoming("Z1", held.Node, $"holds a call to {held.Service.Name} since {held.ArrivedAt}: {held.Failure}"))
        .FirstOrDefault();

    /// <summary>A lost disk can take an object that no other node had yet.</summary>
    bool Exists(string name) =>
        ClusterState.Someone(world) is { } node && node.Machine!.View(node.Now, ViewScope.NoPods).Sleepers.MaySleep(ServiceOf(name));

    static ObjectName ServiceOf(string name) => new(ServiceKind.Kind, "default", name);

    void Report(Shortcoming? problem)
    {
        if (problem is not null && world.Violations.Count == 0) world.Violate(problem.Rule, problem.Node, problem.What);
    }

    void CallFor(TimeSpan length)
    {
        callsEnd = world.Elapsed + length;
        foreach (var (kind, name, replicas) in Workloads) world.After(2 * Timeout, () => Call(kind, name, replicas));
    }

    void Call(string kind, string name, int replicas)
    {
        if (world.Elapsed >= callsEnd) return;
        var length = random.Chance(0.5) ? TimeSpan.Zero : random.Between(TimeSpan.Zero, 2 * Timeout);
        traffic.Connect(world.Nodes[random.Below(world.Nodes.Length)], ServiceOf(name), length);
        var gap = length + random.Between(Timeout, random.Chance(0.7) ? 1.6 * Timeout : 5 * Timeout);
        world.After(gap, () => Call(kind, name, replicas));
        if (!random.Chance(0.1)) return;
        var next = Manifest(kind, name, replicas);
        world.After(gap * random.Unit(), () => client.Ask(new ReplaceObject(next.Name, 0, next.Fields), (_, _) => { }, tries: 1));
    }

    CreateObject Manifest(string kind, string name, int replicas) => new(
        new ObjectName(kind, "default", name), "apps/v1",
        [
            Field(Fields.Annotations, $$"""{"{{IdleTimeout.Annotation}}":"{{Timeout.Seconds}}s"}"""),
            Field(Fields.Replicas, $"{replicas}"),
            Field(Fields.Template, $$"""
                {"metadata":{"labels":{"app":"{{name}}"} },
                 "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"server:{{++version}}","command":["server"]}]} }
                """),
        ]);

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
