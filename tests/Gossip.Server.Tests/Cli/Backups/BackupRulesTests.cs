using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Backups;
using Gossip.Core.Tables.Claims;

namespace Gossip.Cli.Tests.Backups;

public sealed class BackupRulesTests
{
    [Fact]
    public void Finished_jobs_are_left_out_unless_something_that_stays_waits_for_them()
    {
        JsonObject[] jobs = [Workload("Job", "migrate", "seed"), Workload("Job", "seed"), Workload("Job", "a", "b"), Workload("Job", "b")];
        foreach (var job in jobs)
        {
            job["apiVersion"] = "batch/v1";
            job["metadata"]!["annotations"] = new JsonObject { ["gossip.dev/finished"] = "Complete" };
        }

        var kept = BackupScope.WithoutFinished([Workload("Deployment", "web", "migrate"), .. jobs]);

        Assert.Equal(["web", "migrate", "seed"], kept.Select(one => BackupScope.NameOf(one).Name));
    }

    [Theory]
    [InlineData("\"Type=oneshot\"", "true", "", "Complete"), InlineData("\"Type=oneshot\"", "false", "", null)]
    [InlineData("\"Type=oneshot\", \"ExecStop=\"", "true", "", null), InlineData("", "true", "", null)]
    [InlineData("", "false", "\"terminated\": {\"exitCode\": 0}", "Complete")]
    public void A_unit_that_has_done_its_work_is_marked_as_finished(string settings, string isReady, string state, string? mark)
    {
        var pod = JsonNode.Parse($$"""
            { "metadata": { "labels": { "gossip.dev/unit": "a" }, "annotations": { "gossip.dev/remain": "true" } },
              "spec": { "containers": [{ "args": [{{settings}}] }] },
              "status": { "containerStatuses": [{ "ready": {{isReady}}, "state": { {{state}} } }] } }
            """)!.AsObject();
        var deployment = JsonNode.Parse("""
            { "metadata": {}, "spec": { "replicas": 1, "selector": { "matchLabels": { "gossip.dev/unit": "a" } } } }
            """)!.AsObject();
        var work = new Cli.Client.FinishedWork();

        work.Mark("Pod", pod, null);
        work.Mark("Deployment", deployment, deployment);

        Assert.Equal(mark, (string?)deployment["metadata"]!["annotations"]?["gossip.dev/finished"]);
    }

    [Theory]
    [InlineData("NodeDown", null, true), InlineData("Lost", null, true)]
    [InlineData("NodeDown", "n2", false), InlineData("Bound", null, false), InlineData("Degraded", null, false)]
    public void A_restore_deletes_a_claim_only_if_no_running_node_has_its_files(string status, string? replica, bool isDeleted)
    {
        var volume = new Cli.Storage.VolumeInfo(new JsonObject { ["status"] = status, ["node"] = "n1", ["replica"] = replica });

        Assert.Equal(isDeleted, VolumeRestorePlan.WhyNotDeleted(volume) is null);
    }

    [Fact]
    public void Only_a_bind_claim_that_pods_declare_and_do_not_mount_is_of_a_node_path()
    {
        const string Bind = "\"gossip.dev/bind-mount\": \"true\"";
        JsonObject[] documents = [Claim("mounted", Bind), Claim("declared", Bind), Claim("unused", Bind), Workload("Deployment", "db")];

        Assert.Equal(["shop/declared"], BackupScope.NodePathClaims(documents));
        Assert.Empty(BackupScope.NodePathClaims([Claim("declared"), documents[^1]]));
    }

    [Theory]
    [InlineData(true, false, "", "", true)]
    [InlineData(true, true, "x", "", true)]
    [InlineData(true, true, "", "", false)]
    [InlineData(true, true, "id replacing", "", false)]
    [InlineData(true, false, "", "id", false)]
    [InlineData(false, false, "x", "", false)]
    public void A_claim_is_left_out_only_if_it_has_and_awaits_no_data(bool isNew, bool hasNode, string mark, string done, bool isLeft) =>
        Assert.Equal(isLeft, BackupScope.WhyEmpty(isNew ? FilesState.New : FilesState.Used, hasNode, mark, done, id => id == "id") != null);

