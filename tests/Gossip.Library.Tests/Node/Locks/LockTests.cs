using System.Threading.Channels;
using Gossip.Node.Locks;
using Gossip.Node.Tests.Hosting;

namespace Gossip.Node.Tests.Locks;

/// <summary>Real nodes over the loopback. Faults are the simulator's.</summary>
public sealed class LockTests
{
    [Fact]
    public async Task Hosts_take_turns_with_growing_tokens_and_a_singleton_moves_when_its_host_stops()
    {
        await using var cluster = new NodeCluster();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var runs = Channel.CreateUnbounded<(string Node, long Token, CancellationToken Stop)>();
        void Declare(GossipOptions options) => options.AddSingleton("outbox", (context, stop) =>
        {
            runs.Writer.TryWrite((context.Node, context.FencingToken, stop));
            return Task.Delay(Timeout.Infinite, stop);
        });
        IGossipLocks[] hosts =
        [
            new GossipLocks(await cluster.StartAsync("a", Declare)),
            new GossipLocks(await cluster.StartAsync("b", Declare)),
            new GossipLocks(await cluster.StartAsync("c", Declare)),
        ];

        var (inside, tokens) = (0, new List<long>());
        await Task.WhenAll(hosts.Concat(hosts).Select(async locks =>
        {
            for (var i = 0; i < 30; i++)
            {
                await using var held = await locks.AcquireAsync("counter", timeout.Token);
                Assert.Equal(1, Interlocked.Increment(ref inside));
                tokens.Add(held.FencingToken);
                await Task.Yield();
                Interlocked.Decrement(ref inside);
            }
        }));
        Assert.Equal(180, tokens.Distinct().Count());
        Assert.Equal(tokens.Order(), tokens);

        await using (await hosts[0].AcquireAsync("invoice", timeout.Token))
        {
            Assert.Null(await hosts[0].TryAcquireAsync("invoice"));
            Assert.Null(await hosts[1].TryAcquireAsync("invoice"));
            Assert.Equal("a", await hosts[2].HolderOfAsync("invoice"));
        }
        await using (var free = await hosts[1].TryAcquireAsync("invoice")) Assert.NotNull(free);

        var first = await runs.Reader.ReadAsync(timeout.Token);
        await cluster.StopAsync(first.Node);
        Assert.True(first.Stop.IsCancellationRequested);
        var second = await runs.Reader.ReadAsync(timeout.Token);
        Assert.NotEqual(first.Node, second.Node);
        Assert.True(second.Token > first.Token);
    }
}
