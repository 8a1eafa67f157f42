using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Identity;

namespace Gossip.Simulation.Tests;

/// <summary>Who keeps the only vote when three nodes become two. The first node is the oldest, and the others' seed.</summary>
public sealed class LastVoteTests
{
    const ulong Prefix = 0x2001_0db8_0000_0000;

    [Theory, InlineData(true, "n00"), InlineData(false, "n01")]
    public void Across_sites_it_is_the_seed_and_on_one_network_the_younger_node(bool acrossSites, string voter)
    {
        var site = new Site(3);
        foreach (var node in site.World.Nodes) node.MoveTo(node.Address with { High = Prefix + (acrossSites ? (ulong)node.Index : 0) });
        site.Seed(..1).Seed(1.., 0).Start(..1).Start(1..).Run(20);
        Assert.Equal(3, site.Voters(0).Names.Length);

        SimShutdown.Begin(site[2], leaves: true);

        Assert.Equal([voter], site.Run(40).Voters(0).Names);
    }
}
