using Gossip.Node;

namespace Gossip.Testing.Tests;

public class VoterRecoveryTests
{
    [Fact]
    public async Task The_survivor_of_three_hosts_gets_locks_back_with_greater_tokens()
    {
        await using var cluster = await Clusters.StartAsync(_ => { });
        var survivor = cluster.Hosts[2];
        var before = await cluster.RunAsync(cluster.Hosts[0].Get<IGossipLocks>().AcquireAsync("invoice"));
        await cluster.Hosts[0].KillAsync();
        await cluster.Hosts[1].KillAsync();

        var voters = await cluster.RunAsync(survivor.Get<GossipNode>().RecoverVotersAsync(), TimeSpan.FromMinutes(2));

        Assert.Equal([survivor.Name], voters);
        var after = await cluster.RunAsync(survivor.Get<IGossipLocks>().AcquireAsync("invoice"));
        Assert.True(after.FencingToken > before.FencingToken);
    }
}
