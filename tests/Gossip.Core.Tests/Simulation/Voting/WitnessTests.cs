using System.Text;
using Gossip.Core;
using Gossip.Core.Groups;
using Gossip.Core.Kinds;
using Gossip.Core.Leases;
using Gossip.Core.Membership;
using Gossip.Core.Requests;
using Gossip.Core.Upgrades;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Two machines and a witness.</summary>
public class WitnessTests
{
    readonly World world = new(
        3, 1, NodeTimings.Lan, at => at == 2 ? Witness.CardOf(Manifests.Node(at, 8)) : Manifests.Node(at, 8), () => "",
        WorldFaults.None with { KeepsVoters = true, Seeds = 1 });

    public WitnessTests()
    {
        foreach (var node in world.Nodes)
        {
            node.Config = node.Config with { Release = Releases.Current };
            node.Start();
            world.RunFor(3.Seconds());
        }
        world.RunFor(10.Seconds());
    }

    SimNode First => world.Nodes[0];

    [Theory]
    [InlineData(0), InlineData(1)]
    public void A_singleton_survives_the_loss_of_either_machine(int lost)
    {
        world.Nodes[lost].LosePower();
        var survivor = world.Nodes[1 - lost];
        Create(survivor, DeploymentKind.Kind, 1, """ "annotations":{"gossip.dev/singleton":"true"}, """, "");
        world.RunFor(40.Seconds());

        Assert.True(Assert.Single(survivor.Runtime.Pods.Values).IsAnythingUp);
    }

    [Fact]
    public void A_DaemonSet_that_tolerates_everything_wants_no_pod_there()
    {
        Create(First, DaemonSetKind.Kind, 1, "", """ "tolerations":[{"operator":"Exists"}], """);
        world.RunFor(10.Seconds());

        Assert.Equal(2, First.Machine!.View(First.Now).Pods.Length);
        Assert.Equal([1, 1, 0], world.Nodes.Select(node => node.Runtime.Pods.Count));
    }

    [Fact]
    public void It_is_no_empty_domain_that_a_spread_would_wait_for()
    {
        Create(First, DeploymentKind.Kind, 6, "", """
            "topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"DoNotSchedule",
              "labelSelector":{"matchLabels":{"app":"a"}}}],
            """);
        world.RunFor(40.Seconds());

        Assert.Equal([3, 3, 0], world.Nodes.Select(node => node.Runtime.Pods.Count));
    }

    [Fact]
    public void It_is_offered_no_copy_of_a_queue_or_of_state()
    {
        var auction = new GroupAuction(First.Machine!.Members, First.Machine.Slots);

        Assert.Equal(
            [First.Id, world.Nodes[1].Id], auction.Candidates("mail", GroupRules.None).Select(one => one.Member.Id));
    }

    [Theory]
    [InlineData(0), InlineData(1)]
    public void When_a_machine_leaves_the_other_is_the_only_voter(int index)
    {
        var (leaving, staying) = (world.Nodes[index], world.Nodes[1 - index]);
        world.Handle(leaving, NodeInput.StopRequested());
        leaving.Ask(new HandOverVote(Leaves: true), _ => { });
        world.RunFor(5.Seconds());
        world.Handle(leaving, NodeInput.LeaveRequested());
        world.RunFor(30.Seconds());

        Assert.Equal([staying.Id], staying.Machine!.Voters.List!.Ids);
    }

    static void Create(SimNode through, string kind, int replicas, string metadata, string spec)
    {
        var template = $$$"""
            {"metadata":{{{{metadata}}}"labels":{"app":"a"}},
             "spec":{{{{spec}}}"runtimeClassName":"process","containers":[{"name":"main","command":["server"]}]}}
            """;
        ObjectField[] fields =
            [new("spec.replicas", Encoding.UTF8.GetBytes($"{replicas}")), new("spec.template", Encoding.UTF8.GetBytes(template))];
        through.Ask(new CreateObject(new(kind, "default", "a"), "apps/v1", [.. fields]), reply => Assert.IsType<ObjectStored>(reply));
    }
}
