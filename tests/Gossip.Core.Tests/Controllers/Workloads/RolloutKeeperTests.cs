using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Workloads;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Workloads;

/// <summary>A deployment of three pods on three nodes, whose template changes; the test says which pods get ready.</summary>
public class RolloutKeeperTests
{
    readonly TestCluster cluster = new();
    readonly WorkloadKeeper keeper;

    public RolloutKeeperTests()
    {
        var card = cluster.Members.Find(NodeId.Of("n0"))!.Card;
        keeper = new WorkloadKeeper(
            new NodeConfig(card, [], NodeTimings.Lan, 1, 1), cluster.Slots, cluster.Members, cluster.Tables, cluster.Tables,
            new StartQuorum(NodeTimings.Lan, cluster.Members, cluster.Slots, cluster.Tables, (_, _) => { }, new Outbox(card.Id)));
        keeper.Start(Turn);
        keeper.OnSynced(Turn);
        cluster.Pass(TimeSpan.FromMinutes(1));
    }

    Turn Turn => new(cluster.Now, cluster.Effects);

    /// <summary>As a user writes it: all fields of the deployment.</summary>
    void Submit(
        string image, string strategy = """{"rollingUpdate":{"maxSurge":1,"maxUnavailable":0}}""", string more = "", int replicas = 3)
    {
        var template = Template.Replace("\"web\"", $"\"{image}\"");
        Core.Kinds.ObjectField[] fields = [.. Fields(replicas, template), Field("spec.strategy", strategy)];
        if (more.Length > 0) fields = [.. fields, Field(more.Split('=')[0], more.Split('=')[1])];
        if (cluster.Slots.Objects.Find(Deployment("hello")) is null) cluster.Create(Deployment("hello"), fields);
        else Assert.IsType<ObjectStored>(cluster.Do(new ReplaceObject(Deployment("hello"), 0, [.. fields])));
        cluster.Members.Self = cluster.Members.Live[cluster.Members.Successor(Keepership.PointOf(Held.Uid))].Id;
    }

    CatalogObject Held => cluster.Slots.Objects.Find(Deployment("hello"))!;

    /// <summary>How many pods of each image there may be now.</summary>
    string Pods => string.Join(' ', cluster.Wanted.GroupBy(slot => slot.Template.Containers[0].Name).OrderBy(group => group.Key)
        .Select(group => $"{group.Key}:{group.Count()}"));

    /// <summary>
    /// The keeper looks as often as there is something to do; pods that are taken away end, those of some images get ready.
    /// </summary>
    void Run(params string[] ready)
    {
        for (var quiet = 0; quiet < 4;)
        {
            cluster.Pass(TimeSpan.FromMilliseconds(100));
            keeper.OnRow(new RowChange(Held.Uid, RowKind.Object, Held.Row, Held.Row), Turn);
            keeper.OnSettled(Turn);
            quiet = cluster.Tables.IsIdle ? quiet + 1 : 0;
            cluster.Settle();
            foreach (var slot in cluster.Slots.Slots.Where(slot => !slot.IsDesired).ToArray())
                foreach (var gone in slot.Admissions) cluster.Withdraw(gone.Uid);
            foreach (var slot in cluster.Wanted.Where(slot => slot.Admissions.IsEmpty))
                cluster.Admit(slot, "n1", ready.Contains(slot.Template.Containers[0].Name));
        }
    }

    [Fact]
    public void Pods_change_one_by_one_and_the_old_template_is_kept()
    {
        Submit("a");
        Run("a");
        Assert.Null(Held.Rollout);
        Submit("b");
        Assert.Equal("a:3", Pods);
        Run();
        Assert.Equal("a:3 b:1", Pods); // it never gets ready
        Submit("c");
        Run("c");
        Assert.Equal("c:3", Pods);
        Assert.True(Held.Rollout!.IsWhole);
        Assert.Equal([1u, 2, 3], Held.Revisions.Select(revision => revision.Number));
        Assert.Equal(["a", "b", "c"], Held.Revisions.Select(revision => revision.Template.Containers[0].Name));
    }

