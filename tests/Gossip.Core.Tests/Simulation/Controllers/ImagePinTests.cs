using Gossip.Core.Images;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class ImagePinTests
{
    const string Web = "Deployment/web";

    readonly Cluster cluster =
        Cluster.Of(4).Seed(1).Pods(0).For(5.Seconds()).Apply(Web, Workloads.Spec("\"replicas\":3")).For(5.Seconds());

    PodId Pod => cluster.View().PodIndex.OfOwner(cluster.Object(Web).Uid).First().Id;

    IEnumerable<ObjectView> Pins => cluster.View().ObjectIndex.OfKind(ImageKinds.Pin);

    /// <summary>Every node proposes a digest of its own at the same moment.</summary>
    /// <returns>What each then reads.</returns>
    List<string> Propose()
    {
        var (name, read) = (ImagePin.NameOf(Pod, "i"), new List<string>());
        foreach (var (index, node) in cluster.World.Nodes.Index())
            node.Ask(
                new CreateObject(name, ImageKinds.ApiVersion, new ImagePin($"digest{index}", "").ToFields(cluster.Object(Web))),
                _ => node.Ask(Look.Around, seen => read.Add(ImagePin.Read(((Seen)seen).View.ObjectIndex.Find(name))!.Digest)));
        cluster.Until(() => read.Count == cluster.World.Nodes.Count()).For(2.Seconds());
        return read;
    }

    [Fact]
    public void Nodes_that_resolve_a_tag_at_once_agree_on_one_digest() => Assert.Single(Propose().Distinct());

    [Fact]
    public void A_pin_is_unused_once_the_last_pod_of_its_template_is_gone_but_not_in_a_view_from_before_the_template()
    {
        var before = cluster.View();
        Propose();
        var old = Pins.Single();
        cluster.Apply(Web, Workloads.Spec("\"replicas\":3", "\"args\":[\"new\"]"));
        Assert.False(ImagePin.IsUnused(cluster.View(), old));

        cluster.For(60.Seconds());
        Propose();

        var current = Pins.Single(pin => pin.Uid != old.Uid);
        Assert.Equal([true, false], new[] { old, current }.Select(pin => ImagePin.IsUnused(cluster.View(), pin)));
        Assert.False(ImagePin.IsUnused(before, current));
    }

    [Fact]
    public void A_pin_goes_with_its_workload()
    {
        Propose();

        cluster.World.Nodes[0].Ask(new DeleteObject(Workloads.NameOf(Web), null), _ => { });

        Assert.Empty(cluster.For(60.Seconds()).View().ObjectIndex.OfKind(ImageKinds.Pin));
    }

    [Fact]
    public void A_pod_is_alone_only_without_other_replicas()
    {
        Assert.False(ImagePin.IsAlone(cluster.View(), Pod));

        cluster.Apply(Web, """{"replicas":1}""").For(60.Seconds());

        Assert.True(ImagePin.IsAlone(cluster.View(), Pod));
    }
}
