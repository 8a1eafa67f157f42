using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Tests;

/// <summary>What belongs to a removed namespace is garbage whenever it arrives, and no part of a later one of the same name.</summary>
public sealed class NamespaceTests
{
    static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    static readonly ObjectName Shop = new(NamespaceKind.Kind, "", "shop");

    [Theory]
    [InlineData(1UL, false)]
    [InlineData(2UL, true)]
    public void What_others_create_in_a_namespace_before_they_hear_that_it_is_gone_goes_with_it(ulong seed, bool isMadeAnew)
    {
        var cluster = Cluster.Of(5).Seed(seed).Pods(0).For(2 * Second);
        Ask(cluster, 0, new CreateObject(Shop, "v1", []));
        cluster.For(3 * Second).Partition(3..5);
        Ask(cluster, 0, new DeleteObject(Shop, null));
        Ask(cluster, 4, In("shop", Manifests.Pod("late", 100, "")));
        Ask(cluster, 4, new CreateObject(new ObjectName(SecretKind.Kind, "shop", "late"), "v1", []));
        cluster.For(5 * Second);
        Assert.Contains("late", cluster.RunningNow);
        if (isMadeAnew)
        {
            Ask(cluster, 0, new CreateObject(Shop, "v1", []));
            Ask(cluster, 0, new CreateObject(new ObjectName(SecretKind.Kind, "shop", "new"), "v1", []));
        }
        cluster.Heal().ExpectAllMembersAgree().For(30 * Second).ExpectOneOwnerPerPod();
        Assert.Empty(cluster.RunningNow);
        foreach (var node in cluster.World.Nodes)
            Assert.Equal(isMadeAnew ? ["new"] : [], node.Machine!.Slots.Objects.All.Where(held => held.Name.Namespace == "shop")
                .Select(held => held.Name.Name));
    }

    /// <summary>Who looked before the removal and asks after it: the namespace was there when the request was checked.</summary>
    [Fact]
    public void What_is_asked_for_a_namespace_that_is_gone_is_refused()
    {
        var cluster = Cluster.Of(2).Seed(3).Pods(0).For(2 * Second);
        Ask(cluster, 0, new CreateObject(Shop, "v1", []));
        var uid = cluster.For(3 * Second).World.Nodes[1].Machine!.Slots.Objects.Find(Shop)!.Uid;
        Ask(cluster, 0, new DeleteObject(Shop, null));
        Reply? answer = null;
        var late = In("shop", Manifests.Pod("late", 100, "")) with { Parent = uid };
        cluster.For(3 * Second).World.Nodes[1].Ask(late, reply => answer = reply);
        cluster.For(Second);
        Assert.Equal(RefusedBecause.NotFound, Assert.IsType<Refused>(answer).Because);
    }

    static CreateObject In(string name, CreateObject create) => create with { Name = create.Name with { Namespace = name } };

    static void Ask(Cluster cluster, int node, Request request)
    {
        Reply? answer = null;
        cluster.World.Nodes[node].Ask(request, reply => answer = reply);
        cluster.For(2 * Second); // in a new partition, a write waits a second for its home nodes
        Assert.IsNotType<Refused>(answer);
        Assert.NotNull(answer);
    }
}
