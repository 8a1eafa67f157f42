using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Manifests;

namespace Gossip.EndToEnd.Operators;

/// <summary>Argo CD's application controller and repository server, with a git repository on the same machine.</summary>
[SystemTest]
public sealed class ArgoCdTests
{
    const string Settings = """
        apiVersion: v1
        kind: Namespace
        metadata: {name: argocd}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: argocd-cm, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
        ---
        apiVersion: v1
        kind: Secret
        metadata: {name: argocd-secret, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
        stringData: {server.secretkey: test}
        """;

    [Theory]
    [InlineData("Gossip", false), InlineData("Gossip", true), InlineData("Kubernetes", false), InlineData("Kubernetes", true)]
    public async Task An_application_syncs_stays_unchanged_heals_and_prunes(string server, bool isServerSide)
    {
        OperatorCluster.SkipUnlessInstalled("argocd");
        await using var cluster = new OperatorCluster();
        await cluster.StartAsync(server);
        var manifests = (await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Operators", "workloads.yaml")))
            .Replace("$IMAGE", cluster.Image, StringComparison.Ordinal);
        var revision = await CommitAsync(cluster, manifests.Replace("$RELEASE", "one", StringComparison.Ordinal));
        await StartArgoAsync(cluster, isServerSide);
        await UntilSyncedAsync(cluster, revision);

        // A comparison finds nothing to do, and a sync that is forced changes nothing.
        var before = await VersionsAsync(cluster);
        var operation = (await ApplicationAsync(cluster)).Below("status", "operationState");
        await PatchApplicationAsync(cluster, """{"metadata": {"annotations": {"argocd.argoproj.io/refresh": "hard"}}}""");
        await LocalCluster.UntilAsync("the application is compared again", async () =>
            (await ApplicationAsync(cluster)).Below("metadata", "annotations", "argocd.argoproj.io/refresh") is null);
        Assert.Equal($"{operation}", $"{(await UntilSyncedAsync(cluster, revision)).Below("status", "operationState")}");
        await PatchApplicationAsync(
            cluster, $$"""{"operation": {"sync": {"syncOptions": ["ServerSideApply={{Text(isServerSide)}}"]} } }""");
        await UntilSyncedAsync(cluster, revision);
        Assert.Equal(before, await VersionsAsync(cluster));

        await cluster.RunAsync("kubectl", "scale", "deployment/web", "--replicas=1");
        await cluster.RunAsync("kubectl", "delete", "secret/password");
        await LocalCluster.UntilAsync("the drift is healed", async () => await cluster.RunAsync(
            "kubectl", "get", "deployment/web", "secret/password", "-ojsonpath={.items[0].spec.replicas}") == "2");

        var kept = manifests.Split("---\n").Where(one => !one.Contains("kind: DaemonSet", StringComparison.Ordinal));
        revision = await CommitAsync(cluster, string.Join("---\n", kept).Replace("$RELEASE", "two", StringComparison.Ordinal));
        await PatchApplicationAsync(cluster, """{"metadata": {"annotations": {"argocd.argoproj.io/refresh": "normal"}}}""");
        await UntilSyncedAsync(cluster, revision);
        Assert.Equal("two", $"{(await cluster.GetAsync("thing/thing"))["spec"]!["release"]}");
        Assert.Empty(await cluster.RunAsync("kubectl", "get", "--ignore-not-found", "daemonset/agent"));
    }

    static string Text(bool value) => value ? "true" : "false";

    static async Task StartArgoAsync(OperatorCluster cluster, bool isServerSide)
    {
        await cluster.ApplyAsync(string.Join("\n---\n", Settings, Definition("Application"), Definition("AppProject")));
        await cluster.RunAsync("kubectl", "wait", "--for=condition=Established", "crd", "--all");
        await cluster.ApplyAsync($$"""
            apiVersion: argoproj.io/v1alpha1
            kind: AppProject
            metadata: {name: default, namespace: argocd}
            spec:
              sourceRepos: ["*"]
              destinations: [{server: "*", namespace: "*"}]
              clusterResourceWhitelist: [{group: "*", kind: "*"}]
            ---
            apiVersion: argoproj.io/v1alpha1
            kind: Application
            metadata: {name: shop, namespace: argocd}
            spec:
              project: default
              source: {repoURL: "file://{{cluster.Home}}/repository", path: .}
              destination: {server: "https://kubernetes.default.svc", namespace: default}
              syncPolicy: {automated: {prune: true, selfHeal: true}, syncOptions: [ServerSideApply={{Text(isServerSide)}}]}
            """);
        cluster.Serve("redis", "redis-server", "--bind", "127.0.0.1", "--save", "");
        string[] common = ["ARGOCD_FAKE_IN_CLUSTER=true", "ARGOCD_GPG_ENABLED=false", "argocd", "--redis=127.0.0.1:6379"];
        cluster.Serve("repositories", ["ARGOCD_BINARY_NAME=argocd-repo-server", .. common, "--address=127.0.0.1"]);
        await LocalCluster.UntilAsync("the repository server runs", async () =>
            await cluster.RunAsync("curl", "-fsS", "http://127.0.0.1:8084/healthz") is not null);
        cluster.Serve("controller", [
            "ARGOCD_BINARY_NAME=argocd-application-controller", .. common, "--repo-server=127.0.0.1:8081", "--namespace=argocd",
            "--persist-resource-health", $"--server-side-diff-enabled={Text(isServerSide)}"]);
    }

    /// <summary>Argo CD's package has no definitions, and its controller needs no schema.</summary>
    static string Definition(string kind) => $$"""
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: {{kind.ToLowerInvariant()}}s.argoproj.io}
        spec:
          group: argoproj.io
          scope: Namespaced
          names: {plural: {{kind.ToLowerInvariant()}}s, kind: {{kind}} }
          versions:
          - {name: v1alpha1, served: true, storage: true,
             schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true} } }
        """;

    /// <returns>The commit's hash.</returns>
    static async Task<string> CommitAsync(OperatorCluster cluster, string manifests)
    {
        await File.WriteAllTextAsync($"{Directory.CreateDirectory($"{cluster.Home}/repository").FullName}/all.yaml", manifests);
        return (await cluster.RunAsync("sh", "-ec", """
            cd repository; git init -q; git add .
            git -c user.name=test -c user.email=test@example.com commit -qm Deploy; git rev-parse HEAD
            """)).Trim();
    }

    static Task<JsonNode> ApplicationAsync(OperatorCluster cluster) => cluster.GetAsync("application/shop", "--namespace=argocd");

    static Task<string> PatchApplicationAsync(OperatorCluster cluster, string patch) =>
        cluster.RunAsync("kubectl", "patch", "application/shop", "--namespace=argocd", "--type=merge", "-p", patch);

    static async Task<JsonNode> UntilSyncedAsync(OperatorCluster cluster, string revision)
    {
        JsonNode application = new JsonObject();
        await LocalCluster.UntilAsync("the application is synced and healthy", async () =>
        {
            application = await ApplicationAsync(cluster);
            var status = application["status"];
            var state = $"{status.Below("sync", "revision")} {status.Below("sync", "status")} {status.Below("health", "status")} "
                + $"{status.Below("operationState", "phase")}{application["operation"]}{status.Below("conditions")}";
            if (state == $"{revision} Synced Healthy Succeeded") return true;
            throw new CommandFailed($"{status?.ToJsonString()}\n{await cluster.RunAsync("kubectl", "get", "deployments,pods")}");
        });
        return application;
    }

    /// <summary>Controllers go on writing a status, so an object with a generation is judged by that.</summary>
    static async Task<string[]> VersionsAsync(OperatorCluster cluster) =>
    [
        .. from item in (await cluster.GetAsync("-f", "repository/all.yaml"))["items"]!.AsArray()
           let field = item["status"] is null || item.Below("metadata", "generation") is null ? "resourceVersion" : "generation"
           select $"{item["kind"]} {item.Below("metadata", field)}",
    ];
}
