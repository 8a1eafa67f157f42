using Medallion.Threading;
using Medallion.Threading.Postgres;
using Medallion.Threading.Redis;
using StackExchange.Redis;

namespace Gossip.Bench.Peers.Locks;

/// <summary>DistributedLock with its default options.</summary>
static class PeerLocks
{
    public const string OnPostgres = "DistributedLock on PostgreSQL", OnRedis = "DistributedLock on Redis";

    /// <summary>The arguments of hosts that share one new lock, for <see cref="OpenAsync"/>.</summary>
    public static string[][] Arguments(string peer, string connection) =>
        [.. Enumerable.Repeat<string[]>([peer, connection, $"lock-{Random.Shared.Next()}"], BenchRun.Hosts)];

    public static async Task<IDistributedLock> OpenAsync(string[] args) => args[0] == OnPostgres
        ? new PostgresDistributedLock(new PostgresAdvisoryLockKey(args[2], allowHashing: true), args[1])
        : new RedisDistributedLock(args[2], (await ConnectionMultiplexer.ConnectAsync(args[1])).GetDatabase());
}
