using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary><c>gossip apply</c> as people use it, without a cluster and with one.</summary>
public class ApplyTests
{
    const string Shop = """
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop}
        ---
        apiVersion: v1
        kind: Secret
        metadata: {name: key, namespace: shop}
        stringData: {word: open}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: idle, namespace: shop}
        spec: {selector: {app: idle}, ports: [{port: 80}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: idle, namespace: shop}
        spec:
          replicas: 2
          selector: {matchLabels: {app: idle}}
          template:
            metadata: {labels: {app: idle}}
            spec:
              runtimeClassName: process
              containers: [{name: main, command: [sleep, "1000"]}]
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: bare}
        spec:
          runtimeClassName: process
          containers: [{name: main, command: [sleep, "1000"]}]
        """;

    const string Widgets = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.shop.example}
        spec:
          group: shop.example
          scope: Namespaced
          names: {kind: Widget, plural: widgets}
          versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
        """;

    [SystemTest]
    [Fact]
    public async Task A_backup_shows_no_Secret_and_restored_to_another_cluster_wants_the_same_there()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var one = await LocalCluster.StartAsync(1);
        await using var other = await LocalCluster.StartAsync(1);
        var (manifest, backup, again) =
            (Path.Combine(one.Folder, "all.yaml"), Path.Combine(one.Folder, "backup.json"), Path.Combine(one.Folder, "again.json"));
        await File.WriteAllTextAsync(manifest, Shop);
        await RunAsync("apply", "-f", manifest, "--server", ServerOf(one));
        await LocalCluster.UntilAsync("its pods run", async () => (await one[0].GetAsync("api/v1/pods"))["items"]!.AsArray().Count == 3);
        using var kubectl = new Kubectl(one[0].Api.BaseAddress!);
        await kubectl.OkAsync("apply -f -", "apiVersion: v1\nkind: Secret\nmetadata: {name: applied}\ndata: {word: b3Blbg==}");
        await kubectl.OkAsync("create -f -", Widgets);
        await kubectl.OkAsync("create -f -", "apiVersion: shop.example/v1\nkind: Widget\nmetadata: {name: small}");
        await RunAsync("backup", "--to", backup, "--key-file", one[0].Setup.KeyFile, "--server", ServerOf(one));
        Assert.DoesNotContain("b3Blbg", await File.ReadAllTextAsync(backup), StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(backup));

        string[] restore = ["restore", "--from", backup, "--server", ServerOf(other), "--key-file"];
        Assert.Contains("encrypted with another key", (await GossipProgram.RunAsync([.. restore, other[0].Setup.KeyFile])).Error);
        Assert.Empty((await other[0].GetAsync("api/v1/pods"))["items"]!.AsArray());
        Assert.Contains("small created", (await RunAsync([.. restore, one[0].Setup.KeyFile])).Output);
        File.Delete(backup);
        await RunAsync("backup", "--plain", "--to", backup, "--server", ServerOf(one));
        await RunAsync("backup", "--plain", "--to", again, "--server", ServerOf(other));
        var (first, second) = (await File.ReadAllTextAsync(backup), await File.ReadAllTextAsync(again));
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(first), JsonNode.Parse(second)), $"{first}\n{second}");
        Assert.Contains("\"b3Blbg==\"", await File.ReadAllTextAsync(again), StringComparison.Ordinal);
        await LocalCluster.UntilAsync("the pods run there", async () =>
            (await other[0].GetAsync("api/v1/pods"))["items"]!.AsArray().Count == 3);
    }

    static string ServerOf(LocalCluster cluster) => cluster[0].Api.BaseAddress!.ToString();

    static async Task<GossipOutcome> RunAsync(params string[] words)
    {
        var ran = await GossipProgram.RunAsync(words);
        Assert.True(ran.ExitCode == 0, ran.Error);
        return ran;
    }

    [Theory]
    [InlineData("kind: [", "broken.yaml:2:1")]
    [InlineData(
        "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: [{name: a, image: a, resources: {requests: {cpu: -1}}}]}",
        "cpu")]
    public async Task A_broken_manifest_is_refused_by_the_name_of_its_field(string yaml, string named)
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "broken.yaml");
        await File.WriteAllTextAsync(file, yaml);
        var outcome = await GossipProgram.RunAsync("apply", "-f", file);
        Assert.True(outcome.ExitCode == 2, $"{outcome}");
        Assert.Contains("broken.yaml", outcome.Error);
        Assert.Contains(named, outcome.Error);
        Assert.DoesNotContain("   at ", outcome.Error);
    }

    [Fact]
    public async Task Without_a_node_the_error_says_how_to_start_one()
    {
        var outcome = await GossipProgram.RunAsync("members", "--server", "http://127.0.0.1:1");
        Assert.Equal(1, outcome.ExitCode);
        Assert.Contains("gossip run", outcome.Error);
    }
}

/// <summary>A folder that goes when the test ends.</summary>
sealed class TemporaryFolder : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-e2e-");
    public string Path => folder.FullName;
    public void Dispose() => folder.Delete(recursive: true);
}
