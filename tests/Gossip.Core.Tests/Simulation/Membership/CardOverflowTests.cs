using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Labels and taints that do not fit a node's gossip behave like those that do.</summary>
public sealed class CardOverflowTests
{
    static readonly Taint Gpu = new("gpu", "yes", TaintEffect.NoSchedule);

    Cluster cluster = Sides.Connected(3);

    SimNode Node => cluster.World.Nodes[2];

    ObjectName Name => NodeBook.NameOf(Node.Config.Card.Name);

    [Theory, InlineData(false), InlineData(true)]
    public void They_follow_the_nodes_options_and_give_way_to_the_operators(bool overflows)
    {
        Restart(overflows, [Gpu], ("a", "1"), ("b", "1"), ("c", "1"));
        Expect("a=1 b=1 c=1 gpu");

        SetLabels("""{"b":"operator","d":"operator"}""");
        Expect("a=1 b=operator c=1 d=operator gpu");

        Restart(overflows, [], ("a", "2"), ("b", "2"));
        Expect("a=2 b=operator d=operator");

        Restart(overflows: false, [], ("a", "3"));
        Expect("a=3 b=operator d=operator");
    }

    [Fact]
    public void Older_releases_find_them_among_the_operators_settings()
    {
        Restart(overflows: true, [Gpu], ("a", "1"));

        var stored = cluster.ObjectsOn(0).Find(Name)!;
        Assert.Equal(Labels.Of(("a", "1")), NodeBook.ReadLabels(stored.Json(Fields.Labels)));
        Assert.Equal([Gpu], TaintReader.Read(stored.Json("spec.taints")));
    }

    [Fact]
    public void They_return_after_the_object_was_deleted()
    {
        Restart(overflows: true, [Gpu], ("a", "1"));
        cluster.Send<Deleted>(0, new DeleteObject(Name, null));
        cluster.For(10.Seconds());
        Expect("a=1 gpu");
    }

    [Fact]
    public void A_node_that_starts_cut_off_has_them_and_keeps_what_the_operator_set_meanwhile()
    {
        cluster.Partition(2..3);
        SetLabels("""{"d":"operator"}""");
        Restart(overflows: true, [Gpu], ("a", "1"));
        Assert.Equal("a=1 gpu", SeenBy(Node));

        cluster.ForGrace().Heal().For(60.Seconds());

        Expect("a=1 d=operator gpu");
        Assert.Single(cluster.ObjectsOn(0).Every(Name));
    }

    [Fact]
    public void A_pod_is_placed_by_the_last_of_the_maximum_number()
    {
        Restart(overflows: true, [], [.. Enumerable.Range(0, CardOverflow.MaxCount).Select(at => ($"{new string('k', 60)}{at}", "v"))]);
        var selector = $$""" "nodeSelector":{"{{new string('k', 60)}}255":"v"}, """;
        cluster.Apply("Deployment/d", Workloads.Spec("\"replicas\":2", pod: selector)).For(10.Seconds());
        Assert.Equal([0, 0, 2], cluster.World.Nodes.Select(node => node.Runtime.Pods.Count));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_object_goes_with_its_node_unless_the_operator_has_added_to_it(bool hasAdded)
    {
        cluster = Cluster.Of(4).With(NodeTimings.Lan with { DeadRecord = 60.Seconds() }).For(20.Seconds());
        Restart(overflows: true, [Gpu], ("a", "1"));
        if (hasAdded) SetLabels("""{"d":"operator"}""");
        cluster.LoseMachine(2).ForGrace().For(60.Seconds());
        Assert.Equal(hasAdded, cluster.ObjectsOn(0).Find(Name) is not null);
    }

    void Restart(bool overflows, Taint[] taints, params (string, string)[] labels)
    {
        var card = Node.Config.Card with { Labels = Labels.Empty, Taints = [], Overflow = CardOverflow.None };
        Node.Config = Node.Config with
        {
            Card = overflows
                ? card with { Overflow = new(Labels.Of(labels), [.. taints]) }
                : card with { Labels = Labels.Of(labels), Taints = [.. taints] },
        };
        cluster.Stop(2).Restart(2).For(20.Seconds());
    }

    /// <summary>Replaces all labels of the object.</summary>
    void SetLabels(string json)
    {
        ObjectField[] labels = [new(Fields.Labels, Encoding.UTF8.GetBytes(json))];
        cluster.Send<ObjectStored>(0, cluster.ObjectsOn(0).Find(Name) is { } stored
            ? new ReplaceObject(Name, 0, [.. labels.UnionBy(ViewBuilder.View(stored).Fields, field => field.Path)])
            : new CreateObject(Name, "v1", [.. labels]));
        cluster.For(10.Seconds());
    }

    void Expect(string settings) => Assert.All(cluster.World.Nodes, node => Assert.Equal(settings, SeenBy(node)));

    string SeenBy(SimNode node)
    {
        var settings = node.Machine!.Slots.SettingsOf(Node.Id);
        var labels = settings.Labels.Where(label => label.Key.Length == 1).Select(label => $"{label.Key}={label.Value}");
        return string.Join(' ', labels.Concat(settings.Taints.Select(taint => taint.Key)));
    }
}
