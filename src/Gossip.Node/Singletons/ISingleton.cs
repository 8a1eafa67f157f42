using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>Code that runs on one host at a time. An instance is created for each run, in a scope that ends with the run.</summary>
public interface ISingleton
{
    /// <summary>Runs until <paramref name="stop"/> is cancelled. If it returns or throws, it is started again after a delay.</summary>
    /// <param name="stop">Cancelled before the singleton can start on another host.</param>
    Task RunAsync(SingletonContext context, CancellationToken stop);
}

/// <summary>How and where a singleton runs.</summary>
public sealed class SingletonOptions : PlacementOptions
{
    bool? chosenFastFailover;

    /// <summary>
    /// How long a run may take, at most 45 days. Then its token is cancelled, and it fails and restarts. Default: null, for no limit.
    /// </summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>
    /// After a crash, the next host always waits until the lease has expired. Default: false, to take over at once if the holder's process
    /// has provably ended. That is never proven behind NAT or a proxy, on Windows, or with another transport than the default.
    /// </summary>
    public bool WaitForLease { get; set; }

    /// <summary>
    /// Fast failover needs no option. Setting this to false does the same as <see cref="WaitForLease"/>, and true changes nothing.
    /// It reads as false until it is set.
    /// </summary>
    public bool FastFailover
    {
        get => chosenFastFailover == true;
        set => chosenFastFailover = value;
    }

    internal bool FailsOverFast => !WaitForLease && chosenFastFailover != false;
}

/// <summary>What one run of a singleton is given. Tests may create their own.</summary>
public sealed record SingletonContext
{
    /// <summary>The singleton's name.</summary>
    public required string Name { get; init; }

    /// <inheritdoc cref="IGossipLock.FencingToken"/>
    public required long FencingToken { get; init; }

    /// <summary>The host's name in the cluster.</summary>
    public required string Node { get; init; }

    /// <summary>A scope of the app's services, which ends with the run.</summary>
    public required IServiceProvider Services { get; init; }

    /// <summary>Of the category <c>Gossip.Singleton.NAME</c>.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>
    /// What the singleton keeps from run to run. In a context that a test creates, it starts empty and is kept in memory.
    /// </summary>
    public IDurableState State { get; init; } = Gossip.Node.State.DurableState.InMemory();
}