    [Fact]
    public void Files_that_the_user_may_want_are_not_replaced()
    {
        var interrupted = Claim("a", "\"gossip.dev/restoring\": \"id replacing\"");
        Assert.Contains("interrupted", VolumeRestorePlan.WhyNotReplaced(interrupted, "keep"));
        Assert.Contains("interrupted", VolumeRestorePlan.WhyNotReplaced(interrupted, null));
        Assert.Null(VolumeRestorePlan.WhyNotReplaced(interrupted, "replace"));
        Assert.Null(VolumeRestorePlan.WhyNotReplaced(Claim("a", "\"gossip.dev/restoring\": \"id\""), "keep"));

        var other = Claim("a");
        other["status"] = JsonNode.Parse("""{"conditions": [{"type": "Replicated", "message": "use gossip volume promote"}]}""");
        Assert.Contains("no usable copy", VolumeRestorePlan.WhyNotReplaced(other, "replace"));
        other["spec"]!["volumeName"] = "nfs";
        Assert.Contains("PersistentVolume nfs", VolumeRestorePlan.WhyNotReplaced(other, "replace"));
    }

    [Fact]
    public void The_other_volumes_of_a_pod_are_named()
    {
        string[] all = ["shop/mounted", "shop/declared", "shop/other"];

        Assert.Equal(["shop/declared"], VolumeRestorePlan.Companions([Workload("Deployment", "db")], all, all[..1]));
        Assert.Empty(VolumeRestorePlan.Companions([Workload("Deployment", "db")], all, all[..2]));
    }

    [Fact]
    public void Machines_with_one_host_name_are_named_but_not_nodes_of_one_machine() => Assert.StartsWith(
        "the nodes a, b all have the host name debian",
        Assert.Single(BackupNodes.SameHostNames([("a", "debian 1"), ("b", "debian 2"), ("c", "vm 3"), ("d", "vm 3"), ("old", "")])));

    [Theory]
    [InlineData(null, "Warning restic is not installed")]
    [InlineData("restic 0.12.1 compiled with go1.18.1 on linux/amd64", "Warning restic 0.12.1 cannot open")]
    [InlineData("restic 0.14.0 compiled with go1.19.8 on linux/amd64", "Ok restic 0.14.0")]
    [InlineData("restic 0.18.1-dev (compiled manually)", "Ok restic 0.18.1")]
    public void The_doctor_checks_for_restic(string? version, string expected)
    {
        var finding = Doctor.ResticCheck.Of(version);

        Assert.StartsWith(expected, $"{finding.Status} {finding.Detail}");
    }

    static JsonObject Claim(string name, string annotations = "") => JsonNode.Parse($$"""
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "spec": {"volumeName": "pvc-1"},
         "metadata": {"name": "{{name}}", "namespace": "shop", "uid": "1", "annotations": { {{annotations}} } } }
        """)!.AsObject();

    static JsonObject Workload(string kind, string name, string after = "") => JsonNode.Parse($$"""
        {"kind": "{{kind}}", "metadata": {"name": "{{name}}", "namespace": "shop"}, "spec": {"template": {
          "metadata": {"annotations": {"gossip.dev/after-jobs": "{{after}}"} },
          "spec": {"containers": [{"name": "a", "image": "a", "volumeMounts": [{"name": "a", "mountPath": "/a"}]}], "volumes": [
            {"name": "a", "persistentVolumeClaim": {"claimName": "mounted"} },
            {"name": "b", "persistentVolumeClaim": {"claimName": "declared"} }]} } } }
        """)!.AsObject();
}
