using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A map whose keys come and go, like files with a hash in their names.</summary>
public class ForgottenKeyTests
{
    const int Keys = 40;

    readonly Cluster cluster = Cluster.Of(3).ExpectAllMembersAgree().For(2.Seconds());
    ObjectName name = new("ConfigMap", "default", "assets");
    int rounds;

    [Theory]
    [InlineData("ConfigMap")]
    [InlineData("Widget.example.com")]
    public void The_row_stays_small_and_its_versions_grow(string kind)
    {
        name = name with { Kind = kind };
        Create("kept");
        cluster.Stop(0).For(2.Seconds()).Restart(0).For(3.Seconds());
        for (var i = 0; i < 20; i++)
        {
            var before = ViewBuilder.View(Stored(0));
            ExpectEverywhere(Churn(i % 3, 1, "kept"));
            var after = ViewBuilder.View(Stored(0));
            Assert.True(after.SharedVersion > before.SharedVersion && (kind == "ConfigMap" || after.Generation > before.Generation));
            Assert.InRange(Stored(0).Row.Count, 0, (3 * Keys) + ForgottenKeys.MinRemoved);
        }
        Assert.Single(Stored(0).Row.Cells, cell => ForgottenKeys.IsCell(cell.Field));
    }

    [Fact]
    public void A_node_that_was_cut_off_brings_back_no_removed_key_and_loses_no_new_one()
    {
        Create("removed", "again");
        Write(1, "removed");
        Write(1, "removed", "again");
        cluster.Partition(0..1);
        var left = Churn(0, 4, "removed", "again", "concurrent");
        Churn(1, 5);
        var right = Churn(2, 4, "again");
        cluster.Heal().ExpectAllMembersAgree().For(5.Seconds());

        string[] merged = [.. left.Except(["removed"]).Union(right)];
        ExpectEverywhere(merged);
        Assert.Null(WriteConflict.Of(Stored(0).Row));
        cluster.Kill(0).Partition(0..1).Restart(0);
        ExpectEverywhere(merged);
    }

    [Fact]
    public void Nothing_is_forgotten_until_the_last_old_node_is_upgraded()
    {
        var node = cluster.World.Nodes[2];
        var current = node.Config;
        node.Config = current with { Release = "0.2.0" };
        cluster.Kill(2).Restart(2).For(3.Seconds());
        Create();
        Churn(0, 8);
        Assert.False(ForgottenKeys.AreIn(Stored(0).Row));

        node.Config = current;
        cluster.Kill(2).Restart(2).For(3.Seconds());
        ExpectEverywhere(Churn(0, 1));
        Assert.InRange(Stored(2).Row.Count, 0, 3 * Keys);
    }

    static ObjectField Field(string key) => new($"data.{key}", "\"x\""u8.ToArray());

    CatalogObject Stored(int node) => cluster.World.Nodes[node].Machine!.Slots.Objects.Find(name)!;

    void Create(params string[] keys)
    {
        cluster.World.Nodes[0].Ask(new CreateObject(name, "v1", [.. keys.Select(Field)]), _ => { });
        cluster.For(2.Seconds());
    }

    void Write(int node, params string[] keys)
    {
        var isStored = false;
        cluster.World.Nodes[node].Ask(new ReplaceObject(name, 0, [.. keys.Select(Field)]), reply => isStored = reply is ObjectStored);
        cluster.For(2.Seconds());
        Assert.True(isStored);
    }

    /// <returns>The keys of the last write.</returns>
    string[] Churn(int node, int times, params string[] kept)
    {
        var keys = kept;
        for (var i = 0; i < times; i++) Write(node, keys = [.. kept, .. Enumerable.Range(Keys * rounds++, Keys).Select(n => $"k{n}")]);
        return keys;
    }

    void ExpectEverywhere(string[] keys) => Assert.All(cluster.World.Nodes, node =>
    {
        Assert.Equal(keys.Select(key => Field(key).Path).Order(), ViewBuilder.View(Stored(node.Index)).Fields.Select(f => f.Path).Order());
        Assert.Equal(Stored(0).Row.Mark(), Stored(node.Index).Row.Mark());
    });
}
