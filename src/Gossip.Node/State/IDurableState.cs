using Gossip.Node.Queues;

namespace Gossip;

/// <summary>
/// The keys and values of one singleton or exclusive shard. They follow it from host to host, and only its present run can read or write
/// them. A write returns when two hosts have it on disk, or one if there is no other. Values are serialized like the items of queues.
/// </summary>
/// <remarks>Calls are thread-safe, and throw <see cref="StateException"/>. A cancelled write may still take effect.</remarks>
public interface IDurableState
{
    /// <summary>The key's value, or the type's default if it has none.</summary>
    Task<T?> GetAsync<T>(string key, CancellationToken cancel = default);

    /// <summary>Stores a value of up to 256 KiB as JSON, under a key of up to 1,024 bytes of UTF-8.</summary>
    Task SetAsync<T>(string key, T value, CancellationToken cancel = default);

    /// <summary>Removes the key, if it exists.</summary>
    Task DeleteAsync(string key, CancellationToken cancel = default);

    /// <summary>
    /// The entries whose keys start with the prefix, in ordinal order. A long list is read in pages, and sees writes made meanwhile.
    /// </summary>
    IAsyncEnumerable<KeyValuePair<string, T>> ListAsync<T>(string prefix, CancellationToken cancel = default);

    /// <summary>Makes all of the batch's changes, or none. Together they may take 512 KiB.</summary>
    Task WriteAsync(StateBatch batch, CancellationToken cancel = default);
}

/// <summary>Changes for <see cref="IDurableState.WriteAsync"/>, which serializes the values and applies them in order.</summary>
public sealed class StateBatch
{
    internal List<(string Key, Func<QueueJson, byte[]> Serialize)> Changes { get; } = [];

    /// <inheritdoc cref="IDurableState.SetAsync"/>
    public StateBatch Set<T>(string key, T value)
    {
        Changes.Add((key, json => json.Write(value)));
        return this;
    }

    /// <inheritdoc cref="IDurableState.DeleteAsync"/>
    public StateBatch Delete(string key)
    {
        Changes.Add((key, _ => []));
        return this;
    }
}

/// <summary>Why a call on durable state failed.</summary>
public enum StateError
{
    /// <summary>This run has ended, or has lost its lock. Nothing was written.</summary>
    NotOwner,

    /// <summary>A key, a value, the batch or the whole state would exceed its limit. Nothing was written.</summary>
    TooLarge,

    /// <summary>No response came, or the run lost its lock during the call. A write may have taken effect.</summary>
    Unavailable,

    /// <summary>No disk has the latest writes. Restore a backup, or set <see cref="GossipOptions.AcceptStateLoss"/>.</summary>
    Lost,
}

/// <summary>A call on durable state failed.</summary>
public sealed class StateException(StateError error, string message) : Exception(message)
{
    /// <summary>The kind of failure.</summary>
    public StateError Error { get; } = error;
}
