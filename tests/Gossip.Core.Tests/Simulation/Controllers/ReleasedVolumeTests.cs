using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Pods.Ending;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>The files of a claim that was deleted while its node was away are kept, listed, and removed only on request.</summary>
public sealed class ReleasedVolumeTests
{
    static readonly ObjectName Claim = new(PersistentVolumeClaimKind.Kind, "default", "data-db-0");
    static readonly ObjectName Set = new(StatefulSetKind.Kind, "default", "db");

    readonly Cluster cluster = Cluster.Of(3).For(5.Seconds());
    readonly SimNode home, other;
    readonly string path;

    public ReleasedVolumeTests()
    {
        Ask(cluster.World.Nodes[0], new CreateObject(Set, "apps/v1", SetFields(replicas: "1", policy: "Retain")));
        cluster.For(15.Seconds());
        home = cluster.World.Nodes[Assert.Single(cluster.Running("db-0"))];
        other = cluster.World.Nodes.First(node => node != home);
        path = LocalClaims.PathOf(other.Machine!.Slots.Objects.Find(Claim)!);
    }

    IEnumerable<CatalogObject> Listed => other.Machine!.Slots.Objects.All.Where(held => held.Name.Kind == PersistentVolumeKind.Kind);

    [Theory, InlineData("power"), InlineData("stop"), InlineData("pause"), InlineData("partition")]
    public void Files_are_kept_across_restarts_until_their_volume_is_deleted(string absence)
    {
        Action back = absence switch
        {
            "pause" => () => cluster.Resume(home.Index),
            "partition" => () => cluster.Heal(),
            _ => () => cluster.Restart(home.Index),
        };
        _ = absence switch
        {
            "power" => cluster.LoseMachine(home.Index),
            "stop" => cluster.Stop(home.Index),
            "pause" => cluster.Pause(home.Index),
            _ => cluster.Partition(home.Index..(home.Index + 1)),
        };
        cluster.For(60.Seconds());
        Ask(other, new DeleteObject(Claim, null));
        cluster.For(120.Seconds());
        back();
        cluster.For(60.Seconds());

        Assert.Empty(Sweep(home, [path]));
        Assert.Equal(path, ReleasedVolume.PathOn(home.Id, Assert.Single(Listed)));
        Assert.Single(cluster.Running("db-0"));

        cluster.Kill(home.Index).Restart(home.Index).For(30.Seconds());
        Assert.Empty(Sweep(home, [path]));

        Ask(other, new DeleteObject(Assert.Single(Listed).Name, null));
        Assert.Equal([path], Sweep(home, [path]));
        Sweep(home, []);
        Assert.Empty(Listed);
    }

    [Theory, InlineData("true"), InlineData("false")]
    public void Files_of_an_anonymous_claim_are_kept_although_the_node_saw_the_deletion(string isAnonymous)
    {
        var claim = other.Machine!.Slots.Objects.Find(Claim)!;
        var annotations = Encoding.UTF8.GetBytes($$"""{"{{ReleasedVolume.AnonymousAnnotation}}":"{{isAnonymous}}"}""");
        var fields = cluster.View().ObjectIndex.Find(claim.Uid)!.Fields.Where(field => field.Path != Fields.Annotations);
        Ask(other, new ReplaceObject(Claim, 0, [.. fields, new(Fields.Annotations, annotations)]));
        Ask(other, new DeleteObject(Set, null));
        Ask(other, new DeleteObject(Claim, null));

        Assert.Equal(isAnonymous == "true" ? [] : [path], Sweep(home, [path]));
        Assert.Equal(isAnonymous == "true", Listed.Any());
    }

    [Fact]
    public void Files_are_removed_when_the_node_is_connected()
    {
        Ask(other, new DeleteObject(Set, null));
        Ask(other, new DeleteObject(Claim, null));
        cluster.For(10.Seconds());

        Assert.Equal([path], Sweep(home, [path]));
        Assert.Empty(Listed);
    }

