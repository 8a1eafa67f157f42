using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// N1: at rest every service has the address and the node ports that it wants, and none of them has two owners.
/// N2: a node sends nothing to a pod that is not ready by its own tables, nor to one on a node that it believes dead.
/// The pods of a node whose process restarts keep serving.
/// N3: the plan of a node is a function of its tables, whatever it planned before.
/// </summary>
internal sealed class ServiceChecker(World world) : Checker(world, "N1")
{
    readonly Dictionary<SimNode, NetworkPlanner> planners = [];
    int turn;

    public override void Started(SimNode node) => planners[node] = new NetworkPlanner();

    public override void EverySecond()
    {
        var node = World.Nodes[turn++ % World.Nodes.Length];
        if (!node.IsUp || node.IsPaused) return;
        var machine = node.Machine!;
        var view = machine.View(node.Now);
        var plan = planners[node].Plan(view);
        if (!plan.Balancers.IsEmpty && !plan.Equals(new NetworkPlanner().Plan(view)))
            World.Violate("N3", node, "has a plan that does not follow from its tables");
        foreach (var balancer in plan.Balancers)
            foreach (var backend in balancer.To)
            {
                World.Sometimes.Count("a service leads to a pod");
                if (!machine.Slots.Slots.Any(slot => slot.Admissions.Any(admission =>
                    admission.Status is { Ready: true } status && status.Ip == backend.Address.ToString()
                    && machine.Members.Find(admission.Node) is { HasPods: true })))
                    World.Violate("N2", node, $"sends {balancer.Name} to {backend.Address}, where it knows of nobody who is ready");
            }
    }

    public override void AtRest()
    {
        foreach (var node in World.Nodes)
        {
            if (!node.IsUp) continue;
            var owners = new Dictionary<Frontend, string>();
            foreach (var service in node.Machine!.Slots.Objects.OfRole(Core.Kinds.KindRole.Service))
            {
                var spec = ServiceSpec.Read(service.Json);
                if (spec.HasAddress && spec.Address is null) Violated(node, $"has no address for {service.Name}");
                if (spec is { HasAddress: true, Address: { } address }) Own(node, new Frontend(address, 0), service.Name);
                if (!spec.HasNodePorts) continue;
                foreach (var port in spec.Ports)
                    if (port.NodePort == 0) Violated(node, $"has no node port for {service.Name}");
                    else Own(node, new Frontend(null, port.NodePort), service.Name);
            }

            void Own(SimNode at, Frontend what, ObjectName name)
            {
                if (!owners.TryAdd(what, name.ToString())) Violated(at, $"gives {what} to {name}, and {owners[what]} has it");
            }
        }
    }
}
