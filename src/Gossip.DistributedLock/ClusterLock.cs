using Gossip.Core.Primitives;
using Medallion.Threading;

namespace Gossip.DistributedLock;

/// <summary>A lock of the cluster with DistributedLock's timeouts, which limit the wait for a holder and not the round trip.</summary>
sealed class ClusterLock(IGossipLocks locks, TimeProvider time, string name) : IDistributedLock
{
    public string Name => name;

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        AcquireAsync(timeout, cancellationToken).AsTask().GetAwaiter().GetResult();

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        TryAcquireAsync(timeout, cancellationToken).AsTask().GetAwaiter().GetResult();

    public async ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        await TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)
            ?? throw new TimeoutException($"Lock '{ShownText.Of(name)}' was not acquired in time: it is held.");

    public async ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default)
    {
        if (timeout == Timeout.InfiniteTimeSpan) return new Handle(await locks.AcquireAsync(name, cancellationToken).ConfigureAwait(false));
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);
        var started = time.GetTimestamp();
        var isHeld = false;
        try
        {
            if (await locks.TryAcquireAsync(name, cancellationToken).ConfigureAwait(false) is { } free) return new Handle(free);
            isHeld = true;
        }
        catch (TimeoutException) when (time.GetElapsedTime(started) < timeout)
        {
            // The voters may return in the time that is left.
        }

        var left = timeout - time.GetElapsedTime(started);
        try
        {
            return left > TimeSpan.Zero ? new Handle(await locks.AcquireAsync(name, left, cancellationToken).ConfigureAwait(false)) : null;
        }
        catch (TimeoutException) when (isHeld) // Missing voters are an error, like a database that is down.
        {
            return null;
        }
    }

    sealed class Handle(IGossipLock acquired) : IDistributedSynchronizationHandle
    {
        IGossipLock? held = acquired;

        public CancellationToken HandleLostToken =>
            held?.Lost ?? throw new ObjectDisposedException(nameof(IDistributedSynchronizationHandle));

        public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

        public ValueTask DisposeAsync() => Interlocked.Exchange(ref held, null)?.DisposeAsync() ?? default;
    }
}
