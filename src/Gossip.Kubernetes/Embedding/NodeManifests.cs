using Gossip.Formats.Hosting;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Cluster;

namespace Gossip.Kubernetes.Embedding;

/// <summary>Applies a text as <see cref="IGossipApplications"/> applies manifests without a name.</summary>
sealed class NodeManifests(GossipNode node, NodeObjectStore store) : IGossipManifests
{
    readonly NodeApplications applications = new(node, store);

    public async Task ApplyAsync(string manifest, CancellationToken cancel = default) =>
        await applications.ApplyAsync(await ReadAsync(manifest, cancel), cancel);

    public async Task DeleteAsync(string manifest, CancellationToken cancel = default) =>
        await applications.DeleteAsync(await ReadAsync(manifest, cancel), volumes: true, cancel);

    async Task<Conversion> ReadAsync(string manifest, CancellationToken cancel)
    {
        var conversion = Conversion.Of(ManifestReader.Read("manifest", manifest));
        applications.Validate(conversion, ManifestValidator.DefaultNamespace);
        if (!conversion.Objects.Any()) throw new GossipRefusedException("The manifest has no objects.");
        await new NodeGossip(node).JoinedAsync(cancel);
        return conversion;
    }
}
