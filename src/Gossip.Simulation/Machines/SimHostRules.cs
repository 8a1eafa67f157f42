using Gossip.Core;
using Gossip.Core.Ports;
using Gossip.Core.Scheduling;

namespace Gossip.Simulation.Machines;

/// <summary>A host app's scheduling rules.</summary>
/// <param name="Judge">Returns the answer, and how long it takes.</param>
internal sealed record SimHostRules(SchedulingRules Declared, Func<HostQuestion, (HostAnswer Answer, TimeSpan Takes)> Judge)
{
    static readonly TimeSpan PausePoll = TimeSpan.FromMilliseconds(10);

    public void Ask(World world, SimNode node, HostCall question)
    {
        var life = node.Life;
        var (answer, takes) = Judge((HostQuestion)question);
        world.After(takes, Deliver);

        void Deliver()
        {
            if (node.Life != life || !node.IsUp) return;
            if (node.IsPaused) world.After(PausePoll, Deliver);
            else world.Handle(node, NodeInput.HostAnswered(answer));
        }
    }
}
