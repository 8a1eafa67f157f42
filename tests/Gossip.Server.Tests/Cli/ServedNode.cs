using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Core.Membership;
using Gossip.Fixtures;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Node;
using Gossip.Registry;
using Microsoft.Extensions.Options;

namespace Gossip.Cli.Tests;

/// <summary>A real node and its API in this process, with the fixtures' name and key. It has no runtime, so it starts no pod.</summary>
sealed class ServedNode : IAsyncDisposable
{
    readonly GossipNode node;
    readonly ApiServer server;

    ServedNode(GossipNode node, ApiServer server) => (this.node, this.server, Client) = (node, server, new NodeClient($"{server.Url}"));

    public NodeClient Client { get; }

    public GossipNode Node => node;

    /// <summary>The clock of the commands that run against it.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    public Uri Url => server.Url;

    /// <param name="data">Null for an empty node.</param>
    /// <param name="showsAuthority">Whether the API lists the ConfigMaps with the cluster's root certificate.</param>
    public static async Task<ServedNode> StartAsync(
        DataFixture? data = null, Action<GossipOptions>? configure = null, bool showsAuthority = false)
    {
        var options = new GossipOptions
        {
            Name = DataFixture.NodeName,
            Keyring = DataFixture.Keyring,
            DataFolder = data?.Folder,
            TemporaryData = true,
            BindAddress = "127.0.0.1",
            Port = 0,
            Timings = NodeTimings.Local with { SyncWait = TimeSpan.FromMilliseconds(100) },
        };
        configure?.Invoke(options);
        var node = new GossipNode(Options.Create(options));
        await node.StartAsync(default);
        var keys = showsAuthority ? new ApiSecurity(() => DataFixture.Keyring) : null;
        var api = new KubernetesApi(node.AskAsync, pods: () => node.Pods, changes: node.ChangesSinceAsync, keys: keys)
        {
            Modules = [new RegistryApi(() => node, TimeProvider.System)],
        };
        api.Relay.ServePeers();
        return new ServedNode(node, await ApiServer.StartAsync(api));
    }

    public Task<JsonNode> GetAsync(string path) => Client.GetAsync(path, default);

    public Task<VerbRun> RunAsync(params string[] arguments)
    {
        string[] options = [.. arguments.TakeWhile(argument => argument != "--")];
        string[] thisNode = options.Contains("--server") ? [] : ["--server", $"{server.Url}"];
        return VerbRun.RunAsync(Time, null, [.. options, .. thisNode, .. arguments[options.Length..]]);
    }

    /// <summary>Each object that users stored, with its version.</summary>
    public async Task<string[]> StoredAsync() =>
    [
        .. (await node.LookAsync()).Objects.Where(stored => stored.Name.Kind != "Voters")
            .Select(stored => $"{stored.Name} {stored.Version}"),
    ];

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        while (!await condition()) await Task.Delay(20, timeout.Token);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await server.DisposeAsync();
        await node.DisposeAsync();
    }
}
