using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Years of use in minutes. Hosts with new names join three at a time, run a share of a rollout, and go: they leave, stop, lose power, or
/// lose power and are deleted.
/// </summary>
/// <param name="world">Has <see cref="Timings"/>.</param>
/// <param name="lasting">The nodes that stay. They must be running.</param>
internal sealed class AgingScenario(World world, SimNode[] lasting)
{
    public const int HostsPerRollout = 3;

    /// <summary>The day for which a dead node is listed takes two minutes here, so some twenty hosts come and go in it.</summary>
    public static readonly NodeTimings Timings =
        NodeTimings.Lan with { DeadRecord = TimeSpan.FromMinutes(2), PartitionGrace = TimeSpan.FromSeconds(30) };

    const string Name = "aging";
    const int Replicas = 8, MilliCpu = 100;

    static readonly ObjectName Daemon = new("DaemonSet", "default", "agent");

    readonly RandomStream random = world.RandomStream.For("aging");
    int rollouts;

    /// <summary>Creates a Deployment and a DaemonSet.</summary>
    public void Deploy()
    {
        Await("the cluster forms", () => AllSee(lasting.Length));
        Ask(Manifests.Deployment(Name, Replicas, MilliCpu));
        var fields = Manifests.Deployment(Daemon.Name, 1, MilliCpu).Fields;
        Ask(new CreateObject(Daemon, "apps/v1", fields.RemoveAll(field => field.Path == Core.Replication.Fields.Replicas)));
        world.RunFor(Timings.PartitionGrace);
    }

    /// <summary>Uses up the machines, and then waits until the last of them is no longer listed.</summary>
    public void Age(SimNode[] hosts)
    {
        foreach (var group in hosts.Chunk(HostsPerRollout))
        {
            foreach (var host in group)
            {
                host.Config = host.Config with { Seeds = [lasting[random.Below(lasting.Length)].Address] };
                host.Start();
            }
            Await("the hosts join", () => AllSee(lasting.Length + group.Length));
            world.RunFor(Timings.Comeback);
            RollOut();
            Remove(group);
        }
        world.RunFor(Timings.DeadRecord + (3 * Timings.DeadRetry));
    }

    /// <summary>Cuts off the smaller half of the nodes until both sides have noticed. Returns how long they take to meet again.</summary>
    public TimeSpan PartitionAndHeal()
    {
        var half = lasting.Length / 2;
        foreach (var one in lasting[..half])
            foreach (var other in lasting[half..])
            {
                world.Network.Sever(one.Index, other.Index);
                world.Network.Sever(other.Index, one.Index);
            }
        Await("both sides notice", () =>
            lasting.Index().All(node => node.Item.Machine!.LiveMembers == (node.Index < half ? half : lasting.Length - half)));
        world.RunFor(random.Between(TimeSpan.Zero, Timings.DeadRetry));
        world.Network.Heal();
        var healedAt = world.Elapsed;
        Await("the sides meet", () => AllSee(lasting.Length));
        return world.Elapsed - healedAt;
    }

    void RollOut()
    {
        var version = string.Create(CultureInfo.InvariantCulture, $"v{++rollouts}");
        Ask(Manifests.Changed(Name, Replicas, MilliCpu, version, PodShape.Plain, ""));
        Await("the rollout ends", () => lasting[0].Machine!.Slots.Objects.Find(Manifests.NameOf(Name))!.IsRolledOut);
    }

    void Remove(SimNode[] group)
    {
        var lost = Array.FindAll(group, _ => random.Chance(0.5));
        foreach (var host in lost) host.LosePower();
        foreach (var host in group.Except(lost)) SimShutdown.Begin(host, leaves: random.Chance(0.5));
        Await("the hosts are gone", () => !group.Any(host => host.IsUp) && AllSee(lasting.Length));
        foreach (var host in lost.Where(_ => random.Chance(0.5))) Ask(new DeleteObject(NodeBook.NameOf(host.Config.Card.Name), null));
        foreach (var host in group) host.LoseDisk();
    }

    bool AllSee(int nodes) => lasting.All(node => node.Machine?.LiveMembers == nodes);

    void Ask(Request request)
    {
        Reply? reply = null;
        lasting[0].Ask(request, response => reply = response);
        Await($"{request.GetType().Name} succeeds", () => reply is not (null or Refused));
    }

    void Await(string what, Func<bool> holds)
    {
        if (world.RunUntil(holds, TimeSpan.FromMinutes(5), TimeSpan.FromMilliseconds(100))) return;
        world.Violate("AGE", null, $"after {rollouts} rollouts, waited in vain until {what}");
        throw new ScenarioFailed(world.Violations);
    }
}
