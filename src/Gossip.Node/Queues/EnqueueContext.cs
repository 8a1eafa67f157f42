namespace Gossip;

/// <summary>What a hook of <see cref="GossipQueueExtensions.OnEnqueue"/> is given. Tests may create their own.</summary>
public sealed class EnqueueContext
{
    /// <summary>The queue's name.</summary>
    public required string Queue { get; init; }

    /// <summary>The job's headers so far, from the caller and from earlier hooks. The hook may change them.</summary>
    public IDictionary<string, string> Headers { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The app's root services, not the caller's scope. The hook runs in the caller's asynchronous flow, so it can reach the caller's
    /// state through <c>IHttpContextAccessor</c> or an <see cref="AsyncLocal{T}"/>.
    /// </summary>
    public required IServiceProvider Services { get; init; }
}
