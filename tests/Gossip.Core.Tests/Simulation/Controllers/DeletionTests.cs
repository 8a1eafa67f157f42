using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What a deletion waits for, and what goes with a pod.</summary>
public sealed class DeletionTests
{
    const string Hold = """["example.com/hold"]""";

    static readonly ObjectName Shop = new(NamespaceKind.Kind, "", "shop");
    static readonly ObjectName Claim = new(PersistentVolumeClaimKind.Kind, "default", "data");

    [Fact]
    public void A_namespace_stays_until_its_objects_are_gone_although_the_node_that_took_the_request_dies()
    {
        var (held, plain) = (Map("held", "shop"), Map("plain", "shop"));
        var cluster = Start();
        Create(cluster, Shop);
        Create(cluster, held, Field(Fields.Finalizers, Hold));
        Create(cluster, plain);

        Ask(cluster, 0, new DeleteObject(Shop, null)).LoseMachine(0).For(30.Seconds());

        Assert.Equal(["Terminating", "Terminating", "gone"], States(cluster, Shop, held, plain));
        Ask(cluster, 1, new ReplaceObject(held, 0, [])).For(5.Seconds());
        Assert.Equal(["gone", "gone"], States(cluster, Shop, held));
    }

    [Fact]
    public void A_terminating_namespace_spares_the_objects_of_a_successor_from_another_partition()
    {
        var (old, young) = (Map("old", "shop"), Map("young", "shop"));
        var cluster = Start().Partition(2..3).For(20.Seconds());
        Create(cluster, Shop);
        Create(cluster, old, Field(Fields.Finalizers, Hold));
        Ask(cluster, 0, new DeleteObject(Shop, null));
        Ask(cluster, 2, new CreateObject(Shop, "v1", []));
        Ask(cluster, 2, new CreateObject(young, "v1", []));

        cluster.Heal().ExpectAllMembersAgree().For(20.Seconds());

        Assert.Equal(["Terminating", "there"], States(cluster, old, young));
    }

    [Fact]
    public void A_foreground_deletion_waits_for_blocking_descendants_only()
    {
        var (top, middle, leaf, loose, shared) = (Map("top"), Map("middle"), Map("leaf"), Map("loose"), Map("shared"));
        var cluster = Start();
        var (first, other) = (Create(cluster, top), Create(cluster, Map("other")));
        Create(cluster, leaf, Owners(true, Create(cluster, middle, Owners(true, first))), Field(Fields.Finalizers, Hold));
        Create(cluster, loose, Owners(false, first), Field(Fields.Finalizers, Hold));
        Create(cluster, shared, Owners(true, first, other));

        Ask(cluster, 1, new DeleteObject(top, null) { InForeground = true }).For(60.Seconds());

        Assert.All(States(cluster, top, middle, leaf, loose), state => Assert.Equal("Terminating", state));
        Ask(cluster, 2, new ReplaceObject(leaf, 0, [])).For(10.Seconds());
        Assert.Equal(["gone", "gone", "gone", "Terminating", "there"], States(cluster, top, middle, leaf, loose, shared));
    }

