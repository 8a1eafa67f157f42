namespace Gossip;

/// <summary>
/// Sends messages to the subscribers on all live hosts, this one included: at most once, and in order for each sender. Nothing is stored.
/// A topic is any text of 1 to 1,024 bytes, and needs no declaration. Thread-safe.
/// </summary>
public interface IGossipBroadcast
{
    /// <summary>Returns when the message is on its way. Calls made before this host has joined its cluster wait for that.</summary>
    /// <param name="message">Serialized like a queue's item, to at most 1 MiB.</param>
    /// <param name="cancel">Ends the wait. The message may be sent anyway.</param>
    /// <exception cref="ArgumentException">The topic or the message is too large.</exception>
    /// <exception cref="InvalidOperationException">This host has stopped, or 64 MiB of messages wait to be sent.</exception>
    Task PublishAsync<T>(string topic, T message, CancellationToken cancel = default);

    /// <summary>Collects the topic's messages from now on, until the result is disposed. Works before the host has started.</summary>
    IGossipSubscription<T> Subscribe<T>(string topic);
}

/// <summary>The messages of one topic. It buffers 16 MiB of them, and drops new ones while it is full.</summary>
public interface IGossipSubscription<out T> : IDisposable
{
    /// <summary>
    /// Grows when this subscription may have missed a message: its buffer was full, a message was unreadable, or one of any topic did not
    /// reach this host. That last case shows only between two messages that arrive from the same sender.
    /// </summary>
    long Missed { get; }

    /// <summary>Returns each message once. Ends when the subscription or its host is disposed.</summary>
    IAsyncEnumerable<T> ReadAllAsync(CancellationToken cancel = default);
}
