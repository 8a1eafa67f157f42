namespace Gossip.Simulation.Tests;

/// <summary>A machine whose wall clock is wrong says so, on every node; the others do not accuse themselves.</summary>
public sealed class ClockTests
{
    static readonly TimeSpan Decade = TimeSpan.FromDays(3650);

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void A_clock_ten_years_off_is_a_condition_of_its_node_until_it_is_set_right(int sign)
    {
        var cluster = Cluster.Of(4).Seed(3).Pods(4).ExpectOneOwnerPerPod().StepWallClock(1, sign * Decade).For(TimeSpan.FromSeconds(30));
        Assert.All(cluster.World.Nodes, seen => Assert.All(cluster.World.Nodes, node =>
        {
            var ahead = seen.Machine!.Members.Find(node.Id)!.Capacity.ClockAhead;
            Assert.Equal(node.Index == 1 ? sign * 3650 : 0, (int)Math.Round(ahead.TotalDays));
        }));
        cluster.StepWallClock(1, -sign * Decade).For(TimeSpan.FromSeconds(30));
        Assert.All(cluster.World.Nodes, node => Assert.Equal(TimeSpan.Zero, node.Machine!.Members.OwnCapacity.ClockAhead));
    }
}
