using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Workloads;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Workloads;

/// <summary>Claims and the PersistentVolumes that somebody made for them.</summary>
public class VolumeKeeperTests
{
    const string OnN1 = """{"required":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"name","operator":"In","values":["n1"]}]}]}}""";

    static readonly string WithClaim = Template.Replace(
        "\"containers\"", """
            "volumes":[{"name":"d","persistentVolumeClaim":{"claimName":"a"}}],"containers"
            """, StringComparison.Ordinal);

    readonly TestCluster cluster = new(2);
    readonly VolumeKeeper keeper;

    public VolumeKeeperTests()
    {
        keeper = new VolumeKeeper(cluster.Claims, cluster.Slots.Objects, cluster.Members, cluster.Tables, cluster.Tables);
        // the one that the ring gives them to
        cluster.Members.Self = cluster.Members.Live[cluster.Members.Successor(StableHash.Of("volumes"))].Id;
        keeper.OnSynced(Turn);
    }

    Turn Turn => new(cluster.Now, cluster.Effects);

    static ObjectName Volume(string name) => new(PersistentVolumeKind.Kind, "", name);
    static ObjectName Claim(string name) => new(PersistentVolumeClaimKind.Kind, "default", name);

    void Make(string volume, params ObjectField[] more) => cluster.Create(
        Volume(volume),
        [
            Field("spec.capacity", """{"storage":"1Gi"}"""), Field("spec.accessModes", """["ReadWriteOnce"]"""),
            Field("spec.local", """{"path":"/disk"}"""), Field("spec.nodeAffinity", OnN1), Field("spec.storageClassName", "\"disks\""),
            .. more,
        ]);

    void Ask(string claim) => cluster.Create(Claim(claim), Field("spec.storageClassName", "\"disks\""));

    void Look()
    {
        do
        {
            cluster.Settle();
            keeper.OnSettled(Turn);
        }
        while (!cluster.Tables.IsIdle);
    }

    string? VolumeOf(string claim) => cluster.Claims.StateOf(cluster.Slots.Objects.Find(Claim(claim))!).Volume?.Name;

    [Fact]
    public void Each_volume_goes_to_one_claim_and_the_next_says_what_it_lacks()
    {
        Make("one");
        Ask("a");
        Ask("b");
        Look();
        var (has, lacks) = VolumeOf("a") is null ? ("b", "a") : ("a", "b");
        Assert.Equal("one", VolumeOf(has));
        Assert.Equal(
            "no PersistentVolume fits: one is bound to another claim",
            cluster.Claims.StateOf(cluster.Slots.Objects.Find(Claim(lacks))!).Problem);
        Make("two");
        Look();
        Assert.Equal("two", VolumeOf(lacks));
    }

    [Theory]
    [InlineData("Retain", true)]
    [InlineData("Delete", false)]
    public void A_volume_stays_or_goes_with_its_claim_and_nobody_else_gets_it(string policy, bool stays)
    {
        Make("one", Field("spec.persistentVolumeReclaimPolicy", $"\"{policy}\""));
        Ask("a");
        Look();
        cluster.Do(new DeleteObject(Claim("a"), null));
        Look();
        Assert.Equal(stays, cluster.Slots.Objects.Find(Volume("one")) is not null);
        Ask("a");
        Look();
        Assert.Null(VolumeOf("a"));
    }

    [Fact]
    public void A_claim_whose_volume_is_gone_gets_no_other()
    {
        Make("one");
        Ask("a");
        Look();
        cluster.Do(new DeleteObject(Volume("one"), null));
        Assert.Equal("one", cluster.Claims.StateOf(cluster.Slots.Objects.Find(Claim("a"))!).Volume?.Name);
        cluster.Do(new ReplaceObject(Volume("one"), 0, [])); // removes the finalizer that protects it
        Make("two");
        Look();
        Assert.StartsWith("its PersistentVolume one is gone", cluster.Claims.StateOf(cluster.Slots.Objects.Find(Claim("a"))!).Problem);
    }

    [Fact]
    public void A_pod_goes_where_its_volume_is()
    {
        Make("one");
        Ask("a");
        Look();
        cluster.Create("web", 1, WithClaim);
        var objections = cluster.Claims.ObjectionsTo(Assert.Single(cluster.Wanted))!;
        Assert.Equal("cannot reach PersistentVolume one", objections(NodeId.Of("n0")));
        Assert.Null(objections(NodeId.Of("n1")));
    }

    /// <summary>Where the class says so, a claim waits until a node has admitted a pod with it.</summary>
    [Fact]
    public void A_claim_may_wait_for_its_first_pod()
    {
        cluster.Create(
            StorageClassKind.NameOf("disks"), Field("provisioner", "\"kubernetes.io/no-provisioner\""),
            Field("volumeBindingMode", "\"WaitForFirstConsumer\""));
        Make("one");
        Ask("a");
        Look();
        Assert.Null(VolumeOf("a"));
        cluster.Create("web", 1, WithClaim);
        Assert.Equal("has no free PersistentVolume for claim a", cluster.Claims.ObjectionsTo(cluster.Wanted[0])!(NodeId.Of("n0")));
        cluster.Admit(cluster.Wanted[0], "n1");
        Look();
        Assert.Equal("one", VolumeOf("a"));
    }
}
