using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Gossip.EndToEnd.Machines;
using Gossip.Tests.Images;

namespace Gossip.EndToEnd.Comparison;

/// <summary>Kubernetes itself on one test machine: the control plane, and the node <c>node-1</c> with a kubelet and containerd.</summary>
sealed class RealKubernetes : IAsyncDisposable
{
    static readonly string Programs = Path.Combine(
        Environment.GetEnvironmentVariable("GOSSIP_KUBERNETES") is { Length: > 0 } path ? path : "/opt/gossip-tools/kubernetes", "bin");

    static readonly string[] Needed =
        [$"{Programs}/kubelet", $"{Programs}/etcd", "/usr/bin/containerd", "/usr/lib/cni/ptp", "/usr/bin/openssl", "/bin/busybox"];

    readonly DirectoryInfo state = Directory.CreateTempSubdirectory("gossip-kubernetes-");
    readonly NetworkNamespace machine;
    readonly Process process;

    /// <param name="registry">Gets the pause image. It must be forwarded to the machine. Null to run only the API server.</param>
    public RealKubernetes(NetworkNamespace machine, FakeRegistry? registry)
    {
        this.machine = machine;
        var sleep = BuiltLayer.Of(new TarBuilder().File("sleep", File.ReadAllBytes("/bin/busybox"), "755"));
        var pause = registry?.Add("pause", "1", BuiltImage.Of([sleep], """{"Entrypoint": ["/sleep", "inf"]}""")) ?? "";
        string[] words =
        [
            "--pid", "--mount", "--uts", "--mount-proc", "--fork", "--kill-child",
            "bash", Path.Combine(AppContext.BaseDirectory, "Comparison", "kubernetes.sh"),
            Programs, state.FullName, machine.Address, state.Name, pause,
        ];
        var start = new ProcessStartInfo("unshare", words) { RedirectStandardInput = true };
        start.Environment.Clear(); // no proxies
        start.Environment["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin";
        process = TestProcess.Start(machine.Around(start))!;
    }

    /// <summary>Why it cannot run here; null if it can.</summary>
    public static string? Obstacle { get; } = Link.Obstacle ?? Needed
        .Where(file => !File.Exists(file)).Select(file => $"{file} is missing: run scripts/install-test-tools").FirstOrDefault();

    public async Task UntilReadyAsync()
    {
        await LocalCluster.UntilAsync("the API server is ready", async () => await KubectlAsync("get", "--raw", "/readyz") == "ok");
        await LocalCluster.UntilAsync("the node takes pods", async () => await KubectlAsync(
            "get", "node/node-1", "serviceaccount/default", "configmap/kube-root-ca.crt", "-o", "jsonpath={..taints}") == "");
    }

    /// <summary>A client with the administrator's token, once the API server is ready.</summary>
    public async Task<HttpClient> ConnectAsync()
    {
        await LocalCluster.UntilAsync("the API server is ready", async () => await KubectlAsync("get", "--raw", "/readyz") == "ok");
        var handler = HandlerFor(machine);
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile($"{state.FullName}/cert.pem") },
        };
        var client = new HttpClient(handler) { BaseAddress = new Uri($"https://{machine.Address}:6443") };
        client.DefaultRequestHeaders.Authorization = new("Bearer", File.ReadAllText($"{state.FullName}/tokens.csv").Split(',')[0]);
        return client;
    }

    /// <summary>Connects from inside a machine, and keeps its connections open.</summary>
    public static SocketsHttpHandler HandlerFor(NetworkNamespace machine) => new()
    {
        UseProxy = false,
        ConnectCallback = async (to, cancel) =>
            new NetworkStream(await machine.ConnectAsync(to.DnsEndPoint.Host, to.DnsEndPoint.Port, cancel: cancel), ownsSocket: true),
    };

    public Task<string> KubectlAsync(params string[] words) =>
        machine.RunAsync(["kubectl", "--kubeconfig", $"{state.FullName}/kubeconfig", "--cache-dir", $"{state.FullName}/cache", .. words]);

    /// <summary>With STOP, the control plane sees the same as when the node is cut off, and the node's pods run on.</summary>
    public Task SignalKubeletAsync(string signal) => process.StandardInput.WriteLineAsync(signal);

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        // Its cgroups can be removed once the kernel has ended all its processes.
        await LocalCluster.UntilAsync("its processes have ended", async () => await Command.OkAsync("sh", "-ec", """
            for top in /sys/fs/cgroup/"$0" /sys/fs/cgroup/*/"$0"; do [ ! -d "$top" ] || find "$top" -depth -type d -delete; done
            """, state.Name) == "");
        state.Delete(recursive: true);
    }
}
