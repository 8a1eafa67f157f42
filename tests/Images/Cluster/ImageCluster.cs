using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Images;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Images;
using Gossip.Images.Formats;
using Gossip.Images.Pushed;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.Extensions.Options;

namespace Gossip.Tests.Images;

/// <summary>One attempt to get a container's image.</summary>
/// <param name="Result">The image's id, or the reason and the message of the error.</param>
sealed record Pull(string Pod, string Node, string Result, string[] Events);

/// <summary>Real nodes on loopback, whose pods only unpack their images.</summary>
sealed class ImageCluster : IAsyncDisposable
{
    readonly DirectoryInfo root = Directory.CreateTempSubdirectory("gossip-images-");
    readonly Keyring keyring = Keyring.Generate();
    readonly ConcurrentQueue<Pull> pulls = [];
    Action<GossipOptions>? configure;

    public Dictionary<string, GossipNode> Nodes { get; } = [];

    public ImageService this[string node] => ImageService.Of(Nodes[node])!;

    /// <summary>The nodes are called n1, n2 and so on.</summary>
    public static async Task<ImageCluster> StartAsync(int size, Action<GossipOptions>? configure = null)
    {
        var cluster = new ImageCluster { configure = configure };
        await cluster.AddAsync("n1");
        await Task.WhenAll(Enumerable.Range(2, size - 1).Select(number => cluster.AddAsync($"n{number}")));
        await cluster.UntilAsync(view => view.Nodes.Count(node => node.Member.IsLive) == size);
        return cluster;
    }

    public async Task AddAsync(string name)
    {
        var options = new GossipOptions
        {
            Name = name,
            Keyring = keyring,
            BindAddress = "127.0.0.1",
            Port = 0,
            Timings = NodeTimings.Local,
            DataFolder = Path.Combine(root.FullName, name),
            LeaveOnStop = true,
        };
        lock (Nodes)
            if (Nodes.Count > 0) options.Seeds.Add(Nodes.Values.First().Address.ToString());
        options.UseImages().Runtimes.Add(facts => new PullingRuntime(facts.Images!, pulls.Enqueue));
        configure?.Invoke(options);
        var node = new GossipNode(Options.Create(options));
        await node.StartAsync(default);
        lock (Nodes) Nodes[name] = node;
    }

    /// <summary>Its process ends, and the others find out by themselves.</summary>
    public async Task KillAsync(string name)
    {
        Nodes.Remove(name, out var node);
        await node!.Current!.Transport.DisposeAsync();
        node.Options.LeaveOnStop = false;
        await node.DisposeAsync();
    }

    public async Task LeaveAsync(string name)
    {
        Nodes.Remove(name, out var node);
        await node!.StopAsync(default);
    }

    public string PathOf(string node, Digest blob) => Path.Combine(root.FullName, node, "images", "blobs", blob.Algorithm, blob.Hex);

    /// <summary>The nodes in the order in which they are chosen for a key.</summary>
    public async Task<string[]> RankedAsync(string key) =>
        [.. ImageNodes.Ranked((await Nodes.Values.First().LookAsync()).Nodes, key).Select(node => node.Member.Name)];

    /// <summary>Creates or replaces an object, from the JSON of its fields by path.</summary>
    public async Task WriteAsync(string kind, string name, string fields)
    {
        var node = Nodes.Values.First();
        var stored = new ObjectName(kind, kind is NodeKind.Kind or NamespaceKind.Kind ? "" : "default", name);
        ImmutableArray<ObjectField> all = [.. JsonNode.Parse(fields)!.AsObject().Select(field =>
            new ObjectField(field.Key, Encoding.UTF8.GetBytes(field.Value!.ToJsonString())))];
        var reply = await node.AskAsync(new CreateObject(stored, "v1", all));
        Assert.IsType<ObjectStored>(reply is Refused { Because: RefusedBecause.AlreadyExists }
            ? await node.AskAsync(new ReplaceObject(stored, 0, all))
            : reply);
    }

    /// <summary>Runs a bare Pod on a node.</summary>
    /// <param name="login">As <c>USER:PASSWORD</c>, for the image's registry.</param>
    public async Task<Pull> RunAsync(string node, string image, string policy = "IfNotPresent", string? login = null)
    {
        var name = $"pod-{Guid.NewGuid():N}";
        if (login is not null)
        {
            var auths = $$"""{"auths": {"{{image.Split('/')[0]}}": {"auth": "{{Base64(login)}}"} } }""";
            await WriteAsync(SecretKind.Kind, name, $$"""{"data..dockerconfigjson": "{{Base64(auths)}}"}""");
            await UntilAsync(view => view.ObjectIndex.Find(new ObjectName(SecretKind.Kind, "default", name)) is not null);
        }
        await WriteAsync(PodKind.Kind, name, $$"""
            {"spec.nodeName": "{{node}}", "spec.imagePullSecrets": [{{(login is null ? "" : $$"""{"name": "{{name}}"}""")}}],
             "spec.containers": [{"name": "main", "image": "{{image}}", "imagePullPolicy": "{{policy}}"}]}
            """);
        return (await PullsAsync(name, 1))[0];

        static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
    }

    /// <param name="revision">A new one starts a rollout.</param>
    public static string Template(string image, int revision = 1) => $$"""
        "spec.template": {"metadata": {"labels": {"revision": "r{{revision}}"} },
                          "spec": {"containers": [{"name": "main", "image": "{{image}}"}]} }
        """;

    /// <summary>Waits for so many attempts by the pods whose names begin with the prefix.</summary>
    public async Task<Pull[]> PullsAsync(string prefix, int count)
    {
        Pull[] Found() => [.. pulls.Where(pull => pull.Pod.StartsWith(prefix, StringComparison.Ordinal))];
        await UntilAsync(_ => Found().Length >= count);
        return Found();
    }

    /// <summary>Until it holds on every node.</summary>
    public async Task UntilAsync(Func<ClusterView, bool> holds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        foreach (var node in Nodes.Values)
            while (!holds(await node.LookAsync(timeout.Token))) await Task.Delay(20, timeout.Token);
    }

    /// <summary>Pushes as the registry's endpoint does.</summary>
    public async Task PushAsync(string node, string repository, string? tag, BuiltImage image)
    {
        foreach (var child in image.Children) await PushAsync(node, repository, null, child);
        var service = this[node];
        foreach (var (digest, bytes) in image.Blobs)
        {
            if (await service.Pushed.SizeOfBlobAsync(repository, digest, default) is not null) continue;
            await service.Blobs.WriteAsync(digest, bytes, default);
            service.Pushed.AddUpload(repository, digest);
        }
        await service.Pushed.PutManifestAsync(repository, image.Manifest, tag is null ? [] : [tag], default);
    }

    /// <summary>The running nodes that have all of the image on their disks.</summary>
    public string[] Holding(BuiltImage image) =>
        [.. Nodes.Keys.Where(node => image.Blobs.Keys.Append(image.Digest).All(blob => File.Exists(PathOf(node, blob)))).Order()];

    /// <summary>Until every node lists exactly these as the image's live holders.</summary>
    public Task UntilHeldByAsync(string repository, BuiltImage image, params string[] nodes) => UntilAsync(view =>
        new ImageCatalog(view) is var catalog && catalog.Find(repository, image.Digest) is { } manifest
        && catalog.CopiesOf(manifest).Live.Select(node => node.Member.Name).Order().SequenceEqual(nodes.Order()));

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes.Values) node.Options.LeaveOnStop = false;
        await Task.WhenAll(Nodes.Values.Select(node => node.DisposeAsync().AsTask()));
        root.Delete(recursive: true);
    }
}