    [Fact]
    public void Who_goes_back_gets_the_old_template_under_a_new_number()
    {
        Submit("a");
        Run("a");
        Submit("b");
        Run("b");
        Submit("a");
        Run("a");
        Assert.Equal("a:3", Pods);
        Assert.Equal(["b2", "a3"], Held.Revisions.Select(revision => $"{revision.Template.Containers[0].Name}{revision.Number}"));
    }

    [Fact]
    public void Going_back_before_the_keeper_began_changes_no_pod()
    {
        Submit("a");
        Run("a");
        var pods = cluster.Wanted.Select(slot => slot.Id).ToArray();
        Submit("b");
        Submit("a");
        Assert.Equal(pods, cluster.Wanted.Select(slot => slot.Id));
        Run("a");
        Assert.Equal(pods, cluster.Wanted.Select(slot => slot.Id));
    }

    [Fact]
    public void Old_templates_beyond_the_limit_are_forgotten_and_those_in_use_are_not()
    {
        Submit("a");
        Run("a");
        foreach (var image in (string[])["b", "c", "d"])
        {
            Submit(image, more: "spec.revisionHistoryLimit=1");
            Run();
        }
        Assert.Equal("a:3 d:1", Pods);
        Assert.Equal("a c d", string.Join(' ', Held.Revisions.Select(revision => revision.Template.Containers[0].Name)));
    }

    [Fact]
    public void A_paused_one_waits_and_is_scaled_all_the_same()
    {
        Submit("a");
        Run("a");
        Submit("b", more: "spec.paused=true");
        Run("b");
        Assert.Equal("a:3", Pods);
        Submit("b", more: "spec.paused=true", replicas: 5);
        Run("a", "b");
        Assert.Equal("a:5", Pods);
        Submit("b", replicas: 5);
        Run("a", "b");
        Assert.Equal("b:5", Pods);
    }

    [Fact]
    public void Recreate_lets_old_pods_end_first()
    {
        Submit("a", """{"type":"Recreate"}""");
        Run("a");
        Submit("b", """{"type":"Recreate"}""");
        cluster.Pass(TimeSpan.FromSeconds(1));
        keeper.OnRow(new RowChange(Held.Uid, RowKind.Object, Held.Row, Held.Row), Turn);
        cluster.Pass(TimeSpan.FromSeconds(1));
        keeper.OnSettled(Turn);
        cluster.Settle();
        Assert.Equal("", Pods);
        Run("b");
        Assert.Equal("b:3", Pods);
    }

    [Fact]
    public void What_does_not_get_on_within_its_deadline_has_failed_and_turns_back_if_it_may()
    {
        Submit("a");
        Run("a");
        Submit("b", more: "spec.progressDeadlineSeconds=30");
        Run();
        Assert.Equal(0UL, Held.Rollout!.Failed);
        cluster.Pass(TimeSpan.FromSeconds(31));
        Run();
        Assert.Equal(Held.Spec!.Template!.Hash, Held.Rollout!.Failed);
        Assert.Contains("is not ready", Held.Rollout.Failure);
        Submit("b", more: """metadata.annotations={"gossip.dev/auto-rollback":"true"}""");
        Run();
        cluster.Pass(TimeSpan.FromSeconds(4));
        Run();
        Assert.Equal("a:3", Pods);
        Assert.Equal("a", Held.Spec!.Template!.Containers[0].Name);
        Assert.Contains("is not ready", Held.Rollout!.Failure); // and says why for as long as nobody changes the template
    }

    [Fact]
    public void A_pod_counts_when_it_was_ready_for_long_enough()
    {
        Submit("a");
        Run("a");
        Submit("b", more: "spec.minReadySeconds=60");
        Run("b");
        Assert.Equal("a:3 b:1", Pods);
        cluster.Pass(TimeSpan.FromSeconds(60));
        Run("b");
        Assert.Equal("a:2 b:2", Pods);
    }
}
