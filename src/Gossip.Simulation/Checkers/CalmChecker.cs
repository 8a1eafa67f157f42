using Gossip.Core.Membership;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// Watches for a rule of connected clusters. In a partition each side decides by itself, so nothing is demanded until a while after it.
/// </summary>
internal abstract class CalmChecker(World world, string rule) : Checker(world, rule)
{
    /// <summary>After trouble of any kind: a keeper waits for 4 s, and news takes a few rounds to come round.</summary>
    static readonly TimeSpan CalmAfter = TimeSpan.FromSeconds(15);

    TimeSpan troubled;

    /// <summary>Of pods that went with an engine or a machine a moment ago no keeper can know yet.</summary>
    protected bool IsCalm => World.Elapsed - troubled > CalmAfter && !World.Nodes.Any(IsTroubled);

    static bool IsTroubled(SimNode node) => !node.IsUp || node.IsPaused || node.Cpu.IsStarved || node.Runtime.IsLost;

    public override void Started(SimNode node) => troubled = World.Elapsed;

    public override void MemberChanged(SimNode node, in MemberChange change)
    {
        if (change.After?.State != MemberState.Alive) troubled = World.Elapsed;
    }

    public override void EverySecond()
    {
        for (var a = 0; a < World.Nodes.Length; a++)
        {
            if (IsTroubled(World.Nodes[a])) troubled = World.Elapsed;
            for (var b = 0; b < World.Nodes.Length; b++)
                if (World.Network.IsBlocked(a, b)) troubled = World.Elapsed;
        }
    }
}
