using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Pods;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Sleep;
using Gossip.Simulation.Time;
using Gossip.Simulation.Volumes;

namespace Gossip.Simulation.Tests.Volumes;

/// <summary>Real nodes under virtual time, and a database with a replicated volume.</summary>
sealed class VolumeCluster
{
    public const long Size = 64 << 20;

    static readonly ObjectName Database = new("Deployment", "default", "db");

    readonly Operators operators;
    int version;

    /// <param name="pod">Members of the pod's spec, each with a comma at its end.</param>
    public VolumeCluster(int nodes = 3, ulong seed = 1, string pod = "", Func<int, NodeCard, NodeCard>? card = null)
    {
        World = new World(
            nodes, seed, NodeTimings.Lan, index => (card ?? ((_, usual) => usual))(index, CardOf(index)), () => $"seed {seed}",
            WorldFaults.None with { Seeds = 1, KeepsVoters = true });
        World.Check([new BusyLoopChecker(World)]);
        operators = new Operators(World, World.RandomStream.For("operators"));
        foreach (var node in World.Nodes) World.After(TimeSpan.FromMilliseconds(node.Index), node.Start);
        Volume = new SimVolume(World, new ObjectName(PersistentVolumeClaimKind.Kind, "default", "data"));
        Until("there are voters", () => World.Nodes.All(node => node.Machine?.Voters.List?.Names.Length == (nodes < 3 ? 1 : 3)));
        Claim = Write(new CreateObject(Volume.Claim, "v1", ClaimOf(Size)));
        Write(new CreateObject(Database, "apps/v1", SpecOf(pod)));
        Volume.Ticked += () => DegradedTicks += Volume.Record is { IsInSync: true } ? 0 : 1;
    }

    public World World { get; }
    public SimVolume Volume { get; }

    /// <summary>For how many ticks the record has named only one current copy.</summary>
    public int DegradedTicks { get; set; }

    public VolumeRecord Record => Volume.Record!;
    public Uid Claim { get; }
    public SimNode Owner => Named(Record.Owner);
    public SimNode Replica => Named(Record.Replica);
    public SimNode Third => World.Nodes.First(node => node != Owner && NameOf(node) != Record.Replica);
    public ReplicaStatus Status =>
        World.Nodes.Select(node => Volume.SeenBy(node)?.Replica).FirstOrDefault(status => status is not null) ?? new("", false, "");

    public static string NameOf(SimNode node) => node.Config.Card.Name;

    public void For(TimeSpan time)
    {
        World.RunFor(time);
        Assert.Empty(World.Violations);
    }

    /// <returns>How long it took.</returns>
    public TimeSpan Until(string what, Func<bool> holds)
    {
        var from = World.Elapsed;
        var cameTrue = World.RunUntil(holds, TimeSpan.FromMinutes(4), TimeSpan.FromMilliseconds(50));
        Assert.Empty(World.Violations);
        if (!cameTrue) Assert.Fail($"never came true: {what}. The record is {Volume.Record}, and the status {Status}");
        return World.Elapsed - from;
    }

    public TimeSpan UntilCommitting()
    {
        var commits = Volume.Commits;
        return Until("the database commits", () => Volume.Commits > commits + 1);
    }

    public VolumeCluster Settle()
    {
        Until("both copies are in sync", () => Volume.Record is { IsInSync: true, Successor: "" } && Owner.IsUp && Replica.IsUp
            && Status is { IsInSync: true, Successor: "" } && Volume.RunsPod(Owner) && Volume.On(Replica).Serving is { HasClient: true });
        UntilCommitting();
        DegradedTicks = 0;
        return this;
    }

    public void Deploy(string pod = "", int milliCpu = 100) => Write(new ReplaceObject(Database, 0, SpecOf(pod, milliCpu)));

