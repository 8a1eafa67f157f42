using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What becomes of writes on both sides of a partition. Node 0 is on one side, nodes 1 and 2 on the other.</summary>
public class ConcurrentWriteTests
{
    const string Labels = "metadata.labels", Ann = "{'kind':'User','name':'ann'}", Bob = "{'kind':'User','name':'bob'}",
        Cat = "{'kind':'User','name':'cat'}";

    readonly Cluster cluster = Cluster.Of(3).ExpectAllMembersAgree().For(2.Seconds());
    ObjectName name;
    string field = "";

    void Create(string kind, string path, string json)
    {
        (name, field) = (new ObjectName(kind, "default", "x"), path);
        cluster.World.Nodes[0].Ask(new CreateObject(name, "v1", [Field(json)]), reply => Assert.IsType<ObjectStored>(reply));
        cluster.For(2.Seconds());
    }

    ObjectField Field(string json) => new(field, Encoding.UTF8.GetBytes(json.Replace('\'', '"')));

    void Write(int node, string json)
    {
        var isStored = false;
        cluster.World.Nodes[node].Ask(new ReplaceObject(name, 0, [Field(json)]), reply => isStored = reply is ObjectStored);
        cluster.For(2.Seconds());
        Assert.True(isStored);
    }

    /// <summary>Release 0.1.0 writes only the field's own cell.</summary>
    void WriteWhole(int node, string json)
    {
        var writer = cluster.World.Nodes[node];
        writer.Machine!.Tables.Edit(Stored(node).Uid, [(field, Field(json).Json)], new Core.Turns.Turn(writer.Now, writer));
        cluster.For(2.Seconds());
    }

    CatalogObject Stored(int node) => cluster.World.Nodes[node].Machine!.Slots.Objects.Find(name)!;

    ObjectView View(int node) => ViewBuilder.View(Stored(node));

    void Heal() => cluster.Heal().ExpectAllMembersAgree().For(5.Seconds());

    void ExpectEverywhere(string json) => Assert.All(Enumerable.Range(0, 3), node =>
    {
        Assert.Equal(json.Replace('\'', '"'), Encoding.UTF8.GetString((View(node)[field] ?? default).Span));
        Assert.Equal(View(0).SharedVersion, View(node).SharedVersion);
    });

    string[] Warnings(int node) =>
    [
        .. from seen in cluster.World.Nodes[node].Machine!.View(cluster.World.Nodes[node].Now).Events
           where seen.Reason == WriteConflict.Reason && seen.Warning && seen.About == name
           select seen.Message,
    ];

    [Theory]
    [InlineData("ConfigMap", Labels, "{'a':'1'}", "{'a':'1','b':'1'}", "{'a':'1','c':'1'}", "{'a':'1','c':'1','b':'1'}")]
    [InlineData("ConfigMap", Labels, "", "{'b':'1'}", "{'c':'1'}", "{'c':'1','b':'1'}")]
    [InlineData("ConfigMap", Labels, "{'a':'1'}", "", "{'a':'1','c':'1'}", "{'c':'1'}")]
    [InlineData("ConfigMap", Labels, "{'a':'1','b':'1'}", "{'a':'2','b':'1'}", "{'b':'1','a':'1'}", "{'b':'1','a':'2'}")]
    [InlineData("ConfigMap", Labels, "{'a':'1'}", "{'a':'2'}", "{'a':'2'}", "{'a':'2'}")]
    [InlineData("Secret", "metadata.annotations", "{'a':'1','b':''}", "{'a':'é\\''}", "{'a':'1','b':'','c':''}", "{'a':'é\\'','c':''}")]
    [InlineData("ConfigMap", "metadata.finalizers", "['a','b']", "['a']", "['b']", "")]
    [InlineData("ConfigMap", "metadata.ownerReferences", "", "[{'uid':'1'}]", "[{'uid':'2'}]", "[{'uid':'2'},{'uid':'1'}]")]
    [InlineData("RoleBinding", "subjects", $"[{Ann},{Bob}]", $"[{Ann}]", $"[{Ann},{Bob},{Cat}]", $"[{Ann},{Cat}]")]
    [InlineData("ServiceAccount", "imagePullSecrets", "[{'name':'a'}]", "[]", "[{'name':'a'},{'name':'b'}]", "[{'name':'b'}]")]
    [InlineData("ResourceQuota", "spec.hard", "{'cpu':1,'pods':1}", "{'cpu':2,'pods':1}", "{'cpu':1,'pods':2}", "{'cpu':2,'pods':2}")]
    public void Maps_and_sets_merge_by_element(string kind, string path, string before, string first, string second, string merged)
    {
        Create(kind, path, before);
        cluster.Partition(0..1);
        Write(0, first);
        Write(1, second);
        var versions = new[] { View(0).SharedVersion, View(1).SharedVersion };
        Heal();
        ExpectEverywhere(merged);
        Assert.True(View(0).SharedVersion > versions.Max());
        Assert.Empty(Warnings(0).Concat(Warnings(1)));
    }

