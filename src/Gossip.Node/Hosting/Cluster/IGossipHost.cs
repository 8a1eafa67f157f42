using System.Diagnostics.CodeAnalysis;

namespace Gossip;

/// <summary>
/// Changes this host's labels and what it offers while it runs, and cordons it. Take it as a service. Thread-safe. A change counts for the
/// host's own bids when its call returns, also while the host is cut off, and lasts until the process ends. Other hosts learn it by gossip.
/// </summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in the type of their second parameter.")]
public interface IGossipHost
{
    /// <summary>Adds or changes a label. An operator's label of the same name takes precedence.</summary>
    /// <exception cref="ArgumentException">It is no valid label, or its name begins with <c>gossip.dev/</c>.</exception>
    /// <exception cref="GossipRefusedException">The host has too many labels. Nothing has changed.</exception>
    Task SetLabelAsync(string name, string value, CancellationToken cancel = default);

    /// <summary>Removes a label, if the host has it. Pods that needed it stay. An operator's label stays too.</summary>
    /// <exception cref="ArgumentException">It is no valid name, or it begins with <c>gossip.dev/</c>.</exception>
    Task RemoveLabelAsync(string name, CancellationToken cancel = default);

    /// <summary>Sets how much the host has of a resource of the app's own. Running pods stay, also if they now take more.</summary>
    /// <param name="resource">As for <see cref="GossipOptions.Offer"/>.</param>
    /// <param name="amount">All of it, including what pods have reserved. 0 withdraws the resource.</param>
    /// <exception cref="ArgumentException">The name or the amount is not valid.</exception>
    /// <exception cref="GossipRefusedException">The host has too many resources. Nothing has changed.</exception>
    Task OfferAsync(string resource, long amount, CancellationToken cancel = default);

    /// <summary>Sets how much CPU and memory pods may reserve. Running pods stay, also if they now take more.</summary>
    /// <param name="cpu">Cores, such as <c>8</c> or <c>500m</c>; null to leave it.</param>
    /// <param name="memory">Bytes, such as <c>16Gi</c>; null to leave it.</param>
    /// <exception cref="ArgumentException">An amount is not valid, or both are null.</exception>
    Task OfferAsync(string? cpu = null, string? memory = null, CancellationToken cancel = default);

    /// <summary>Takes no new pods. Those that run stay.</summary>
    Task CordonAsync(CancellationToken cancel = default);

    /// <summary>Ends the host's own cordon. A cordon by an operator stays.</summary>
    Task UncordonAsync(CancellationToken cancel = default);

    /// <summary>
    /// Cordons the host, and waits until the pods of <c>AddPods</c> on it have ended. It stops none that was started or claimed.
    /// Then it goes on as <c>gossip drain</c> does: it moves the host's workloads and instances, and waits until its running jobs have
    /// ended and other hosts have the singletons, shards and queues that can move. So a job must not await it.
    /// </summary>
    /// <param name="cancel">Ends the wait. The host stays cordoned.</param>
    /// <exception cref="GossipRefusedException">A pod cannot move, as when no other host can take it. It keeps running.</exception>
    Task DrainAsync(CancellationToken cancel = default);
}