    [Fact]
    public void Objects_that_own_each_other_do_not_wait_for_each_other()
    {
        var cluster = Start();
        var hen = Create(cluster, Map("hen"));
        Ask(cluster, 0, new ReplaceObject(Map("hen"), 0, [Owners(true, Create(cluster, Map("egg"), Owners(true, hen)))]));

        Ask(cluster, 0, new DeleteObject(Map("hen"), null) { InForeground = true }).For(10.Seconds());

        Assert.Equal(["gone", "gone"], States(cluster, Map("hen"), Map("egg")));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_claim_stays_while_a_pod_uses_it(bool namesFinalizer)
    {
        var cluster = Start();
        Create(cluster, Claim, Field(Fields.Finalizers, namesFinalizer ? """["kubernetes.io/pvc-protection"]""" : "null"));
        var pod = Manifests.Pod("user", 100, """volumes:[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}]""");
        Ask(cluster, 0, pod).For(5.Seconds());

        Ask(cluster, 1, new DeleteObject(Claim, null)).For(30.Seconds());

        Assert.Equal(["Terminating"], States(cluster, Claim));
        Assert.Contains("user", cluster.RunningNow);
        Ask(cluster, 1, new DeleteObject(pod.Name, null)).For(10.Seconds());
        Assert.Equal(["gone"], States(cluster, Claim));
    }

    [Fact]
    public void What_a_pod_owns_goes_when_it_has_ended_and_not_before()
    {
        var (cluster, pod) = StartWithOwningPod();
        cluster.SlowToStop(cluster.Running("web")[0], 10.Seconds());

        Ask(cluster, 0, new DeleteObject(new ObjectName(PodKind.Kind, "default", "web"), 20.Seconds()));

        Assert.Equal(["there", "there"], States(cluster, Map("lock"), MetadataOf(pod)));
        Assert.Equal(["gone", "gone"], States(cluster.For(15.Seconds()), Map("lock"), MetadataOf(pod)));
    }

    [Fact]
    public void A_node_that_is_cut_off_does_not_delete_what_the_others_pods_own()
    {
        var (cluster, pod) = StartWithOwningPod();
        var away = (cluster.Running("web")[0] + 1) % 3;

        cluster.Partition(away..(away + 1)).For(120.Seconds()).Heal().ExpectRest();

        Assert.Equal(["there", "there"], States(cluster, Map("lock"), MetadataOf(pod)));
        Assert.All(cluster.World.Nodes, node => Assert.Equal("leader", node.Machine!.Slots.Find(pod.Pod)!.Labels["role"]));
    }

    [Fact]
    public void The_replacement_of_a_pod_on_a_dead_machine_gets_neither_its_lock_nor_its_labels()
    {
        var (cluster, pod) = StartWithOwningPod();

        cluster.LoseMachine(cluster.Running("web")[0]).For(60.Seconds());

        Assert.Equal(["gone"], States(cluster, Map("lock")));
        Assert.Null(cluster.World.Nodes[Assert.Single(cluster.Running("web"))].Machine!.Slots.Find(pod.Pod)!.Labels["role"]);
    }

    [Fact]
    public void An_object_whose_pod_nobody_knows_goes_after_a_wait()
    {
        var cluster = Start();
        Create(cluster, Map("lock"), OwnedByPod("long-gone", Guid.Empty.ToString()));

        Assert.Equal(["there"], States(cluster.For(PodOwners.UnknownFor / 2), Map("lock")));
        Assert.Equal(["gone"], States(cluster.For(PodOwners.UnknownFor), Map("lock")));
    }

    static Cluster Start() => Cluster.Of(3).Seed(1).Pods(0).For(5.Seconds());

    static (Cluster, PodRun) StartWithOwningPod()
    {
        var cluster = Ask(Start(), 0, Manifests.Pod("web", 100, "")).For(5.Seconds());
        var pod = cluster.World.Nodes[0].Machine!.Slots.Find("default", "web")!.Admissions.Single().Run;
        Create(cluster, Map("lock"), OwnedByPod("web", pod.Uid));
        Create(cluster, MetadataOf(pod), OwnedByPod("web", pod.Uid), Field(Fields.Labels, """{"role":"leader"}"""));
        return (cluster, pod);
    }

    static ObjectName MetadataOf(PodRun pod) => PodMetadataKind.NameOf("default", pod);

    static ObjectName Map(string name, string @namespace = "default") => new(ConfigMapKind.Kind, @namespace, name);

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));

    static ObjectField Owners(bool blocks, params Uid[] owners) => Field(Fields.OwnerReferences,
        $"[{string.Join(',', owners.Select(uid => $$"""{"uid":"{{uid}}","blockOwnerDeletion":{{(blocks ? "true" : "false")}}}"""))}]");

    static ObjectField OwnedByPod(string name, string uid) =>
        Field(Fields.OwnerReferences, $$"""[{"apiVersion":"v1","kind":"Pod","name":"{{name}}","uid":"{{uid}}"}]""");

    /// <summary>Of each name, as all running nodes have it.</summary>
    static string[] States(Cluster cluster, params ObjectName[] names) =>
    [
        .. names.Select(name => Assert.Single(cluster.World.Nodes.Where(node => node.IsUp)
            .Select(node => node.Machine!.Slots.Objects.Every(name).FirstOrDefault())
            .Select(held => held is null ? "gone" : held.IsDeleting ? "Terminating" : "there").Distinct())),
    ];

    static Uid Create(Cluster cluster, ObjectName name, params ObjectField[] fields) =>
        Ask(cluster, 0, new CreateObject(name, "v1", [.. fields])).World.Nodes[0].Machine!.Slots.Objects.Find(name)!.Uid;

    static Cluster Ask(Cluster cluster, int node, Request request)
    {
        Reply? answer = null;
        cluster.World.Nodes[node].Ask(request, reply => answer = reply);
        cluster.For(2.Seconds());
        Assert.False(answer is null or Refused, answer?.ToString());
        return cluster;
    }
}
