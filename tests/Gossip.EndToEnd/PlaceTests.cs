using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>Real processes that take two seconds to end write into their claim when they begin and end.</summary>
[SystemTest]
public sealed class PlaceTests
{
    static string Writer(string kind, string name, string annotations) => $$"""
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: { name: {{name}} }
        spec: { accessModes: [ReadWriteOnce] }
        ---
        apiVersion: apps/v1
        kind: {{kind}}
        metadata: { name: {{name}} }
        spec:
          selector: { matchLabels: { app: {{name}} } }
          {{(kind == "StatefulSet" ? "serviceName: none" : "")}}
          template:
            metadata: { labels: { app: {{name}} }, annotations: { {{annotations}} } }
            spec:
              runtimeClassName: process
              volumes: [{ name: data, persistentVolumeClaim: { claimName: {{name}} } }]
              containers:
              - name: main
                volumeMounts: [{ name: data, mountPath: /data }]
                command: [sh, -c]
                args: ["cd $GOSSIP_ROOT/data; trap 'sleep 2; echo end >> lives; exit' TERM; echo begin >> lives; sleep 1000 & wait"]
        ---

        """;

    [Fact]
    public async Task A_deleted_pod_of_a_StatefulSet_and_a_restarted_singleton_end_before_their_successors_begin()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(1);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        await kubectl.OkAsync("create -f -", Writer("StatefulSet", "db", "") + Writer("Deployment", "one", "gossip.dev/singleton: 'true'"));
        await UntilWrittenAsync(lines: 1);
        await kubectl.OkAsync("delete pod db-0 --wait=false");
        await kubectl.OkAsync("rollout restart deploy/one");
        await UntilWrittenAsync(lines: 3);
        Assert.All(Lives(), lines => Assert.Equal(["begin", "end", "begin"], lines));

        Task UntilWrittenAsync(int lines) =>
            LocalCluster.UntilAsync($"both have {lines} lines", () => Task.FromResult(Lives().Count(its => its.Length >= lines) == 2));
        IEnumerable<string[]> Lives() => Path.Combine(cluster[0].Setup.Data, "claims") is var claims && Directory.Exists(claims)
            ? Directory.GetFiles(claims, "lives", SearchOption.AllDirectories).Select(File.ReadAllLines)
            : [];
    }
}
