using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary><c>gossip volume</c> and <c>gossip drain --move-volumes</c>, with pods that write all the time.</summary>
[SystemTest]
public sealed class VolumeTests
{
    /// <summary>As root the first claim is an image. The other has no size, so it is a directory.</summary>
    const string Claims = """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 32Mi}}}
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: logs}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: "0"}}}
        ---

        """;

    /// <summary>It counts on in both volumes. While the file <c>slow</c> exists, it ignores SIGTERM.</summary>
    static string Job(string name, string script = Counter) => $$$"""
        apiVersion: batch/v1
        kind: Job
        metadata: {name: {{{name}}} }
        spec:
          backoffLimit: 1
          template:
            spec:
              runtimeClassName: process
              restartPolicy: Never
              terminationGracePeriodSeconds: 120
              nodeSelector: {disk: ssd}
              volumes: [{name: data, persistentVolumeClaim: {claimName: data}}, {name: logs, persistentVolumeClaim: {claimName: logs}}]
              containers:
              - name: main
                command: [sh, -c, 'cd $GOSSIP_ROOT/; {{{script}}}']
                volumeMounts: [{name: data, mountPath: /data}, {name: logs, mountPath: /logs}]
        """;

    const string Counter = """
        trap stop=1 TERM; echo >>logs/starts; n=$(cat data/count | wc -l); until [ "$stop" ] && [ ! -s logs/slow ]; do
        """ + " n=$((n+1)); echo $n >>data/count; echo $n >>logs/count; sleep 0.1; done; exit 1";

