using System.Collections.Immutable;
using Gossip.Core.Groups;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Shards;

/// <summary>The host app's shard sets. Sent once, when the app is ready to run them.</summary>
sealed record DeclareShards(ImmutableArray<(string Name, ShardLayout Layout)> Sets) : DisklessRequest
{
    /// <summary>By name, of the sets that have any.</summary>
    public ImmutableDictionary<string, GroupRules> Rules { get; init; } = [];
}

/// <summary>The host app's singletons. Each waits for a <see cref="SingletonPlaced"/>.</summary>
sealed record DeclareSingletons(ImmutableArray<(string Name, GroupRules Rules)> Singletons) : DisklessRequest;

/// <summary>Whether this host may contend for the singleton's lock from now on. If not, it must give it up.</summary>
sealed record SingletonPlaced(string Name, bool MayRun) : HostEvent;

/// <summary>The handler that a <see cref="StopShard"/> was for has ended.</summary>
sealed record ShardEnded(string Name, int Index) : DisklessRequest;

/// <summary>The shard's handler keeps throwing on this host. Sent again for each further failure.</summary>
sealed record ShardFailed(string Name, int Index) : DisklessRequest;

/// <summary>The reply to these requests.</summary>
sealed record ShardsNoted : Reply;

/// <summary>Run this shard's handler until <see cref="StopShard"/>.</summary>
sealed record StartShard(string Name, int Index) : HostEvent;

/// <summary>Cancel this shard's handler, and send <see cref="ShardEnded"/> when it has ended.</summary>
sealed record StopShard(string Name, int Index) : HostEvent;

readonly record struct ShardOwner(string Name, NodeAddress Address);

/// <summary>A set's owners have changed.</summary>
/// <param name="Count">The count that the cluster uses; 0 if no host has the set any more.</param>
/// <param name="Owners">By shard; empty if nobody may own any.</param>
sealed record ShardOwners(string Name, int Count, ImmutableArray<ShardOwner> Owners) : HostEvent;

/// <summary>A shard set, and the shards that each of its live hosts runs now.</summary>
sealed record ShardSetInfo(string Name, ShardLayout Layout, ImmutableArray<(string Node, int[] Shards)> Hosts);

/// <summary>Answered by <see cref="ShardCountKnown"/>.</summary>
/// <param name="FromVoters">If not, it is this node's gossiped copy, and says nothing of the state.</param>
sealed record ReadShardCount(string Name, bool FromVoters) : DisklessRequest;

/// <summary>Stores the count if the voters still have the expected one. Answered by <see cref="ShardCountKnown"/>.</summary>
sealed record WriteShardCount(string Name, ShardCount? Expected, ShardCount Count) : DisklessRequest;

/// <param name="Count">Null if none is stored.</param>
sealed record ShardCountKnown(ShardCount? Count) : Reply
{
    /// <summary>The groups in which the set has had state, as far as this node knows.</summary>
    public string[] Groups { get; init; } = [];

    /// <summary>The count of a live host that uses state without storing the count.</summary>
    public int? InUse { get; init; }

    /// <summary>The count that the live hosts use or want for exclusive shards.</summary>
    public int? Declared { get; init; }
}

/// <summary>This host's count is not the stored one, or the set has state and none is stored. The state must be looked at.</summary>
sealed record ShardCountInDoubt(string Name) : HostEvent;
