using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Backups;
using Gossip.Core.Primitives;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Tests.Backups;

public sealed class VolumePlacementTests
{
    [Fact]
    public void What_was_together_or_apart_stays_so_and_pins_follow()
    {
        JsonObject[] documents =
        [
            Claim("data-db-0", "a"), Claim("wal-db-0", "a"), Claim("data-db-1", "b"), Claim("wal-db-1", "b"),
            Claim("path", "b", """, "gossip.dev/first-node": "b" """),
            Workload("db", "", """, "volumeClaimTemplates": [{"metadata": {"name": "data"}}, {"metadata": {"name": "wal"}}]"""),
            Workload("web", """, "nodeSelector": {"kubernetes.io/hostname": "b"}"""),
        ];

        Assert.Equal("x x y y y", Place(documents, [Node("x"), Node("y")]));
        Assert.Equal("y", (string?)documents[4]["metadata"]!["annotations"]!["gossip.dev/first-node"]);
        Assert.Equal(["y"], NodePins.Of(documents[^1]));
    }

    [Fact]
    public void Claims_of_one_pod_go_where_it_can_run_or_nothing_is_restored()
    {
        Assert.Equal("y y", Place(Documents(), [Node("x"), Node("y", ("disk", "ssd"))]));
        var failure =
            Assert.Throws<CliFailure>(() => Place(Documents(), [Node("x"), Node("y", ("disk", "ssd")) with { Problem = "no restic" }]));
        Assert.Equal(["node x lacks the label disk=ssd", "no restic"], failure.Details.Take(2));

        static JsonObject[] Documents() =>
        [
            Claim("one", "a"), Claim("two", "b"), Workload("db", """
                , "nodeSelector": {"disk": "ssd"}, "volumes": [{"name": "a", "persistentVolumeClaim": {"claimName": "one"}},
                  {"name": "b", "persistentVolumeClaim": {"claimName": "two"}}]
                """),
        ];
    }

    [Fact]
    public void A_name_that_exists_is_kept_and_a_replicated_volume_needs_a_node_that_replicates() => Assert.Equal("y x z", Place(
        [Claim("one", "a"), Claim("two", "x"), Claim("three", "a", """, "gossip.dev/replicated": "true" """)],
        [Node("x"), Node("y"), Node("z", (TargetNode.ReplicatesLabel, "true"))]));

    [Fact]
    public void A_claim_that_was_left_out_follows_the_other_volume_of_its_pod()
    {
        JsonObject[] documents =
        [
            Claim("data", "a"), Claim("media", "a"), Workload("db", """
                , "nodeSelector": {"disk": "ssd"}, "volumes": [{"name": "a", "persistentVolumeClaim": {"claimName": "data"}},
                  {"name": "b", "persistentVolumeClaim": {"claimName": "media"}}]
                """),
        ];

        new VolumePlacement([Node("x"), Node("y", ("disk", "ssd"))], new Dictionary<string, string>()).Place(
            documents, new Dictionary<string, string> { [ClaimDocuments.NameOf(documents[0])] = "a" }, new Dictionary<string, string>());

        Assert.Equal(["y", "y"], documents[..2].Select(ClaimDocuments.NodeOf));
    }

    [Theory]
    [InlineData("true", 1, "1Gi"), InlineData("true", 2, "8Gi"), InlineData("false", 1, "8Gi"), InlineData("false", 0, "1Gi")]
    public void A_request_that_the_volume_never_reached_stays_only_if_the_nodes_have_room(string replicated, int large, string expected)
    {
        var claim = Claim("data", "a", $$""", "gossip.dev/replicated": "{{replicated}}" """);
        claim["spec"] = JsonNode.Parse("""{"resources": {"requests": {"storage": "8Gi"}}}""");
        TargetNode[] nodes = [.. Enumerable.Range(0, 3).Select(index => Node($"n{index}") with { Disk = index < large ? 9L << 30 : 0 })];

        var warning = new VolumePlacement(nodes, new Dictionary<string, string>()).LimitRequest(claim, size: 1 << 30);

        Assert.Equal(expected, (string?)claim["spec"]!["resources"]!["requests"]!["storage"]);
        Assert.Equal(expected == "1Gi", warning is not null);
    }

    [Fact]
    public void The_latest_backup_is_a_complete_one_and_later_ones_are_named()
    {
        StoredBackup[] all = [Backup(1, BackupState.Complete), Backup(2, BackupState.Complete), Backup(3, BackupState.Incomplete)];
        List<string> warnings = [];

        Assert.Equal("2", BackupChoice.Of(all, BackupChoice.Latest, null, warnings.Add).Id);
        Assert.Contains("up to 3", Assert.Single(warnings));
        Assert.Contains("no complete", Assert.Throws<CliFailure>(() => BackupChoice.Of(all[2..], "latest", null, warnings.Add)).Message);
        Assert.Contains("several clusters", Assert.Throws<CliFailure>(
            () => BackupChoice.Of([all[0], all[1] with { Cluster = "b" }], "latest", null, warnings.Add)).Message);

        static StoredBackup Backup(int day, BackupState state) =>
            new($"{day}", "a", DateTimeOffset.UnixEpoch.AddDays(day), state, 0, 0, "", []);
    }

    static string Place(JsonObject[] documents, TargetNode[] nodes)
    {
        var claims = Array.FindAll(documents, ClaimDocuments.IsClaim);
        new VolumePlacement(nodes, new Dictionary<string, string>())
            .Place(documents, claims.ToDictionary(ClaimDocuments.NameOf, ClaimDocuments.NodeOf), new Dictionary<string, string>());
        return string.Join(' ', claims.Select(ClaimDocuments.NodeOf));
    }

    static TargetNode Node(string name, params (string, string)[] labels) =>
        new(name, null, Labels.Of([("kubernetes.io/hostname", name), .. labels]), [], ["containers"]);

    static JsonObject Claim(string name, string node, string more = "") => JsonNode.Parse($$"""
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
         "metadata": {"name": "{{name}}", "annotations": {"volume.kubernetes.io/selected-node": "{{node}}" {{more}} } } }
        """)!.AsObject();

    static JsonObject Workload(string name, string pod, string spec = "") => JsonNode.Parse($$"""
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "{{name}}"},
         "spec": {"template": {"spec": {"containers": [{"name": "c", "image": "i"}] {{pod}} } } {{spec}} } }
        """)!.AsObject();
}
