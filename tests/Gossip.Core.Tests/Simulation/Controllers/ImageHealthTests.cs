using Gossip.Core.Images;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public class ImageHealthTests
{
    [Theory]
    [InlineData("", new int[0])]
    [InlineData("n00 ImageUnderReplicated", new[] { 1 })]
    [InlineData("", new[] { 1, 2 })]
    [InlineData("n02 ImageUnavailable", new[] { 0, 1 })]
    public void A_missing_copy_is_reported_while_another_node_could_hold_one(string expected, int[] stopped)
    {
        var labels = Labels.Of((ImageNodes.Label, "true"));
        var world = new World(3, 1, NodeTimings.Lan, at => Manifests.Node(at, 4) with { Labels = labels }, () => "", WorldFaults.None);
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(3.Seconds());
        var holders = world.Nodes[..2].Select(node => new ObjectField(ImageKinds.HolderPrefix + node.Config.Card.Name, "true"u8.ToArray()));
        world.Nodes[0].Ask(new CreateObject(new ObjectName(ImageKinds.Manifest, "", "web"), ImageKinds.ApiVersion, [.. holders]), _ => { });
        world.RunFor(1.Seconds());
        foreach (var index in stopped) world.Nodes[index].StopCleanly();
        world.RunFor(3.Seconds());

        var reported =
            from node in world.Nodes
            from problem in node.Machine?.CheckHealth(node.Now) ?? []
            where problem.Type.StartsWith("Image", StringComparison.Ordinal)
            select $"{node.Config.Card.Name} {problem.Type}";
        Assert.Equal(expected, string.Join(", ", reported));
    }
}
