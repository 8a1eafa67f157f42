using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.EndToEnd.Comparison;
using Gossip.EndToEnd.Machines;
using Gossip.Tests.Images;

namespace Gossip.EndToEnd.Operators;

/// <summary>A cluster of one node, of Gossip or of the real Kubernetes as a control, on a test machine that has no way out.</summary>
sealed class OperatorCluster : IAsyncDisposable
{
    public static readonly string Tools =
        Environment.GetEnvironmentVariable("GOSSIP_OPERATOR_TOOLS") is { Length: > 0 } path ? path : "/opt/gossip-tools/operators";

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-operators-");
    readonly Stack<IAsyncDisposable> started = [];
    readonly List<Process> servers = [];
    NetworkNamespace? machine;
    IDisposable? forward;

    /// <summary>The programs' home and working directory.</summary>
    public string Home => directory.FullName;

    /// <summary>An image whose container listens on port 8000. Gossip waits for that in a rollout.</summary>
    public string Image { get; private set; } = "";

    public static void SkipUnlessInstalled(string program)
    {
        FullRun.Require(FullRun.Operators);
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        Assert.SkipUnless(File.Exists($"{Tools}/bin/{program}"), $"{program} is missing: run GOSSIP_FULL=1 scripts/install-test-tools");
    }

    /// <param name="server">Gossip or Kubernetes.</param>
    public async Task StartAsync(string server)
    {
        var link = Keep(await Link.CreateAsync(1));
        var registry = Keep(await FakeRegistry.StartAsync());
        machine = link.Machines[0];
        forward = machine.Forward(registry.Url.Port);
        var layer = BuiltLayer.Of(new TarBuilder().File("busybox", await File.ReadAllBytesAsync("/bin/busybox"), "755"));
        Image = registry.Add("web", "1", BuiltImage.Of([layer], """{"Entrypoint": ["/busybox", "httpd", "-f", "-p", "8000"]}"""));
        string[] view = ["config", "view", "--raw", "--flatten"];
        string kubeconfig;
        if (server == "Gossip") kubeconfig = await Keep(await MachineCluster.StartAsync(link, hasUsers: true)).KubectlAsync(0, view);
        else
        {
            var kubernetes = Keep(new RealKubernetes(machine, registry));
            await kubernetes.UntilReadyAsync();
            kubeconfig = await kubernetes.KubectlAsync(view);
        }
        await File.WriteAllTextAsync($"{Home}/kubeconfig", kubeconfig);
    }

    /// <summary>Runs a command to its end, without this process's variables, and so without proxies.</summary>
    /// <param name="words">They may begin with variables, as for <c>env</c>.</param>
    public Task<string> RunAsync(params string[] words) => machine!.RunAsync(Isolated(words));

    public async Task<JsonNode> GetAsync(params string[] words) => JsonNode.Parse(await RunAsync(["kubectl", "get", "-ojson", .. words]))!;

    public async Task ApplyAsync(string manifests)
    {
        await File.WriteAllTextAsync($"{Home}/applied.yaml", manifests);
        await RunAsync("kubectl", "apply", "--server-side", "-f", "applied.yaml");
    }

    /// <summary>Starts a server that runs until the cluster is disposed. The end of its log goes to the test's output.</summary>
    public void Serve(string name, params string[] words)
    {
        string[] logged = ["-c", "exec \"$@\" >\"$0\" 2>&1", $"{Home}/{name}.log", .. Isolated(words)];
        servers.Add(TestProcess.Start(machine!.Around(new ProcessStartInfo("sh", logged))));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in servers)
        {
            server.Kill(entireProcessTree: true);
            await server.WaitForExitAsync();
            server.Dispose();
        }
        foreach (var log in directory.GetFiles("*.log"))
            TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', File.ReadLines(log.FullName).TakeLast(10).Prepend(log.Name)));
        forward?.Dispose();
        while (started.TryPop(out var last)) await last.DisposeAsync();
        directory.Delete(recursive: true);
    }

    string[] Isolated(string[] words) =>
    [
        "env", "-i", "-C", Home, $"PATH={Tools}/bin:{Environment.GetEnvironmentVariable("PATH")}", $"HOME={Home}", $"TMPDIR={Home}",
        $"KUBECONFIG={Home}/kubeconfig", .. words,
    ];

    T Keep<T>(T part) where T : IAsyncDisposable
    {
        started.Push(part);
        return part;
    }
}
