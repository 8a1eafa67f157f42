using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>Plain kubectl against real nodes: any of them will do, and all tell the same.</summary>
[SystemTest]
public sealed class KubectlTests
{
    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata:
          name: web
          annotations: {example.com/owner: "somebody"}
        spec:
          replicas: 3
          futureField: {kept: true}
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 1
              containers:
              - name: sleep
                command: ["sleep", "3600"]
                ports: [{containerPort: 8080}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec:
          selector: {app: web}
          ports: [{port: 80, targetPort: 8080}]
        """;

    [Fact]
    public async Task What_one_node_is_told_every_node_does_and_shows()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(3);
        using var first = new Kubectl(cluster[0].Api.BaseAddress!);
        using var last = new Kubectl(cluster[2].Api.BaseAddress!);

        Assert.Contains("deployment.apps/web created", await first.OkAsync("create --validate=warn -f -", Web), StringComparison.Ordinal);
        await LocalCluster.UntilAsync("three pods run and are endpoints", async () =>
            Lines(await last.OkAsync("get pods --no-headers")).Count(line => line.Contains("1/1", StringComparison.Ordinal)) == 3
            && (await last.OkAsync("get endpoints web -o jsonpath={.subsets[*].addresses[*].ip}"))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries).Length == 3);

        var wide = await last.OkAsync("get pods,nodes,svc -o wide");
        Assert.Equal(
            3, Lines(wide).Count(
                line => line.StartsWith("node/node-", StringComparison.Ordinal) && line.Contains(" Ready ", StringComparison.Ordinal)));
        Assert.Contains("service/web", wide, StringComparison.Ordinal);
        Assert.Equal("true", await last.OkAsync("get deploy web -o jsonpath={.spec.futureField.kept}"));
        Assert.Contains("example.com/owner: somebody", await last.OkAsync("get deploy web -o yaml"), StringComparison.Ordinal);

        await last.OkAsync("delete deploy,svc web");
        await LocalCluster.UntilAsync(
            "nothing is left", async () => (await first.OkAsync("get pods,deploy,svc -o name")).Trim() == "service/kubernetes");
    }

    static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