    /// <summary>Gives the database an idle timeout, and waits until it has no pod.</summary>
    public void FallAsleep(string pod)
    {
        _ = new SimTraffic(World);
        var selector = new ObjectField(Fields.Selector, """{"app":"db"}"""u8.ToArray());
        var ports = new ObjectField("spec.ports", """[{"port":5432}]"""u8.ToArray());
        var timeout = new ObjectField(Fields.Annotations, """{"gossip.dev/idle-timeout":"5s"}"""u8.ToArray());
        Write(new CreateObject(new ObjectName(ServiceKind.Kind, "default", "db"), "v1", [selector, ports]));
        Write(new ReplaceObject(Database, 0, [timeout, .. SpecOf(pod)]));
        Until("it sleeps", () => World.Nodes.All(node => node.Machine!.Slots.Objects.Find(Database)!.IsAsleep && !Volume.RunsPod(node)));
    }

    public void Grow(long size) => Write(new ReplaceObject(Volume.Claim, 0, ClaimOf(size)));

    public void Drain(SimNode node) => operators.Drain(node.Index);

    public void Cordon(SimNode node) => operators.Cordon(node.Index);

    public void Uncordon(SimNode node) => operators.TakeBack(node.Index);

    /// <summary>Repeats the wish until the volume has moved, or the move has failed.</summary>
    public Reply Move(SimNode target)
    {
        var owner = Owner;
        Reply? reply = null;
        Until("the move has ended", () =>
        {
            owner.Ask(new MoveVolume(Claim, NameOf(target)), response => reply = response);
            return reply is not VolumeMoving { IsDone: false };
        });
        return reply!;
    }

    /// <summary>Each machine goes off once its node has released the volume.</summary>
    public void ShutDown(params SimNode[] nodes)
    {
        foreach (var node in nodes) node.Ask(new AnnounceShutdown(), _ => { });
        Until("the machines are off", () =>
        {
            foreach (var node in nodes.Where(node => node.IsUp && IsReleased(node)))
            {
                node.StopCleanly();
                node.LosePower();
            }
            return !nodes.Any(node => node.IsUp);
        });
    }

    public Reply Ask(Request request, SimNode? at = null)
    {
        Reply? reply = null;
        (at ?? World.Nodes.First(node => node is { IsUp: true, IsDiskFull: false })).Ask(request, response => reply = response);
        Until("the node responds", () => reply is not null);
        return reply!;
    }

    public Uid Write(Request request) => Ask(request) is var reply && reply is ObjectStored stored
        ? stored.Object.Uid
        : throw new InvalidOperationException($"{reply}");

    public static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));

    bool IsReleased(SimNode node)
    {
        var isReleased = Volume.On(node).Disk is null;
        if (!isReleased) node.Ask(new CheckRelease(Claim), reply => isReleased = reply is VolumeReleased { IsReleased: true });
        return isReleased;
    }

    SimNode Named(string name) => World.Nodes.Single(node => NameOf(node) == name);

    static NodeCard CardOf(int index)
    {
        var card = Manifests.Node(index, podsEach: 10);
        return card with
        {
            Labels = card.Labels.With(Labels.Of((ReplicaNodes.Label, "true"))),
            Allocatable = card.Allocatable with { Disk = new Bytes(100 * Size) },
        };
    }

    static ImmutableArray<ObjectField> ClaimOf(long size) =>
        [Field("spec.storageClassName", "\"replicated\""), Field("spec.resources", $$$"""{"requests":{"storage":"{{{size}}}"}}""")];

    ImmutableArray<ObjectField> SpecOf(string pod, int milliCpu = 100) =>
    [
        Field(Fields.Replicas, "1"), Field(Fields.Selector, """{"matchLabels":{"app":"db"}}"""),
        Field("spec.strategy", """{"type":"Recreate"}"""),
        Field(Fields.Template, $$$$"""
            {"metadata":{"labels":{"app":"db"}},
            "spec":{ {{{{pod}}}} "runtimeClassName":"process","volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}],
            "containers":[{"name":"main","image":"db:{{{{++version}}}}","command":["server"],
            "resources":{"requests":{"cpu":"{{{{milliCpu}}}}m"}}}]}}
            """),
    ];
}
