namespace Gossip.Simulation.Tests;

/// <summary>See <see cref="RandomCut"/>.</summary>
public class RandomCutWriteTests
{
    [Theory]
    [InlineData(2), InlineData(3), InlineData(5)]
    public void The_leading_side_keeps_its_writes_and_no_version_is_written_twice(int nodes) => new RandomCut(nodes, seed: 1).Run();

    [SystemTest]
    [Theory]
    [InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(7), InlineData(11)]
    public void That_holds_for_many_cuts(int nodes) =>
        Assert.All(Enumerable.Range(2, 10), seed => new RandomCut(nodes, (ulong)seed).Run());
}
