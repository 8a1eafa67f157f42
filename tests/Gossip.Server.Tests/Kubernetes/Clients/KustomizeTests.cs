using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary><c>kubectl apply -k</c>: one base, and an overlay for production.</summary>
[SystemTest]
public sealed class KustomizeTests
{
    static readonly (string File, string Text)[] Files =
    [
        ("base/kustomization.yaml", """
            resources: [web.yaml]
            configMapGenerator:
            - name: settings
              literals: [colour=blue]
            """),
        ("base/web.yaml", """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web}
            spec:
              replicas: 1
              selector: {matchLabels: {app: web}}
              template:
                metadata: {labels: {app: web}}
                spec:
                  containers:
                  - name: main
                    image: nginx
                    envFrom: [{configMapRef: {name: settings}}]
            """),
        ("production/kustomization.yaml", """
            bases: [../base]
            namePrefix: live-
            images: [{name: nginx, newTag: "1.27"}]
            patchesStrategicMerge: [more.yaml]
            configMapGenerator:
            - name: settings
              behavior: merge
              literals: [colour=red]
            """),
        ("production/more.yaml", """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: web}
            spec: {replicas: 3}
            """),
    ];

    [Theory]
    [InlineData("kubectl-1.20")]
    [InlineData("kubectl-1.32")]
    [InlineData("kubectl-1.35")]
    public async Task An_overlay_is_applied_over_its_base_and_again_without_a_change(string program)
    {
        if (program != "kubectl-1.32") FullRun.Require(FullRun.SecondVersion);
        Assert.SkipUnless(Kubectl.Has(program), $"{program} is not on the PATH: .ci/clients fetches it");
        await using var served = await ServedCluster.StartAsync(new FakeCluster().WithNode("n1", "containers"));
        using var kubectl = new Kubectl(served.Http.BaseAddress!, program);
        foreach (var (file, text) in Files)
        {
            var path = Path.Combine(kubectl.Folder, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllTextAsync(path, text);
        }
        var overlay = Path.Combine(kubectl.Folder, "production");
        Assert.Contains("deployment.apps/live-web created", await kubectl.OkAsync($"apply -k {overlay}"), StringComparison.Ordinal);
        Assert.Equal("3/nginx:1.27", await kubectl.OkAsync(
            "get deployment live-web -o jsonpath={.spec.replicas}/{.spec.template.spec.containers[0].image}"));
        var settings = await kubectl.OkAsync("get deployment live-web -o jsonpath={..configMapRef.name}");
        Assert.StartsWith("live-settings-", settings, StringComparison.Ordinal);
        Assert.Equal("red", await kubectl.OkAsync($"get configmap {settings} -o jsonpath={{.data.colour}}"));

        const string Versions = "get configmaps,deployments -o jsonpath={.items[*].metadata.resourceVersion}";
        var before = await kubectl.OkAsync(Versions);
        var again = await kubectl.OkAsync($"apply -k {overlay}");
        Assert.Equal(before, await kubectl.OkAsync(Versions));
        // This version writes "labels: {}", which Kubernetes drops too. So it always sends a patch, and reports one.
        if (program == "kubectl-1.20") again = again.Replace($"{settings} configured", "", StringComparison.Ordinal);
        Assert.DoesNotContain("configured", again, StringComparison.Ordinal);
    }
}
