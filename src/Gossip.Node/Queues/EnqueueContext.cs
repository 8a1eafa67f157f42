namespace Gossip;

/// <summary>What a hook of <see cref="GossipQueueExtensions.OnEnqueue"/> is given. Tests may create their own.</summary>
public sealed class EnqueueContext
{
    /// <summary>The queue's name.</summary>
    public required string Queue { get; init; }

    /// <summary>The job's headers so far, from the caller and from earlier hooks. The hook may change them.</summary>
    public IDictionary<string, string> Headers { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The scope from which the caller got its <see cref="IGossipQueues"/>, <see cref="IGossipJobs"/> or outbox, such as that of a request
    /// or a run. For a caller without one, such as a singleton, it is a new scope.
    /// </summary>
    public required IServiceProvider Services { get; init; }
}
