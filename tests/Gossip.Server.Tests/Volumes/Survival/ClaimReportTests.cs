using System.Text.Json.Nodes;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Volumes.Api;

namespace Gossip.Volumes.Tests.Survival;

/// <summary>What the list, the claim and <c>ps</c> say of one volume.</summary>
public sealed class ClaimReportTests
{
    static readonly ReplicaStatus OnSecond = new("n2", true, "");

    static ClaimReport ReportOf(Scene scene) => ClaimReport.Of(scene.Find("data"), new NodeStates(scene.View));

    static string Short(ClaimReport report) =>
        $"{report.Status} {report.Replica ?? "-"} {string.Join(",", report.Problems.Select(problem => problem.Reason))}".TrimEnd();

    static JsonNode Condition(Scene scene, string type) =>
        Assert.Single(scene.Shown("data")["status"]!["conditions"]!.AsArray(), condition => (string?)condition!["type"] == type)!;

    [Theory]
    [InlineData(3, "", "Bound n2", "")]
    [InlineData(3, "n2", "Degraded - ReplicaDown", ",Degraded")]
    [InlineData(3, "n2 n3", "Degraded - WritesBlocked", ",Degraded")]
    [InlineData(3, "n1", "NodeDown n2 NodeDown", ",NodeDown,Degraded")]
    [InlineData(5, "n1 n2", "NodeDown - NodeDown,ReplicaDown", ",NodeDown,Degraded")]
    public void Membership_corrects_a_status_that_the_owner_cannot_change(int nodes, string down, string expected, string cell)
    {
        var scene = new Scene(nodes).Claim("data", "n1", OnSecond);
        foreach (var node in down.Split(' ', StringSplitOptions.RemoveEmptyEntries)) scene.Down(node);

        Assert.Equal(expected, Short(ReportOf(scene)));
        Assert.Equal(cell, ClaimConditions.Troubles(scene.Shown("data")));
        Assert.Equal(down == "" ? "True" : "False", (string?)Condition(scene, "SurvivesNodeLoss")["status"]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void An_unfinished_restore_is_shown(bool isReplicated)
    {
        var scene = new Scene().Claim("data", "n1", isReplicated ? OnSecond : null, annotations: $"'{ClaimRestore.Unfinished}':'1',");

        Assert.Equal(VolumeTrouble.Restoring, Assert.Single(ReportOf(scene).Problems).Reason);
        Assert.Equal(",Restoring", ClaimConditions.Troubles(scene.Shown("data")));
    }

    [Fact]
    public void A_replicated_volume_that_waits_for_its_restore_claims_no_copy()
    {
        var scene = new Scene().Claim("data", "n1", OnSecond);
        var claim = scene.Find("data");
        var waiting = claim.LocalVolume! with { State = FilesState.New, AwaitsRestore = true, Replica = null };

        var report = ClaimReport.Of(claim with { LocalVolume = waiting }, new NodeStates(scene.View));

        Assert.Equal("Pending - NotInSync", Short(report));
        Assert.Contains("until its restore finishes", report.Problems[0].Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("n1"), InlineData("n2")]
    public void A_copy_on_a_suspect_node_does_not_count(string silent)
    {
        var scene = new Scene().Claim("data", "n1", OnSecond)
            .Node(silent, node => node with { Member = node.Member with { State = Core.Membership.MemberState.Suspect } });

        Assert.Equal("Degraded - NotInSync", Short(ReportOf(scene)));
        Assert.Equal("False", (string?)Condition(scene, "SurvivesNodeLoss")["status"]);
    }

    [Fact]
    public void A_problem_is_shown_although_the_replica_is_in_sync()
    {
        var scene = new Scene().Claim("data", "n1", OnSecond with { Problem = "its file system has errors" });

        Assert.Equal("Bound n2 Faulty", Short(ReportOf(scene)));
        Assert.Equal("its file system has errors", (string?)Condition(scene, "Faulty")["message"]);
        Assert.Contains("its file system has errors", Assert.Single(ReportOf(scene.Down("n2")).Problems).Message, StringComparison.Ordinal);
    }

    [Theory, InlineData("32Mi", true), InlineData("31Mi", false)]
    public void A_request_can_be_lowered_as_far_as_the_real_size(string request, bool isAllowed)
    {
        var present = new Scene().Claim("data", "n1", usage: new VolumeUsage(32 << 20, 1, 99, 1)).Shown("data");
        var wanted = present.DeepClone().AsObject();
        wanted["spec"]!["resources"]!["requests"]!["storage"] = request;

        Assert.Equal(isAllowed, !Kubernetes.Kinds.PersistentVolumeClaimKind.Instance.ForbiddenChanges(present, wanted).Any());
    }

    [Theory, InlineData("32Mi", null), InlineData("31Mi", "a bound claim can only grow")]
    public void A_plan_allows_the_same(string request, string? fault)
    {
        var scene = new Scene().Claim("data", "n1", usage: new VolumeUsage(32 << 20, 1, 99, 1));
        var manifests = Kubernetes.Manifests.ManifestReader.Read("claim.yaml", System.Text.Encoding.UTF8.GetBytes($$"""
            ---
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
             spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: {{request}} } } } }
            """));

        var plan = Kubernetes.Plans.PlanReport.Of(manifests, scene.View);

        Assert.Equal(fault, (string?)plan["faults"]!.AsArray().SingleOrDefault()?["message"]);
    }

    [Fact]
    public void A_replicated_claim_is_shown_anew_when_its_replica_s_node_fills_up()
    {
        var scene = new Scene().Claim("data", "n1", OnSecond).Claim("other", "n1");
        var before = scene.View;
        scene.Node("n2", node => node with { Member = node.Member with { Capacity = node.Member.Capacity with { Free = default } } });

        var change = new ClusterChange(new(before), new(before with { Nodes = scene.View.Nodes }));

        Assert.Equal([Scene.ClaimName("data")], Kubernetes.Kinds.PersistentVolumeClaimKind.Instance.Changed(change));
    }

    [Fact]
    public void The_size_is_the_measured_one_until_the_volume_has_grown()
    {
        var scene = new Scene().Claim("data", "n1", usage: new VolumeUsage(32 << 20, 1, 99, 1));

        Assert.Equal((32 << 20, Scene.Size), (ReportOf(scene).Size, ReportOf(scene).Requested));
        Assert.Equal("32Mi", (string?)scene.Shown("data")["status"]!["capacity"]!["storage"]);
        Assert.Contains("32Mi of the requested 64Mi", (string?)Condition(scene, "FileSystemResizePending")["message"]);
        var volume = LocalVolumes.Show(new() { ["metadata"] = new JsonObject() }, scene.Find("data"), new(scene.View));
        Assert.Equal("32Mi", (string?)volume["spec"]!["capacity"]!["storage"]);
    }

    [Theory]
    [InlineData(89, 0, "False", "89% of its 64Mi are used")]
    [InlineData(90, 0, "True", "90% of its 64Mi are used")]
    [InlineData(10, 97, "True", "97% of its inodes are used")]
    public void A_volume_is_nearly_full_by_its_bytes_or_its_inodes(int used, int inodes, string status, string message)
    {
        var scene = new Scene().Claim("data", "n1", usage: new VolumeUsage(Scene.Size, used, 100 - used, inodes));

        var condition = Condition(scene, "NearlyFull");

        Assert.Equal(status, (string?)condition["status"]);
        Assert.StartsWith(message, (string?)condition["message"], StringComparison.Ordinal);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_workload_s_entry_has_volumes_only_for_those_who_may_list_claims(bool seesClaims)
    {
        var scene = new Scene().Claim("data", "n1").Service("db", Scene.Template(["data"]), "n1");

        var row = Assert.Single(SurvivalList.Read(scene.View, "default", seesClaims)["workloads"]!.AsArray())!;

        Assert.Equal((false, "LocalVolume"), ((bool)row["survivesNodeLoss"]!, (string?)row["risks"]![0]!["reason"]));
        Assert.Equal(seesClaims ? 1 : 0, row["volumes"]!.AsArray().Count);
    }
}
