using Gossip.Core.Primitives;
using Gossip.Core.Shards;

namespace Gossip.Core.Tests.Shards;

public sealed class ShardAssignmentTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(64)]
    [InlineData(1000)]
    public void Each_new_host_takes_an_even_share_and_nothing_else_moves(int count)
    {
        var owners = new int[count];
        for (var hosts = 2; hosts <= 12; hosts++)
        {
            var next = ShardAssignment.Assign(Hosts(hosts, owners));

            Assert.All(Enumerable.Range(0, count), shard => Assert.True(next[shard] == owners[shard] || next[shard] == hosts - 1));
            Assert.All(Enumerable.Range(0, hosts), host => Assert.InRange(next.Count(host), count / hosts, (count + hosts - 1) / hosts));
            owners = next;
        }
    }

    [Fact]
    public void A_partly_done_move_and_the_order_of_hosts_do_not_change_the_assignment()
    {
        var random = new RandomStream(1);
        for (var round = 0; round < 300; round++)
        {
            var hosts = 2 + random.Below(6);
            int[] before = [.. Enumerable.Range(0, 1 + random.Below(40)).Select(_ => random.Below(hosts + 1) - 1)];
            var target = ShardAssignment.Assign(Hosts(hosts, before));
            int[] during = [.. before.Select((owner, shard) =>
                owner == target[shard] ? owner : ((int[])[owner, -1, target[shard]])[random.Below(3)])];

            Assert.Equal(target, ShardAssignment.Assign(Hosts(hosts, during)));
            Assert.Equal(target, ShardAssignment.Assign([.. Hosts(hosts, during).Reverse()]).Select(at => hosts - 1 - at));
        }
    }

    [Fact]
    public void Failures_move_no_healthy_shard_and_the_result_is_stable()
    {
        var random = new RandomStream(1);
        for (var round = 0; round < 300; round++)
        {
            var hosts = 2 + random.Below(4);
            var before = ShardAssignment.Assign(Hosts(hosts, new int[1 + random.Below(8)]));
            byte[] failed = [.. Enumerable.Range(0, hosts).Select(_ => (byte)(random.Below(256) & random.Below(256)))];
            int[] Assign(int[] owners) => ShardAssignment.Assign(
                [.. Hosts(hosts, owners).Select((host, at) => host with { Set = host.Set with { Failed = [failed[at]] } })]);

            var after = Assign(before);

            Assert.Equal(after, Assign(after));
            for (var shard = 0; shard < after.Length; shard++)
            {
                bool Fails(byte bits) => (bits >> shard & 1) == 1;
                if (Fails(failed[before[shard]])) Assert.Equal(failed.All(Fails), Fails(failed[after[shard]]));
                else Assert.Equal(before[shard], after[shard]);
            }
        }
    }

    /// <param name="owners">By shard: the host that runs it, or -1.</param>
    static ShardHost[] Hosts(int count, int[] owners) =>
    [
        .. Enumerable.Range(0, count).Select(host =>
        {
            var bits = new byte[HostedShards.BytesFor(owners.Length)];
            for (var shard = 0; shard < owners.Length; shard++)
                if (owners[shard] == host) bits[shard / 8] |= (byte)(1 << shard % 8);
            return new ShardHost(NodeId.Of($"n{host}"), new HostedShards("tenants", new ShardLayout(owners.Length, false), [.. bits]));
        }),
    ];
}
