using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>Claims that a node makes on its own disk.</summary>
[SystemTest]
public class ClaimTests
{
    static string Claim(string name, string size, string storageClass = "local") => $$$"""
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: {{{name}}} }
        spec: {storageClassName: {{{storageClass}}}, accessModes: [ReadWriteOnce], resources: {requests: {storage: {{{size}}} }} }
        ---

        """;

    static string Pod(string claim) => $$$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{{claim}}} }
        spec:
          runtimeClassName: process
          terminationGracePeriodSeconds: 0
          volumes: [{name: data, persistentVolumeClaim: {claimName: {{{claim}}} }}]
          containers: [{name: main, command: [sleep, "1000"], volumeMounts: [{name: data, mountPath: /data}]}]
        ---

        """;

    [Fact]
    public async Task A_pod_waits_while_the_files_of_its_claim_are_gone_and_starts_when_the_claim_is_recreated()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(1);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        await kubectl.OkAsync("create -f -", Claim("a", "16Mi") + Pod("a"));
        await kubectl.OkAsync("wait pod a --for=condition=Ready --timeout=55s");
        await kubectl.OkAsync("delete pod a");

        Directory.Delete(Path.Combine(cluster[0].Setup.Data, "claims"), recursive: true);
        await kubectl.OkAsync("create -f -", Pod("a"));
        await LocalCluster.UntilAsync("why names the remedy", async () =>
            (await cluster[0].GetAsync("gossip/v1/why/default/a")).ToJsonString().Contains("describe pvc", StringComparison.Ordinal));
        Assert.Equal("Lost", await kubectl.OkAsync("get pvc a -o jsonpath={.status.phase}"));

        await kubectl.OkAsync("replace --force -f -", Claim("a", "16Mi"));
        await kubectl.OkAsync("wait pod a --for=condition=Ready --timeout=55s");
        Assert.Equal("", await kubectl.OkAsync("get pod a -o jsonpath={.status.reason}"));
    }

    [Fact]
    public async Task Files_of_a_claim_that_was_deleted_while_its_node_was_down_stay_until_their_volume_is_deleted()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(2);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        var selector = $"nodeSelector: {{kubernetes.io/hostname: {cluster[1].Name}}}";
        var pod = Pod("a").Replace("spec:", $"spec:\n  {selector}", StringComparison.Ordinal);
        await kubectl.OkAsync("create -f -", Claim("a", "16Mi") + pod);
        await kubectl.OkAsync("wait pod a --for=condition=Ready --timeout=55s");
        await kubectl.OkAsync("delete pod a");
        var files = Assert.Single(Directory.GetFileSystemEntries(Path.Combine(cluster[1].Setup.Data, "claims", "default")));

        await cluster[1].KillAsync();
        await kubectl.OkAsync("delete pvc a");
        await cluster.RestartAsync(1);
        await LocalCluster.UntilAsync("the volume is listed", async () =>
            (await kubectl.OkAsync("get pv -o jsonpath={.items[*].status.phase}")) == "Released");
        Assert.Matches($"default/a .* {cluster[1].Name} +claims/default/a_", await kubectl.OkAsync("get pv -o wide"));
        Assert.True(Path.Exists(files));

        await kubectl.OkAsync("delete pv --all --timeout=55s");
        Assert.False(Path.Exists(files));
    }

    [Fact]
    public async Task A_claim_is_counted_held_to_its_size_grown_and_reclaimed_as_its_class_says()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists("/dev/loop-control"), "needs root and loop devices");
        await using var cluster = await LocalCluster.StartAsync(1);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        var claims = Path.Combine(cluster[0].Setup.Data, "claims", "default");
        Task<Kubectl.Result> InAsync(string pod, string script) =>
            kubectl.RunAsync($"exec {pod} -- sh -c \"cd $GOSSIP_ROOT/data; {script}\"");
        async Task RunAsync(string manifest)
        {
            await kubectl.OkAsync("create -f -", manifest);
            await kubectl.OkAsync("wait pods --all --for=condition=Ready --timeout=55s");
        }

        await RunAsync("apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {name: kept}\nprovisioner: gossip.dev/local\n"
            + $"reclaimPolicy: Retain\n---\n{Claim("a", "16Mi")}{Pod("a")}");
        await RunAsync(Claim("b", "16Mi", "kept") + Pod("b")); // starts while the other's image is mounted, and must not hold it
        await InAsync("b", "touch mine");
        Assert.Contains("No space left", (await InAsync("a", "touch mine; head -c 20M /dev/zero > big")).Error);

        Assert.Contains("can only grow", (await kubectl.RunAsync("replace -f -", Claim("a", "9Mi"))).Error);
        await kubectl.OkAsync("replace -f -", Claim("a", "64Mi"));
        await kubectl.OkAsync("delete pod a");
        await RunAsync(Pod("a"));
        Assert.Equal("big\nmine\n", (await InAsync("a", "head -c 20M /dev/zero > big && ls")).Out);

        await kubectl.OkAsync("delete pods,pvc --all");
        await RunAsync(Claim("a", "16Mi") + Pod("a") + Claim("b", "16Mi", "kept") + Pod("b"));
        Assert.Equal(("", "mine\n"), ((await InAsync("a", "ls")).Out, (await InAsync("b", "ls")).Out));
        await LocalCluster.UntilAsync("the deleted claim's files are gone", () => Task.FromResult(Directory.GetFiles(claims).Length == 2));

        var whole = await kubectl.OkAsync("get node node-1 -o jsonpath={.status.allocatable.ephemeral-storage}");
        await kubectl.OkAsync("create -f -", Claim("c", whole) + Pod("c"));
        await LocalCluster.UntilAsync("a claim for the whole disk is told that others have a part", async () =>
            (await cluster[0].GetAsync("gossip/v1/why/default/c")).ToJsonString().Contains("too little disk", StringComparison.Ordinal));
    }
}
