namespace Gossip;

/// <summary>What a call did, or would do.</summary>
/// <param name="Changes">One for each object, in order.</param>
/// <param name="Warnings">Keys that have no effect, each with its file and line.</param>
public sealed record ApplyResult(IReadOnlyList<ObjectChange> Changes, IReadOnlyList<string> Warnings);

/// <summary>
/// The commands <c>gossip apply</c>, <c>plan</c>, <c>delete</c> and <c>convert</c>, through this host's node and with all rights.
/// Every call first waits until the host has joined. Invalid files change nothing, and throw <see cref="GossipRefusedException"/>.
/// Thread-safe.
/// </summary>
public interface IGossipApplications
{
    /// <summary>
    /// Creates and updates objects, and removes those that the files no longer have, except volumes. Every host may call it.
    /// </summary>
    Task<ApplyResult> ApplyAsync(ApplicationFiles files, CancellationToken cancel = default);

    /// <summary>What <see cref="ApplyAsync"/> would do.</summary>
    Task<ApplyResult> PlanAsync(ApplicationFiles files, CancellationToken cancel = default);

    /// <summary>Deletes the files' objects. It does not wait for their pods to end.</summary>
    /// <param name="volumes">Whether volumes and generated passwords are deleted too.</param>
    Task<ApplyResult> DeleteAsync(ApplicationFiles files, bool volumes = false, CancellationToken cancel = default);

    /// <summary>Waits until the files' workloads are ready and their Jobs have completed.</summary>
    /// <param name="progress">Gets a line whenever a workload's state changes.</param>
    /// <exception cref="GossipRefusedException">A Job or a rollout has failed, or a published port is taken.</exception>
    /// <exception cref="TimeoutException">The message says what is not ready, and why.</exception>
    Task WaitAsync(ApplicationFiles files, TimeSpan timeout, IProgress<string>? progress = null, CancellationToken cancel = default);

    /// <summary>The Kubernetes objects of the files, as YAML.</summary>
    Task<string> ConvertAsync(ApplicationFiles files, CancellationToken cancel = default);
}
