using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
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
    bool usesLabels;

    [Theory]
    [InlineData("ConfigMap", false)]
    [InlineData("ConfigMap", true)]
    [InlineData("Widget.example.com", false)]
    public void The_row_stays_small_and_its_versions_grow(string kind, bool labels)
    {
        usesLabels = labels;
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

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 4)]
    [InlineData(true, 11)]
    public void A_node_that_was_cut_off_brings_back_no_removed_key_and_loses_no_new_one(bool labels, int ownWrites)
    {
        usesLabels = labels;
        Create("removed", "again");
        Write(1, "removed");
        Write(1, "removed", "again");
        cluster.Partition(0..1);
        var left = Churn(0, ownWrites, "removed", "again", "concurrent");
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
    public void Labels_that_came_without_element_cells_survive_later_edits()
    {
        usesLabels = true;
        Create();
        Churn(0, 5);
        Write(0, [.. Enumerable.Range(0, ElementMerge.MaxCells + 1).Select(n => $"bulk{n}")]);
        Write(0, "bulk1");
        ExpectEverywhere(Churn(0, 1, "bulk1"));
    }

    [Theory]
    [InlineData(false, 1UL)]
    [InlineData(true, 2UL)]
    [InlineData(true, 32UL)]
    public void After_random_partitions_the_keys_are_those_that_were_added_and_not_removed(bool labels, ulong seed)
    {
        usesLabels = labels;
        var random = new RandomStream(seed);
        HashSet<string> expected = [.. Enumerable.Range(0, Keys).Select(n => $"first{n}")];
        Create([.. expected]);
        for (var step = 0; step < 25; step++)
        {
            var node = random.Below(3);
            if (random.Chance(0.3)) cluster.Heal().Partition(node..(node + 1));
            var isKept = KeysAt(node).ToLookup(_ => random.Chance(0.4));
            var added = NewKeys();
            if (!TryWrite(node, Stored(node).Version, [.. isKept[true], .. added])) continue;
            expected.ExceptWith(isKept[false]);
            expected.UnionWith(added);
        }
        cluster.Heal().ExpectAllMembersAgree().For(10.Seconds());
        ExpectEverywhere([.. expected]);
        Assert.True(ForgottenKeys.AreIn(Stored(0).Row));
    }

    ImmutableArray<ObjectField> FieldsOf(string[] keys) => usesLabels
        ? [new(Fields.Labels, Encoding.UTF8.GetBytes($"{{{string.Join(',', keys.Select(key => $"\"{key}\":\"x\""))}}}"))]
        : [.. keys.Select(key => new ObjectField($"data.{key}", "\"x\""u8.ToArray()))];

    IEnumerable<string> KeysAt(int node) => usesLabels
        ? JsonNode.Parse(Stored(node).Json(Fields.Labels).Span)!.AsObject().Select(label => label.Key)
        : ViewBuilder.View(Stored(node)).Fields.Select(field => field.Path["data.".Length..]);

    CatalogObject Stored(int node) => cluster.World.Nodes[node].Machine!.Slots.Objects.Find(name)!;

    void Create(params string[] keys)
    {
        cluster.World.Nodes[0].Ask(new CreateObject(name, "v1", FieldsOf(keys)), _ => { });
        cluster.For(2.Seconds());
    }

    string[] NewKeys() => [.. Enumerable.Range(Keys * rounds++, Keys).Select(n => $"k{n}")];

    void Write(int node, params string[] keys) => Assert.True(TryWrite(node, 0, keys));

    bool TryWrite(int node, ulong ifVersion, string[] keys)
    {
        var isStored = false;
        cluster.World.Nodes[node].Ask(new ReplaceObject(name, ifVersion, FieldsOf(keys)), reply => isStored = reply is ObjectStored);
        cluster.For(2.Seconds());
        return isStored;
    }

    /// <returns>The keys of the last write.</returns>
    string[] Churn(int node, int times, params string[] kept)
    {
        var keys = kept;
        for (var i = 0; i < times; i++) Write(node, keys = [.. kept, .. NewKeys()]);
        return keys;
    }

    void ExpectEverywhere(string[] keys) => Assert.All(cluster.World.Nodes, node =>
    {
        Assert.Equal(keys.Order(), KeysAt(node.Index).Order());
        Assert.Equal(Stored(0).Row.Mark(), Stored(node.Index).Row.Mark());
    });
}
