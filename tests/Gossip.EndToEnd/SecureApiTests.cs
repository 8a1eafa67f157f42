using System.Diagnostics;
using Gossip.Cli.Demo;
using Gossip.Runtimes.Processes;

namespace Gossip.EndToEnd;

/// <summary>Nodes as they are by default: TLS, and nobody gets in without a certificate or a token. Real kubectl, real curl.</summary>
[SystemTest]
public sealed class SecureApiTests : IAsyncDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-secure-");
    readonly List<NodeProcess> nodes = [];

    string Key => Path.Combine(folder.FullName, "key");

    public async ValueTask DisposeAsync()
    {
        foreach (var node in nodes) await node.DisposeAsync();
        await ProcessPodRuntime.EndAllAsync(folder.FullName);
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task One_line_makes_kubectl_work_and_without_it_nothing_is_told()
    {
        await StartAsync(1);
        var server = ServerOf(nodes[0]);
        Assert.StartsWith("https://", server, StringComparison.Ordinal);
        var line = "";
        await LocalCluster.UntilAsync("it says how kubectl gets in", () => // after that it is ready
        {
            line = nodes[0].Said().Split('\n').SingleOrDefault(said => said.StartsWith("kubectl: ", StringComparison.Ordinal), "");
            return Task.FromResult(line.Length > 0);
        });
        Assert.Equal($"kubectl: gossip kubeconfig --merge --server {server} --key-file {Key}", line);
        await OkAsync(GossipProgram.With(line["kubectl: gossip ".Length..].Split(' ')));

        Assert.StartsWith("node-1 ", await KubectlAsync("get nodes --no-headers"), StringComparison.Ordinal);
        // It finds the node as kubectl does.
        Assert.Contains("Alive", await OkAsync(GossipProgram.With("members")), StringComparison.Ordinal);
        var curl = await OkAsync(Program("curl", "--insecure", "--silent", $"{server}/api/v1/secrets"));
        Assert.Contains("\"code\":401", curl, StringComparison.Ordinal);

        await KubectlAsync("create rolebinding ann --clusterrole edit --user ann");
        await KubectlAsync("create rolebinding bob --clusterrole view --user bob");
        Assert.Matches(@"\*\.\* .*\[\*\]", await KubectlAsync("auth can-i --list"));
        Assert.Matches(@"secrets .*\[.*create", await KubectlAsync("auth can-i --list --as ann"));
        var seen = await KubectlAsync("auth can-i --list --as bob");
        Assert.Matches(@"pods .*\[get list watch\]", seen);
        Assert.DoesNotContain("secrets", seen, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_in_a_pod_finds_the_api_and_may_what_its_account_may()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.UserName == "root", "only isolated pods have files at their own paths");
        await StartAsync(1);
        await OkAsync(GossipProgram.With("kubeconfig", "--merge", "--server", ServerOf(nodes[0]), "--key-file", Key));
        await KubectlAsync("create -f -", """
            apiVersion: v1
            kind: ServiceAccount
            metadata: {name: robot}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: robots}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
            subjects: [{kind: ServiceAccount, name: robot, namespace: default}]
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: client}
            spec:
              runtimeClassName: process
              serviceAccountName: robot
              hostNetwork: true
              containers:
              - name: kubectl
                command: [sh, -c, "cd /tmp; export HOME=/tmp; kubectl get pods -o name; kubectl get nodes; sleep 3600"]
            """);
        await LocalCluster.UntilAsync("kubectl in the pod has had both answers", async () =>
        {
            var (_, log, _) = await RunAsync(Kubectl("logs client")); // fails until the pod has begun
            return log.Contains("pod/client", StringComparison.Ordinal)
                && log.Contains("User \"system:serviceaccount:default:robot\" cannot list resource \"nodes\"", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task A_key_is_rotated_while_the_cluster_runs()
    {
        await StartAsync(3);
        var server = ServerOf(nodes[0]);
        await OkAsync(GossipProgram.With("kubeconfig", "--merge", "--server", server, "--key-file", Key));
        await UntilAliveAsync(3);
        await KubectlAsync("create -f -", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: kept}");
        var old = await File.ReadAllTextAsync(Key, TestContext.Current.CancellationToken);

        await OkAsync(GossipProgram.With("key", "rotate", "--key-file", Key, "--server", server));

        Assert.NotEqual(old, await File.ReadAllTextAsync(Key, TestContext.Current.CancellationToken));
        Assert.False(File.Exists($"{Key}.next"));
        var refused = await RunAsync(Kubectl("get nodes"));
        Assert.NotEqual(0, refused.Code); // a certificate of the old key
        await OkAsync(GossipProgram.With("kubeconfig", "--merge", "--server", server, "--key-file", Key));
        await UntilAliveAsync(3);

        // A node sleeps through the next rotation: it starts with the key that it had, and is alone.
        await nodes[2].StopAsync();
        var slept = nodes[2].Setup with { KeyFile = $"{Key}.slept" };
        File.Copy(Key, slept.KeyFile);
        await OkAsync(GossipProgram.With("key", "rotate", "--key-file", Key, "--server", server, "--without", slept.Name));
        await OkAsync(GossipProgram.With("kubeconfig", "--merge", "--server", server, "--key-file", Key));
        nodes.Add(NodeProcess.Launch(slept));
        await nodes[^1].UntilReadyAsync();
        await LocalCluster.UntilAsync("it is told why", () => Task.FromResult(
            nodes.Any(node => node.Said().Contains("it has a different Keyring", StringComparison.Ordinal))));
        await UntilAliveAsync(2);

        // With the new key before its own it is let in, and opens what was written under the old ones.
        await nodes[^1].StopAsync();
        string[] keys = [File.ReadAllText(Key).Trim(), File.ReadAllText(slept.KeyFile).Trim()];
        await File.WriteAllTextAsync(slept.KeyFile, string.Join(',', keys), TestContext.Current.CancellationToken);
        nodes.Add(NodeProcess.Launch(slept));
        await nodes[^1].UntilReadyAsync();
        await UntilAliveAsync(3);
        Assert.Contains("kept", await KubectlAsync($"get cm -o name -s {ServerOf(nodes[^1])}"), StringComparison.Ordinal);
    }

    async Task StartAsync(int count)
    {
        await GossipProgram.MakeKeyAsync(Key);
        var ports = FreePorts.Take(count);
        for (var i = 0; i < count; i++)
            nodes.Add(NodeProcess.Launch(new NodeSetup(
                $"node-{i + 1}", Path.Combine(folder.FullName, $"node-{i + 1}"), Key, ports[i], ports[0], []) { HasUsers = true }));
        await Task.WhenAll(nodes.Select(node => node.UntilReadyAsync()));
    }

    static string ServerOf(NodeProcess node) => node.Api.BaseAddress!.GetLeftPart(UriPartial.Authority);

    /// <summary>On a busy machine a member is a suspect now and then.</summary>
    Task UntilAliveAsync(int members) => LocalCluster.UntilAsync($"{members} members are alive", async () =>
        (await OkAsync(GossipProgram.With("members"))).Split('\n').Count(line => line.Contains(" Alive ")) == members);

    Task<string> KubectlAsync(string arguments, string? input = null) => OkAsync(Kubectl(arguments), input);

    ProcessStartInfo Kubectl(string arguments) =>
        Program("kubectl", [.. arguments.Split(' '), "--cache-dir", Path.Combine(folder.FullName, "cache")]);

    static ProcessStartInfo Program(string name, params IEnumerable<string> arguments) =>
        new(name, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true };

    async Task<string> OkAsync(ProcessStartInfo start, string? input = null)
    {
        var (code, output, error) = await RunAsync(start, input);
        Assert.True(code == 0, $"{start.FileName} {string.Join(' ', start.ArgumentList)}: exit {code}\n{error}\n{output}");
        return output;
    }

    async Task<(int Code, string Output, string Error)> RunAsync(ProcessStartInfo start, string? input = null)
    {
        start.Environment["KUBECONFIG"] = Path.Combine(folder.FullName, "kubeconfig");
        using var process = TestProcess.Start(start)!;
        await process.StandardInput.WriteAsync(input ?? "");
        process.StandardInput.Close();
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return (process.ExitCode, await output, await error);
    }
}
