using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

[SystemTest]
public class WatchTests
{
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(1); // a bound for what hangs, not a measure

    const string Watch = "get configmaps -w -o name --field-selector metadata.name!=kube-root-ca.crt";

    [Fact]
    public async Task A_watch_ends_when_its_node_is_killed_and_one_at_another_node_has_missed_nothing()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(2);
        using var dying = new Kubectl(cluster[0].Api.BaseAddress!);
        using var other = new Kubectl(cluster[1].Api.BaseAddress!);
        using var first = dying.Start(Watch);
        await other.OkAsync("create configmap a");
        Assert.Equal("configmap/a", await first.StandardOutput.ReadLineAsync().WaitAsync(Patience));
        await other.OkAsync("create configmap b");
        Assert.Equal("configmap/b", await first.StandardOutput.ReadLineAsync().WaitAsync(Patience));
        await cluster[0].KillAsync();
        await first.WaitForExitAsync().WaitAsync(Patience);
        Assert.Equal(0, first.ExitCode);

        await other.OkAsync("create configmap c");
        using var second = other.Start(Watch); // ends with its node, too
        await other.OkAsync("create configmap d");
        foreach (var name in "abcd") Assert.Equal($"configmap/{name}", await second.StandardOutput.ReadLineAsync().WaitAsync(Patience));
    }
}
