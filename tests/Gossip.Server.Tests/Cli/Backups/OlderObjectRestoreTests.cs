using System.Text.Json.Nodes;
using Gossip.Fixtures;

namespace Gossip.Cli.Tests.Backups;

/// <summary>A cluster can hold what it would no longer accept. Its backup must restore all the same.</summary>
public sealed class OlderObjectRestoreTests : IAsyncLifetime
{
    const string Shop = "api/v1/namespaces/shop", Deployments = "apis/apps/v1/namespaces/shop/deployments";
    const string Definitions = "apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    const string Widgets = "apis/example.com/v1/namespaces/shop/widgets", Jobs = "apis/batch/v1/namespaces/shop/jobs";

    const string Agent = """
        {"metadata": {"name": "agent"}, "spec": {"selector": {"matchLabels": {"a": "b"}},
         "template": {"metadata": {"labels": {"a": "b"}}, "spec": {"hostPID": true, "containers": [{"name": "c", "image": "i"}]}}}}
        """;

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-older-");
    ServedNode source = null!;

    string BackupPath => Path.Combine(folder.FullName, "backup.json");

    public async ValueTask InitializeAsync()
    {
        source = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => new ScriptedContainers()));
        await PostAsync("api/v1/namespaces", """{"metadata": {"name": "shop"}}""");
    }

    public async ValueTask DisposeAsync()
    {
        await source.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_workload_older_than_its_Pod_Security_label_is_restored_with_a_warning()
    {
        await BackUpAgentUnderBaselineAsync();
        await using var target = await ServedNode.StartAsync();

        Assert.Contains("not enforced: Deployment agent violates PodSecurity", await RestoreAsync(target), StringComparison.Ordinal);

        Assert.NotNull(await target.Client.FindAsync($"{Deployments}/agent", default));
        var another = await target.Client.TryPostAsync(Deployments, JsonNode.Parse(Agent.Replace("agent", "other"))!, default);
        Assert.Equal(System.Net.HttpStatusCode.Forbidden, another?.Code);
    }

    [Fact]
    public async Task A_label_that_was_tightened_after_the_backup_is_enforced()
    {
        await BackUpAgentUnderBaselineAsync();
        await using var target = await ServedNode.StartAsync();
        await target.Client.PostAsync("api/v1/namespaces", JsonNode.Parse("""{"metadata": {"name": "shop"}}""")!, default);
        await EnforceAsync(target, "restricted");

        var restore = await target.RunAsync("restore", "--from", BackupPath);

        Assert.Equal(2, restore.ExitCode);
        Assert.Contains("violates PodSecurity", restore.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_custom_resource_older_than_its_schema_is_restored_with_a_warning()
    {
        await PostAsync(Definitions, $$"""
            {"metadata": {"name": "widgets.example.com"}, "spec": {"group": "example.com", "scope": "Namespaced",
             "names": {"kind": "Widget", "plural": "widgets"}, "versions": {{VersionsWith(maximum: 9)}} } }
            """);
        await PostAsync(Widgets, """{"metadata": {"name": "old"}, "size": 7}""");
        await PatchAsync($"{Definitions}/widgets.example.com", $$"""{"spec": {"versions": {{VersionsWith(maximum: 5)}} } }""");
        await BackUpAsync();
        await using var target = await ServedNode.StartAsync();

        Assert.Contains("not enforced: Widget old is invalid: size", await RestoreAsync(target), StringComparison.Ordinal);

        Assert.Equal(7, (int)(await target.GetAsync($"{Widgets}/old"))["size"]!);
        Assert.NotNull(await target.Client.TryPostAsync(Widgets, JsonNode.Parse("""{"metadata": {"name": "new"}, "size": 7}""")!, default));

        static string VersionsWith(int maximum) => $$"""
            [{"name": "v1", "served": true, "storage": true,
              "schema": {"openAPIV3Schema": {"type": "object", "properties": {"size": {"type": "integer", "maximum": {{maximum}} } } } } }]
            """;
    }

    [Fact]
    public async Task A_Job_that_was_made_anew_stays()
    {
        const string Job = """
            {"metadata": {"name": "migrate"},
             "spec": {"suspend": true, "template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "c", "image": "v1"}]}}}}
            """;
        await PostAsync(Jobs, Job);
        await BackUpAsync();
        await source.Client.DeleteAsync($"{Jobs}/migrate?propagationPolicy=Background", default);
        await ServedNode.UntilAsync(async () => await source.Client.FindAsync($"{Jobs}/migrate", default) is null);
        await PostAsync(Jobs, Job.Replace("v1", "v2"));

        Assert.Contains("keeps its own Job/shop/migrate", await RestoreAsync(source), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_and_its_restore_warn_of_a_rollout_that_is_stuck()
    {
        const string Warning = "Deployment/shop/agent was saved during a rollout";
        await PostAsync(Deployments, Agent.Replace("\"hostPID\": true, ", ""));
        await UntilStatusAsync("availableReplicas", 1);
        Assert.DoesNotContain(Warning, await BackUpAsync(), StringComparison.Ordinal);
        await PatchAsync($"{Deployments}/agent", """{"spec": {"template": {"spec": {"nodeSelector": {"no": "node"}}}}}""");
        await UntilStatusAsync("replicas", 2);

        Assert.Contains(Warning, await BackUpAsync(), StringComparison.Ordinal);
        Assert.Contains(Warning, await RestoreAsync(source), StringComparison.Ordinal);

        Task UntilStatusAsync(string field, int count) =>
            ServedNode.UntilAsync(async () => (int?)(await source.GetAsync($"{Deployments}/agent"))["status"]?[field] == count);
    }

    async Task BackUpAgentUnderBaselineAsync()
    {
        await EnforceAsync(source, "privileged");
        await PostAsync(Deployments, Agent);
        await EnforceAsync(source, "baseline");
        await BackUpAsync();
    }

    static Task<JsonNode> EnforceAsync(ServedNode node, string level)
    {
        var patch = JsonNode.Parse($$"""{"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "{{level}}"} } }""")!;
        return node.Client.PatchAsync(Shop, patch, default, warns: false);
    }

    Task<JsonNode> PostAsync(string path, string body) => source.Client.PostAsync(path, JsonNode.Parse(body)!, default);

    Task<JsonNode> PatchAsync(string path, string body) => source.Client.PatchAsync(path, JsonNode.Parse(body)!, default, warns: false);

    /// <returns>Its warnings.</returns>
    async Task<string> BackUpAsync()
    {
        File.Delete(BackupPath);
        var backup = await source.RunAsync("backup", "--to", BackupPath, "--plain");
        Assert.True(backup.ExitCode == 0, backup.Error);
        return backup.Error;
    }

    /// <returns>Its warnings.</returns>
    async Task<string> RestoreAsync(ServedNode node)
    {
        var restore = await node.RunAsync("restore", "--from", BackupPath);
        Assert.True(restore.ExitCode == 0, restore.Error);
        return restore.Error;
    }
}
