using Gossip.Core.Membership;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Faults;

/// <summary>Steps one machine's wall clock at a time by hours, and corrects it some seconds later.</summary>
/// <remarks>Invariant TIME1: meanwhile, the cluster's time stays right on every node.</remarks>
internal static class ClockFaults
{
    public const string Name = "one wall clock is wrong for some seconds";
    const long MaxError = 5000;

    static readonly TimeSpan CheckEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>Goes on until the world is healed.</summary>
    public static void Begin(World world)
    {
        var random = world.RandomStream.For("clock steps");
        Next();

        void Next() => world.After(random.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(40)), () =>
        {
            if (world.IsHealed) return;
            var node = world.Nodes[random.Below(world.Nodes.Length)];
            if (node is not { Machine.LiveMembers: > 1 })
            {
                Next();
                return;
            }
            world.Sometimes.Count(Name);
            var step = random.Between(TimeSpan.FromHours(1), TimeSpan.FromHours(48)) * (random.Chance(0.5) ? 1 : -1);
            node.Clock.StepUntilRestart(step);
            Check(node, node.Life, checksLeft: 8 + random.Below(52));
        });

        // A restart ends the fault: a node that starts without a peer has only its own clock.
        void Check(SimNode wrong, int life, int checksLeft) => world.After(CheckEvery, () =>
        {
            if (checksLeft == 0 || !wrong.IsUp || wrong.Life != life)
            {
                wrong.Clock.Correct();
                Next();
                return;
            }
            foreach (var node in world.Nodes)
                if (node.Machine?.Members.Clock.Offset is { } offset && offset != ClockOffset.None
                    && Math.Abs(offset.Apply(node.Now).Wall.UnixMilliseconds - SimClock.TrueTime(world.Elapsed)) > MaxError)
                    world.Violate("TIME1", node, $"follows the wrong clock of {wrong.Config.Card.Name}");
            Check(wrong, life, checksLeft - 1);
        });
    }
}
