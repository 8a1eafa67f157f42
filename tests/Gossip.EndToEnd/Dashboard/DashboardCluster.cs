using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Cli.Demo;
using Gossip.Tests.Browsers;

namespace Gossip.EndToEnd.Dashboard;

/// <summary>What the browser tests share: two nodes with users, a host app, an admin's <c>gossip ui</c>, and one Chromium.</summary>
public sealed class DashboardCluster : IAsyncLifetime
{
    /// <summary>As markup, it would add an element, run a script and make a request.</summary>
    public const string Markup = "<img id=injected src=injected onerror=alert(1)>";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-dashboard-");
    readonly List<IAsyncDisposable> started = [];
    NodeProcess first = null!;
    int seed;

    internal Chromium Browser { get; private set; } = null!;
    internal HostApp Host { get; private set; } = null!;
    internal UiProcess Admin { get; private set; } = null!;

    /// <summary>The admin's dashboard, where the browser is logged in.</summary>
    public string Url => Admin.Link.GetLeftPart(UriPartial.Path);

    /// <summary>What is appended to this file appears in the log of the pod <c>talker</c>.</summary>
    public string Said => PathOf("said");

    public async ValueTask InitializeAsync()
    {
        if (Chromium.Obstacle is not null) return;
        await GossipProgram.MakeKeyAsync(PathOf("key"));
        await File.WriteAllTextAsync(Said, "first line\n");
        var manifests = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Dashboard", "cluster.yaml"));
        await File.WriteAllTextAsync(PathOf("cluster.yaml"), manifests.Replace("FOLDER", folder.FullName).Replace("MARKUP", Markup));
        seed = FreePorts.Take();
        first = Launch("node-1", seed);
        var second = Launch("node-2", FreePorts.Take(), "--label", "role=survivor");
        Browser = Own(await Chromium.StartAsync(PathOf("browser")));
        await Task.WhenAll(first.UntilReadyAsync(), second.UntilReadyAsync());
        await (Host = Own(new HostApp(first.Setup, Markup))).StartAsync();
        Admin = await StartUiAsync("admin");
        await RunAsync("admin", "apply", "-f", PathOf("cluster.yaml"));
        await using var tab = await Browser.OpenTabAsync();
        await tab.GoAsync(await Admin.NewLinkAsync());
        await tab.SeeAsync($"[data-node={HostApp.Name}].is-ready");
        await tab.SeeAsync(".pod.ready[data-pod='default/talker']");
    }

    /// <summary>Another node, on which <c>survivor</c> may run.</summary>
    internal async Task<NodeProcess> JoinAsync(string name)
    {
        var node = Launch(name, FreePorts.Take(), "--label", "role=survivor");
        await node.UntilReadyAsync();
        return node;
    }

    internal async Task<UiProcess> StartUiAsync(string user)
    {
        var server = first.Api.BaseAddress!.GetLeftPart(UriPartial.Authority);
        await RunAsync(user, "kubeconfig", "--merge", "--server", server, "--key-file", PathOf("key"), "--user", user);
        return Own(await UiProcess.StartAsync(As(user, "ui", "--no-open", "--json")));
    }

    /// <summary>Takes an action behind the browser's back.</summary>
    public async Task PostAsync(string path, JsonObject? body = null)
    {
        using var response = await Admin.PostAsync(path, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var one in Enumerable.Reverse(started)) await one.DisposeAsync();
        folder.Delete(recursive: true);
    }

    async Task RunAsync(string user, params string[] arguments)
    {
        var outcome = await GossipProgram.RunAsync(As(user, arguments));
        Assert.True(outcome.ExitCode == 0, outcome.Error);
    }

    ProcessStartInfo As(string user, params string[] arguments)
    {
        var start = GossipProgram.With(arguments);
        (start.Environment["HOME"], start.Environment["KUBECONFIG"]) = (folder.FullName, PathOf($"{user}.kubeconfig"));
        return start;
    }

    /// <summary>An isolated pod would have a /tmp of its own, without <see cref="Said"/>.</summary>
    NodeProcess Launch(string name, int port, params string[] more) => Own(NodeProcess.Launch(
        new NodeSetup(name, PathOf(name), PathOf("key"), port, seed, ["--process-isolation", "none", .. more])
        {
            HasUsers = true,
            Profile = "lan",
        }));

    string PathOf(string name) => Path.Combine(folder.FullName, name);

    T Own<T>(T resource) where T : IAsyncDisposable
    {
        started.Add(resource);
        return resource;
    }
}