    [Fact]
    public async Task Volumes_are_filled_listed_moved_and_drained_and_no_write_is_lost()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(3, i => i < 2 ? ["--label", "disk=ssd"] : []);
        using var kubectl = new Kubectl(cluster[2].Api.BaseAddress!);
        var user = new User(cluster, kubectl);
        await kubectl.OkAsync("create -f -", Claims);
        Assert.Equal("Pending", (string?)(await user.ListAsync())[0]!["status"]);
        await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "seed"), "sown");
        await user.OkAsync("volume", "cp", Path.Combine(cluster.Folder, "seed"), "data:/in/", "--node", "node-1");
        await kubectl.OkAsync("create -f -", Job("done", "test -s data/in/seed"));
        await kubectl.OkAsync("wait job done --for=condition=Complete --timeout=55s");
        await kubectl.OkAsync("create -f -", Job("writer"));
        await user.UntilStartedAsync(1, "node-1");
        await LocalCluster.UntilAsync("the list has the volume's use and its pod", async () =>
            Regex.IsMatch(await user.OkAsync("volume", "list"), @"default +data +Bound +32Mi +\d\S* +node-1 +- +writer-"));

        Assert.Contains("needs label disk=ssd", (await user.RunAsync("volume", "move", "data", "node-3")).Error);
        Assert.Equal(
            "volume/data moved from node-1 to node-2\nvolume/logs moved from node-1 to node-2\n",
            await user.OkAsync("volume", "move", "logs", "node-2"));
        await user.UntilStartedAsync(2, "node-2");
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(cluster[0].Setup.Data, "claims", "default")));

        // The source is killed while it waits for the pod to stop.
        await user.OkAsync("volume", "cp", Path.Combine(cluster.Folder, "seed"), "logs:slow");
        using (var move = TestProcess.Start(GossipProgram.With("volume", "move", "data", "node-1", "--server", user.Server))!)
        {
            await LocalCluster.UntilAsync("the pod stops", async () => (await kubectl.OkAsync("get pods -o yaml")).Contains("VolumeHeld"));
            await cluster[1].KillAsync();
            await move.WaitForExitAsync();
            Assert.Equal(1, move.ExitCode);
        }
        var down = (await user.ListAsync())[0]!;
        Assert.Equal(("node-2", null), ((string?)down["node"], (long?)down["used"]));
        File.Delete(Directory.GetFiles(Path.Combine(cluster[1].Setup.Data, "claims"), "slow", SearchOption.AllDirectories).Single());
        await cluster.RestartAsync(1);
        await user.UntilStartedAsync(3, "node-2");

        var drained = JsonNode.Parse(await user.OkAsync("drain", "node-2", "--move-volumes", "--json"))!["volumes"]!.AsArray();
        Assert.Equal(["moved node-1", "moved node-1"], drained.Select(volume => $"{volume!["state"]} {volume["node"]}"));
        await user.UntilStartedAsync(4, "node-1");
        Assert.Contains("no other node can take it", (await user.RunAsync("drain", "node-1", "--move-volumes")).Error);
        Assert.Contains("volume/data -n default stays on node-1", await user.OkAsync("drain", "node-1", "--stop-first"));

        var copy = Path.Combine(cluster.Folder, "copy");
        await user.OkAsync("volume", "cp", "default/data:/", copy);
        var counted = await File.ReadAllLinesAsync(Path.Combine(copy, "count"));
        Assert.Equal(Enumerable.Range(1, counted.Length).Select(n => $"{n}"), counted);
        Assert.Equal(counted, await user.ReadAsync("logs:count"));
        Assert.Equal("sown", await File.ReadAllTextAsync(Path.Combine(copy, "in", "seed")));
    }

    [Fact]
    public async Task Neither_a_move_nor_a_drain_deletes_the_files_of_an_emptyDir_unasked()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(3);
        using var kubectl = new Kubectl(cluster[2].Api.BaseAddress!);
        var user = new User(cluster, kubectl);
        await kubectl.OkAsync("cordon node-2 node-3");
        await kubectl.OkAsync("create -f -", Claims + """
            apiVersion: v1
            kind: Pod
            metadata: {name: db}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              containers:
              - name: main
                command: [sh, -c, 'touch $GOSSIP_ROOT/used/file; echo written; exec sleep 1000']
                volumeMounts: [{name: logs, mountPath: /logs}, {name: used, mountPath: /used}, {name: unused, mountPath: /unused}]
              volumes: [{name: logs, persistentVolumeClaim: {claimName: logs}}, {name: used, emptyDir: {}}, {name: unused, emptyDir: {}}]
            """);
        await LocalCluster.UntilAsync("the file is there", async () => $"{await kubectl.RunAsync("logs db")}".Contains("written"));
        await kubectl.OkAsync("uncordon node-2");

        const string Cause = "pod/db -n default has files in the emptyDir used\n";
        Assert.Contains(Cause, (await user.RunAsync("drain", "node-1", "--move-volumes")).Error);
        Assert.Contains(Cause, (await user.RunAsync("volume", "move", "logs", "node-2")).Error);
        await user.OkAsync("volume", "move", "logs", "node-2", "--delete-emptydir-data");
    }

    [Fact]
    public async Task The_claim_for_a_path_of_a_node_moves_only_when_it_is_named()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        var user = new User(cluster, kubectl);
        await kubectl.OkAsync("cordon node-2");
        await kubectl.OkAsync("create -f -", Claims + """
            apiVersion: v1
            kind: Pod
            metadata: {name: db}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              containers: [{name: main, command: [sleep, "1000"], volumeMounts: [{name: data, mountPath: /data}]}]
              volumes: [{name: data, persistentVolumeClaim: {claimName: data}}, {name: path, persistentVolumeClaim: {claimName: logs}}]
            """);
        // As Compose marks the claim that it makes for such a path.
        await kubectl.OkAsync("annotate pvc logs gossip.dev/bind-mount=true");
        await kubectl.OkAsync("wait --for=condition=Ready pod/db --timeout=60s");
        await kubectl.OkAsync("uncordon node-2");

        const string Remedy = "then run 'gossip volume move default/logs NODE'";
        Assert.Contains(Remedy, (await user.RunAsync("drain", "node-1", "--move-volumes")).Error);
        Assert.Contains(Remedy, (await user.RunAsync("volume", "move", "data", "node-2")).Error);
        var named = await user.RunAsync("volume", "move", "default/logs", "node-2");

        Assert.True(named.ExitCode == 0, named.Error);
        Assert.Contains("Its pods now use that path on node node-2", named.Error);
    }

    sealed class User(LocalCluster cluster, Kubectl kubectl)
    {
        /// <summary>Of the last node, which has no volume if there are others.</summary>
        public string Server => cluster.Nodes[^1].Api.BaseAddress!.ToString();

        public Task<GossipOutcome> RunAsync(params string[] words) => GossipProgram.RunAsync([.. words, "--server", Server]);

        public async Task<string> OkAsync(params string[] words)
        {
            var outcome = await RunAsync(words);
            Assert.True(outcome.ExitCode == 0, outcome.Error);
            return outcome.Output;
        }

        public async Task<JsonNode> ListAsync() => JsonNode.Parse(await OkAsync("volume", "list", "--json"))!;

        public async Task<string[]> ReadAsync(string file)
        {
            var copy = Path.Combine(cluster.Folder, "read");
            return (await RunAsync("volume", "cp", file, copy)).ExitCode == 0 ? await File.ReadAllLinesAsync(copy) : [];
        }

        public async Task UntilStartedAsync(int times, string node)
        {
            var claims = Path.Combine(cluster.Folder, node, "claims", "default");
            await LocalCluster.UntilAsync($"the writer has started {times} times, and runs on {node}", async () =>
                Directory.Exists(claims) && Directory.GetFiles(claims, "starts", SearchOption.AllDirectories) is [var starts]
                && new FileInfo(starts).Length == times
                && await kubectl.OkAsync("get pods --field-selector=status.phase=Running -o jsonpath={..nodeName}") == node);
        }
    }
}
