using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Requests;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Voters keep grants and token counters in memory. One voter and two other hosts show what a restart must not undo.</summary>
public class RestartedVoterTests
{
    readonly World world = new(3, 1, NodeTimings.Lan, index => Manifests.Node(index, 4), () => "", WorldFaults.None with { Seeds = 1 });
    readonly List<LockChanged> events = [];

    public RestartedVoterTests()
    {
        foreach (var node in world.Nodes)
        {
            node.Signalled = (_, hostEvent) => events.Add((LockChanged)hostEvent);
            node.Start();
        }
        world.RunFor(3.Seconds());
        world.Nodes[0].Ask(new ChangeVoters(["n00"], []), _ => { });
        world.RunFor(15.Seconds());
    }

    [Fact]
    public void A_restarted_voter_grants_nothing_until_the_holder_has_lost_the_lock()
    {
        Acquire(node: 1, id: 1);
        RestartVoter();
        Acquire(node: 2, id: 2);

        Assert.Equal([(1, LockStatus.Held), (1, LockStatus.Lost), (2, LockStatus.Held)], events.Select(one => (one.Id, one.Status)));
    }

    [Fact]
    public void After_a_graceful_restart_a_voter_honours_its_grants_and_gives_new_ones_at_once()
    {
        Acquire(node: 1, id: 1);
        world.Nodes[0].StopCleanly();
        world.Nodes[0].Start();
        world.Nodes[2].Ask(new AcquireLock(2, "invoice", Waits: true), _ => { });
        world.Nodes[2].Ask(new AcquireLock(3, "other", Waits: true), _ => { });

        world.RunFor(2.Seconds());
        Assert.Equal(2, events.Count);
        world.RunFor(30.Seconds());
        Assert.Equal([(1, LockStatus.Held), (3, LockStatus.Held)], events.Select(one => (one.Id, one.Status)));
    }

    [Fact]
    public void A_restarted_voter_rejects_the_tokens_of_earlier_epochs()
    {
        foreach (var (node, id) in new[] { (2, 1), (1, 2), (1, 3), (1, 4) })
        {
            Acquire(node, id);
            world.Nodes[node].Ask(new ReleaseLock(id), _ => { });
        }
        RestartVoter();
        world.RunFor(world.Timings.LeaseTerm); // Each rejected attempt would raise the token by itself.
        Acquire(node: 2, id: 5);

        Assert.Equal(events.Select(one => one.Token).Distinct().Order(), events.Select(one => one.Token));
    }

    void RestartVoter()
    {
        world.Nodes[0].LosePower();
        world.Nodes[0].Start();
    }

    void Acquire(int node, long id)
    {
        world.Nodes[node].Ask(new AcquireLock(id, "invoice", Waits: true), _ => { });
        Assert.True(world.RunUntil(() => events.Exists(one => one.Id == id), 30.Seconds(), TimeSpan.FromMilliseconds(10)));
    }
}
