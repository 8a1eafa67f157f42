using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd;

/// <summary>Two applications on one node, each with a ConfigMap and a volume.</summary>
[SystemTest]
[Costly("RestoreVerbTests")]
public sealed class PartialRestoreTests
{
    LocalCluster cluster = null!;

    [Fact]
    public async Task A_deleted_namespace_comes_back_alone_and_a_damaged_backup_changes_nothing()
    {
        Assert.SkipWhen(BackupTools.Obstacle is not null, BackupTools.Obstacle ?? "");
        await using var started = cluster = await LocalCluster.StartAsync(1);
        await GossipProgram.MakeKeyAsync(PathOf("password"));
        await DeployAsync("shop", "one");
        await DeployAsync("blog", "one");
        await RunAsync(0, "backup", "--schedule", "@yearly", "--repository", PathOf("repository"), "--password-file", PathOf("password"),
            "--exclude-volume", "blog/data");
        var first = JsonNode.Parse(await RunAsync(0, "backup", "--json"))!;
        Assert.Equal("shop/data", (string?)Assert.Single(first["volumes"]!.AsArray())!["claim"]);

        await DeployAsync("blog", "two");
        (await cluster[0].Api.DeleteAsync("api/v1/namespaces/shop")).EnsureSuccessStatusCode();
        await LocalCluster.UntilAsync(
            "the namespace is gone", async () => !(await cluster[0].Api.GetAsync("api/v1/namespaces/shop")).IsSuccessStatusCode);
        await RunAsync(0, "backup");
        Assert.Contains($"backup {first["id"]}", await RunAsync(0, "restore", "--namespace", "shop"));
        Assert.Equal(("one one", "two two"), (await VersionsAsync("shop"), await VersionsAsync("blog")));

        await DeployAsync("shop", "three");
        var pack = new DirectoryInfo(PathOf("repository/data")).GetFiles("*", SearchOption.AllDirectories).MaxBy(file => file.Length)!;
        pack.IsReadOnly = false;
        using (var file = File.OpenHandle(pack.FullName, access: FileAccess.Write)) RandomAccess.Write(file, new byte[100], 50_000);
        Assert.Contains("nothing was changed", await RunAsync(1, "restore", "--application", "shop", "--existing-volumes", "replace"));
        Assert.Equal("three three", await VersionsAsync("shop"));
        Assert.Equal(["damaged", "complete"], JsonNode.Parse(await RunAsync(0, "backup", "list", "--json"))!.AsArray()
            .Select(backup => (string?)backup!["status"]));
        Assert.Contains($"backup {first["id"]} is damaged",
            (await cluster[0].GetAsync("api/v1/namespaces/kube-system/configmaps/gossip-backup-status")).ToJsonString());

        await RunAsync(1, "backup", "--verify", "--backup", $"{first["id"]}");
        await RunAsync(0, "backup");
        Assert.Contains("restored on trial", await RunAsync(0, "backup", "--verify"));

        await DeployAsync("shop", "four");
        await RunAsync(0, "restore", "--volume", "shop/data", "--existing-volumes", "replace");
        Assert.Equal("four three", await VersionsAsync("shop"));
        // Compose's record of what it has copied there describes the files.
        var claim = await cluster[0].GetAsync("api/v1/namespaces/shop/persistentvolumeclaims/data");
        Assert.Equal("three", (string?)claim["metadata"]!["annotations"]!["gossip.dev/copied"]);
    }

    string PathOf(string name) => Path.Combine(cluster.Folder, name);

    async Task DeployAsync(string name, string version)
    {
        await File.WriteAllTextAsync(PathOf("app.yaml"), $$"""
            ---
            {apiVersion: v1, kind: Namespace, metadata: {name: {{name}} } }
            ---
            {apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: {{name}} }, data: {version: {{version}} } }
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata:
              name: data
              namespace: {{name}}
              annotations:
                volume.kubernetes.io/selected-node: {{cluster[0].Name}}
                gossip.dev/reclaim-policy: Delete
                gossip.dev/copied: {{version}}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi} } }
            """);
        await RunAsync(0, "apply", "-f", PathOf("app.yaml"), "--name", name, "--namespace", name);
        // Random, so that it is in the repository's largest file.
        await File.WriteAllTextAsync(PathOf("table"), $"{version} {RandomNumberGenerator.GetHexString(400_000)}");
        await RunAsync(0, "volume", "cp", PathOf("table"), $"{name}/data:/table");
    }

    /// <summary>Of the ConfigMap and of the volume.</summary>
    async Task<string> VersionsAsync(string name)
    {
        await RunAsync(0, "volume", "cp", $"{name}/data:/table", PathOf("table"));
        var settings = await cluster[0].GetAsync($"api/v1/namespaces/{name}/configmaps/settings");
        return $"{settings["data"]!["version"]} {(await File.ReadAllTextAsync(PathOf("table"))).Split(' ')[0]}";
    }

    /// <returns>The output, or the errors of a command that is to fail.</returns>
    async Task<string> RunAsync(int exitCode, params string[] words)
    {
        var run = await GossipProgram.RunAsync([.. words, "--server", $"{cluster[0].Api.BaseAddress}"]);
        Assert.True(run.ExitCode == exitCode, $"{string.Join(' ', words)} exited with {run.ExitCode}: {run.Error}");
        return exitCode == 0 ? run.Output : run.Error;
    }
}
