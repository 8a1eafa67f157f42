using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Api.Pods;
using Gossip.Node;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Real nodes in this process, n1, n2 …, each with its sockets, its log and its API. Only their runtimes pretend.</summary>
sealed class RealCluster : IAsyncDisposable
{
    static readonly TimeSpan Patience = TestTimeout.Hang, Look = TimeSpan.FromMilliseconds(25);

    readonly List<(GossipNode Node, ApiServer Server)> members = [];
    readonly HttpClient http = new() { Timeout = TestTimeout.Hang };

    // In memory where possible: other tests can stall the disk for longer than the 5 s in which voters must sync a Lease.
    readonly DirectoryInfo data = Directory.CreateDirectory(
        Path.Combine(Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath(), $"gossip-api-{Guid.NewGuid():N}"));

    public GossipNode this[int node] => members[node].Node;

    /// <param name="turn">Any number: the nodes take turns.</param>
    public Uri UrlOf(int turn) => members[turn % members.Count].Server.Url;

    public static async Task<RealCluster> StartAsync(
        int size, Action<ShownRuntime>? setUp = null, Action<GossipOptions>? configure = null)
    {
        var (cluster, keyring) = (new RealCluster(), Keyring.Generate());
        for (var i = 0; i < size; i++)
        {
            var options = new GossipOptions
            {
                Name = $"n{i + 1}", Keyring = keyring, BindAddress = "127.0.0.1", Port = 0,
                Timings = NodeTimings.Local, DataFolder = Path.Combine(cluster.data.FullName, $"n{i + 1}"),
            };
            if (i > 0) options.Seeds.Add(cluster[0].Address.ToString());
            var runtime = new ShownRuntime().Anew();
            setUp?.Invoke(runtime);
            options.Runtimes.Add(_ => runtime);
            configure?.Invoke(options);
            var node = new GossipNode(Microsoft.Extensions.Options.Options.Create(options));
            await node.StartAsync(default);
            var api = new KubernetesApi(node.AskAsync, pods: () => node.Pods, changes: node.ChangesSinceAsync,
                keys: new ApiSecurity(() => node.Keyring));
            api.Relay.ServePeers();
            cluster.members.Add((node, await ApiServer.StartAsync(api)));
            // Leases need the voter list, which the first node creates shortly after its start.
            await cluster.UntilAsync("it knows the voters", views => views.All(view => view.Objects.Any(IsVoters)));
        }
        return cluster;
    }

    public async Task<(HttpStatusCode Code, JsonNode Body)> SendAsync(int node, HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(UrlOf(node), path));
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        using var response = await http.SendAsync(request);
        return (response.StatusCode, JsonNode.Parse(await response.Content.ReadAsStringAsync())!);
    }

    public Task<(HttpStatusCode Code, JsonNode Body)> GetAsync(string path) => SendAsync(0, HttpMethod.Get, path);

    public Task<(HttpStatusCode Code, JsonNode Body)> PostAsync(string path, string body) => SendAsync(0, HttpMethod.Post, path, body);

    public async Task StopLastAsync()
    {
        var (node, server) = members[^1];
        members.RemoveAt(members.Count - 1);
        await server.DisposeAsync();
        await node.DisposeAsync();
    }

    /// <summary>Until every pod is ready or done, and all nodes show the same: what one was told, the next can be asked.</summary>
    public Task UntilSettledAsync() => UntilAsync("all nodes show the same", views =>
        views[0].Pods.All(pod => !pod.Deleting && (pod.Ready || pod.HasEnded)) && views.Select(Summary).Distinct().Count() == 1);

    public async Task UntilAsync(string what, Func<ClusterView[], bool> holds)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (await Task.WhenAll(members.Select(member => member.Node.LookAsync())) is var views && !holds(views))
        {
            if (patience.IsCancellationRequested) Assert.Fail($"never came true: {what}\n{string.Join('\n', views.Select(Summary))}");
            await Task.Delay(Look);
        }
    }

    static bool IsVoters(ObjectView held) => held.Name.Kind == Core.Kinds.VotersKind.Kind;

    static string Summary(ClusterView view) => string.Join(' ', view.Pods
        .Select(pod => $"{pod.Name}:{pod.NodeName}:{pod.Phase}:{pod.Ready}:{pod.Added.Length}{pod.PendingBecause}")
        .Concat(view.Objects.Where(held => !IsVoters(held))
            .Select(held => $"{held.Name}:{held.Deleting}:{StableHash.Of(ManifestMapper.ToJson(held).ToJsonString()):x}")));

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        foreach (var (node, server) in members)
        {
            await server.DisposeAsync();
            await node.DisposeAsync();
        }
        data.Delete(recursive: true);
    }
}
