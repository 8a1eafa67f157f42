using System.Diagnostics;
using Gossip.Core.Tables;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>The chart that <c>helm create</c> makes, through its life: Helm 3 patches, Helm 4 applies on the server.</summary>
[SystemTest]
public class HelmTests
{
    /// <summary>Nothing listens in the pods of these nodes.</summary>
    const string Values = "--set livenessProbe=null,autoscaling.enabled=true,ingress.enabled=true,"
        + "readinessProbe.httpGet=null,readinessProbe.exec.command[0]=ready,readinessProbe.periodSeconds=1";

    const string Definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: shelves.shop.example}
        spec:
          group: shop.example
          scope: Namespaced
          names: {kind: Shelf, plural: shelves}
          versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
        """;

    const string Hooked = """
        apiVersion: shop.example/v1
        kind: Shelf
        metadata: {name: top}
        ---
        apiVersion: batch/v1
        kind: Job
        metadata: {name: migrate, annotations: {helm.sh/hook: "pre-install,pre-upgrade"}}
        spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: "tool:1"}]}}}
        """;

    [Theory, InlineData("helm-3"), InlineData("helm-4")]
    public async Task A_release_with_hooks_and_kinds_of_its_own_lives_its_life_at_any_node(string program)
    {
        if (program != "helm-3") FullRun.Require(FullRun.SecondVersion);
        using var helm = new Helm(program);
        await using var cluster = await RealCluster.StartAsync(3, runtime => runtime.Exec = (_, _, _) => Task.FromResult(0));
        var turn = 0;
        async Task<string> OkAsync(string arguments)
        {
            var (code, said) = await helm.RunAsync(cluster.UrlOf(turn++), arguments);
            Assert.True(code == 0, $"{program} {arguments}: exit {code}\n{said}");
            await cluster.UntilSettledAsync();
            return said;
        }
        Task RunningAsync(int pods) => cluster.UntilAsync($"{pods} run", views => views[0].Pods.Count(pod => pod.Ready) == pods);

        await OkAsync("create shop");
        helm.Write("shop/crds/shelf.yaml", Definition);
        helm.Write("shop/templates/hooked.yaml", Hooked);
        Assert.Contains("STATUS: deployed", await OkAsync($"install shop shop --wait {Values}"), StringComparison.Ordinal);
        Assert.Contains((await cluster[0].LookAsync()).Pods, pod => pod is { Owner.Name: "migrate", Phase: PodPhase.Succeeded });
        Assert.Matches(@"shop\s+default\s+1\s+.*deployed", await OkAsync("list"));
        Assert.Matches(@"Phase:\s+Succeeded", await OkAsync("test shop"));

        await OkAsync($"upgrade shop shop --wait {Values},autoscaling.enabled=false,replicaCount=3,service.port=81");
        await RunningAsync(3);
        await OkAsync("rollback shop 1 --wait");
        await RunningAsync(1);
        Assert.Matches(@"1\s.*superseded(.|\n)*2\s.*superseded(.|\n)*3\s.*deployed.*Rollback to 1", await OkAsync("history shop"));
        await OkAsync("uninstall shop --wait");
        await cluster.UntilAsync("nothing of it is left", views => !views[0].Objects.Any(held => held.Name.Name is "shop" or "top"));

        var both = await Task.WhenAll(((int[])[1, 2]).Select(node => helm.RunAsync(cluster.UrlOf(node), $"install shop shop {Values}")));
        Assert.Matches("already exists|still in use", Assert.Single(both, one => one.Code != 0).Said);
    }

    /// <summary>One Helm with a folder of its own for all that it keeps.</summary>
    sealed class Helm(string program) : IDisposable
    {
        readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-helm-");

        public void Write(string path, string text)
        {
            folder.CreateSubdirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(Path.Combine(folder.FullName, path), text);
        }

        public async Task<(int Code, string Said)> RunAsync(Uri server, string arguments)
        {
            Assert.SkipUnless(Kubectl.Has(program), $"{program} is not on the PATH: .ci/clients fetches it");
            var start = new ProcessStartInfo(program, $"--kube-apiserver {server} {arguments}")
            {
                WorkingDirectory = folder.FullName,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            };
            foreach (var name in (string[])["HOME", "HELM_CACHE_HOME", "HELM_CONFIG_HOME", "HELM_DATA_HOME"])
                start.Environment[name] = folder.FullName;
            start.Environment["KUBECONFIG"] = Path.Combine(folder.FullName, "config");
            using var process = Process.Start(start)!;
            var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            try
            {
                await process.WaitForExitAsync(patience.Token);
            }
            finally
            {
                if (!process.HasExited) process.Kill(entireProcessTree: true);
            }
            return (process.ExitCode, await error + await output);
        }

        public void Dispose() => folder.Delete(recursive: true);
    }
}
