using System.Text;
using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>W7: a pod does not start on a volume whose files are gone, and both remedies work.</summary>
public sealed class LostVolumeTests
{
    static readonly ObjectName Claim = new(PersistentVolumeClaimKind.Kind, "default", "data-db-0");

    readonly Cluster cluster = Cluster.Of(3).For(5.Seconds());
    readonly SimNode home, other;
    readonly string path;

    public LostVolumeTests()
    {
        Ask(cluster.World.Nodes[0], new CreateObject(new ObjectName(StatefulSetKind.Kind, "default", "db"), "apps/v1",
        [
            Field(Fields.Replicas, "1"), Field(Fields.Selector, """{"matchLabels":{"app":"db"}}"""),
            Field("spec.volumeClaimTemplates", """[{"metadata":{"name":"data"},"spec":{}}]"""),
            Field(Fields.Template, """
                {"metadata":{"labels":{"app":"db"}},
                "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"db","command":["server"]}],
                "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}]}}
                """),
        ]));
        home = cluster.World.Nodes[Assert.Single(cluster.Running("db-0"))];
        other = cluster.World.Nodes.First(node => node != home);
        path = LocalClaims.PathOf(Stored);
    }

    CatalogObject Stored => other.Machine!.Slots.Objects.Find(Claim)!;

    ClusterView View => other.Machine!.View(other.Now);

    [Theory, InlineData(true), InlineData(false)]
    public void The_pod_waits_and_the_claim_the_event_and_why_name_the_remedy(bool losesWholeDisk)
    {
        LoseFiles(losesWholeDisk);

        Assert.Empty(cluster.Running("db-0"));
        Assert.Contains($"claims/{path}", Assert.Single(View.Objects, held => held.Name == Claim).WhyLost);
        Assert.Contains(View.Events, noted => noted.About == Claim && noted.Reason == PodReasons.VolumeLost);
        Assert.Contains("delete and recreate the claim", Why.Explain(Assert.Single(View.Pods), View).ToText());
    }

    [Fact]
    public void Nobody_is_advised_to_delete_a_claim_that_stands_for_a_path_of_the_node()
    {
        var held = Assert.Single(View.Objects, held => held.Name == Claim);
        var marked = Field(Fields.Annotations, $$"""{"{{ClaimFiles.NodePathKey}}":"true"}""");
        Ask(other, new ReplaceObject(Claim, held.Version, [.. held.Fields.Where(field => field.Path != marked.Path), marked]));

        LoseFiles(losesWholeDisk: true);

        var why = Why.Explain(Assert.Single(View.Pods), View).ToText();
        Assert.Contains($"create the empty directory claims/{path}", ClaimFiles.WhyLost(Stored));
        Assert.Contains("must be checked: see kubectl describe pvc", why);
        Assert.DoesNotContain("delete", why);
    }

    [Fact]
    public void The_pod_starts_on_a_new_volume_when_the_claim_is_deleted()
    {
        LoseFiles(losesWholeDisk: true);

        Ask(other, new DeleteObject(Claim, null));

        Assert.Single(cluster.Running("db-0"));
        Assert.NotEqual(path, LocalClaims.PathOf(Stored));
    }

    [Fact]
    public void The_pod_starts_when_the_files_are_restored()
    {
        LoseFiles(losesWholeDisk: true);

        home.Runtime.LostVolumes.Clear();
        Ask(home, new ReportClaimFiles([path]));

        Assert.Equal([home.Index], cluster.Running("db-0"));
        Assert.Null(ClaimFiles.WhyLost(Stored));
    }

    /// <summary>A custom runtime may keep its volumes elsewhere.</summary>
    [Fact]
    public void Without_a_start_only_files_that_were_seen_in_the_data_directory_count_as_lost()
    {
        Ask(home, new ReportClaimFiles([]));
        Assert.Equal(FilesState.Used, ClaimFiles.StateOf(Stored));

        Ask(home, new ReportClaimFiles([path]));
        Ask(home, new ReportClaimFiles([]));
        Assert.Equal(FilesState.Lost, ClaimFiles.StateOf(Stored));
    }

    [Fact]
    public void A_binding_of_the_first_release_counts_as_used()
    {
        var row = Stored.Row;
        var old = row with { Cells = row.Cells.RemoveAll(cell => cell.Field == ClaimFiles.ToCell(home.Id, FilesState.New).Field) };

        Assert.Equal(FilesState.Used, ClaimFiles.StateIn(old, home.Id));
    }

    void LoseFiles(bool losesWholeDisk)
    {
        home.LosePower();
        if (losesWholeDisk) home.LoseDisk();
        home.Runtime.LostVolumes.Add(path);
        cluster.For(15.Seconds()).Restart(home.Index).For(30.Seconds());
    }

    void Ask(SimNode node, Request request)
    {
        node.Ask(request, reply => Assert.False(reply is Refused, reply.ToString()));
        cluster.For(10.Seconds());
    }

    static ObjectField Field(string path, string json) => new(path, Encoding.UTF8.GetBytes(json));
}
