using System.Collections.Immutable;

namespace Gossip.Node.Calls;

/// <summary>What one call is for: a Service, workload, shard or instance. It counts as in use until this is disposed.</summary>
/// <param name="destinations">For a target that never waits, and so needs only one list.</param>
class CallTarget(ImmutableArray<Destination> destinations = default) : IDisposable
{
    public virtual WaitLimits Limits => default;

    /// <summary>Where the call may go now. A target that sleeps or moves has no destination yet.</summary>
    public virtual ValueTask<ImmutableArray<Destination>> ListAsync(CancellationToken cancel) => new(destinations);

    /// <summary>Wakes the target. Returns when the last list is out of date, or after the timeout.</summary>
    /// <returns>Why waiting does not help; null if it may.</returns>
    public virtual Task<string?> WaitAsync(TimeSpan timeout, CancellationToken cancel) => throw new NotSupportedException();

    /// <summary>The caller's error message.</summary>
    public virtual string Explain(string failure) => failure;

    /// <summary>Called once.</summary>
    public virtual void Dispose() { }
}
