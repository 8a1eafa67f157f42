using System.Diagnostics;
using System.Net;
using Gossip.Cli.Demo;

namespace Gossip.EndToEnd;

/// <summary><c>gossip ui</c> without a browser: whose rights it has, and what it says when it cannot start.</summary>
[SystemTest]
public sealed class UiTests : IDisposable
{
    readonly DirectoryInfo home = Directory.CreateTempSubdirectory("gossip-ui-");

    public void Dispose() => home.Delete(recursive: true);

    [Fact]
    public async Task It_has_the_rights_of_the_users_kubeconfig()
    {
        var key = Path.Combine(home.FullName, "key");
        await GossipProgram.MakeKeyAsync(key);
        var ports = FreePorts.Take(2);
        await using var node = NodeProcess.Launch(
            new NodeSetup("a", Path.Combine(home.FullName, "a"), key, ports[0], ports[0], []) { HasUsers = true });
        await node.UntilReadyAsync();
        var server = node.Api.BaseAddress!.GetLeftPart(UriPartial.Authority);
        Assert.Contains("gossip kubeconfig", (await GossipProgram.RunAsync(Gossip("ui", "--server", server))).Error);

        await GossipProgram.RunAsync(Gossip("kubeconfig", "--merge", "--server", server, "--key-file", key, "--user", "ann"));
        await using var ui = await UiProcess.StartAsync(Gossip("ui", "--no-open", "--json", "--port", $"{ports[1]}"));

        Assert.Equal($"127.0.0.1:{ports[1]}", ui.Link.Authority);
        Assert.Equal("ann", (string?)(await ui.SnapshotAsync())["user"]);
        await ui.LogInAgainAsync();
        Assert.Equal(HttpStatusCode.Forbidden, (await ui.PostAsync("nodes/a/cordon")).StatusCode);
        Assert.Contains("Choose another with --port", (await GossipProgram.RunAsync(Gossip("ui", "--port", $"{ports[1]}"))).Error);
        Assert.Equal(0, await ui.StopAsync());

        await node.StopAsync();
        var unreachable = await GossipProgram.RunAsync(Gossip("ui"));
        Assert.Equal((1, ""), (unreachable.ExitCode, unreachable.Output));
        Assert.Contains($"cannot reach a node at {server}", unreachable.Error);
    }

    ProcessStartInfo Gossip(params string[] arguments)
    {
        var start = GossipProgram.With(arguments);
        (start.Environment["HOME"], start.Environment["KUBECONFIG"]) = (home.FullName, Path.Combine(home.FullName, "kubeconfig"));
        return start;
    }
}
