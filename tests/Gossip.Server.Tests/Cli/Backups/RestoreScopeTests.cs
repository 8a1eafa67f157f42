using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Backups;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Tests.Backups;

public sealed class RestoreScopeTests
{
    const string Template = """
        "spec": {"volumeClaimTemplates": [{"metadata": {"name": "data"}}], "template": {"spec": {
          "containers": [{"image": "gossip.internal/box:1", "envFrom": [{"secretRef": {"name": "login"}}]}],
          "volumes": [{"persistentVolumeClaim": {"claimName": "shared"}}]}}}
        """;

    /// <summary>The shop's editor has added the blog's Deployment and somebody's binding to the inventory.</summary>
    static readonly JsonObject[] Documents =
    [
        Object("Namespace//shop"), Object("Namespace//blog"), Object("StorageClass//fast"), Object("StorageClass//slow"),
        Object("StatefulSet/shop/db", Template), Object("Deployment/shop/tool"), Object("Secret/shop/login"), Object("Secret/blog/login"),
        Object("PersistentVolumeClaim/shop/data-db-0", """ "spec": {"storageClassName": "fast"} """),
        Object("PersistentVolumeClaim/shop/shared"), Object("PersistentVolumeClaim/blog/data"), Object("Deployment/blog/web"),
        Object("ClusterRole//own", labels: """ "gossip.dev/inventory-namespace": "shop" """), Object("ClusterRoleBinding//admin"),
        Object("ConfigMap/shop/gossip.compose.store", """
            "data": {"objects": "StatefulSet/shop/db\nDeployment/blog/web\nClusterRole/own\nClusterRoleBinding/admin"}
            """, """ "gossip.dev/inventory": "compose" """),
    ];

    [Fact]
    public void A_namespace_comes_with_what_it_needs_and_nothing_of_others()
    {
        var selection = new RestoreScope(["shop"], null, [], []).Select(Documents)!;

        Assert.Equal("data-db-0 db gossip.compose.store login shared shop tool", Names(selection.Own));
        Assert.Equal("fast own", Names(selection.Needed));
        string[] repositories = ["shop/web", "box", "blog/web", "other"];
        Assert.Equal(["shop/web", "box"], repositories.Where(one => selection.Images!.Has(one, [])));
        Assert.Equal(["shop/web"], repositories.Where(selection.Images!.Owns));
    }

    [Fact]
    public void Naming_an_image_of_another_namespace_does_not_bring_it_back()
    {
        string[] repositories = ["shop/web", "public/web", "default/web", "blog/web", "deleted/web"];
        var named = string.Join(' ', repositories.Select(one => $"gossip.internal/{one}:1"));
        JsonObject[] documents = [.. Documents, Object("StatefulSet/shop/db", $$""" "spec": {"images": "{{named}}"} """)];

        foreach (var scope in (RestoreScope[])[new(["shop"], null, [], []), new([], "store", [], [])])
            Assert.Equal(repositories[..3], repositories.Where(one => scope.Select(documents)!.Images!.Has(one, ["shop", "deleted"])));
    }

    [Fact]
    public void A_persistent_volume_goes_with_the_claim_that_it_names()
    {
        JsonObject[] documents =
        [
            Object("PersistentVolume//ours", """ "spec": {"claimRef": {"namespace": "shop", "name": "a"} } """),
            Object("PersistentVolume//theirs", """ "spec": {"claimRef": {"namespace": "blog", "name": "b"} } """),
            Object("PersistentVolume//free"),
            Object("PersistentVolumeClaim/shop/a", """ "spec": {"volumeName": "ours"} """),
            Object("PersistentVolumeClaim/shop/b", """ "spec": {"volumeName": "theirs"} """),
            Object("PersistentVolumeClaim/shop/c", """ "spec": {"volumeName": "free"} """),
        ];

        Assert.Equal("ours", Names(new RestoreScope(["shop"], null, [], []).Select(documents)!.Needed));
        Assert.Equal("free theirs", Names(new RestoreScope([], null, [], ["shop"]).Select(documents)!.Own));
    }

    [Fact]
    public void Only_a_restore_of_the_application_follows_it_into_another_namespace()
    {
        JsonObject[] documents = [.. Documents, Object("Deployment/blog/web", labels: """ "gossip.dev/inventory-namespace": "shop" """)];

        Assert.Equal("fast own", Names(new RestoreScope(["shop"], null, [], []).Select(documents)!.Needed));
        Assert.Equal("blog fast login own shared shop web", Names(new RestoreScope([], "store", [], []).Select(documents)!.Needed));
    }

