using System.Text.Json.Nodes;
using Gossip.Fixtures;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>A restore writes everything or, if the file has a problem, nothing. The backup is one that b0fb3bb wrote.</summary>
public sealed class RestoreVerbTests : IDisposable
{
    /// <summary>Creating the backup's NetworkPolicy warns, because this node has no pod network.</summary>
    const string OnlyPolicyWarning = @"\A(gossip: warning: policies are not enforced.*\n)?\z";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-restore-");
    readonly JsonNode backup = JsonNode.Parse(File.ReadAllText(DataFixture.Original("format-3/backup.json")))!;

    public RestoreVerbTests()
    {
        File.WriteAllText(KeyFile, DataFixture.Key);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(KeyFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    string KeyFile => Path.Combine(folder.FullName, "key");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_backup_without_a_format_version_restores_twice_and_a_new_one_has_the_version()
    {
        await using var node = await ServedNode.StartAsync();
        var count = backup["items"]!.AsArray().Count;
        Assert.StartsWith($"{count} objects can be restored", (await RestoreAsync(node, $"{backup}", "--dry-run")).Output);
        Assert.Empty(await node.StoredAsync());

        foreach (var _ in Enumerable.Range(0, 2))
        {
            var run = await RestoreAsync(node, $"{backup}");
            Assert.Matches(OnlyPolicyWarning, run.Error);
            Assert.Equal((0, count), (run.ExitCode, run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length));
        }
        var secret = await node.GetAsync("api/v1/namespaces/shop/secrets/password");
        Assert.Equal("Y29ycmVjdCBob3JzZQ==", (string?)secret["data"]!["password"]);
        Assert.Equal(1, (int)(await node.GetAsync("apis/example.com/v1/namespaces/shop/widgets/small"))["spec"]!["size"]!);

        var again = Path.Combine(folder.FullName, "again.json");
        await node.RunAsync("backup", "--to", again, "--key-file", KeyFile);
        var written = JsonNode.Parse(File.ReadAllText(again))!;
        Assert.Equal((1, count), ((int)written["formatVersion"]!, written["items"]!.AsArray().Count));
        Assert.Matches(OnlyPolicyWarning, (await RestoreAsync(node, $"{written}")).Error);
    }

    [Theory, InlineData("release-0.2.0"), InlineData("release-0.3.0"), InlineData("release-0.4.0"), InlineData("release-0.5.0")]
    [InlineData("release-0.6.0")]
    public async Task A_backup_of_format_1_that_a_later_release_wrote_restores(string fixture)
    {
        var stored = JsonNode.Parse(File.ReadAllText(DataFixture.Original($"{fixture}/backup.json")))!;
        Assert.Equal(1, (int)stored["formatVersion"]!);
        await using var node = await ServedNode.StartAsync();

        var run = await RestoreAsync(node, $"{stored}");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal(stored["items"]!.AsArray().Count, run.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);
        var secret = await node.GetAsync("api/v1/namespaces/shop/secrets/password");
        Assert.Equal("Y29ycmVjdCBob3JzZQ==", (string?)secret["data"]!["password"]);
        Assert.Equal(3, (int)(await node.GetAsync("apis/apps/v1/namespaces/shop/deployments/web"))["spec"]!["replicas"]!);
        Assert.Equal(1, (int)(await node.GetAsync("apis/example.com/v1/namespaces/shop/widgets/small"))["spec"]!["size"]!);
    }

    [Fact]
    public async Task A_clusters_own_backup_restores_with_jobs_long_text_and_kinds_of_older_versions()
    {
        static string Definition(string kind, string version) => $$$$"""
            {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "{{{{kind}}}}s.example.com"},
             "spec": {"group": "example.com", "scope": "Cluster", "names": {"kind": "X{{{{kind}}}}", "plural": "{{{{kind}}}}s"},
              "versions": [{"name": "{{{{version}}}}", "served": true, "storage": true,
               "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}} }]} },
            {"apiVersion": "example.com/{{{{version}}}}", "kind": "X{{{{kind}}}}", "metadata": {"name": "a-{{{{kind}}}}"}, "status": 7}
            """;
        var items = $$$$"""
            {"apiVersion": "v1", "kind": "List", "items": [{{{{Definition("grant", "v1beta1")}}}}, {{{{Definition("route", "v1")}}}},
             {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "xml"}, "data": {"a": "{{{{new string('<', 1_000_000)}}}}"}},
             {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "job"}, "spec": {"suspend": true,
              "template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "c", "image": "i"}]} } } }]}
            """;
        await using var node = await ServedNode.StartAsync();
        Assert.Equal(0, (await RestoreAsync(node, items)).ExitCode);
        var file = Path.Combine(folder.FullName, "own.json");

        await node.RunAsync("backup", "--to", file, "--key-file", KeyFile);
        var again = await RestoreAsync(node, File.ReadAllText(file));

        Assert.True(again.ExitCode == 0, again.Error);
        Assert.Equal(7, (int)(await node.GetAsync("apis/example.com/v1/routes/a-route"))["status"]!);
        Assert.All((string[])["a-grant", "a-route", "xml", "job"], name => Assert.Contains(name, again.Output, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Objects_that_break_the_rules_and_policies_of_their_backup_are_restored_with_warnings()
    {
        const string Items = """
            {"apiVersion": "v1", "kind": "List", "items": [
             {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicyBinding", "metadata": {"name": "b"},
              "spec": {"policyName": "p", "validationActions": ["Deny"]}},
             {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy", "metadata": {"name": "p"}, "spec": {
              "matchConstraints": {"resourceRules": [
               {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["CREATE"], "resources": ["*"]}]},
              "validations": [{"expression": "false"}, {"expression": "1 +"}]}},
             {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "things.example.com"},
              "spec": {"group": "example.com", "scope": "Cluster", "names": {"kind": "Thing", "plural": "things"}, "versions": [
               {"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object",
                "x-kubernetes-validations": [{"rule": "false"}, {"rule": "self.nope"}]}}}]}},
             {"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": "first"}}]}
            """;
        await using var node = await ServedNode.StartAsync();

        var intoEmpty = await RestoreAsync(node, Items);
        var underPolicy = await RestoreAsync(node, Items.Replace("first", "second", StringComparison.Ordinal));

        Assert.True(intoEmpty.ExitCode == 0, intoEmpty.Error);
        Assert.Contains("not enforced: Thing first is invalid", intoEmpty.Error, StringComparison.Ordinal);
        Assert.True(underPolicy.ExitCode == 0, underPolicy.Error);
        Assert.Contains("with binding 'b': failed expression: false", underPolicy.Error, StringComparison.Ordinal);
        Assert.Equal(2, (await node.GetAsync("apis/example.com/v1/things"))["items"]!.AsArray().Count);
    }

    [Fact]
    public async Task A_restored_volume_is_bound_to_its_claim_again_and_a_released_one_stays_released()
    {
        const string OldUid = "00000000-0000-0001-0000-000000000002";
        await using var node = await ServedNode.StartAsync();

        var run = await RestoreAsync(node, $$"""
            { "apiVersion": "v1", "kind": "List", "items": [{{Volume("bound")}}, {{Volume("released")}},
              { "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": { "name": "data", "namespace": "default" },
                "spec": { "volumeName": "bound", "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "1Gi" } } } }] }
            """);

        Assert.True(run.ExitCode == 0, run.Error);
        await ServedNode.UntilAsync(async () =>
            (string?)(await node.GetAsync("api/v1/namespaces/default/persistentvolumeclaims/data"))["status"]!["phase"] == "Bound");
        Assert.Equal(OldUid, (string?)(await node.GetAsync("api/v1/persistentvolumes/released"))["spec"]!["claimRef"]!["uid"]);

        static string Volume(string name) => $$"""
            { "apiVersion": "v1", "kind": "PersistentVolume", "metadata": { "name": "{{name}}" },
              "spec": { "capacity": { "storage": "1Gi" }, "accessModes": ["ReadWriteOnce"], "hostPath": { "path": "/srv/{{name}}" },
                "claimRef": { "namespace": "default", "name": "data", "uid": "{{OldUid}}" } } }
            """;
    }

    [Fact]
    public async Task A_backup_restores_into_the_cluster_that_it_came_from()
    {
        using var data = new DataFixture("format-3/node");
        await using var node = await ServedNode.StartAsync(data);
        var run = await RestoreAsync(node, $"{backup}");
        Assert.True(run.ExitCode == 0, run.Error);

        backup["items"]!.AsArray().Single(item => (string?)item!["kind"] == "PriorityClass")!["value"] = 7;
        await AssertRejectedAsync(node, $"{backup}", "cannot be changed");
    }

    [Theory]
    [InlineData("""{"apiVersion":"future.dev/v1","kind":"Gadget","metadata":{"name":"a"}}""", "has no kind Gadget")]
    [InlineData("""{"apiVersion":"v1","kind":"Gadget","metadata":{"name":"a"}}""", "has no kind Gadget")]
    [InlineData("""{"apiVersion":"v1","kind":"ConfigMap"}""", "needs an apiVersion, a kind and a metadata.name")]
    [InlineData("""{"apiVersion":"v1","kind":7,"metadata":[]}""", "needs an apiVersion, a kind and a metadata.name")]
    [InlineData("7", "is not an object")]
    [InlineData("""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"../A b","namespace":"shop"}}""", "metadata.name")]
    [InlineData("""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"nowhere"}}""", "namespace nowhere is neither")]
    [InlineData("""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"settings","namespace":"shop"}}""", "in the backup twice")]
    [InlineData("""{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a","namespace":"shop"}}""", "spec")]
    [InlineData("""{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"a","labels":{"a":"b c"}}}""", "metadata.labels")]
    [InlineData("""{"apiVersion":"gossip.dev/v1","kind":"SealedSecret","metadata":{"name":"a"},"sealed":"AAAA"}""", "is damaged")]
    [InlineData("""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"frozen"},"data":{"a":"2"}}""", "immutable")]
    [InlineData(
        """{"apiVersion":"v1","kind":"Service","metadata":{"name":"a"},"spec":{"type":"NodePort","ports":[{"port":1,"nodePort":30001}]}}""",
        "node port 30001 is taken by default/taken")]
    public async Task A_bad_last_item_changes_nothing(string item, string problem)
    {
        await using var node = await ServedNode.StartAsync();
        await node.Client.PostAsync("api/v1/namespaces/default/configmaps",
            JsonNode.Parse("""{"metadata":{"name":"frozen"},"immutable":true,"data":{"a":"1"}}""")!, default);
        await node.Client.PostAsync("api/v1/namespaces/default/services",
            JsonNode.Parse("""{"metadata":{"name":"taken"},"spec":{"type":"NodePort","ports":[{"port":1,"nodePort":30001}]}}""")!, default);
        backup["items"]!.AsArray().Add(JsonNode.Parse(item));
        await AssertRejectedAsync(node, $"{backup}", problem);
    }

    [Theory]
    [InlineData("3", "has backup format 3")]
    [InlineData("2", "its hostApps are missing")]
    [InlineData("0", "formatVersion is not a positive whole number")]
    [InlineData("\"two\"", "formatVersion is not a positive whole number")]
    public async Task A_newer_or_invalid_format_version_changes_nothing(string version, string problem)
    {
        await using var node = await ServedNode.StartAsync();
        backup["formatVersion"] = JsonNode.Parse(version);
        await AssertRejectedAsync(node, $"{backup}", problem);
    }

    [Fact]
    public async Task A_truncated_or_malformed_file_changes_nothing()
    {
        await using var node = await ServedNode.StartAsync();
        foreach (var text in (string[])[$"{backup}"[..^40], "", "[]", """{"items":[{"kind":"a","kind":"b"}]}"""])
            await AssertRejectedAsync(node, text, "as a backup");
    }

    [Fact]
    public async Task Rights_and_levels_that_would_return_are_named_beforehand()
    {
        await using var node = await ServedNode.StartAsync();
        var loose = Backup("privileged", """["get", "delete"]""", """, {"kind": "User", "name": "bob"}""");
        var strict = Backup("baseline", """["get"]""", "");
        Assert.Equal("", (await RestoreAsync(node, loose)).Error);
        Assert.Equal("", (await RestoreAsync(node, strict)).Error);

        var dry = await RestoreAsync(node, loose, "--dry-run", "--json");

        string[] expected =
        [
            "restoring Namespace/shop changes pod-security.kubernetes.io/enforce from baseline to privileged",
            "restoring Role/shop/staff allows delete on secrets, pods/log",
            "restoring RoleBinding/shop/staff grants Role staff to User bob",
        ];
        Assert.Equal(expected, JsonNode.Parse(dry.Output)!["returningAccess"]!.AsArray().Select(one => $"{one}"));
        Assert.All(expected, warning => Assert.Contains(warning, dry.Error, StringComparison.Ordinal));
        Assert.Equal(dry.Error, (await RestoreAsync(node, loose)).Error);

        static string Backup(string level, string verbs, string others) => $$"""
            {"apiVersion": "v1", "kind": "List", "items": [
              {"apiVersion": "v1", "kind": "Namespace",
               "metadata": {"name": "shop", "labels": {"pod-security.kubernetes.io/enforce": "{{level}}"} } },
              {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "staff", "namespace": "shop"},
               "rules": [{"apiGroups": [""], "resources": ["secrets", "pods/log"], "verbs": {{verbs}} }]},
              {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": {"name": "staff", "namespace": "shop"},
               "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "staff"},
               "subjects": [{"kind": "User", "name": "ann"}{{others}}]}]}
            """;
    }

    [Fact]
    public async Task A_Compose_directory_on_a_new_node_does_not_wait_for_files_that_no_backup_file_has()
    {
        const string Claim = "api/v1/namespaces/default/persistentvolumeclaims/site";
        const string Backup = """
            {"apiVersion": "v1", "kind": "List", "items": [
              {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
               "metadata": {"name": "site",
                 "annotations": {"volume.kubernetes.io/selected-node": "old", "gossip.dev/copied": "f1 files:1 html"} },
               "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"} } } },
              {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
               "spec": {"replicas": 0, "selector": {"matchLabels": {"app": "web"} }, "template": {
                 "metadata": {"labels": {"app": "web"}, "annotations": {"gossip.dev/fill-from": "v0 files:1 html"} },
                 "spec": {"containers": [{"name": "web", "image": "web"}],
                   "volumes": [{"name": "v0", "persistentVolumeClaim": {"claimName": "site"} }]} } } }]}
            """;
        await using var node = await ServedNode.StartAsync();
        var successor = $"old={(await node.GetAsync("api/v1/nodes"))["items"]![0]!["metadata"]!["name"]}";

        await AssertRestoredAsync("empty - html");
        await node.Client.PatchAsync(Claim, JsonNode.Parse("""{"metadata":{"annotations":{"gossip.dev/copied":"f2 - html"}}}""")!, default);
        await AssertRestoredAsync("f2 - html");

        async Task AssertRestoredAsync(string record)
        {
            var run = await RestoreAsync(node, Backup, "--node", successor);
            Assert.True(run.ExitCode == 0, run.Error);
            var deployment = await node.GetAsync("apis/apps/v1/namespaces/default/deployments/web");
            Assert.DoesNotContain("files:1", $"{deployment}", StringComparison.Ordinal);
            Assert.Equal(record, (string?)(await node.GetAsync(Claim))["metadata"]!["annotations"]!["gossip.dev/copied"]);
        }
    }

    async Task AssertRejectedAsync(ServedNode node, string text, string problem)
    {
        var before = await node.StoredAsync();
        var run = await RestoreAsync(node, text);
        Assert.True(run.Error.Contains(problem, StringComparison.Ordinal), run.Error);
        Assert.Contains("nothing was changed", run.Error, StringComparison.OrdinalIgnoreCase);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.Equal(before, await node.StoredAsync());
    }

    Task<VerbRun> RestoreAsync(ServedNode node, string text, params string[] more)
    {
        var file = Path.Combine(folder.FullName, "backup.json");
        File.WriteAllText(file, text);
        return node.RunAsync(["restore", "--from", file, "--key-file", KeyFile, .. more]);
    }
}
