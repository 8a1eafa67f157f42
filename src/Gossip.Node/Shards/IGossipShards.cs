using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>Finds the owners of shards, on any host of the cluster. Calls do no I/O and are thread-safe.</summary>
public interface IGossipShards
{
    /// <summary>
    /// The name of the host that owns the key's shard, or is about to take it over. Null while there is none: before this host has
    /// joined, if no live host declares the set, and for an exclusive set without a majority of the voters.
    /// </summary>
    /// <param name="name">The shard set.</param>
    string? OwnerOf(string name, string key);

    /// <summary>The key's shard, by <see cref="ShardContext.IndexOf"/> and the cluster's count. Null for an unknown set.</summary>
    /// <param name="name">The shard set.</param>
    int? ShardOf(string name, string key);
}

/// <summary>Code that serves one shard. An instance is created for each run, in a scope that ends with the run.</summary>
public interface IShard
{
    /// <summary>Runs until <paramref name="stop"/> is cancelled. If it returns or throws, it is started again after a delay.</summary>
    /// <param name="stop">Cancelled when the shard moves, its lock is lost, or the host stops.</param>
    Task RunAsync(ShardContext shard, CancellationToken stop);
}

/// <summary>How and where a shard set runs.</summary>
public sealed class ShardOptions : PlacementOptions
{
    bool? chosenFastFailover;

    /// <summary>
    /// Each shard runs only while its host holds a lock on it, and gets a <see cref="ShardContext.FencingToken"/>. In a partition, only
    /// the side with a majority of the voters then runs shards.
    /// </summary>
    public bool Exclusive { get; set; }

    /// <summary>As <see cref="SingletonOptions.WaitForLease"/>. Only a set that is <see cref="Exclusive"/> has leases.</summary>
    public bool WaitForLease { get; set; }

    /// <summary>As <see cref="SingletonOptions.FastFailover"/>, for a set that is <see cref="Exclusive"/>.</summary>
    public bool FastFailover
    {
        get => chosenFastFailover == true;
        set => chosenFastFailover = value;
    }

    internal bool FailsOverFast => !WaitForLease && chosenFastFailover != false;

    /// <summary>How long a shard may take to end once its token is cancelled, at most a day. Then it is abandoned, and moves.</summary>
    public TimeSpan StopWithin { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How long a run may take, at most 45 days. Then its token is cancelled, and it fails and restarts. Default: null, for no limit.
    /// </summary>
    public TimeSpan? Timeout { get; set; }
}

/// <summary>What one run of a shard is given. Tests may create their own.</summary>
public sealed record ShardContext
{
    /// <summary>The shard set's name.</summary>
    public required string Name { get; init; }

    /// <summary>From 0, less than <see cref="Count"/>.</summary>
    public required int Index { get; init; }

    /// <summary>How many shards the set has.</summary>
    public required int Count { get; init; }

    /// <summary>Greater than that of the shard's earlier owners if the set is <see cref="ShardOptions.Exclusive"/>; else 0.</summary>
    public long FencingToken { get; init; }

    /// <summary>The host's name in the cluster.</summary>
    public required string Node { get; init; }

    /// <summary>A scope of the app's services, which ends with the run.</summary>
    public required IServiceProvider Services { get; init; }

    /// <summary>Of the category <c>Gossip.Shard.NAME</c>.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>
    /// What the shard keeps from run to run, if the set is <see cref="ShardOptions.Exclusive"/>. While there is any, the count cannot
    /// change. In a context that a test creates, it starts empty and is kept in memory.
    /// </summary>
    public IDurableState State { get; init; } = Gossip.Node.State.DurableState.InMemory();

    /// <summary>Whether the key belongs to this shard.</summary>
    public bool Contains(string key) => IndexOf(key, Count) == Index;

    /// <summary>
    /// The shard of a key: the first 8 bytes of the SHA-256 of its UTF-8, as an unsigned big-endian number, modulo the count. It is the
    /// same in every release, so it may be stored.
    /// </summary>
    public static int IndexOf(string key, int count)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        Span<byte> utf8 = stackalloc byte[256], hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.TryGetBytes(key, utf8, out var length) ? utf8[..length] : Encoding.UTF8.GetBytes(key), hash);
        return (int)(BinaryPrimitives.ReadUInt64BigEndian(hash) % (ulong)count);
    }
}