    [Fact]
    public void A_restore_of_a_volume_replaces_no_namespace() =>
        Assert.Equal("blog shop", Names(new RestoreScope([], null, ["shop/shared"], []).Select(Documents)!.Needed));

    [Fact]
    public void An_application_replaces_only_its_own_objects_in_its_namespace()
    {
        var selection = new RestoreScope([], "store", [], []).Select(Documents)!;

        Assert.Equal("data-db-0 db gossip.compose.store", Names(selection.Own));
        Assert.Equal("fast login own shared shop", Names(selection.Needed));
        Assert.Null(new RestoreScope(["blog"], "store", [], []).Select(Documents));
    }

    [Fact]
    public void A_namespace_that_cannot_be_restored_can_be_left_out() =>
        Assert.Equal("admin blog data fast login own slow web", Names(new RestoreScope([], null, [], ["shop"]).Select(Documents)!.Own));

    [Fact]
    public void An_excluded_namespace_keeps_its_tags_and_must_be_in_the_backup()
    {
        var images = new RestoreScope([], null, [], ["shop"]).Select(Documents)!.Images!;

        Assert.Equal((false, true, true), (images.Owns("shop/web"), images.Owns("blog/web"), images.Has("tool", [])));
        Assert.False(images.Has("shop/web", []));
        Assert.Throws<CliFailure>(() => new RestoreScope([], null, [], ["shpo"]).Select(Documents));
    }

    [Theory, InlineData("shop", true), InlineData("blog", false), InlineData("deleted", false)]
    public void A_backup_serves_a_namespace_that_is_whole_in_it(string name, bool serves)
    {
        var scope = new RestoreScope([name], null, [], []);
        var index = new BackupIndex { MissingVolumes = ["blog/data"] };

        Assert.Equal(serves, RepositoryRestore.Covers(scope, scope.Select(Documents), index, hasLostImages: false));
    }

    [Fact]
    public void The_latest_backup_is_not_a_damaged_one_but_may_lack_what_a_namespace_kept_out()
    {
        StoredBackup[] all =
        [
            Backup(1, BackupState.Complete), Backup(2, BackupState.Incomplete) with { OnlySkips = true },
            Backup(3, BackupState.Incomplete), Backup(4, BackupState.Damaged) with { OnlySkips = true },
        ];
        List<string> warnings = [];

        Assert.Equal("2", BackupChoice.Of(all, BackupChoice.Latest, "a", warnings.Add).Id);
        Assert.Contains("up to 4", Assert.Single(warnings));

        static StoredBackup Backup(int day, BackupState state) =>
            new($"{day}", "a", DateTimeOffset.UnixEpoch.AddDays(day), state, 0, 0, "", []);
    }

    [Fact]
    public void A_volume_is_left_out_by_the_option_or_by_the_label_of_its_claim_or_namespace()
    {
        const string Label = """ "velero.io/exclude-from-backup": "true" """;
        JsonObject[] documents =
        [
            Object("Namespace//a", labels: Label), Object("PersistentVolumeClaim/a/one"),
            Object("PersistentVolumeClaim/b/one", labels: Label),
            Object("PersistentVolumeClaim/b/two", labels: Label.Replace("true", "false")), Object("PersistentVolumeClaim/b/three"),
            Object("PersistentVolumeClaim/c/one"), Object("PersistentVolumeClaim/cc/one"),
        ];

        var excluded = BackupScope.Excluded(documents, new VolumeExclusions(["b/three", "c/*"]));

        Assert.Equal(["a/one", "b/one", "b/three", "c/one"], excluded.Keys);
    }

    static string Names(IEnumerable<JsonObject> documents) =>
        string.Join(' ', documents.Select(one => BackupScope.NameOf(one).Name).Order(StringComparer.Ordinal));

    static JsonObject Object(string path, string fields = "\"spec\": {}", string labels = "") =>
        path.Split('/') is [var kind, var space, var name]
            ? JsonNode.Parse($$"""
                {"apiVersion": "v1", "kind": "{{kind}}", {{fields}},
                 "metadata": {"name": "{{name}}", "namespace": "{{space}}", "labels": { {{labels}} } } }
                """)!.AsObject()
            : throw new ArgumentException(path);
}
