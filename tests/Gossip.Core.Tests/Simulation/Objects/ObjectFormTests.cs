using System.Text;
using FsCheck.Xunit;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Upgrades;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Generations, uids, finalizers and large data, on three simulated nodes.</summary>
public class ObjectFormTests
{
    static readonly ObjectName Thing = new("Thing.example.com", "default", "thing"), Secret = new("Secret", "default", "large");

    static Cluster Formed() => Cluster.Of(3).Seed(1).ExpectAllMembersAgree().For(2.Seconds());

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));

    static ObjectField Data(string key, int bytes, byte fill) =>
        Field($"data.{key}", $"\"{Convert.ToBase64String([.. Enumerable.Repeat(fill, bytes)])}\"");

    static Reply Do(Cluster cluster, int node, Request request)
    {
        Reply? response = null;
        cluster.World.Nodes[node].Ask(request, reply => response = reply);
        Assert.True(cluster.World.RunUntil(() => response is not null, 10.Seconds(), 1.Milliseconds()));
        return response!;
    }

    static ObjectView Store(Cluster cluster, int node, Request request) => Assert.IsType<ObjectStored>(Do(cluster, node, request)).Object;

    static ObjectView[] OnEachNode(Cluster cluster, ObjectName name) =>
        [.. cluster.World.Nodes.Select(node => ViewBuilder.View(node.Machine!.Slots.Objects.Find(name)!))];

    static string Text(IEnumerable<ObjectField> fields) =>
        string.Join(' ', fields.Select(field => $"{field.Path}={StableHash.Of(field.Json.Span)}"));

    [Theory, InlineData(0), InlineData(1), InlineData(3)]
    public void A_generation_starts_at_one_and_rises_only_with_the_desired_state(int fields)
    {
        var cluster = Formed();
        ObjectField[] spec = [.. Enumerable.Range(0, fields).Select(one => Field($"spec.f{one}", "1"))];
        var (added, label) = (Field("spec.added", "1"), Field("metadata.labels", """{"a":"b"}"""));

        ulong[] generations =
        [
            Store(cluster, 0, new CreateObject(Thing, "example.com/v1", [.. spec])).Generation,
            Store(cluster, 1, new ReplaceObject(Thing, 0, [.. spec, label])).Generation,
            Store(cluster, 2, new ReplaceObject(Thing, 0, [.. spec, label, added]) { RaisesGeneration = true }).Generation,
            Store(cluster, 0, new ReplaceObject(Thing, 0, [.. spec, added]) { RaisesGeneration = true }).Generation,
            Store(cluster, 1, new ReplaceObject(Thing, 0, [.. spec, added]) { RaisesGeneration = true }).Generation,
        ];

        Assert.Equal([1, 1, 2, 3, 3], generations);
    }

    [Fact]
    public void Writing_back_a_bound_claim_as_it_is_shown_is_no_write()
    {
        var tables = new Core.Tests.Tables.TestCluster();
        var name = new ObjectName("PersistentVolumeClaim", "default", "data");
        var claim = tables.Create(name, Field("spec.accessModes", """["ReadWriteOnce"]"""));
        var binding = new ClaimBinding(new Stamp(1), "n0", "Delete").ToCell();
        tables.Tables.Edit(claim.Uid, [binding], new Core.Turns.Turn(tables.Now, tables.Effects));
        tables.Settle();
        var shown = tables.View.ObjectIndex.Find(name)!;
        Assert.NotNull(shown["metadata.annotations"]);

        var written = Assert.IsType<ObjectStored>(tables.Do(new ReplaceObject(name, 0, shown.Fields))).Object;

        Assert.Equal(shown.Version, written.Version);
    }

    [Property]
    public void A_scrambled_uid_leads_back_to_its_row(ulong writer, uint seq)
    {
        var uid = new Uid(writer, seq);
        Assert.NotEqual(uid.Shown(isScrambled: false), uid.Shown(isScrambled: true));
        Assert.Equal(uid, Uid.TryParse(uid.Shown(isScrambled: true)));
        Assert.Equal(uid, Uid.TryParse(uid.Shown(isScrambled: false)));
    }

    [Fact]
    public void No_group_of_digits_is_shared_by_consecutive_uids()
    {
        var uids = Enumerable.Range(1, 30).Select(seq => new Uid(7, (ulong)seq).Shown(isScrambled: true).Split('-')).ToArray();
        Assert.All(Enumerable.Range(0, 5), group => Assert.Equal(30, uids.DistinctBy(uid => uid[group]).Count()));
    }

    [Fact]
    public void What_names_its_owner_by_a_scrambled_uid_is_collected_with_it()
    {
        var cluster = Formed();
        var owner = Store(cluster, 0, new CreateObject(Thing, "example.com/v1", []));
        Assert.NotEqual(owner.Uid.ToString(), owner.ShownUid);
        Store(cluster, 1, new CreateObject(Secret, "v1", [Field("metadata.ownerReferences", $$"""[{"uid":"{{owner.ShownUid}}"}]""")]));
        Assert.Equal(3, OnEachNode(cluster.For(5.Seconds()), Secret).Length);

        Do(cluster, 2, new DeleteObject(Thing, null));

        Assert.All(cluster.For(5.Seconds()).World.Nodes, node => Assert.Null(node.Machine!.Slots.Objects.Find(Secret)));
    }

    [Fact]
    public void The_name_is_free_on_every_node_when_the_last_finalizer_is_removed()
    {
        var cluster = Formed();
        for (var turn = 0; turn < 6; turn++)
        {
            Store(cluster, turn % 3, new CreateObject(Thing, "example.com/v1", [Field("metadata.finalizers", """["a/b"]""")]));
            Do(cluster, (turn + 1) % 3, new DeleteObject(Thing, null));
            Assert.Empty(Store(cluster, (turn + 2) % 3, new ReplaceObject(Thing, 0, [])).Fields);
        }
    }

    [Fact]
    public void A_secret_of_one_mebibyte_reaches_every_node_and_can_change_shrink_and_grow()
    {
        var cluster = Formed();
        ObjectField[][] states =
        [
            [Data("a", Limits.ObjectBytes, 1)],
            [Data("a", Limits.ObjectBytes, 2)],
            [Data("a", 10, 3)],
            [Data("a", 600_000, 4)],
            [Data("a", 600_000, 4), Data("b", 400_000, 5)],
            [Data("b", 400_000, 5)],
        ];
        Store(cluster, 0, new CreateObject(Secret, "v1", [.. states[^2]]));

        foreach (var (turn, fields) in states.Index())
        {
            var written = Store(cluster, turn % 3, new ReplaceObject(Secret, 0, [.. fields]));
            Assert.Equal(written.SharedVersion, Store(cluster, (turn + 1) % 3, new ReplaceObject(Secret, 0, [.. fields])).SharedVersion);
            Assert.All(OnEachNode(cluster.For(1.Seconds()), Secret), shown => Assert.Equal(Text(fields), Text(shown.Fields)));
            var row = cluster.World.Nodes[0].Machine!.Slots.Objects.Find(Secret)!.Row;
            Assert.InRange(row.Cells.Sum(cell => cell.Value.Length), 0, PackedData.MaxObjectBytes);
            // Only then are values packed.
            Assert.Equal(PackedData.IsOversized([.. fields]), row.Cells.Any(cell => cell.Value.Span.SequenceEqual("null"u8)));
        }
    }

    [Fact]
    public void A_custom_object_of_the_size_that_Kubernetes_allows_is_stored_compressed_and_survives_a_restart()
    {
        var cluster = Formed();
        ObjectField[][] states =
        [
            [Noise("spec.a", 1_570_000, letters: 16)],
            [Noise("spec.a", 1_570_000, letters: 16), Field("status", "1")],
            [Noise("spec.a", 900_000, letters: 16)],
            [Noise("spec.a", 900_000, letters: 16), Noise("status", 600_000, letters: 8)],
            [Noise("spec.a", 1_300_000, letters: 64)],
        ];
        Store(cluster, 0, new CreateObject(Thing, "example.com/v1", [.. states[^1]]));

        foreach (var (turn, fields) in states.Index())
        {
            var written = Store(cluster, turn % 3, new ReplaceObject(Thing, 0, [.. fields]));
            Assert.Equal(written.SharedVersion, Store(cluster, (turn + 1) % 3, new ReplaceObject(Thing, 0, [.. fields])).SharedVersion);
            Assert.All(OnEachNode(cluster.For(1.Seconds()), Thing), shown => Assert.Equal(Text(fields), Text(shown.Fields)));
            Assert.Single(RowCodec.Parts(cluster.World.Nodes[0].Machine!.Slots.Objects.Find(Thing)!.Row));
        }
        cluster.Kill(1).Restart(1).For(5.Seconds());
        Assert.All(OnEachNode(cluster, Thing), shown => Assert.Equal(Text(states[^1]), Text(shown.Fields)));
    }

    [Theory]
    [InlineData(1_500_000, 64, "even when compressed"), InlineData(PackedData.MaxJsonBytes, 1, "more than 2097152")]
    public void An_object_that_is_too_large_with_or_without_compression_is_rejected(int bytes, int letters, string message) =>
        Assert.Contains(message, ObjectRules.Check(Thing, [Noise("spec.a", bytes, letters)])!.Message, StringComparison.Ordinal);

    [Fact]
    public void No_object_is_compressed_until_every_node_can_read_it()
    {
        var cluster = Formed();
        var create = new CreateObject(Thing, "example.com/v1", [Noise("spec.a", 1_200_000, letters: 2)]);
        var node = cluster.World.Nodes[2];

        node.Config = node.Config with { Release = JoinCheck.OldestPeer };
        cluster.Stop(2).Restart(2).For(5.Seconds());
        Assert.Contains($"node {node.Config.Card.Name} cannot read", Assert.IsType<Refused>(Do(cluster, 0, create)).Message);

        node.Config = node.Config with { Release = Releases.Current };
        cluster.Stop(2).Restart(2).For(5.Seconds());
        Store(cluster, 0, create);
    }

    /// <summary>A random string. The more letters it is made of, the worse it compresses.</summary>
    static ObjectField Noise(string path, int length, int letters)
    {
        var alphabet = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_".AsSpan(0, letters);
        return Field(path, $"\"{new Random(length).GetString(alphabet, length)}\"");
    }

    [Fact]
    public void Large_data_that_both_sides_of_a_partition_wrote_is_merged_whole()
    {
        var cluster = Formed();
        Store(cluster, 0, new CreateObject(Secret, "v1", [Data("a", 900_000, 1)]));
        cluster.For(1.Seconds()).Partition(..1);

        Store(cluster, 0, new ReplaceObject(Secret, 0, [Data("a", 1, 2)]));
        Store(cluster, 0, new ReplaceObject(Secret, 0, [Data("a", 2, 2)]));
        Store(cluster, 0, new ReplaceObject(Secret, 0, [Data("a", 900_000, 3)]));
        Store(cluster, 1, new ReplaceObject(Secret, 0, [Data("a", 900_000, 4)]));
        Store(cluster, 1, new ReplaceObject(Secret, 0, [Data("a", 900_000, 5)]));

        cluster.Heal().For(60.Seconds());
        Assert.All(OnEachNode(cluster, Secret), shown => Assert.Equal(Text([Data("a", 900_000, 5)]), Text(shown.Fields)));
    }
}
