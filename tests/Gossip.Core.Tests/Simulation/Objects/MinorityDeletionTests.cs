using System.Text;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A minority of 0.6.0 may delete a workload while the majority changes the owners of its pods. Both take effect.</summary>
public sealed class MinorityDeletionTests
{
    const string Web = "ReplicaSet/web", Other = "ReplicaSet/other";

    readonly Cluster cluster = Sides.Connected(3).Apply(Other, Spec("other", 0)).Apply(Web, Spec("web", 3));
    readonly PodView[] pods;

    public MinorityDeletionTests() => pods = [.. cluster.Until(() => cluster.Launches().Count() == 3).For(10.Seconds()).View().Pods];

    /// <summary>The later write of a cell wins, so each order loses something else.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deletion_spares_the_pod_with_a_second_owner_and_the_one_that_the_majority_released(bool isDeletedFirst)
    {
        AddOwner(pods[0]);
        Split();

        if (isDeletedFirst) DeleteInMinority();
        Release(pods[1]);
        if (!isDeletedFirst) DeleteInMinority();

        Heal();
        ExpectRunning(pods[0], pods[1]);
        Delete(0, Other);
        ExpectRunning(pods[1]);
    }

    /// <summary>The minority knows of no released pod, so nothing tells it that the workload's row is still needed.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_deletion_spares_the_first_pods_that_the_majority_released(bool isOrphaned)
    {
        Split();
        if (isOrphaned) cluster.Send<Deleted>(0, new DeleteObject(Workloads.NameOf(Web), null) { Orphans = true });
        else Release(pods[1]);
        DeleteInMinority();
        Assert.DoesNotContain(cluster.For(30.Seconds()).World.Nodes[2].Machine!.View(cluster.World.Nodes[2].Now).Objects, IsWeb);

        Heal();
        ExpectRunning(isOrphaned ? pods : [pods[1]]);

        static bool IsWeb(ObjectView shown) => shown.Name == Workloads.NameOf(Web);
    }

    [Fact]
    public void A_deletion_spares_the_pod_that_the_majority_gave_a_second_owner()
    {
        Split();
        AddOwner(pods[0]);
        DeleteInMinority();

        Heal();
        for (var node = 0; node < 3; node++) cluster.Kill(node).Restart(node).For(10.Seconds());
        ExpectRunning(pods[0]);
        Delete(1, $"Pod/{pods[0].Name}");
        ExpectRunning();
        Assert.Empty(cluster.ObjectsOn(0).Every(Workloads.NameOf(Web)));
    }

    [Fact]
    public void A_second_owner_keeps_neither_a_replacement_nor_a_pod_that_was_scaled_away()
    {
        foreach (var pod in pods) AddOwner(pod);
        var last = Assert.Single(cluster.Apply(Web, Spec("web", 1)).For(40.Seconds()).Launches());
        Delete(0, $"Pod/{last.Name}");
        Assert.NotEqual(last.Pod, Assert.Single(cluster.For(40.Seconds()).Launches()).Pod);

        Split();
        DeleteInMinority();

        Heal();
        ExpectRunning();
    }

    [Fact]
    public void A_rejected_release_is_worth_retrying_only_once_the_node_is_catching_up()
    {
        var release = new SetPodOwners(pods[0].Owner, pods[0].Id, Labels.Of(("app", "debug")), default);
        Split();
        Assert.False(cluster.Send<Refused>(2, release).IsCatchingUp);

        cluster.Heal().Until(() => cluster.World.Nodes[2].Machine!.Members.Authority.State == AuthorityState.Returning);
        Assert.True(cluster.Send<Refused>(2, release).IsCatchingUp);
        cluster.For(10.Seconds()).Send<ObjectStored>(2, release);
    }

    static string Spec(string app, int replicas) => $$"""
        {"replicas":{{replicas}},"selector":{"matchLabels":{"app":"{{app}}"} },"template":{"metadata":{"labels":{"app":"{{app}}"} },
         "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i"}]} } }
        """;

    void AddOwner(PodView pod)
    {
        var owners = $$"""[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"other","uid":"{{cluster.Object(Other)!.Uid}}"}]""";
        cluster.Send<ObjectStored>(0, new SetPodOwners(pod.Owner, pod.Id, pod.Labels, Encoding.UTF8.GetBytes(owners)));
        cluster.For(5.Seconds());
    }

    void Release(PodView pod)
    {
        cluster.Send<ObjectStored>(0, new SetPodOwners(pod.Owner, pod.Id, Labels.Of(("app", "debug")), default));
        cluster.For(5.Seconds());
    }

    void Delete(int node, string name)
    {
        cluster.Send<Deleted>(node, new DeleteObject(Workloads.NameOf(name), null));
        cluster.For(5.Seconds());
    }

    void DeleteInMinority() => cluster.DeleteUnchecked(2, Web).For(5.Seconds());

    void Split() => cluster.Partition(2..3).For(20.Seconds());

    void Heal() => cluster.Heal().ExpectAllMembersAgree();

    void ExpectRunning(params PodView[] expected) =>
        Assert.Equal(expected.Select(pod => pod.Id).Order(), cluster.For(60.Seconds()).Launches().Select(launch => launch.Pod.Pod).Order());
}
