using Gossip.Cli.Client;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Tests.Client;

/// <summary><c>gossip kubeconfig --merge</c> for a user who already has a login, as ann.</summary>
[Collection<ChangesTheProcess>]
public sealed class KubeconfigMergeTests : IAsyncLifetime
{
    readonly Keyring key = Keyring.Generate(), otherKey = Keyring.Generate();
    readonly Laptop laptop = new();
    FakeNode node = null!, other = null!;

    public async ValueTask InitializeAsync()
    {
        node = await FakeNode.StartAsync(_ => new Answer("{}"), key);
        other = await FakeNode.StartAsync(_ => new Answer("{}"), otherKey);
        laptop.LogIn("gossip", node.Url, key, "ann");
    }

    public async ValueTask DisposeAsync()
    {
        laptop.Dispose();
        await node.DisposeAsync();
        await other.DisposeAsync();
    }

    [Fact]
    public async Task Without_the_clusters_key_nothing_changes()
    {
        var before = await File.ReadAllTextAsync(laptop.KubeconfigFile);
        await other.DisposeAsync();
        string[][] attempts =
        [
            ["--server", node.Url], ["--server", other.Url], ["--server", other.Url, "--context", "new"],
            ["--server", node.Url, "--key-file", laptop.Store(otherKey)],
        ];
        foreach (var options in attempts)
        {
            var run = await VerbRun.RunAsync(null, ["kubeconfig", "--merge", .. options]);
            Assert.Equal(1, run.ExitCode);
            Assert.Contains("--key-file", run.Error, StringComparison.Ordinal);
            Assert.Equal(before, await File.ReadAllTextAsync(laptop.KubeconfigFile));
        }
    }

    [Fact]
    public async Task A_renewal_keeps_the_server_and_the_namespace()
    {
        Kubeconfig.Change(laptop.KubeconfigFile, all => all["contexts"]![0]!["context"]!["namespace"] = "shop");
        var before = Kubeconfig.Logins().Single().Read().Certificate!.Thumbprint;

        await MergeAsync("--key-file", laptop.Store(key), "--user", "ann");

        Assert.Equal([$"gossip {node.Url}/ CN=ann"], Logins());
        Assert.NotEqual(before, Kubeconfig.Logins().Single().Read().Certificate!.Thumbprint);
        Assert.Contains("namespace: shop", await File.ReadAllTextAsync(laptop.KubeconfigFile), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_login_of_another_cluster_or_user_is_kept_under_another_name()
    {
        await MergeAsync("--key-file", laptop.Store(otherKey), "--server", other.Url, "--user", "ann");
        await MergeAsync("--key-file", laptop.Store(otherKey), "--user", "bob");

        Assert.Equal([$"gossip-old {node.Url}/ CN=ann", $"gossip-old-2 {other.Url}/ CN=ann", $"gossip {other.Url}/ CN=bob"], Logins());
        Assert.All(Kubeconfig.Logins(), login => Assert.Equal(LoginState.Works, ApiCredentials.Of(login.Read()).Check(login.Server)));
    }

    [Fact]
    public async Task A_login_from_before_a_key_rotation_is_replaced()
    {
        laptop.LogIn("gossip", other.Url, key, "ann");

        await MergeAsync("--key-file", laptop.Store(otherKey), "--server", other.Url, "--user", "ann");

        Assert.Equal([$"gossip {other.Url}/ CN=ann"], Logins());
    }

    static string[] Logins() => [.. Kubeconfig.Logins().Select(login => $"{login.Name} {login.Server} {login.Subject}")];

    static async Task MergeAsync(params string[] options)
    {
        var run = await VerbRun.RunAsync(null, ["kubeconfig", "--merge", .. options]);
        Assert.True(run.ExitCode == 0, run.Error);
    }
}