    [Fact]
    public void An_element_that_was_merged_in_can_be_removed_and_survives_a_restart_until_then()
    {
        Create("ConfigMap", Labels, "");
        cluster.Partition(0..1);
        Write(0, "{'a':'1'}");
        Write(1, "{'b':'1'}");
        Heal();
        cluster.Kill(2).Restart(2).ExpectAllMembersAgree();
        ExpectEverywhere("{'b':'1','a':'1'}");
        Write(2, "{'b':'1'}"); // the same bytes that the field's own cell has
        ExpectEverywhere("{'b':'1'}");
    }

    [Theory]
    [InlineData("data.password", "'0'", "'secret1'", "'secret2'", "data.password", 1)]
    [InlineData("data.password", "'0'", "'secret1'", "'secret2'", "data.password", 30)]
    [InlineData(Labels, "{'a':'0'}", "", "{'a':'secret2'}", "metadata.labels[a]", 1)]
    public void A_lost_write_is_a_warning_on_every_node(string path, string before, string first, string second, string named, int writes)
    {
        Create("Secret", path, before);
        cluster.Partition(0..1);
        Write(0, first);
        for (var i = writes - 1; i >= 0; i--) Write(1, i == 0 ? second : $"'{i}'");
        Heal();
        ExpectEverywhere(second);
        var (loser, winner) = (cluster.World.Nodes[0].Config.Card.Name, cluster.World.Nodes[1].Config.Card.Name);
        Assert.All(Enumerable.Range(0, 3), node =>
        {
            var message = Assert.Single(Warnings(node));
            Assert.Contains($"{named} through node {loser} was overwritten by the one through node {winner}", message);
            Assert.DoesNotContain("secret", message);
        });
    }

    [Fact]
    public void Writes_that_follow_each_other_are_no_conflict_for_a_node_that_missed_some()
    {
        Create("ConfigMap", "data.a", "'0'");
        Write(0, "'1'");
        cluster.Partition(0..1);
        for (var i = 2; i < 8; i++) Write(1 + (i % 2), $"'{i}'");
        Heal();
        ExpectEverywhere("'7'");
        Assert.Empty(Enumerable.Range(0, 3).SelectMany(Warnings));
    }

    [Fact]
    public void A_write_of_the_first_release_overrides_the_elements_that_it_saw()
    {
        Create("ConfigMap", Labels, "{'a':'0','gone':'0'}");
        Write(0, "{'a':'1','b':'1'}");
        WriteWhole(1, "{'a':'2','gone':'2'}");
        ExpectEverywhere("{'a':'2','gone':'2'}");
        Write(2, "{'a':'2','gone':'2','c':'3'}");
        ExpectEverywhere("{'a':'2','gone':'2','c':'3'}");
    }

    [Fact]
    public void Keys_that_come_and_go_do_not_grow_a_row_for_ever()
    {
        Create("ConfigMap", Labels, "");
        var last = "";
        for (var round = 0; round < 8; round++)
            Write(round % 3, last = $"{{{string.Join(',', Enumerable.Range(100 * round, 100).Select(key => $"'k{key}':''"))}}}");
        ExpectEverywhere(last);
        Assert.InRange(Stored(0).Row.Count, 0, ElementMerge.MaxCells + 5);
    }

    [Fact]
    public void A_version_grows_with_each_write_whatever_the_clocks_say()
    {
        cluster.StepWallClock(1, TimeSpan.FromDays(3650)).StepWallClock(2, TimeSpan.FromDays(-3650));
        Create("ConfigMap", "data.a", "'0'");
        for (var i = 1; i < 7; i++)
        {
            var before = View(0).SharedVersion;
            Write(i % 3, $"'{i}'");
            ExpectEverywhere($"'{i}'");
            Assert.InRange(View(0).SharedVersion, before + 1, SharedVersion.Limit);
        }
    }
}
