using Gossip;
using Gossip.DistributedLock;
using Medallion.Threading;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Runs DistributedLock's locks on the cluster.</summary>
public static class GossipDistributedLockServices
{
    /// <summary>Adds an <see cref="IDistributedLockProvider"/> whose locks are those of <see cref="IGossipLocks"/>.</summary>
    public static IServiceCollection AddGossipDistributedLock(this IServiceCollection services) =>
        services.AddSingleton<IDistributedLockProvider>(provider => new LockProvider(
            provider.GetService<IGossipLocks>()
                ?? throw new InvalidOperationException("AddGossipDistributedLock needs a node: call AddGossip on the same services."),
            provider.GetService<TimeProvider>() ?? TimeProvider.System));
}
