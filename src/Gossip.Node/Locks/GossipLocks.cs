using Gossip.Core.Primitives;

namespace Gossip.Node.Locks;

/// <summary><see cref="IGossipLocks"/> by this process's node.</summary>
sealed class GossipLocks(GossipNode node) : IGossipLocks
{
    const int MaxName = 1024;

    /// <summary>The longest wait that a timer takes.</summary>
    static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(49);

    public Task<IGossipLock> AcquireAsync(string name, CancellationToken cancel = default) =>
        AcquireAsync(name, Timeout.InfiniteTimeSpan, cancel);

    public async Task<IGossipLock> AcquireAsync(string name, TimeSpan timeout, CancellationToken cancel = default)
    {
        if (timeout != Timeout.InfiniteTimeSpan) ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);

        // Even a free lock takes a round trip, so no time at all means a try.
        TimeSpan? wait = timeout == TimeSpan.Zero ? null : timeout > MaxTimeout ? Timeout.InfiniteTimeSpan : timeout;
        var locks = await FeatureAsync(name, cancel).ConfigureAwait(false);
        return await locks.AcquireAsync(LockScope.Lock, name, wait, cancel).ConfigureAwait(false)
            ?? throw new TimeoutException($"Lock '{ShownText.Of(name)}' was not acquired in time: it is held.");
    }

    public async Task<IGossipLock?> TryAcquireAsync(string name, CancellationToken cancel = default)
    {
        var locks = await FeatureAsync(name, cancel).ConfigureAwait(false);
        return await locks.AcquireAsync(LockScope.Lock, name, timeout: null, cancel).ConfigureAwait(false);
    }

    public async Task RunAsLeaderAsync(string name, Func<IGossipLock, CancellationToken, Task> lead, CancellationToken cancel = default)
    {
        ArgumentNullException.ThrowIfNull(lead);
        var locks = await FeatureAsync(name, cancel).ConfigureAwait(false);
        while (!locks.IsStopping)
        {
            await using var held = await locks.AcquireAsync(LockScope.Lock, name, cancel).ConfigureAwait(false);
            if (locks.IsStopping) break;
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, cancel);
            try
            {
                await lead(held, stop.Token).ConfigureAwait(false);
                if (!stop.IsCancellationRequested && !held.Lost.IsCancellationRequested) return;
            }
            catch (OperationCanceledException) when (held.Lost.IsCancellationRequested)
            {
                // It stands for election again.
            }
        }
        throw new OperationCanceledException("The node is stopping.");
    }

    public Task<string?> HolderOfAsync(string name, CancellationToken cancel = default) => HolderAsync(LockScope.Lock, name, cancel);

    public Task<string?> HostOfSingletonAsync(string name, CancellationToken cancel = default) =>
        HolderAsync(LockScope.Singleton, name, cancel);

    async Task<string?> HolderAsync(LockScope scope, string name, CancellationToken cancel) =>
        await (await FeatureAsync(name, cancel).ConfigureAwait(false)).HolderOfAsync(scope, name, cancel).ConfigureAwait(false);

    async ValueTask<LockFeature> FeatureAsync(string name, CancellationToken cancel)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.Length > MaxName)
            throw new ArgumentException($"The name has {name.Length} characters; the limit is {MaxName}. Use a hash of it.", nameof(name));
        return (await node.StartedAsync(cancel).ConfigureAwait(false)).Features.Get<LockFeature>();
    }
}
