using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd;

/// <summary>Two volumes that Velero's label excludes: one by its claim, and one by its namespace.</summary>
[SystemTest]
[Costly("DrainTests")]
public sealed class ExcludeLabelTests
{
    const string Manifests = """
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop, labels: {velero.io/exclude-from-backup: "true"}}
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data, namespace: shop}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Mi}}}
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data, labels: {velero.io/exclude-from-backup: "true"}}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Mi}}}
        """;

    [Fact]
    public async Task A_backup_names_them_and_the_option_saves_them()
    {
        Assert.SkipWhen(BackupTools.Obstacle is not null, BackupTools.Obstacle ?? "");
        await using var cluster = await LocalCluster.StartAsync(1);
        await GossipProgram.MakeKeyAsync(PathOf("password"));
        await File.WriteAllTextAsync(PathOf("app.yaml"), Manifests);
        await RunAsync("apply", "-f", PathOf("app.yaml"));
        foreach (var space in (string[])["default", "shop"])
            await RunAsync("volume", "cp", "-n", space, "--node", cluster[0].Name, PathOf("app.yaml"), "data:/");
        await RunAsync("backup", "--schedule", "@yearly", "--repository", PathOf("repository"), "--password-file", PathOf("password"));

        var without = await RunAsync("backup", "--json");
        Assert.Equal(0, VolumesIn(without));
        Assert.Contains("--ignore-exclude-label includes it", without.Error);
        Assert.All([without.Output, without.Error], text =>
        {
            Assert.Matches("default/data.*its claim has the label", text);
            Assert.Matches("shop/data.*its namespace has the label", text);
        });
        Assert.Equal(1, VolumesIn(await RunAsync("backup", "--json", "--ignore-exclude-label", "--exclude-volume", "shop/*")));

        // A later change of the schedule keeps the option.
        await RunAsync("backup", "--schedule", "@yearly", "--ignore-exclude-label");
        await RunAsync("backup", "--schedule", "off");
        Assert.Equal(2, VolumesIn(await RunAsync("backup", "--json")));
        Assert.Equal(
            2, VolumesIn(await RunAsync("backup", "--json", "--repository", PathOf("other"), "--password-file", PathOf("password"))));

        await RunAsync("backup", "--schedule", "off", "--ignore-exclude-label=false");
        Assert.Equal(0, VolumesIn(await RunAsync("backup", "--json")));

        string PathOf(string name) => Path.Combine(cluster.Folder, name);

        static int VolumesIn(GossipOutcome backup) => JsonNode.Parse(backup.Output)!["volumes"]!.AsArray().Count;

        async Task<GossipOutcome> RunAsync(params string[] words)
        {
            var outcome = await GossipProgram.RunAsync([.. words, "--server", $"{cluster[0].Api.BaseAddress}"]);
            Assert.True(outcome.ExitCode == 0, outcome.Error);
            return outcome;
        }
    }
}
