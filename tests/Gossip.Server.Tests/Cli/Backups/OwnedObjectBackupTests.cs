using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Fixtures;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Tests.Backups;

/// <summary>What an operator has made is saved, and comes back with its owners, managed fields and status.</summary>
public sealed class OwnedObjectBackupTests : IAsyncLifetime
{
    const string Core = "api/v1/namespaces/default", Database = "apis/example.com/v1/namespaces/default/nodes/db";
    const string Secret = $"{Core}/secrets/password";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-owned-");
    ServedNode source = null!;
    string owner = "";

    string KeyFile => Path.Combine(folder.FullName, "key");

    string BackupPath => Path.Combine(folder.FullName, "backup.json");

    public async ValueTask InitializeAsync()
    {
        File.WriteAllText(KeyFile, DataFixture.Key);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(KeyFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        source = await ServedNode.StartAsync();
        // The kind is named like a built-in one that backups leave out.
        await PostAsync("apis/apiextensions.k8s.io/v1/customresourcedefinitions", """
            {"metadata": {"name": "nodes.example.com"}, "spec": {"group": "example.com", "scope": "Namespaced",
             "names": {"kind": "Node", "plural": "nodes"}, "versions": [{"name": "v1", "served": true, "storage": true,
              "subresources": {"status": {}},
              "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}
            """);
        owner = ReferenceTo(await ApplyAsync(source, Database, """{"spec": {"size": 1}}"""));
        await source.Client.PatchAsync($"{Database}/status", Json("""{"status": {"id": "x7", "observedGeneration": 5}}"""), default);
        await ApplyAsync(
            source, Secret, $$$"""{"metadata": {"ownerReferences": [{{{owner}}}]}, "data": {"a": "YQ==", "hidden": "Yg=="}}""");
    }

    public async ValueTask DisposeAsync()
    {
        await source.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("""{"apiVersion":"gossip.dev/v1","kind":"SealedSecret","sealed":"x"}""")]
    [InlineData("""[{"apiVersion":"v1","kind":"Secret","metadata":{"namespace":"default","name":"password"}},1]""")]
    public async Task A_users_field_is_not_taken_for_the_details_of_a_backup(string value)
    {
        await PostAsync($"{Core}/configmaps", $$$"""{"metadata": {"name": "odd", "details": {{{value}}} }}""");
        await BackUpAsync();
        await using var target = await ServedNode.StartAsync(configure: options => options.Name = "other");

        await RestoreAsync(target);

        Assert.True(JsonNode.DeepEquals(Json(value), (await target.GetAsync($"{Core}/configmaps/odd")).Below("metadata", "details")));
        Assert.NotNull((await target.GetAsync(Secret)).Below("metadata", "ownerReferences"));
    }

    [Fact]
    public async Task An_orphaned_pod_comes_back_as_a_bare_one()
    {
        const string Sets = "apis/apps/v1/namespaces/default/statefulsets", Pod = $"{Core}/pods/web-0";
        await PostAsync(Sets, """
            {"metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": {"a": "b"}},
             "template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "web"}]}}}}
            """);
        await ServedNode.UntilAsync(async () => await source.Client.FindAsync(Pod, default) is not null);
        await source.Client.DeleteAsync($"{Sets}/web?propagationPolicy=Orphan", default);
        await ServedNode.UntilAsync(async () => await source.Client.FindAsync($"{Sets}/web", default) is null);
        await BackUpAsync();
        await using var target = await ServedNode.StartAsync(configure: options => options.Name = "other");

        await RestoreAsync(target);

        Assert.Equal("b", (await target.GetAsync(Pod)).Below("metadata", "labels", "a").AsText());
    }

    [Fact]
    public async Task An_owner_whose_server_does_not_run_yet_does_not_end_the_restore()
    {
        await PostAsync("apis/apiregistration.k8s.io/v1/apiservices", """
            {"metadata": {"name": "v1.late.example.com"}, "spec": {"group": "late.example.com", "version": "v1", "versionPriority": 1,
             "groupPriorityMinimum": 1, "insecureSkipTLSVerify": true, "service": {"namespace": "default", "name": "late"}}}
            """);
        await PostAsync($"{Core}/configmaps", """
            {"metadata": {"name": "owned",
             "ownerReferences": [{"apiVersion": "late.example.com/v1", "kind": "Late", "name": "a", "uid": "1"}]}}
            """);
        await BackUpAsync();
        await using var target = await ServedNode.StartAsync(configure: options => options.Name = "other");

        Assert.Contains("restored without its owner Late a", (await RestoreAsync(target)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_operators_objects_come_back_under_the_new_uid_of_their_owner()
    {
        await BackUpAsync();
        await using var target = await ServedNode.StartAsync(configure: options => options.Name = "other");

        Assert.Equal("", (await RestoreAsync(target)).Error);

        var (database, secret) = (await target.GetAsync(Database), await target.GetAsync(Secret));
        Assert.NotEqual(owner, ReferenceTo(database));
        Assert.True(JsonNode.DeepEquals(Json($"[{ReferenceTo(database)}]"), secret.Below("metadata", "ownerReferences")), $"{secret}");
        Assert.Equal("""{"id":"x7","observedGeneration":0}""", database["status"]!.ToJsonString());
        var applied = await ApplyAsync(target, Secret, """{"data": {"a": "YQ=="}}""");
        Assert.Equal("""{"a":"YQ=="}""", applied["data"]!.ToJsonString());
        Assert.Null(applied.Below("metadata", "ownerReferences"));
    }

    [Fact]
    public async Task What_was_collected_with_its_owner_is_restored_and_is_collected_with_it_again()
    {
        await BackUpAsync();
        await DeleteOwnerAsync();

        await RestoreAsync(source);

        Assert.Equal(ReferenceTo(await source.GetAsync(Database)), OwnerOf(await source.GetAsync(Secret)));
        await DeleteOwnerAsync();

        async Task DeleteOwnerAsync()
        {
            await source.Client.DeleteAsync(Database, default);
            await ServedNode.UntilAsync(async () => await source.Client.FindAsync(Secret, default) is null);
        }
    }

    [Fact]
    public async Task A_restore_leaves_a_live_status_and_an_unchanged_dependent_alone()
    {
        await BackUpAsync();
        await source.Client.PatchAsync($"{Database}/status", Json("""{"status": {"id": "newer"}}"""), default);
        var secret = await source.GetAsync(Secret);

        await RestoreAsync(source);

        Assert.Equal("newer", (await source.GetAsync(Database)).Below("status", "id").AsText());
        Assert.Equal($"{secret}", $"{await source.GetAsync(Secret)}");
    }

    [Fact]
    public async Task The_items_have_nothing_that_an_older_release_would_restore_wrongly_and_a_Secrets_keys_stay_encrypted()
    {
        var backup = await BackUpAsync();

        Assert.Equal(1, (int)backup["formatVersion"]!);
        var items = ClusterBackup.Of(backup.AsObject(), ClusterKey.Read(KeyFile, KeyFile)).Documents;
        Assert.All(items, item => Assert.Empty(item["metadata"]!.AsObject().Select(field => field.Key).Except(["name", "namespace"])));
        Assert.DoesNotContain("hidden", $"{backup}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_object_whose_owner_is_missing_is_restored_without_it()
    {
        var backup = await BackUpAsync();
        backup["items"]!.AsArray().RemoveAll(item => item.Below("kind").AsText() == "Node");
        File.WriteAllText(BackupPath, $"{backup}");
        await using var target = await ServedNode.StartAsync();

        var run = await RestoreAsync(target);

        Assert.Contains("Secret/default/password is restored without its owner Node db", run.Error, StringComparison.Ordinal);
        Assert.Null((await target.GetAsync(Secret)).Below("metadata", "ownerReferences"));
    }

    [Fact]
    public async Task A_dependent_that_cannot_be_changed_does_not_stop_the_restore()
    {
        await BackUpAsync();
        await source.Client.PatchAsync(Secret, Json("""{"immutable": true, "data": {"a": "Yw=="}}"""), default);

        Assert.Contains("keeps its own Secret/default/password", (await RestoreAsync(source)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_has_the_claims_that_a_set_owns_and_the_node_that_a_pod_names()
    {
        const string Spec = """ "containers": [{"name": "c", "image": "i"}] """;
        var set = await PostAsync("apis/apps/v1/namespaces/default/statefulsets", $$"""
            {"metadata": {"name": "a"}, "spec": {"replicas": 0, "selector": {"matchLabels": {"app": "a"} },
             "template": {"metadata": {"labels": {"app": "a"} }, "spec": { {{Spec}} } } } }
            """);
        await PostAsync($"{Core}/persistentvolumeclaims", $$"""
            {"metadata": {"name": "data", "ownerReferences": [{{ReferenceTo(set)}}]},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"} } } }
            """);
        await PostAsync($"{Core}/pods", $$"""{"metadata": {"name": "pinned"}, "spec": {"nodeName": "home", {{Spec}} } }""");

        var items = (await BackUpAsync())["items"]!.AsArray();

        Assert.Single(items, item => item.Text("kind") == "PersistentVolumeClaim");
        Assert.Equal("home", Assert.Single(items, item => item.Text("kind") == "Pod").Below("spec", "nodeName").AsText());
    }

    [Fact]
    public async Task Only_what_the_cluster_derives_is_left_out()
    {
        const string Template = """{"metadata": {"labels": {"app": "a"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}""";
        const string Apps = "apis/apps/v1/namespaces/default";
        var owned = $$"""{"name": "a", "ownerReferences": [{{owner}}]}""";
        foreach (var plural in (string[])["deployments", "statefulsets"])
            await PostAsync($"{Apps}/{plural}", $$"""
                {"metadata": {{owned}}, "spec": {"selector": {"matchLabels": {"app": "a"} }, "template": {{Template}} } }
                """);
        await PostAsync($"{Core}/services", $$"""{"metadata": {{owned}}, "spec": {"selector": {"app": "a"}, "ports": [{"port": 1}]} }""");
        var pod = await PostAsync($"{Core}/pods", $$"""{"metadata": {{owned}}, "spec": {{Json(Template)["spec"]}} }""");
        await PostAsync($"{Core}/configmaps", $$"""{"metadata": {"name": "lock", "ownerReferences": [{{ReferenceTo(pod)}}]} }""");
        await PostAsync($"{Core}/services", """{"metadata": {"name": "b"}, "spec": {"ports": [{"port": 1}]}}""");
        await PostAsync($"{Core}/endpoints", """{"metadata": {"name": "b"}, "subsets": [{"addresses": [{"ip": "192.0.2.1"}]}]}""");

        var backup = await BackUpAsync();

        string[] expected =
        [
            "CustomResourceDefinition nodes.example.com", "Deployment a", "Endpoints b", "Node db", "Pod a", "SealedSecret password",
            "Service a", "Service b", "ServiceAccount default", "StatefulSet a",
        ];
        var saved = backup["items"]!.AsArray().Select(item => $"{item!["kind"]} {item["metadata"]!["name"]}");
        Assert.Equal(expected, saved.Order(StringComparer.Ordinal));
        await using var target = await ServedNode.StartAsync(configure: options => options.Name = "other");
        Assert.Equal("", (await RestoreAsync(target)).Error);
        foreach (var path in (string[])[$"{Apps}/deployments/a", $"{Apps}/statefulsets/a", $"{Core}/services/a", $"{Core}/pods/a"])
            Assert.Equal(ReferenceTo(await target.GetAsync(Database)), OwnerOf(await target.GetAsync(path)));
    }

    [Theory]
    [InlineData("example.com/v1", "Node", "[]", false)]
    [InlineData("example.com/v1", "Node", """[{"type": "Complete", "status": "True"}]""", true)]
    [InlineData("batch/v1", "CronJob", "[]", true)]
    public void A_Job_that_has_ended_or_is_a_CronJobs_is_left_out(string apiVersion, string kind, string conditions, bool isLeftOut)
    {
        var job = Json($$"""
            {"metadata": {"ownerReferences": [{"apiVersion": "{{apiVersion}}", "kind": "{{kind}}", "controller": true}]},
             "status": {"conditions": {{conditions}} } }
            """);

        Assert.Equal(isLeftOut, DerivedObjects.Includes(job.AsObject(), "batch/v1", "Job"));
    }

    static JsonNode Json(string text) => JsonNode.Parse(text)!;

    static string OwnerOf(JsonNode dependent) => dependent.Below("metadata", "ownerReferences")![0]!.ToJsonString();

    static string ReferenceTo(JsonNode root) => Kubernetes.Kinds.Showing.ShownObject.OwnerReference(
        $"{root["apiVersion"]}", $"{root["kind"]}", $"{root["metadata"]!["name"]}", $"{root["metadata"]!["uid"]}").ToJsonString();

    Task<JsonNode> PostAsync(string path, string body) => source.Client.PostAsync(path, Json(body), default);

    static async Task<JsonNode> ApplyAsync(ServedNode node, string path, string body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Patch, $"{path}?fieldManager=operator");
        request.Content = new StringContent(body, Encoding.UTF8, "application/apply-patch+yaml");
        using var response = await node.Client.SendAsync(request, default);
        return await NodeClient.ReadAsync(response, default);
    }

    async Task<JsonNode> BackUpAsync()
    {
        var run = await source.RunAsync("backup", "--to", BackupPath, "--key-file", KeyFile);
        Assert.True(run.ExitCode == 0, run.Error);
        return Json(File.ReadAllText(BackupPath));
    }

    async Task<VerbRun> RestoreAsync(ServedNode node)
    {
        var run = await node.RunAsync("restore", "--from", BackupPath, "--key-file", KeyFile);
        Assert.True(run.ExitCode == 0, run.Error);
        return run;
    }
}
