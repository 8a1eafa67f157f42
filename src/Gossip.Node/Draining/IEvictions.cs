namespace Gossip.Node.Draining;

/// <summary>How a <see cref="PodDrain"/> reaches its node's pods: through the API for a user, or directly for a host app.</summary>
interface IEvictions
{
    Task<NodePods> ListAsync(CancellationToken cancel);

    /// <returns>Null if it was accepted. The status of a rejection tells whether to try again.</returns>
    Task<ActionFailure?> EvictAsync(PlacedPod pod, bool stopsFirst, CancellationToken cancel);

    Task EvictSleepersAsync(CancellationToken cancel);
}
