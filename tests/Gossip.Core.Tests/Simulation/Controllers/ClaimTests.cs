using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>W5: a pod runs where its claims were bound first. And claims go only when their StatefulSet says so.</summary>
public sealed class ClaimTests
{
    static readonly ObjectName Db = new(StatefulSetKind.Kind, "default", "db");
    static readonly string[] Volumes = ["data", "log"];

    /// <summary>The node that was cut off knows the set, and not that its pod has been writing for minutes.</summary>
    [SystemTest]
    [Theory]
    [InlineData(1UL, false, "oldest")]
    [InlineData(2UL, true, "oldest")]
    [InlineData(3UL, false, "newest")]
    [InlineData(4UL, true, "newest")]
    [InlineData(5UL, false, "oldest", -365)]
    [InlineData(6UL, true, "oldest", -365)]
    public void A_node_that_binds_a_claim_later_does_not_take_the_pod_from_its_files(
        ulong seed, bool isUsersClaim, string onHeal, int daysOff = 0)
    {
        var cluster = Split(seed, isUsersClaim, onHeal).StepWallClock(2, TimeSpan.FromDays(daysOff));
        Change(cluster, 0, Set(1, onHeal: onHeal)).For(60.Seconds());
        var home = Assert.Single(cluster.Running("db-0"));
        var files = FilesOf(cluster);
        Change(cluster, 2, Set(1, onHeal: onHeal)).For(20.Seconds());
        Assert.Equal([home], cluster.Running("db-0"));

        // An operator wrongly takes the others for lost. The node would then trust a wrong clock too, so only a right one is tried.
        if (daysOff == 0) Assert.Equal([home, 2], cluster.DeleteNodes(2, 0, 1).For(20.Seconds()).Running("db-0"));

        cluster.Heal().ExpectRest();
        Assert.Equal(files, FilesOf(cluster));
        cluster.LoseMachine(home).For(20.Seconds()).Restart(home).ExpectRest();
        Assert.Equal(files, FilesOf(cluster));
    }

    [SystemTest]
    [Theory, InlineData(1UL, false), InlineData(2UL, true), InlineData(3UL, false), InlineData(4UL, true)]
    public void Of_two_sides_that_bind_at_once_one_gets_all_claims_of_a_pod(ulong seed, bool isUsersClaim)
    {
        var cluster = Split(seed, isUsersClaim, "oldest");
        Change(Change(cluster, 0, Set(1)), 2, Set(1)).For(20.Seconds()).Heal().ExpectRest();
        var (home, files) = (Assert.Single(cluster.Running("db-0")), FilesOf(cluster));
        cluster.LoseMachine(home).For(20.Seconds()).Restart(home).ExpectRest();
        Assert.Equal(files, FilesOf(cluster));
    }

    [Fact]
    public void A_pod_that_fits_no_node_has_its_claims_and_later_binds_them()
    {
        var cluster = Running(Set(1, nodeSelector: """{"rack":"none"}"""));
        var objects = cluster.World.Nodes[1].Machine!.Slots.Objects;
        var claims = Array.ConvertAll(Volumes, volume => Assert.Single(objects.Every(Claim(volume))));
        Assert.Empty(cluster.Running("db-0"));
        Assert.All(claims, claim => Assert.Null(ClaimBook.NodeOf(claim)));

        Assert.Single(Change(cluster, 0, Set(1)).For(20.Seconds()).Running("db-0"));
        Assert.Equal(claims.Select(claim => claim.Uid), Volumes.Select(volume => Assert.Single(objects.Every(Claim(volume))).Uid));
        Assert.All(Volumes, volume => Assert.NotNull(ClaimBook.NodeOf(objects.Find(Claim(volume))!)));
    }

    [Fact]
    public void An_edit_by_somebody_who_has_not_heard_of_the_binding_does_not_undo_it()
    {
        var cluster = Split(1, isUsersClaim: true, "oldest");
        var files = FilesOf(Change(cluster, 0, Set(1)).For(20.Seconds()));
        foreach (var volume in Volumes) Ask(cluster, 2, new ReplaceObject(Claim(volume), 0, [Field(Fields.Annotations, """{"a":"b"}""")]));
        var home = cluster.For(1.Seconds()).Heal().ExpectRest().Running("db-0").Single();
        cluster.LoseMachine(home).For(20.Seconds()).Restart(home).ExpectRest();
        Assert.Equal(files, FilesOf(cluster));
    }

