namespace Gossip;

/// <summary>Applies Kubernetes manifests through this host's node, with all rights and without an API server. Thread-safe.</summary>
public interface IGossipManifests
{
    /// <summary>
    /// Creates or updates the objects, like <c>gossip apply</c>. Every host may apply the same text.
    /// It waits until this host has joined, and returns when the objects are on its disk.
    /// </summary>
    /// <param name="manifest">YAML or JSON, with any number of documents. Objects without a namespace go into <c>default</c>.</param>
    /// <exception cref="GossipRefusedException">
    /// A document is invalid, and nothing was changed. Or the cluster rejected an object, and those before it were applied.
    /// </exception>
    Task ApplyAsync(string manifest, CancellationToken cancel = default);

    /// <summary>Deletes the manifest's objects that exist, in reverse order. It does not wait for their pods to end.</summary>
    /// <exception cref="GossipRefusedException">As for <see cref="ApplyAsync"/>.</exception>
    Task DeleteAsync(string manifest, CancellationToken cancel = default);
}