    [Fact]
    public void Files_are_kept_after_a_short_pause()
    {
        Ask(other, new DeleteObject(Set, null));
        cluster.For(10.Seconds()).Pause(home.Index);
        other.Ask(new DeleteObject(Claim, null), _ => { });
        cluster.For(TimeSpan.FromSeconds(3.5)).Resume(home.Index).For(20.Seconds());

        Assert.Empty(Sweep(home, [path]));
        Assert.Single(Listed);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Files_are_kept_when_their_set_is_deleted_or_scaled_down_and_the_pod_ends_long_after_the_heal(bool deletes)
    {
        Ask(other, new ReplaceObject(Set, 0, SetFields("1", "Delete")));
        cluster.SlowToStop(home.Index, 25.Seconds()).Partition(home.Index..(home.Index + 1)).For(5.Seconds());
        Ask(other, deletes ? new DeleteObject(Set, null) : new ReplaceObject(Set, 0, SetFields("0", "Delete")));
        cluster.Heal().For(90.Seconds());

        Assert.Empty(Sweep(home, [path]));
        Assert.Single(Listed);
    }

    [Fact]
    public void Files_are_kept_when_a_finalizer_delays_the_missed_deletion_of_their_set()
    {
        Ask(other, new ReplaceObject(Set, 0, SetFields("1", "Delete").Add(Field(Fields.Finalizers, """["example.com/hold"]"""))));
        cluster.Partition(home.Index..(home.Index + 1)).For(5.Seconds());
        Ask(other, new DeleteObject(Set, null));
        cluster.Heal().For(60.Seconds());
        Ask(other, new ReplaceObject(Set, 0, SetFields("1", "Delete")));
        cluster.For(30.Seconds());

        Assert.Empty(Sweep(home, [path]));
        Assert.Single(Listed);
    }

    /// <summary>In a large cluster, no peer may probe a node during its pause.</summary>
    [Theory, InlineData(1, true), InlineData(5, false)]
    public void A_gap_between_turns_counts_as_an_absence_without_any_membership_change(int gapSeconds, bool isObserved)
    {
        var node = home.Machine!;
        var claim = node.Slots.Objects.Find(Claim)!;
        var watch = new ClaimDeletionWatch(node.Members, new ClaimBook(node.Slots.Objects, node.Members), node.Slots.Objects, node.Tables);
        var start = home.Now.Monotonic;
        watch.Start(start);
        for (var second = 1; second <= 20; second++) watch.OnTurn(start + second.Seconds());

        watch.OnRow(new RowChange(claim.Uid, RowKind.Object, claim.Row, null), start + (20 + gapSeconds).Seconds());

        Assert.Equal(isObserved, watch.IsObserved(claim.Uid));
    }

    /// <summary>The loser of a binding conflict has files at the same path as the winner.</summary>
    [Fact]
    public void Files_on_a_node_that_the_claim_was_not_bound_to_are_kept()
    {
        Ask(other, new DeleteObject(Set, null));
        Ask(other, new DeleteObject(Claim, null));

        Assert.Empty(Sweep(other, [path]));
        Assert.Equal(path, ReleasedVolume.PathOn(other.Id, Assert.Single(Listed)));
    }

    [Fact]
    public void Files_of_a_claim_that_lost_its_name_after_a_partition_are_kept()
    {
        var set = Set with { Name = "twice" };
        var name = Claim with { Name = "data-twice-0" };
        cluster.Partition(home.Index..(home.Index + 1)).For(60.Seconds());
        Ask(other, new CreateObject(set, "apps/v1", SetFields("1", "Retain")));
        cluster.For(30.Seconds());
        Ask(home, new CreateObject(set, "apps/v1", SetFields("1", "Retain")));
        cluster.For(30.Seconds()).Heal().For(60.Seconds());
        var loser = Assert.Single(other.Machine!.Slots.Objects.Every(name), claim => claim.NameConflict);
        Assert.Equal(home.Id, NodeId.Of(ClaimBook.NodeOf(loser)!));
        var files = LocalClaims.PathOf(loser);

        Ask(other, new DeleteObject(set, null));
        Ask(other, new DeleteObject(name, null));

        Assert.Empty(Sweep(home, [files]));
        Assert.Single(Listed);
    }

    /// <summary>Asks as the node's driver does, and returns the paths that it would remove.</summary>
    string[] Sweep(SimNode node, ImmutableArray<string> present)
    {
        var orphaned = Assert.IsType<Reclaimable>(Ask(node, new FindReclaimable(present))).Paths;
        Assert.Equal(present.ToArray(), orphaned.ToArray());
        return [.. Assert.IsType<Reclaimable>(Ask(node, new ReviewOrphanedFiles(present, orphaned))).Paths];
    }

    Reply? Ask(SimNode node, Request request)
    {
        Reply? response = null;
        node.Ask(request, reply => response = reply);
        cluster.For(10.Seconds());
        Assert.False(response is null or Refused, response?.ToString());
        return response;
    }

    static ImmutableArray<ObjectField> SetFields(string replicas, string policy) =>
    [
        Field("spec.persistentVolumeClaimRetentionPolicy", $$"""{"whenDeleted":"{{policy}}","whenScaled":"{{policy}}"}"""),
        Field(Fields.Replicas, replicas), Field(Fields.Selector, """{"matchLabels":{"app":"db"}}"""),
        Field("spec.volumeClaimTemplates", """[{"metadata":{"name":"data"},"spec":{}}]"""),
        Field(Fields.Template, """
            {"metadata":{"labels":{"app":"db"}},
            "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"db","command":["server"]}],
            "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}]}}
            """),
    ];

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
