using System.Text.Json.Nodes;
using Gossip.Cli.Demo;
using Gossip.EndToEnd.Machines;
using Gossip.Fixtures;
using Gossip.Volumes.Replication;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>The volumes and pods of an earlier release's cluster, from its nodes' data directories and from its restic backup.</summary>
[SystemTest]
public sealed class StoredClusterTests : IAsyncDisposable
{
    static readonly string? Obstacle =
        ReplicaPrograms.Missing() is [_, ..] missing ? $"needs {string.Join(", ", missing)}" : BackupTools.Obstacle;

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-stored-");
    readonly List<DataFixture> fixtures = [];
    readonly List<NodeProcess> nodes = [];

    [Theory, InlineData("0.3.0"), InlineData("0.4.0"), InlineData("0.5.0"), InlineData("0.6.0")]
    public async Task The_data_directories_have_the_volumes_and_the_replica_catches_up(string release)
    {
        Assert.SkipWhen(Obstacle is not null, Obstacle ?? "");

        await StartAsync(("fixture", Open(release, "cluster-fixture")), ("peer", Open(release, "cluster-peer")));

        await AssertContentsAsync();
        if (release != "0.3.0") await AssertSleeperWakesAsync();
        if (release is not ("0.3.0" or "0.4.0")) await AssertMovedPodStaysAsync(release);
    }

    [Theory, InlineData("0.3.0"), InlineData("0.4.0"), InlineData("0.5.0"), InlineData("0.6.0")]
    public async Task The_restic_backup_restores_on_new_nodes(string release)
    {
        Assert.SkipWhen(Obstacle is not null, Obstacle ?? "");
        await StartAsync(("one", PathOf("one")), ("two", PathOf("two")));

        await RunAsync("restore", "--repository", Open(release, "restic"), "--password-file", PathOf("key"));

        await AssertContentsAsync();
        if (release != "0.3.0") await AssertSleeperWakesAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in nodes) await node.DisposeAsync();
        foreach (var node in nodes) await ReplicationFeature.RemoveAllAsync(node.Setup.Data);
        foreach (var fixture in fixtures) fixture.Dispose();
        folder.Delete(recursive: true);
    }

    async Task AssertContentsAsync()
    {
        await LocalCluster.UntilAsync("the volume is mounted, and has two current copies", async () =>
        {
            var claim = await nodes[0].GetAsync("api/v1/namespaces/default/persistentvolumeclaims/replicated");
            var conditions = claim["status"]!["conditions"] as JsonArray ?? [];
            return conditions.Any(condition => $"{condition!["type"]} {condition["status"]}" == "Replicated True")
                && (await GossipProgram.RunAsync("volume", "cp", "replicated:/link", "-", "--server", Server)).ExitCode == 0;
        });
        foreach (var claim in (string[])["local", "replicated"])
        {
            await RunAsync("volume", "cp", $"{claim}:/", PathOf(claim));
            Assert.Equal($"kept in {claim}", await File.ReadAllTextAsync(PathOf($"{claim}/notes/note")));
            Assert.Equal((UnixFileMode)0b110_100_000, new FileInfo(PathOf($"{claim}/notes/note")).UnixFileMode);
            Assert.Equal("notes/note", new FileInfo(PathOf($"{claim}/link")).LinkTarget);
        }

        var secret = await nodes[0].GetAsync("api/v1/namespaces/default/secrets/password");
        Assert.Equal("Y29ycmVjdCBob3JzZQ==", (string?)secret["data"]!["password"]);
        var layer = (await nodes[0].GetAsync("v2/default/app/manifests/v1"))["layers"]![0]!["digest"];
        Assert.Contains("hello\n", await nodes[0].Api.GetStringAsync($"v2/default/app/blobs/{layer}"));

        await RunAsync("backup", "--plain", "--to", PathOf("backup.json"));
        var hostApps = JsonNode.Parse(await File.ReadAllTextAsync(PathOf("backup.json")))!["hostApps"]!.ToJsonString();
        Assert.All((string[])["item-0", "item-199", "leap-day", "\"key\":\"cursor\",\"value\":\"Nw==\""],
            expected => Assert.Contains(expected, hostApps));
    }

    async Task AssertSleeperWakesAsync()
    {
        await LocalCluster.UntilAsync("the service sleeps", async () =>
            (await nodes[0].GetAsync("apis/apps/v1/namespaces/default/deployments/sleeper"))["status"]!["conditions"]!.AsArray()
            .Any(condition => $"{condition!["type"]} {condition["status"]}" == "Asleep True"));

        // The node holds the request for longer than its client here would wait.
        using var client = new HttpClient();
        Assert.Contains("sleeper-", await client.GetStringAsync($"{Server}api/v1/namespaces/default/services/sleeper:80/proxy/"));
    }

    async Task AssertMovedPodStaysAsync(string release)
    {
        var stored = JsonNode.Parse(await File.ReadAllTextAsync(DataFixture.Original($"release-{release}/moved-pod.json")))!;
        var path = $"api/v1/namespaces/default/pods/{stored["name"]}";
        foreach (var node in nodes)
        {
            await LocalCluster.UntilAsync($"{node.Name} shows the moved pod as ready", async () =>
                (bool?)(await node.GetAsync(path))["status"]!["containerStatuses"]?[0]?["ready"] == true);
            var pod = await node.GetAsync(path);
            var move = (await node.GetAsync($"gossip/v1/why/default/{stored["name"]}"))["move"];

            Assert.Equal($"{stored["uid"]} {stored["node"]}", $"{pod["metadata"]!["uid"]} {pod["spec"]!["nodeName"]}");
            Assert.Equal("moved fixture peer", $"{move?["state"]} {move?["from"]} {move?["to"]}");
            Assert.Equal($"{stored["move"]!["why"]}", $"{move!["why"]}");
        }
    }

    string Server => $"{nodes[0].Api.BaseAddress}";

    string PathOf(string name) => Path.Combine(folder.FullName, name);

    string Open(string release, string archive)
    {
        fixtures.Add(new DataFixture($"release-{release}/{archive}.tar.gz"));
        return fixtures[^1].Folder;
    }

    async Task StartAsync(params (string Name, string Data)[] members)
    {
        await File.WriteAllTextAsync(PathOf("key"), DataFixture.Key);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(PathOf("key"), UnixFileMode.UserRead);
        var ports = FreePorts.Take(members.Length);
        foreach (var (index, (name, data)) in members.Index())
        {
            var setup = new NodeSetup(name, data, PathOf("key"), ports[index], ports[0], []) { Profile = "lan" };
            var words = setup.Arguments.Select(word => word == "end-to-end" ? "gossip" : word); // the fixture's cluster name
            nodes.Add(NodeProcess.Launch(setup with { Words = [.. words] }));
        }
        await Task.WhenAll(nodes.Select(node => node.UntilReadyAsync()));
        await LocalCluster.UntilAsync("both nodes are ready, and there are voters", async () =>
            await nodes[0].GetAsync("gossip/v1/members") is var listed && LocalCluster.NoneIsStarting(listed)
            && listed["members"]!.AsArray().Count(member => (string?)member!["state"] == "Alive") == members.Length
            && (await nodes[0].GetAsync("gossip/v1/voters"))["voters"]!.AsArray().Count > 0);
    }

    async Task RunAsync(params string[] words)
    {
        var outcome = await GossipProgram.RunAsync([.. words, "--server", Server]);
        Assert.True(outcome.ExitCode == 0, outcome.Error);
    }
}