    [Theory, InlineData(true, 0), InlineData(false, 0), InlineData(true, -365), InlineData(false, -365)]
    public void A_claim_keeps_the_PersistentVolume_that_it_got_first(bool isKnownToBoth, int daysOff)
    {
        var claim = new CreateObject(Claim("data"), "v1", [Field("spec.storageClassName", "\"\"")]);
        var cluster = Cluster.Of(3).StepWallClock(2, TimeSpan.FromDays(daysOff)).For(5.Seconds());
        if (isKnownToBoth) Ask(cluster, 0, claim).For(5.Seconds());
        cluster.Partition(2..3).For(60.Seconds());
        foreach (var (node, volume) in new[] { (0, "first"), (2, "second") })
        {
            if (!isKnownToBoth) Ask(cluster, node, claim);
            Ask(cluster, node, new CreateObject(new ObjectName(PersistentVolumeKind.Kind, "", volume), "v1",
                [Field("spec.capacity", """{"storage":"1Gi"}"""), Field("spec.hostPath", """{"path":"/disk"}""")])).For(20.Seconds());
            Assert.Equal(volume, VolumeAt(node));
        }

        cluster.Heal().ExpectRest();

        Assert.Equal("first", VolumeAt(2));

        string VolumeAt(int node) => ClaimBook.VolumeOf(cluster.World.Nodes[node].Machine!.Slots.Objects.Find(claim.Name)!);
    }

    [Theory]
    [InlineData("{}", "0 1 2", "0 1 2")]
    [InlineData("""{"whenScaled":"Delete"}""", "0", "0")]
    [InlineData("""{"whenDeleted":"Delete"}""", "0 1 2", "")]
    [InlineData("""{"whenDeleted":"Delete","whenScaled":"Delete"}""", "0", "")]
    public void Claims_go_as_the_retention_policy_says(string policy, string afterScaling, string afterDeleting)
    {
        var cluster = Running(Set(3, policy));
        Assert.Equal(afterScaling, Ordinals(Change(cluster, 0, Set(1, policy))));
        Assert.Equal(afterDeleting, Ordinals(Ask(cluster, 0, new DeleteObject(Db, null))));
    }

    [Fact]
    public void A_changed_policy_counts_for_claims_in_use_and_not_for_those_retained_before()
    {
        const string Deletes = """{"whenDeleted":"Delete","whenScaled":"Delete"}""";
        var cluster = Running(Set(3));
        Assert.Equal("0 1 2", Ordinals(Change(cluster, 0, Set(2))));
        Assert.Equal("0 1 2", Ordinals(Change(cluster, 0, Set(2, Deletes))));
        Assert.Equal("0 2", Ordinals(Change(cluster, 0, Set(1, Deletes))));
        Assert.Equal("0 2", Ordinals(Change(cluster, 0, Set(1))));
        Assert.Equal("0 2", Ordinals(Ask(cluster, 0, new DeleteObject(Db, null))));
    }

    static Cluster Running(ImmutableArray<ObjectField> set, ulong seed = 1) =>
        Ask(Cluster.Of(3).Seed(seed).For(5.Seconds()), 0, new CreateObject(Db, "apps/v1", set)).For(20.Seconds());

    /// <summary>All know a set without pods, and then the last node is cut off.</summary>
    static Cluster Split(ulong seed, bool isUsersClaim, string onHeal)
    {
        var cluster = Running(Set(0, onHeal: onHeal), seed);
        if (isUsersClaim)
            foreach (var volume in Volumes) Ask(cluster, 0, new CreateObject(Claim(volume), "v1", []));
        return cluster.For(5.Seconds()).Partition(2..3).For(60.Seconds());
    }

    static string[] FilesOf(Cluster cluster) =>
    [
        .. from node in cluster.World.Nodes
           from pod in node.Runtime.Pods.Values
           from volume in pod.Launch.Template.Volumes.OfType<ClaimVolume>()
           select $"{node.Index}:{volume.Claim}",
    ];

    /// <summary>Those that have claims once the cluster is at rest.</summary>
    static string Ordinals(Cluster cluster) => string.Join(' ', cluster.For(20.Seconds()).World.Nodes[1].Machine!.Slots.Objects
        .OfRole(KindRole.Claim).Select(claim => claim.Name.Name[^1]).Distinct().Order());

    static ImmutableArray<ObjectField> Set(int replicas, string retention = "{}", string onHeal = "oldest", string nodeSelector = "{}") =>
    [
        Field(Fields.Replicas, $"{replicas}"), Field(Fields.Selector, """{"matchLabels":{"app":"db"}}"""),
        Field("spec.persistentVolumeClaimRetentionPolicy", retention),
        Field("spec.volumeClaimTemplates", """[{"metadata":{"name":"data"},"spec":{}},{"metadata":{"name":"log"},"spec":{}}]"""),
        Field(Fields.Template, $$$"""
            {"metadata":{"labels":{"app":"db"},"annotations":{"gossip.dev/on-heal":"{{{onHeal}}}"}},
            "spec":{"nodeSelector":{{{nodeSelector}}},
            "runtimeClassName":"process","containers":[{"name":"main","image":"db","command":["server"]}],"volumes":[
            {"name":"data","persistentVolumeClaim":{"claimName":"data"}},{"name":"log","persistentVolumeClaim":{"claimName":"log"}}]}}
            """),
    ];

    static ObjectName Claim(string volume) => new(PersistentVolumeClaimKind.Kind, "default", $"{volume}-db-0");

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));

    static Cluster Change(Cluster cluster, int node, ImmutableArray<ObjectField> set) => Ask(cluster, node, new ReplaceObject(Db, 0, set));

    static Cluster Ask(Cluster cluster, int node, Request request)
    {
        cluster.World.Nodes[node].Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));
        return cluster;
    }
}
