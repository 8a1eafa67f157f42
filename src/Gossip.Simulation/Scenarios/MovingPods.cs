using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Scenarios;

/// <summary>Lets all pods of a run move, and gives them uses that overload some nodes.</summary>
internal sealed class MovingPods(World world)
{
    /// <summary>Longer than any cause must last before it moves a pod.</summary>
    static readonly TimeSpan Quiet = TimeSpan.FromSeconds(70);

    static readonly TimeSpan EndsWithin = TimeSpan.FromMinutes(20);

    public void Begin()
    {
        new SimUse(world, pod => new Load((long)(StableHash.Of(pod.Name) % 200), 16 << 20)).Begin();
        var client = new ClusterClient(world, world.RandomStream.For("rebalancing"));
        world.After(TimeSpan.FromSeconds(1.5), () => client.Ask(Manifests.Rebalancing("all"), (_, _) => { }, 20));
    }

    /// <summary>D2: once the faults are over, moves end, and leave the cluster as it should be.</summary>
    public void ExpectEnd(Func<Shortcoming?> whyNot)
    {
        var moves = -1;
        var since = world.Elapsed;
        bool HasEnded()
        {
            var now = world.Nodes.Sum(node => node.Machine?.Moves.Made.Values.Sum() ?? 0);
            if (now != moves) since = world.Elapsed;
            moves = now;
            return world.Elapsed - since >= Quiet && whyNot() is null;
        }
        if (!world.RunUntil(HasEnded, EndsWithin, TimeSpan.FromSeconds(1)) && world.Violations.Count == 0)
            world.Violate("D2", null, whyNot()?.What ?? "pods go on moving");
    }
}
