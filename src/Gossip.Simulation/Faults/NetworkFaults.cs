using Gossip.Core.Primitives;

namespace Gossip.Simulation.Faults;

/// <summary>Links that carry nothing for a while, and machines that come back at other addresses.</summary>
internal sealed class NetworkFaults(World world, Fleet fleet)
{
    /// <summary>Those whose addresses all nodes are started with; they keep them, for that is what a seed is.</summary>
    const int Seeds = 3;

    public FaultKind[] Kinds => [.. LinkKinds, new("a machine comes back at another address", 2, Move)];

    public FaultKind[] LinkKinds =>
    [
        new("the network splits", 2, Split),
        new("two parts reach only a third", 1, Bridge),
        new("a node is deaf or mute", 1, OneWay),
        new("a node's links lose much", 1, Lose),
        .. new LastingLinkFaults(world).Kinds,
    ];

    void Split(RandomStream random)
    {
        var side = new bool[world.Nodes.Length];
        for (var i = 0; i < side.Length; i++) side[i] = random.Chance(0.5);
        Block((a, b) => side[a] != side[b], random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(40)));
    }

    /// <summary>The first and the last third reach the middle one, and not each other.</summary>
    void Bridge(RandomStream random)
    {
        var part = new int[world.Nodes.Length];
        for (var i = 0; i < part.Length; i++) part[i] = random.Below(3);
        Block((a, b) => Math.Abs(part[a] - part[b]) == 2, random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(40)));
    }

    void OneWay(RandomStream random)
    {
        var one = fleet.Anyone(random).Index;
        var deaf = random.Chance(0.5);
        Block((a, b) => (deaf ? b : a) == one && a != b, random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15)));
    }

    void Lose(RandomStream random)
    {
        var one = fleet.Anyone(random).Index;
        for (var other = 0; other < world.Nodes.Length; other++) world.Network.Lose(one, other, 0.8);
        world.After(random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(15)), () =>
        {
            for (var other = 0; other < world.Nodes.Length; other++) world.Network.Lose(one, other, 0);
        });
    }

    /// <summary>As DHCP gives it: one that was never used, or that another machine had before.</summary>
    void Move(RandomStream random)
    {
        if (world.Nodes.Length <= Seeds) return;
        var node = world.Nodes[Seeds + random.Below(world.Nodes.Length - Seeds)];
        if (random.Chance(0.5)) node.Kill();
        else node.LosePower();
        node.MoveTo(world.Network.Move(node.Index, random));
        fleet.StartAfter(node, random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10)));
    }

    void Block(Func<int, int, bool> isCut, TimeSpan time)
    {
        SetBlocked(isCut, true);
        world.After(time, () => SetBlocked(isCut, false));
    }

    void SetBlocked(Func<int, int, bool> isCut, bool blocked)
    {
        for (var a = 0; a < world.Nodes.Length; a++)
            for (var b = 0; b < world.Nodes.Length; b++)
                if (isCut(a, b)) world.Network.Block(a, b, blocked);
    }
}
