using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Claims;
using Gossip.Node;
using Gossip.Node.Sealing;
using Gossip.Volumes.Moving;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Gossip.Volumes.Tests.Moving;

/// <summary>The nodes a and b in this process. A test can step in between each volume service and its node.</summary>
sealed class MoveCluster : IAsyncDisposable
{
    /// <summary>As root the first is an image. A scaled-down Deployment mounts both.</summary>
    public static readonly string[] Claims = ["image", "plain"];

    readonly Keyring keyring = Keyring.Generate();
    readonly ConcurrentDictionary<string, GossipNode> nodes = new();
    readonly ConcurrentDictionary<string, bool> killed = new();
    readonly ConcurrentDictionary<string, int> ports = new();
    int writes;

    public Shell Shell { get; } = new();

    /// <summary>Takes the node, the request, and the function that passes a request on.</summary>
    public Func<string, Request, Func<Request, Task<Reply>>, Task<Reply>>? Intercept { get; set; }

    public VolumeContext this[string node] => ((VolumeService)nodes[node].Current!.Volumes!).Context;

    public static async Task<MoveCluster> StartAsync(string reclaim = "Delete")
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs Linux");
        var cluster = new MoveCluster();
        await cluster.StartNodeAsync("a");
        await cluster.StartNodeAsync("b");
        await cluster.UntilReadyAsync();
        await cluster.CreateAsync(
            StorageClassKind.NameOf("mine"), ("provisioner", "\"gossip.dev/local\""), ("reclaimPolicy", $"\"{reclaim}\""));
        foreach (var (claim, size) in Claims.Zip(["8Mi", "0"]))
        {
            await cluster.CreateAsync(
                NameOf(claim), ("spec.storageClassName", "\"mine\""), ("spec.resources", $$$"""{"requests":{"storage":"{{{size}}}"}}"""));
            var uid = (await cluster["a"].Cluster.LookAsync(default)).ObjectIndex.Find(NameOf(claim))!.Uid;
            await cluster["a"].WriteAsync(new BindClaim(uid), default);
        }
        await cluster.CreateAsync(
            new ObjectName(DeploymentKind.Kind, "default", "app"), ("spec.replicas", "0"),
            ("spec.selector", """{"matchLabels":{"a":"b"}}"""),
            ("spec.template", """
                {"metadata":{"labels":{"a":"b"},"annotations":{"gossip.dev/with-claims":"plain"}},
                "spec":{"containers":[{"name":"c","image":"i"}],"volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"image"}}]}}
                """));
        await cluster.WriteAsync("a");
        return cluster;
    }

    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        for (var clock = System.Diagnostics.Stopwatch.StartNew(); !await holds(); await Task.Delay(20))
            Assert.True(clock.Elapsed < TimeSpan.FromMinutes(1), $"never came true: {what}");
    }

    public async Task<LocalVolume> VolumeAsync(string node, string claim) =>
        (await this[node].Cluster.LookAsync(default)).ObjectIndex.Find(NameOf(claim))?.LocalVolume!;

    /// <param name="progress">Takes each phase.</param>
    public async Task MoveAsync(string from, string to, Action<string>? progress = null, CancellationToken cancel = default)
    {
        var request = new JsonObject { ["claim"] = (await VolumeAsync(from, Claims[0])).Uid.ToString(), ["node"] = to };
        await using var channel = await this[from].Peers.OpenAsync(from, MoveFeature.Start, request, cancel);
        while (await channel.ReadAsync(cancel) is var frame && frame["done"] is null) progress?.Invoke((string)frame["phase"]!);
    }

    /// <summary>Appends the next number to a file in each volume.</summary>
    public async Task WriteAsync(string node)
    {
        writes++;
        foreach (var claim in Claims)
        {
            using var open = this[node].Store.Open(await VolumeAsync(node, claim));
            await File.AppendAllTextAsync(Path.Combine(open.Directory, "log"), $"{writes} ");
        }
    }

    static bool HasEntries(string directory)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries(directory).Any();
        }
        catch (DirectoryNotFoundException)
        {
            return false; // A node that starts removes it, at any moment.
        }
    }

    /// <summary>Waits until nothing is left of any move, and checks that one node has the volumes with every write.</summary>
    public async Task<string> OwnerWhenSettledAsync()
    {
        await UntilAsync("the moves are settled", async () =>
            !nodes.Keys.Any(node => new MoveRecords(this[node].Store).Claims.Any() || HasEntries(this[node].Store.IncomingDirectory))
            && (await Task.WhenAll(from node in nodes.Keys from claim in Claims select VolumeAsync(node, claim)))
                .DistinctBy(volume => volume?.Node).Count() == 1);
        var owner = (await VolumeAsync("a", Claims[0])).Node;
        foreach (var claim in Claims)
        {
            var volume = await VolumeAsync(owner, claim);
            Assert.Null(this[owner == "a" ? "b" : "a"].Store.FindFiles(volume));
            Assert.NotEqual(FilesState.Lost, volume.State);
            using var open = this[owner].Store.Open(volume);
            Assert.Equal(string.Concat(Enumerable.Range(1, writes).Select(i => $"{i} ")), File.ReadAllText($"{open.Directory}/log"));
        }
        return owner;
    }

    /// <summary>Lets the node's volume service do no more, and keeps its disk as it is now for <see cref="RestartAsync"/>.</summary>
    public void Kill(string node)
    {
        killed[node] = true;
        Shell.Run($"until cp -a {node} {node}.disk 2>/dev/null; do rm -rf {node}.disk; done");
    }

    public async Task RestartAsync(string node, string script = "")
    {
        await nodes[node].DisposeAsync();
        Shell.Run($"rm -rf {node}; mv {node}.disk {node}; {script}");
        killed[node] = false;
        await StartNodeAsync(node);
        await UntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in nodes.Values) await node.DisposeAsync();
        Shell.Dispose();
    }

    static ObjectName NameOf(string claim) => new(PersistentVolumeClaimKind.Kind, "default", claim);

    Task UntilReadyAsync() => UntilAsync("the nodes know each other", async () => nodes.Keys.All(node => this[node].Cluster.IsSynced())
        && (await Task.WhenAll(nodes.Keys.Select(node => this[node].Cluster.LookAsync(default))))
            .All(view => view.Nodes.Count(one => one.Member.State == MemberState.Alive) == 2));

    async Task CreateAsync(ObjectName name, params (string Path, string Json)[] fields) =>
        Assert.IsNotType<Refused>(await nodes["a"].AskAsync(
            new CreateObject(name, "v1", [.. fields.Select(one => new ObjectField(one.Path, Encoding.UTF8.GetBytes(one.Json)))]), default));

    async Task StartNodeAsync(string name)
    {
        var options = new GossipOptions
        {
            Name = name,
            Keyring = keyring,
            BindAddress = "127.0.0.1",
            Port = 0,
            DataFolder = Shell[name],
            Volumes = (facts, link) => new VolumeService(facts, link with
            {
                Ask = (request, cancel) =>
                {
                    return Intercept is { } intercept ? intercept(name, request, PassAsync) : PassAsync(request);

                    Task<Reply> PassAsync(Request next) => killed.GetValueOrDefault(name)
                        ? Task.FromResult<Reply>(new Refused(RefusedBecause.Unavailable, "killed"))
                        : link.Ask(next, cancel);
                },
            }),
        };
        foreach (var (other, port) in ports)
            if (other != name) options.Seeds.Add($"127.0.0.1:{port}");
        var node = nodes[name] = new GossipNode(Options.Create(options), NullLoggerFactory.Instance);
        await node.StartAsync(default);
        ports[name] = node.Address.Port;
    }
}
