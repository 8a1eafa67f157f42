namespace Gossip;

/// <summary>Starts, finds and stops instances, on any host of the cluster. Thread-safe.</summary>
public interface IGossipInstances
{
    /// <summary>
    /// Stores an instance, and returns without waiting for it to run. The same values again change nothing, and others restart it.
    /// </summary>
    /// <param name="name">As in <c>AddInstances</c>. This host need not declare it.</param>
    /// <param name="key">Any text of 1 to 1,024 bytes in UTF-8. Case matters.</param>
    /// <param name="argument">At most 4 KiB as JSON.</param>
    /// <exception cref="ArgumentException">The name, key or argument is outside of its limits.</exception>
    /// <exception cref="GossipRefusedException">The cluster has 100,000 instances, or this host cannot write.</exception>
    Task StartAsync<T>(string name, string key, T argument, CancellationToken cancel = default);

    /// <summary>Removes an instance, and returns without waiting for its run to end. Its durable state stays.</summary>
    /// <returns>False if there was none.</returns>
    Task<bool> StopAsync(string name, string key, CancellationToken cancel = default);

    /// <summary>
    /// Stops an instance if it is started, and deletes its durable state. A later start of the key begins with none. This waits for a run
    /// on another host to end. Cancelling the token ends only the wait.
    /// </summary>
    /// <returns>False if there was neither an instance nor state.</returns>
    /// <exception cref="GossipRefusedException">
    /// The voters do not respond, or the key was started again meanwhile.
    /// </exception>
    Task<bool> DeleteAsync(string name, string key, CancellationToken cancel = default);

    /// <summary>Where an instance runs, or why it does not. Null if there is none. This does not wake it.</summary>
    Task<InstanceInfo?> FindAsync(string name, string key, CancellationToken cancel = default);

    /// <summary>All instances of a name that this host knows of, in no particular order.</summary>
    IAsyncEnumerable<InstanceInfo> ListAsync(string name, CancellationToken cancel = default);
}

/// <summary>What an instance is doing.</summary>
public enum InstanceState
{
    /// <summary>It has no host, is starting, or waits for a restart.</summary>
    Waiting,

    /// <summary>Its code runs, and is ready for requests.</summary>
    Running,

    /// <summary>Its idle timeout has passed. The next request starts it.</summary>
    Asleep,
}

/// <summary>An instance, as one host sees it. Tests may create their own.</summary>
public sealed class InstanceInfo
{
    /// <summary>As it was started.</summary>
    public required string Key { get; init; }

    /// <summary>What it is doing.</summary>
    public InstanceState State { get; init; }

    /// <summary>The host that it is placed on; null if there is none.</summary>
    public string? Host { get; init; }

    /// <summary>Why it waits; null if it does not.</summary>
    public string? Reason { get; init; }

    /// <summary>Its name for <c>kubectl</c> and <see cref="IGossip.WhyAsync"/>, while it is awake.</summary>
    public string PodName { get; init; } = "";

    /// <inheritdoc/>
    public override string ToString() =>
        Core.Primitives.ShownText.Of($"{Key}: {State}{(Host is null ? "" : $" on {Host}")}{(Reason is null ? "" : $": {Reason}")}");
}
